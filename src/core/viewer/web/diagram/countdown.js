// A ring below the name of a node, which drains while its next timer runs out.

import { duration } from "../run/format.js";
import { element, shape } from "../view/dom.js";
/** @import { Run } from "../run/run.js" */

/**
 * Returns the countdown of a node, and the function that draws it after the rows of a caption.
 * @param {Run} run
 * @param {number} node
 */
export function createCountdown({ recording, json }, node) {
  const { time, of } = recording;
  const timers = json.sketch?.timers.filter((row) => recording.node[row] === node) ?? [];
  const circle = { cx: 10, cy: 10, r: 7, pathLength: 1 };
  const rest = shape("circle", { ...circle, class: "rest" });
  const ring = shape("svg", { viewBox: "0 0 20 20", role: "img", "aria-label": "Timer" }, shape("circle", circle), rest);
  const words = element("span");
  const part = element("p", { class: "countdown", hidden: !timers.length }, ring, words);

  /**
   * @param {number} from the first row of the caption
   * @param {number} to the first row after it
   */
  function draw(from, to) {
    const timer = timers.find((row) => row >= from && of[row] < to);
    part.classList.toggle("idle", timer === undefined);
    if (timer === undefined) {
      rest.style.strokeDashoffset = "0";
      return;
    }

    const left = Math.max(0, time[timer] - time[to - 1]);
    rest.style.strokeDashoffset = String(left ? 1 - left / (time[timer] - time[of[timer]]) : 1);
    words.textContent = timer < to ? "ran out" : duration(left);
  }
  return { part, draw };
}
