// The violation below the last step of the close-up.

import { headlineOf } from "../run/words.js";
import { element, fill } from "../view/dom.js";
/** @import { Run } from "../run/run.js" */
/** @import { Closeup } from "./closeup.js" */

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
    const last = violation?.step ?? 0;
    const y = heightOf(recording.first[last]);
    const isLast = steps[steps.length - 1] === last;
    card.hidden = !isLast || y > pen.height - 30 || y < head || !violation;
    if (card.hidden || !violation) return;
    const lane = x[recording.node[recording.first[last]]] ?? left + 20;
    card.className = step < last ? "card ahead" : "card";
    card.style.top = `${(y + 26) * zoom}px`;
    card.style.left = `${(left - 14) * zoom}px`;
    card.style.setProperty("--at", `${(lane - left + 14) * zoom}px`);
    if (of === run) return;
    of = run;
    const [what, check] = headlineOf(violation.check);
    fill(card, element("strong", {}, what), check && element("p", {}, check));
  };
}
