// The table of a sweep, whose values lead to runs.

import { button, element, fill } from "../view/dom.js";
import { sweep } from "./data.js";
import { showPoint } from "./dialog.js";
/** @import { Cell } from "./data.js" */

/** @param {HTMLElement} parent */
export function createTable(parent) {
  const table = element("table");
  const all = element("input", { type: "checkbox", onchange: draw });

  /** @param {Cell | null} cell */
  function content(cell) {
    if (!cell) return "–";
    const { text, withBand, point } = cell;
    return point === undefined ? text : button((all.checked && withBand) || text, () => showPoint(point));
  }

  function draw() {
    const columns = sweep.table.filter(({ isDetail }) => all.checked || !isDetail);
    const [names, ...measures] = columns;
    const rows = names.cells.map((name, row) =>
      element(
        "tr",
        {},
        element("th", { scope: "row" }, content(name)),
        ...measures.map(({ cells }) => element("td", {}, content(cells[row]))),
      ),
    );
    const head = element("tr", {}, ...columns.map(({ name }) => element("th", { scope: "col" }, name)));
    fill(table, element("thead", {}, head), element("tbody", {}, ...rows));
  }

  draw();
  const choice = element("label", {}, all, " All measures, with 95 % confidence intervals");
  fill(parent, element("div", {}, table), element("p", {}, choice, element("span", {}, sweep.method)));
}
