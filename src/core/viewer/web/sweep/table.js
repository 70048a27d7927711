// The table of a sweep, whose values lead to runs. It has the measures of the figures, and on request all others.

import { button, element, fill } from "../view/dom.js";
import { sweep } from "./data.js";
import { showPoint } from "./dialog.js";
/** @import { Cell } from "./data.js" */

/** @param {HTMLElement} parent */
export function createTable(parent) {
  const table = element("table");
  const meanings = element("dl");
  const notes = element("p");
  const all = element("input", { type: "checkbox", onchange: draw });
  // Without a figure, nothing else would be there.
  all.checked = sweep.figures.length === 0;

  /** @param {Cell | null} cell */
  function content(cell) {
    if (!cell) return "–";
    const { text, withBand, point } = cell;
    // A narrow screen must not break a number from its unit.
    const whole = text.replace(/(\d) /g, "$1\u00a0");
    return point === undefined ? whole : button((all.checked && withBand) || whole, () => showPoint(point));
  }

  function draw() {
    const columns = sweep.table.filter(({ meaning }) => all.checked || !meaning);
    const rows = columns[0].cells.map((_, row) =>
      element(
        "tr",
        {},
        ...columns.map(({ isKey, cells }) =>
          isKey ? element("th", { scope: "row" }, content(cells[row])) : element("td", {}, content(cells[row])),
        ),
      ),
    );
    const headings = columns.map(({ name, isKey }) => element("th", { scope: "col", class: isKey ? "key" : "" }, name));
    fill(table, element("thead", {}, element("tr", {}, ...headings)), element("tbody", {}, ...rows));

    notes.textContent = [...sweep.tableNotes, ...(all.checked && sweep.method ? [sweep.method] : [])].join(" ");
    const further = columns.filter(({ meaning }) => meaning);
    fill(meanings, ...further.flatMap(({ name, meaning }) => [element("dt", {}, name), element("dd", {}, meaning)]));
  }

  draw();
  const choice = element("label", {}, all, " All measures, with 95 % confidence intervals");
  fill(parent, element("div", {}, table), notes, element("p", {}, choice), meanings);
}
