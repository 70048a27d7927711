// The verdict below the last step of the close-up.

import { moment } from "../run/format.js";
import { headlineOf } from "../run/words.js";
import { element, fill } from "../view/dom.js";
import { captionOf } from "../view/view.js";
/** @import { View } from "../view/view.js" */
/** @import { Run } from "../run/run.js" */
/** @import { Closeup } from "./closeup.js" */

/**
 * Returns whether the close-up ends with a verdict. An outcome replaces "No violation", which is also true of a run
 * that has achieved nothing.
 * @param {View} view
 */
export function hasVerdict(view) {
  const { violation, json } = view.run;
  return !captionOf(view) && (violation !== null || (json.checks.length > 0 && !json.outcome?.length));
}

/**
 * Returns the function that draws the verdict.
 * @param {HTMLElement} card
 */
export function createVerdict(card) {
  let of = /** @type {Run | null} */ (null);
  return (/** @type {Closeup} */ { view, rows, x, y: heightOf, left, head, pen }) => {
    const { steps } = rows;
    const { run, step, zoom } = view;
    const { violation, recording } = run;
    const last = violation ? violation.step : recording.steps - 1;
    const y = heightOf(recording.first[last]);
    const isLast = steps[steps.length - 1] === last;
    card.hidden = !isLast || y > pen.height - 30 || y < head || !hasVerdict(view);
    if (card.hidden) return;
    const lane = x[recording.node[recording.first[last]]] ?? left + 20;
    card.className = `card${step < last ? " ahead" : ""}${violation ? "" : " holds"}`;
    card.style.top = `${(y + 26) * zoom}px`;
    card.style.left = `${(left - 14) * zoom}px`;
    card.style.setProperty("--at", `${(lane - left + 14) * zoom}px`);
    if (of === run) return;
    of = run;
    const [what, check] = violation ? headlineOf(violation.check) : [`No violation up to ${moment(recording.end, run.unit)}`];
    fill(card, element("strong", {}, what), check && element("p", {}, check));
  };
}
