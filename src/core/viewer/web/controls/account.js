// The account of a failure above the diagram. Each row shows its moment.

import { button, element, fill } from "../view/dom.js";
import { moment } from "../run/format.js";
import { stepAt } from "../run/recording.js";
/** @import { Run } from "../run/run.js" */
/** @import { View } from "../view/view.js" */

/**
 * Returns the function that draws the account.
 * @param {HTMLElement} parent
 * @param {(step: number, time: number) => void} show
 */
export function createAccount(parent, show) {
  let of = /** @type {Run | null} */ (null);
  return (/** @type {View} */ { run, beside }) => {
    const entries = run.json.account ?? [];
    parent.hidden = !entries.length || beside !== null;
    if (of === run) return;
    of = run;
    const rows = entries.map(({ at, kind, node, text, details }) => {
      const label = element(
        "span",
        {},
        element("time", {}, moment(at, run.unit)),
        element("b", {}, node),
        element("span", {}, element("span", {}, text), ...details.map((detail) => element("small", {}, detail))),
      );
      return element("li", { class: kind }, button(label, () => show(stepAt(run.recording, at), at)));
    });
    fill(parent, element("summary", {}, "From the faults to the violation"), element("ol", {}, ...rows));
  };
}
