// The close-up, with time down: single steps, each message with its name, and what changes in which node.

import { moment } from "../run/format.js";
import { FAINT, HIDDEN, STRONG } from "../view/filter.js";
import { inFlight } from "../run/messages.js";
import { labelOf } from "../run/operations.js";
import { isUnnamed } from "../run/words.js";
import { COLUMN, drawColumns, drawKey, sidesOf } from "./columns.js";
import { drawNames } from "./names.js";
import { Labels } from "../view/pen.js";
import { ROW, upTo } from "../run/recording.js";
import { isHit } from "../view/view.js";
import { NARROW } from "./plot.js";
import { placeOf, rowsFor } from "./rows.js";
/** @import { Arrow } from "./arrows.js" */
/** @import { Run } from "../run/run.js" */
/** @import { Pen } from "../view/pen.js" */
/** @import { Rows } from "./rows.js" */
/** @import { View } from "../view/view.js" */
/** @import { Window } from "../view/time.js" */

/**
 * @typedef {object} Closeup
 * @property {Pen} pen
 * @property {View} view
 * @property {Rows} rows
 * @property {number} left the first pixel of the lanes
 * @property {number} right
 * @property {number} head the height of the names and states above the lanes
 * @property {number} origin where the first step is
 * @property {number[]} x the middle of each node's lane, by node
 * @property {number} each the width of a lane
 * @property {number[]} side where the labels of each node are: -1 left, 1 right
 * @property {(row: number) => number} y
 * @property {Window} times that are in view
 * @property {Arrow[]} arrows
 */

/** Room above the first step. */
const TOP = 24;

/**
 * Arranges the close-up.
 * @param {Pen} pen
 * @param {View} view
 * @param {number} head the height of what is above the lanes
 * @param {number} foot the height of what is below the last step
 * @param {number} top how far it is scrolled
 * @returns {Closeup}
 */
export function closeupOf(pen, view, head, foot, top) {
  const { run, shown } = view;
  const left = pen.measure(timeLabel(pen, run, run.recording.end), 13.5, 650) + 34;
  const right = pen.width - 10;
  const each = (right - left) / Math.max(1, shown.lanes.length);
  /** @type {number[]} */
  const x = [];
  shown.lanes.forEach((node, place) => (x[node] = left + each * (place + 0.5)));
  const rows = rowsFor(run, shown, pen.height - head - TOP - foot, view.beside);
  const origin = head + TOP - top;
  /** @type {Closeup} */
  const closeup = {
    pen,
    view,
    rows,
    left,
    right,
    head,
    origin,
    x,
    each,
    side: sidesOf(run, shown.lanes, x),
    y: (row) => origin + placeOf(run.recording, closeup.rows, row),
    arrows: [],
    times: [0, 0],
  };
  const [first, last] = inView(closeup);
  const { time, first: rowOf } = run.recording;
  if (last > first) closeup.times = [time[rowOf[rows.steps[first]]], time[rowOf[rows.steps[last - 1]]]];
  return closeup;
}

/**
 * Returns how far one can scroll.
 * @param {Closeup} closeup
 * @param {number} foot
 */
export function scrollable({ pen, rows, head }, foot) {
  return Math.max(0, rows.height + TOP + foot + head - pen.height);
}

/**
 * Returns a time for the margin. Narrow pages have no room for the unit.
 * @param {Pen} pen
 * @param {Run} run
 * @param {number} time
 */
function timeLabel({ width }, { unit }, time) {
  const text = moment(time, unit);
  return width < NARROW ? text.split("\u00a0")[0] : text;
}

/** @param {Closeup} closeup */
export function drawCloseup(closeup) {
  const { pen, head, view } = closeup;
  const { run, step, trace } = view;
  const { context } = pen;
  const labels = new Labels();
  context.save();
  context.beginPath();
  context.rect(0, head, pen.width, pen.height - head);
  context.clip();
  drawTimes(closeup);
  const keys = drawColumns(closeup, labels);
  closeup.arrows = arrowsOf(closeup);
  drawSteps(closeup, labels);
  for (const key of keys) drawKey(closeup, key, labels);
  drawArrowsDown(closeup);
  drawNames(closeup, labels);
  drawParting(closeup);
  const { violation } = run;
  const isOver = violation !== null && step >= violation.step;
  if (!isOver) drawEnd(closeup);
  if (!trace || (trace.isAlone && !trace.messages) || view.isVeiled) drawFuture(closeup);
  if (isOver) drawEnd(closeup);
  drawLine(closeup);
  context.restore();
}

/**
 * Returns the steps in view, as places in the list of rows.
 * @param {Closeup} closeup
 * @returns {[number, number]}
 */
export function inView({ rows, origin, head, pen }) {
  const { y } = rows;
  return [Math.max(0, upTo(y, head - origin) - 1), Math.min(y.length, upTo(y, pen.height - origin) + 1)];
}

/** @param {Closeup} closeup */
function drawTimes(closeup) {
  const { pen, view, rows, origin, left, right } = closeup;
  const { run, colours } = view;
  const { first, time } = run.recording;
  const [begin, end] = inView(closeup);
  const cursor = closeup.y(first[view.step]);
  let last = -Infinity;
  for (let at = begin; at < end; at++) {
    const y = origin + rows.y[at];
    const when = time[first[rows.steps[at]]];
    if (y - last < 25) continue;
    last = y;
    pen.line([left - 14, y, right, y], colours.rule, 1, [1, 5]);
    // The cursor has a label of its own.
    if (Math.abs(y - cursor) < 20) continue;
    pen.text(timeLabel(pen, run, when), left - 20, y, { color: colours.faint, size: 13, align: "right" });
  }
}

/**
 * Returns the arrows in view.
 * @param {Closeup} closeup
 * @returns {Arrow[]}
 */
function arrowsOf(closeup) {
  const { view, x, y, pen, head } = closeup;
  const { run, shown } = view;
  const { recording, messages } = run;
  const { step, kind, texts, text } = recording;
  const [from, until] = closeup.times;
  const [low, high] = inFlight(messages, from, until);
  const bottom = closeup.origin + closeup.rows.height;
  /** @type {Arrow[]} */
  const arrows = [];
  for (let message = low; message < high; message++) {
    if (shown.messages[message] === HIDDEN || messages.arrived[message] < from) continue;
    const sent = messages.row[message];
    const last = messages.end[message];
    const arrived = recording.waited.get(sent) ?? last;
    const side = Math.sign(x[messages.to[message]] - x[messages.from[message]]) || 1;
    const x0 = x[messages.from[message]] + side * (COLUMN + 2);
    const y0 = y(sent);
    let x1 = x[messages.to[message]] - side * (COLUMN + 3);
    let y1 = arrived < 0 ? bottom + 20 : y(arrived);
    if (arrived < 0) x1 = x0 + (x1 - x0) * Math.min(0.6, Math.max(0.15, (bottom - y0) / 90));
    else if (kind[last] === ROW.dropped) {
      const isAtOnce = step[last] === step[sent];
      const share = texts[text[last]] === "crash" ? 0.93 : 0.7;
      if (isAtOnce) [x1, y1] = [x0 + side * 40, y0 + 7];
      else [x1, y1] = [x0 + (x1 - x0) * share, y0 + (y1 - y0) * share];
    }
    if (Math.max(y0, y1) < head || Math.min(y0, y1) > pen.height) continue;
    arrows.push({ message, points: [x0, y0, x1, y1] });
  }
  return arrows;
}

/** @param {Closeup} closeup */
function drawArrowsDown({ pen, view, arrows, x, y, origin, rows }) {
  const { run, shown, colours, message: chosen } = view;
  const { messages, hues, recording } = run;
  const { context } = pen;
  for (const { message, points } of arrows) {
    const [x0, y0, x1, y1] = points;
    const isLost = messages.isLost[message];
    const color = colours.hues[hues.ofMessage[message]];
    const end = messages.end[message];
    const length = Math.hypot(x1 - x0, y1 - y0) || 1;
    const u = (x1 - x0) / length;
    const v = (y1 - y0) / length;
    const waits = recording.waited.has(messages.row[message]);
    const hasHead = !isLost && (end >= 0 || waits);
    const back = hasHead ? 9 : 0;
    context.globalAlpha = shown.messages[message] === FAINT ? 0.15 : 1;
    pen.line(
      [x0, y0, x1 - u * back, y1 - v * back],
      color,
      message === chosen ? 3.6 : shown.messages[message] === STRONG ? 2.2 : 1.7,
    );
    // The rest of the way shows whom a lost message of an example was for.
    if (isLost && view.trace?.messages) pen.line([x1, y1, x[messages.to[message]], y1 + 8], colours.line, 1.2, [3, 4]);
    if (isLost) pen.cross(x1, y1, 5.5, colours.fault, 2.6);
    if (hasHead) {
      context.beginPath();
      context.moveTo(x1, y1);
      context.lineTo(x1 - u * 12 - v * 5, y1 - v * 12 + u * 5);
      context.lineTo(x1 - u * 12 + v * 5, y1 - v * 12 - u * 5);
      context.fillStyle = color;
      context.fill();
      // A message that waits for a paused node.
      if (waits) pen.line([x1, y1 + 3, x1, end < 0 ? origin + rows.height : y(end)], color, 1.6, [2, 4]);
    }
  }
  context.globalAlpha = 1;
}

/**
 * Draws timers, manual requests and syncs. One that begins an operation has the name of the operation.
 * @param {Closeup} closeup
 * @param {Labels} labels
 */
function drawSteps(closeup, labels) {
  const { pen, view, rows, origin, x, side, arrows } = closeup;
  const { run, colours, trace } = view;
  const { recording, messages, operations } = run;
  const { first, kind, node, text, texts } = recording;
  const [begin, end] = inView(closeup);
  for (let at = begin; at < end; at++) {
    const step = rows.steps[at];
    const row = first[step];
    const y = origin + rows.y[at];
    const lane = x[node[row]];
    if (lane === undefined) continue;
    pen.context.globalAlpha = trace && !trace.steps.has(step) ? 0.15 : 1;
    if (isHit(view, step)) pen.dot(lane, y, 13, "transparent", colours.bad, 2.4);
    const isOwnMove = kind[row] === ROW.fired || recording.faults[row]?.kind === "request";
    if (kind[row] === ROW.synced || isOwnMove) labels.take(lane - 5, y - 5, 10, 10);
    if (kind[row] === ROW.synced) pen.box(lane - 4.5, y - 4.5, 9, 9, colours.ink);
    if (isOwnMove) {
      const operation = upTo(operations.row, first[step + 1] - 1) - 1;
      const invokes = operation >= 0 && operations.row[operation] > row;
      const cause = kind[row] === ROW.fault ? "request" : texts[text[row]];
      const whole = invokes ? labelOf(recording, operations, operation).split(":")[0] : cause;
      const name = pen.shortened(whole, closeup.each * 0.72, 13);
      // The name is on the side to which the step sends nothing, or else above.
      const sent = arrows
        .filter(({ message }) => recording.step[messages.row[message]] === step)
        .map(({ points }) => {
          const [x0, , x1] = points;
          return x1 > x0;
        });
      const toLeft = sent.length ? sent[0] : side[node[row]] < 0;
      const isBetween = sent.includes(true) && sent.includes(false);
      const edge = lane + (toLeft ? -1 : 1) * (COLUMN + 14);
      const width = pen.measure(name, 13);
      const free = toLeft ? edge - width : edge;
      // On narrow pages, a name that would leave the page is above.
      const from = Math.min(free, pen.width - width - 3);
      const at = isBetween || from < free ? y - 12 : y;
      pen.dot(lane, y, 4.4, colours.ground, colours.ink, 2);
      if (!isUnnamed(name) && (invokes || !recording.minor.has(text[row])) && labels.take(from, at - 8, width, 16))
        pen.text(name, from, at, { color: colours.soft, size: 13, halo: colours.ground });
    }
    pen.context.globalAlpha = 1;
  }
}

/** @param {Closeup} closeup */
function drawEnd({ pen, view, rows, left, right, x, y }) {
  const { run, colours } = view;
  const { violation, recording } = run;
  const { steps } = rows;
  if (!violation?.hasMoment) return;
  const isLast = steps[steps.length - 1] === violation.step;
  const at = y(recording.first[violation.step]);
  const lane = x[recording.node[recording.first[violation.step]]];
  pen.line([left - 14, at, right, at], colours.bad, 3);
  // The verdict has its own place below the last step.
  if (!isLast)
    pen.text("violated", right - 6, at - 12, {
      color: colours.bad,
      size: 14,
      weight: 650,
      align: "right",
      halo: colours.ground,
    });
  if (lane === undefined) return;
  pen.dot(lane, at, 15, colours.bad, colours.ground, 3);
  pen.cross(lane, at, 5.5, colours.ground, 3);
}

/**
 * Marks where a run leaves the one beside it.
 * @param {Closeup} closeup
 */
function drawParting({ pen, view, left, right, y }) {
  const { run, beside, colours } = view;
  const { recording } = run;
  if (!beside || beside.parting < 0) return;
  const at = y(recording.first[beside.parting]) - 9;
  pen.line([left - 14, at, right, at], colours.ink, 1.4, [7, 5]);
  pen.text("runs diverge here", right - 6, at - 11, {
    color: colours.ink,
    size: 13.5,
    weight: 600,
    align: "right",
    halo: colours.ground,
  });
}

/**
 * Fades what happens after the cursor. While a question waits for its answer, hides it.
 * @param {Closeup} closeup
 */
function drawFuture({ pen, view, x, y }) {
  const { run, step, colours, isVeiled } = view;
  const { recording } = run;
  const top = y(recording.first[step]) + 9;
  pen.context.globalAlpha = isVeiled ? 1 : 0.66;
  pen.box(0, top, pen.width, Math.max(0, pen.height - top), colours.ground);
  pen.context.globalAlpha = 1;
  for (const node of isVeiled ? view.shown.lanes : []) pen.line([x[node], top, x[node], pen.height], colours.rule, 2.5);
}

/**
 * Draws the cursor.
 * @param {Closeup} closeup
 */
function drawLine({ pen, view, left, right, x, y }) {
  const { run, step, colours } = view;
  const { recording, violation } = run;
  const row = recording.first[step];
  const at = y(row);
  const lane = x[recording.node[row]];
  const isBad = violation !== null && violation.hasMoment && violation.step === step;
  if (!isBad) {
    // An example is read as a whole, and the line would strike out a label.
    if (!view.trace?.messages) pen.line([left - 14, at, right, at], colours.ink, 1.5);
    if (lane !== undefined && recording.kind[row] !== ROW.started)
      pen.dot(lane, at, 13, "transparent", colours.ink, 2.4);
  }
  const text = timeLabel(pen, run, recording.time[row]);
  const width = pen.measure(text, 13.5, 650) + 14;
  pen.box(left - 14 - width, at - 12, width, 24, isBad ? colours.bad : colours.ink, 6);
  pen.text(text, left - 14 - width / 2, at + 0.5, { color: colours.ground, weight: 650, align: "center" });
}

/**
 * Returns the step that is nearest to a height.
 * @param {Closeup} closeup
 * @param {number} y
 */
export function stepNear({ rows, origin }, y) {
  const { steps } = rows;
  const after = upTo(rows.y, y - origin);
  if (after === 0 || after === steps.length) return steps[after && after - 1];
  return steps[y - origin - rows.y[after - 1] < rows.y[after] - (y - origin) ? after - 1 : after];
}
