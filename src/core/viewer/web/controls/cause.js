// The cause with which the page of a failure opens: the same rows and states as in its report.

import { button, element, fill } from "../view/dom.js";
import { headlineOf } from "../run/words.js";
import { atStep, changed } from "../view/view.js";
/** @import { Change } from "./legend.js" */
/** @import { CauseRow, Run } from "../run/run.js" */
/** @import { View } from "../view/view.js" */

/**
 * Returns the function that draws the cause.
 * @param {HTMLElement} parent
 * @param {Change} change
 */
export function createCause(parent, change) {
  const showStep = (/** @type {number} */ step) => change((view) => changed(atStep(view, step), { layout: "closeup" }));
  let of = /** @type {Run | null} */ (null);
  return (/** @type {View} */ { run, showsCause }) => {
    parent.hidden = !showsCause;
    document.body.classList.toggle("explained", showsCause);
    const { violation, json } = run;
    if (of === run || !showsCause || !violation || !json.cause) return;
    of = run;

    const { ids, steps, lanes, rows, footnote, waiting, moment, fields, case: lines } = json.cause;
    const [what, check] = headlineOf(violation.check);
    const names = lanes.map((name, lane) =>
      element("span", { style: `--lane: ${lane}` }, button(name, () => showStep(violation.step), { class: "name" })),
    );
    parent.style.setProperty("--lanes", String(lanes.length));
    parent.style.setProperty("--clock", String(rows[0]?.clock.length ?? 0));
    fill(
      parent,
      element("h2", {}, element("span", {}, "Violated:"), element("span", {}, what)),
      check && element("p", {}, check),
      steps && element("pre", {}, steps),
      ids.length > 0 && element("p", {}, ids.map(([id, name]) => `${id} is ${name}`).join(", ")),
      element("div", { class: "names" }, ...names),
      element("ol", {}, ...rows.map((row) => causeRow(run, row, showStep))),
      footnote && element("p", { class: "footnote" }, footnote),
      element(
        "div",
        { class: "ending" },
        causeList(moment, fields.map(([node, text]) => [element("b", {}, node), " ", text])),
        causeList("the case", lines.map((line) => [line])),
      ),
      waiting && element("pre", {}, waiting),
    );
  };
}

/**
 * A row leads to its event, if the recording has that.
 * @param {Run} run
 * @param {CauseRow} row
 * @param {(step: number) => void} showStep
 */
function causeRow({ recording }, { kind, clock, ends, text, changes, rows }, showStep) {
  const arrows = ends.map(([from, to]) =>
    element("i", {
      class: from === to ? "dot" : from < to ? "right" : "left",
      style: `--from: ${Math.min(from, to)}; --to: ${Math.max(from, to)}`,
    }),
  );
  const content = element(
    "span",
    { class: "row" },
    element("time", {}, clock),
    element("span", { class: "lanes" }, ...arrows),
    element("span", {}, text, changes && element("em", {}, `⇒ ${changes}`)),
  );
  return element("li", { class: kind }, rows.length ? button(content, () => showStep(recording.step[rows[0]])) : content);
}

/**
 * @param {string} heading
 * @param {import("../view/dom.js").Child[][]} items
 */
function causeList(heading, items) {
  const list = element("ul", {}, ...items.map((item) => element("li", {}, ...item)));
  return items.length > 0 && element("div", {}, element("h3", {}, heading), list);
}
