// The whole run in one small strip, with the part that the diagram shows.

import { Pen } from "../view/pen.js";
import { CALM } from "./plot.js";
/** @import { View } from "../view/view.js" */
/** @import { Run } from "../run/run.js" */
/** @import { Window } from "../view/time.js" */

/**
 * Returns the function that draws the strip.
 * @param {HTMLCanvasElement} canvas
 * @param {(time: number) => void} seek called with the time that the pointer is at
 */
export function createOverview(canvas, seek) {
  const pen = new Pen(canvas);
  let end = 1;
  let isDragging = false;
  let counts = new Float64Array(0);
  let of = /** @type {Run | null} */ (null);
  const at = (/** @type {PointerEvent} */ event) => seek((event.offsetX / canvas.clientWidth) * end);
  canvas.addEventListener("pointerdown", (event) => {
    canvas.setPointerCapture(event.pointerId);
    isDragging = true;
    at(event);
  });
  canvas.addEventListener("pointermove", (event) => isDragging && at(event));
  canvas.addEventListener("pointerup", () => (isDragging = false));
  return (/** @type {View} */ view, /** @type {Window} */ [from, to]) => {
    const { run, now, colours, hits } = view;
    const { recording, intervals, violation } = run;
    pen.begin(1);
    const { width, height } = pen;
    const x = (/** @type {number} */ time) => (time / (end || 1)) * width;
    const columns = Math.ceil(width / 2);
    end = recording.end;
    if (of !== run || counts.length !== columns) counts = countsOf(run, columns);
    of = run;
    for (const { begin, end: until } of intervals) {
      if (intervals.length <= CALM)
        pen.box(x(begin), 5, Math.max(2, x(until) - x(begin)), height - 10, colours["fault-wash"]);
      pen.box(x(begin), 5, Math.max(2, x(until) - x(begin)), 2, colours.fault);
    }
    const most = Math.max(1, ...counts);
    counts.forEach(
      (count, column) =>
        count &&
        pen.box(
          column * 2,
          height - 7 - (count / most) * (height - 18),
          1.5,
          (count / most) * (height - 18),
          colours.line,
        ),
    );
    if (recording.recorded < end) {
      const from = x(recording.recorded);
      pen.hatch(from, 5, width - from, height - 10, colours.line);
    }
    if (run.json.excerpt) pen.hatch(0, 5, x(run.json.excerpt.since), height - 10, colours.line);
    const places = new Set(Array.from(hits, (step) => Math.round(x(recording.time[recording.first[step]]))));
    for (const place of places) pen.box(place - 1, height - 7, 2, 5, colours.bad);
    if (view.isVeiled) pen.box(x(now), 0, width, height, colours.ground);
    const left = Math.max(0, x(from));
    const right = Math.min(width, x(to));
    pen.context.globalAlpha = 0.07;
    pen.box(left, 3, right - left, height - 6, colours.ink, 4);
    pen.context.globalAlpha = 1;
    pen.context.strokeStyle = colours.ink;
    pen.context.lineWidth = 1.5;
    pen.context.beginPath();
    pen.context.roundRect(left + 0.75, 3.75, Math.max(3, right - left - 1.5), height - 7.5, 4);
    pen.context.stroke();
    if (violation && !view.isVeiled)
      pen.box(Math.min(width - 2.5, x(violation.check.at) - 1), 3, 2.5, height - 6, colours.bad);
    pen.box(Math.min(width - 2, x(now) - 1), 0, 2, height, colours.ink);
  };
}

/**
 * Counts the messages by the time of sending.
 * @param {Run} run
 * @param {number} columns
 */
function countsOf({ messages, recording }, columns) {
  const { count, sent } = messages;
  const { end } = recording;
  const counts = new Float64Array(columns);
  for (let message = 0; message < count; message++)
    counts[Math.min(columns - 1, Math.floor((sent[message] / (end || 1)) * columns))]++;
  return counts;
}
