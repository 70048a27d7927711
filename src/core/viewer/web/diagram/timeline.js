// The whole run, with time to the right.

import { drawMessages } from "./arrows.js";
import { drawClients, drawContradiction, drawDowntime, drawLanes, drawPoints, drawStatuses } from "./bars.js";
import { drawFaults, drawOperations, labelOperations } from "./chart.js";
import { drawGauges, drawParts, labelGauges } from "./gauges.js";
import { lowerBound } from "../view/filter.js";
import { longUnitOf, moment } from "../run/format.js";
import { Labels, Pen } from "../view/pen.js";
import { AXIS, NAMES, plotOf } from "./plot.js";
import { ROW } from "../run/recording.js";
import { spanAt } from "../run/states.js";
import { ticks } from "../view/time.js";
/** @import { Arrow } from "./arrows.js" */
/** @import { Plot } from "./plot.js" */
/** @import { View } from "../view/view.js" */

/** Draws timelines. Everything but the cursor is cached, so that stepping and playing are cheap. */
export class Timeline {
  /** @param {Pen} pen */
  constructor(pen) {
    this.pen = pen;
    this.back = new Pen(document.createElement("canvas"));
    /** @type {View | null} */
    this.drawn = null;
    /** @type {Arrow[]} */
    this.arrows = [];
  }

  /**
   * @param {View} view
   * @returns {Plot}
   */
  draw(view) {
    const { pen, back, drawn } = this;
    const { canvas } = back;
    const names = /** @type {const} */ (["run", "window", "shown", "hits", "message", "zoom", "colours", "beside"]);
    const plot = plotOf(pen, view);
    const isKept = drawn && names.every((name) => drawn[name] === view[name]);
    if (!isKept || canvas.width !== pen.canvas.width || canvas.height !== pen.canvas.height) {
      back.begin(view.zoom, pen.canvas);
      this.arrows = drawBack({ ...plot, pen: back });
      this.drawn = view;
    }
    pen.context.drawImage(canvas, 0, 0, pen.width, pen.height);
    if (view.isVeiled) drawVeil(plot);
    drawCursor(plot, view.isVeiled ? [] : this.arrows);
    return plot;
  }
}

/**
 * Draws everything but the cursor, and returns the arrows.
 * @param {Plot} plot
 */
function drawBack(plot) {
  const { pen } = plot;
  const labels = new Labels();
  const { context } = pen;
  for (const time of axisOf(plot).moments)
    pen.line([plot.x(time), AXIS - 4, plot.x(time), plot.bottom], plot.view.colours.rule);
  context.save();
  context.beginPath();
  context.rect(plot.left, AXIS - 8, plot.right - plot.left, pen.height);
  context.clip();
  if (plot.left < NAMES) reserveNames(plot, labels);
  drawFaults(plot);
  drawOperations(plot);
  drawGauges(plot);
  drawLanes(plot);
  drawParts(plot);
  drawClients(plot, labels);
  drawStatuses(plot, labels);
  drawDowntime(plot, labels);
  drawPoints(plot);
  drawContradiction(plot, labels);
  const arrows = drawMessages(plot, labels);
  drawMarks(plot);
  drawHits(plot);
  drawViolation(plot);
  drawPartingOf(plot, labels);
  drawUnrecorded(plot);
  context.restore();
  labelOperations(plot);
  labelGauges(plot, true);
  return arrows;
}

/**
 * Covers what happens after the cursor, and what is known of the whole run, while a question waits for its answer.
 * @param {Plot} plot
 */
function drawVeil(plot) {
  const { pen, view, left, right, x, top, bottom } = plot;
  const { colours, now } = view;
  const from = Math.max(left, x(now));
  pen.box(0, AXIS - 4, left - 1, top - AXIS, colours.ground);
  labelGauges(plot, false);
  if (from >= right) return;
  pen.box(from, AXIS - 8, pen.width - from, bottom - AXIS + 14, colours.ground);
  if (right - from > 60)
    pen.text("?", (from + right) / 2, (top + bottom) / 2, { color: colours.line, size: 64, weight: 650, align: "center" });
}

/**
 * Keeps labels away from the names of nodes, which are inside of the diagram on narrow pages.
 * @param {Plot} plot
 * @param {Labels} labels
 */
function reserveNames({ pen, view, lanes, left }, labels) {
  const { run, shown } = view;
  const { recording } = run;
  for (const node of shown.lanes) {
    const { y, height } = lanes[node] ?? { y: 0, height: 0 };
    labels.take(left, y - height * 0.64, pen.measure(recording.nodes[node].name, 16, 650) + 130, height * 0.45);
  }
}

/**
 * Returns the times that have a line, their distance and their unit.
 * @param {Plot} plot
 */
function axisOf({ view, left, right }) {
  const { window, run } = view;
  const unit = longUnitOf(window[1] - window[0]) ?? run.unit;
  const { step, moments } = ticks(window, ((window[1] - window[0]) * 120) / (right - left), unit.size);
  return { step, unit, moments: moments.filter((time) => time >= 0 && time <= run.recording.end) };
}

/**
 * Writes the times above the diagram, beside that of the cursor.
 * @param {Plot} plot
 * @param {number} from the first pixel that the time of the cursor takes
 * @param {number} to
 */
function labelAxis(plot, from, to) {
  const { pen, view, left, right, x } = plot;
  const { colours } = view;
  const { step, unit, moments } = axisOf(plot);
  for (const time of moments) {
    const text = moment(time, unit, step);
    const half = pen.measure(text) / 2 + 6;
    const isFree = x(time) + half < from || x(time) - half > to;
    if (isFree && x(time) > left + 10 && x(time) < right - 22)
      pen.text(text, x(time), 13, { color: colours.soft, align: "center" });
  }
}

/** With more steps in the window than this, timers and syncs are not marked. */
const MOST_MARKS = 160;

/**
 * Marks timers, syncs and notes in the lanes.
 * @param {Plot} plot
 */
function drawMarks({ pen, view, lanes, x, bar }) {
  const { run, shown, window, colours, trace } = view;
  const { recording } = run;
  const { first, time, kind, node } = recording;
  const { steps } = shown;
  const begin = lowerBound(steps, (step) => time[first[step]] >= window[0]);
  const end = lowerBound(steps, (step) => time[first[step]] > window[1]);
  if (end - begin > MOST_MARKS) return;
  for (let at = begin; at < end; at++) {
    const step = steps[at];
    const row = first[step];
    const lane = lanes[node[row]];
    if (!lane) continue;
    // Bars have labels, so marks are at their edge.
    const hasBars = run.operations.ofNode[node[row]].index.length > 0 || spanAt(run.states.spans[node[row]], row);
    const y = lane.y + (hasBars ? bar : 0);
    pen.context.globalAlpha = trace && !trace.steps.has(step) ? 0.2 : 1;
    if (kind[row] === ROW.fired) pen.dot(x(time[row]), y, 3.6, colours.ground, colours.ink, 1.6);
    if (kind[row] === ROW.synced) pen.box(x(time[row]) - 3.2, y - 3.2, 6.4, 6.4, colours.ink);
    pen.context.globalAlpha = 1;
  }
}

/**
 * Marks the steps that contain the text that the reader looks for.
 * @param {Plot} plot
 */
function drawHits({ pen, view, lanes, x, left, right, bar }) {
  const { run, colours, hits } = view;
  const { first, time, node } = run.recording;
  const last = lanes.map(() => -Infinity);
  const isDense = hits.length > MOST_MARKS;
  for (const step of hits) {
    const at = node[first[step]];
    const lane = lanes[at];
    const place = x(time[first[step]]);
    if (!lane || place < left || place > right || place < last[at] + 2) continue;
    if (isDense) pen.box(place - 1, lane.y - 4, 2, 8, colours.bad);
    else pen.dot(place, lane.y, bar + 3, "transparent", colours.bad, 2);
    last[at] = place;
  }
}

/** @param {Plot} plot */
function drawViolation({ pen, view, lanes, x, left, right, bottom }) {
  const { run, colours } = view;
  const { violation, recording } = run;
  if (!violation) return;
  const { check, step, hasMoment } = violation;
  const { at } = check;
  const place = x(at);
  if (place < left || place > right) return;
  pen.line([place, AXIS - 8, place, bottom], colours.bad, 2);
  const lane = lanes[recording.node[recording.first[step]]];
  if (!lane || !hasMoment) return;
  pen.dot(place, lane.y, 10, colours.bad, colours.ground, 2);
  pen.cross(place, lane.y, 3.6, colours.ground, 2.2);
}

/**
 * Marks where a run leaves the one beside it.
 * @param {Plot} plot
 * @param {Labels} labels
 */
function drawPartingOf({ pen, view, x, bottom }, labels) {
  const { run, beside, colours } = view;
  const { recording } = run;
  if (!beside || beside.parting < 0) return;
  const place = x(recording.time[recording.first[beside.parting]]);
  const name = "runs diverge here";
  pen.line([place, AXIS - 8, place, bottom], colours.ink, 1.4, [7, 5]);
  labels.take(place, bottom - 18, pen.measure(name, 13, 600) + 10, 16);
  pen.text(name, place + 6, bottom - 10, { color: colours.ink, size: 13, weight: 600, halo: colours.ground });
}

/**
 * Covers the time before an excerpt, or the end of a run that was too long to record.
 * @param {Plot} plot
 */
function drawUnrecorded({ pen, view, x, left, right, top, bottom }) {
  const { run, colours } = view;
  const { excerpt } = run.json;
  const [begin, end] = excerpt ? [0, excerpt.since] : [run.recording.recorded, run.recording.end];
  const from = Math.max(left, x(begin));
  const width = Math.min(right, x(end)) - from;
  if (begin >= end || width <= 0) return;
  pen.box(from, top, width, bottom - top, colours.ground);
  pen.hatch(from, top, width, bottom - top, colours.rule);
  const text = excerpt ? "Before the excerpt" : `Not recorded after ${moment(begin, run.unit)}: the run continues`;
  const label = pen.fitting([text, "Not recorded"], width - 12, 14, 600);
  const style = { color: colours.ink, size: 14, weight: 600, align: /** @type {const} */ ("center"), halo: colours.ground };
  pen.text(label, from + width / 2, (top + bottom) / 2, style);
}

/**
 * Draws the cursor, and where the messages are that are in flight.
 * @param {Plot} plot
 * @param {Arrow[]} arrows
 */
function drawCursor(plot, arrows) {
  const { pen, view, left, right, x, bottom } = plot;
  const { run, now, colours, window } = view;
  const { messages, hues, violation } = run;
  const place = x(now);
  if (place < left - 1 || place > right + 1) return labelAxis(plot, 0, 0);
  const isBad =
    violation !== null && now >= violation.check.at && now - violation.check.at < (window[1] - window[0]) / 1000;
  const color = isBad ? colours.bad : colours.ink;
  pen.line([place, 22, place, bottom], color, 1.6);
  for (const { message, points } of arrows.length < 400 ? arrows : []) {
    const [x0, y0, x1, y1] = points;
    if (messages.sent[message] > now || messages.arrived[message] <= now || x1 <= x0) continue;
    const share = Math.min(1, (place - x0) / (x1 - x0));
    pen.dot(
      place,
      y0 + (y1 - y0) * share,
      5,
      messages.isLost[message] ? colours.fault : colours.hues[hues.ofMessage[message]],
      colours.ground,
      1.6,
    );
  }
  const { unit } = axisOf(plot);
  const text = moment(now, unit, Math.min(unit.grain, (window[1] - window[0]) / 2000));
  const width = pen.measure(text, 13.5, 650) + 16;
  const at = Math.max(left, Math.min(right - width, place - width / 2));
  labelAxis(plot, at, at + width);
  pen.box(at, 2, width, 22, color, 5);
  pen.text(text, at + width / 2, 13.5, { color: colours.ground, weight: 650, align: "center" });
}

/**
 * Returns the message whose arrow is at a point, or -1.
 * @param {Arrow[]} arrows
 * @param {number} x
 * @param {number} y
 */
export function arrowAt(arrows, x, y) {
  let nearest = 8;
  let found = -1;
  for (const { message, points } of arrows) {
    const [x0, y0, x1, y1] = points;
    const dx = x1 - x0;
    const dy = y1 - y0;
    const share = Math.max(0, Math.min(1, ((x - x0) * dx + (y - y0) * dy) / (dx * dx + dy * dy || 1)));
    const distance = Math.hypot(x - x0 - share * dx, y - y0 - share * dy);
    if (distance < nearest) [nearest, found] = [distance, message];
  }
  return found;
}
