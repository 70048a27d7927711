// The lanes of the close-up: what each node does, when it is down, partitions between nodes, and operations.

import { duration } from "../run/format.js";
import { OUTCOME, endingOf } from "../run/operations.js";
import { upTo } from "../run/recording.js";
/** @import { Closeup } from "./closeup.js" */
/** @import { Labels } from "../view/pen.js" */
/** @import { Run } from "../run/run.js" */
/** @import { FaultInterval } from "../run/faults.js" */

/** Half of the width of a bar. */
export const COLUMN = 9;

/**
 * Returns the side of each lane that has fewer messages, where labels go.
 * @param {Run} run
 * @param {number[]} lanes
 * @param {number[]} x
 */
export function sidesOf({ messages }, lanes, x) {
  const { count, from, to } = messages;
  const balance = new Float64Array(x.length);
  for (let message = 0; message < Math.min(count, 5000); message++) {
    const side = Math.sign(x[to[message]] - x[from[message]]) || 0;
    balance[from[message]] += side;
    balance[to[message]] -= side;
  }
  /** @type {number[]} */
  const sides = [];
  lanes.forEach((node, place) => (sides[node] = -Math.sign(balance[node]) || (place < lanes.length / 2 ? -1 : 1)));
  return sides;
}

/**
 * The key of a status, and where its bar is.
 * @typedef {{node: number, key: string, begin: number, end: number}} Key
 */

/**
 * Draws the lanes, and returns the keys of statuses, which have to keep clear of timers and syncs.
 * @param {Closeup} closeup
 * @param {Labels} labels
 * @returns {Key[]}
 */
export function drawColumns(closeup, labels) {
  /** @type {Key[]} */
  const keys = [];
  const { pen, view, x, y, rows, origin } = closeup;
  const { run, shown, trace, colours } = view;
  const top = origin;
  const bottom = origin + rows.height;
  // Among the causes of a failure, only the partitions that belong to them are drawn.
  const partitions = run.intervals.filter(
    ({ kind, from }) => kind === "partition" && (!trace?.isAlone || trace.steps.has(from)),
  );
  for (const interval of partitions) (interval.isOneLink ? drawCutLink : drawPartition)(closeup, interval, labels);
  for (const node of shown.lanes) {
    pen.line([x[node], top, x[node], bottom], colours.line, 2.5);
    if (!trace?.messages) drawHeard(closeup, node, bottom);
    for (const span of run.states.spans[node]) {
      const begin = Math.max(top, y(span.row));
      const end = span.last < run.recording.count ? Math.min(bottom, y(span.last)) : bottom;
      const hue = run.hues.byKey.get(String(span.key)) ?? 0;
      if (end <= begin || end < closeup.head || begin > pen.height) continue;
      pen.box(x[node] - COLUMN, begin, 2 * COLUMN, Math.max(3, end - begin), colours.hues[hue], 4);
      keys.push({ node, key: String(span.key), begin, end });
    }
  }
  for (const interval of run.intervals)
    if (interval.kind === "crash" || interval.kind === "pause") drawDown(closeup, interval, labels);
  drawCalls(closeup);
  return keys;
}

/**
 * Draws whose message a node has taken last, as a thin bar.
 * @param {Closeup} closeup
 * @param {number} node
 * @param {number} bottom
 */
function drawHeard(closeup, node, bottom) {
  const { pen, view, x, y, head, origin } = closeup;
  const { run, colours } = view;
  const { hues } = run;
  const heard = hues.heard[node];
  heard.forEach(({ row, hue }, place) => {
    const begin = Math.max(origin, y(row));
    const end = place + 1 < heard.length ? y(heard[place + 1].row) : bottom;
    if (end <= begin || end < head || begin > pen.height) return;
    pen.box(x[node] - 3, begin, 6, end - begin, colours.hues[hue], 3);
  });
}

/**
 * Writes the key of a status into its bar, which tells bars apart without their colours.
 * @param {Closeup} closeup
 * @param {Key} key
 * @param {Labels} labels
 */
export function drawKey({ pen, view, x, head }, { node, key, begin, end }, labels) {
  const { colours } = view;
  if (key.length > 2) return;
  for (let at = Math.max(begin, head) + 11; at < end - 8; at += 3) {
    if (!labels.take(x[node] - 8, at - 8, 16, 16)) continue;
    pen.text(key, x[node], at + 0.5, { color: colours.onHue, size: 14, weight: 700, align: "center" });
    return;
  }
}

/**
 * @param {Closeup} closeup
 * @param {FaultInterval} interval
 * @param {Labels} labels
 */
function drawDown(closeup, { kind, nodes, from, to }, labels) {
  const [node] = nodes;
  const { pen, view, x, y, each, side, origin, rows, head } = closeup;
  const { run, colours } = view;
  const { recording } = run;
  const lane = x[node];
  const begin = Math.max(origin, y(recording.first[from]));
  const end = to < 0 ? origin + rows.height : y(recording.first[to]);
  if (lane === undefined || end < head || begin > pen.height || end <= begin) return;
  const edge = lane + side[node] * (COLUMN + 12);
  const align = side[node] < 0 ? "right" : "left";
  if (kind === "crash") {
    pen.box(lane - COLUMN - 1, begin, 2 * COLUMN + 2, end - begin, colours.ground);
    pen.line([lane, begin, lane, end], colours.line, 1.5, [2, 5]);
    pen.cross(lane, begin, 6.5, colours.ink, 2.8);
    if (to >= 0) pen.dot(lane, end, 5, colours.ground, colours.ink, 2.4);
  } else {
    pen.hatch(lane - COLUMN - 1, begin, 2 * COLUMN + 2, end - begin, colours.ground);
    for (const at of [begin, end]) pen.line([lane - 14, at, lane + 14, at], colours.ink, 2.4);
  }
  const name = kind === "crash" ? "down" : "paused";
  const width = pen.measure(name, 14, 600);
  const middle = Math.max(head + 14, Math.min(pen.height - 14, kind === "crash" ? begin : (begin + end) / 2));
  if (width > each - 2 * COLUMN - 12 || !labels.take(side[node] < 0 ? edge - width : edge, middle - 9, width, 18))
    return;
  pen.text(name, edge, middle, { color: colours.ink, size: 14, weight: 600, align, halo: colours.ground });
}

/**
 * Joins two lanes where their link is cut, and where it heals. A wall between them would seem to stop other messages, too.
 * @param {Closeup} closeup
 * @param {FaultInterval} interval
 * @param {Labels} labels
 */
function drawCutLink({ pen, view, x, y, head }, interval, labels) {
  const { run, colours } = view;
  const [one, other] = interval.nodes.map((node) => x[node]);
  if (one === undefined || other === undefined) return;
  const middle = (one + other) / 2;

  const mark = (/** @type {number} */ step, /** @type {string} */ name) => {
    const at = y(run.recording.first[step]);
    if (at < head || at > pen.height) return;
    pen.line([one, at, other, at], colours.fault, 2, [6, 4]);
    const width = pen.measure(name, 13, 600);
    if (!labels.take(middle - width / 2, at - 18, width, 16)) return;
    pen.text(name, middle, at - 10, { color: colours.fault, size: 13, weight: 600, align: "center", halo: colours.ground });
  };
  mark(interval.from, "link cut");
  if (interval.to >= 0) mark(interval.to, "link healed");
}

/**
 * Draws a partition between the lanes that it separates.
 * @param {Closeup} closeup
 * @param {FaultInterval} interval
 * @param {Labels} labels
 */
function drawPartition({ pen, view, x, y, origin, rows, head }, interval, labels) {
  const { run, shown, colours } = view;
  const { recording } = run;
  const { lanes } = shown;
  const begin = Math.max(origin - 12, y(recording.first[interval.from]));
  const end = interval.to < 0 ? origin + rows.height : y(recording.first[interval.to]);
  if (end < head || begin > pen.height || end <= begin) return;
  const sideOf = (/** @type {number} */ node) => interval.sides.findIndex((side) => side.includes(node));
  let isNamed = false;
  for (let place = 0; place + 1 < lanes.length; place++) {
    const [one, other] = [lanes[place], lanes[place + 1]];
    if (sideOf(one) === sideOf(other) || sideOf(one) < 0 || sideOf(other) < 0) continue;
    const middle = (x[one] + x[other]) / 2;
    const name = interval.oneWay ? "one-way partition" : "partition";
    pen.box(middle - 17, begin, 34, Math.max(8, end - begin), colours["fault-wash"], 8);
    const at = Math.max(begin, head) + 12;
    const width = pen.measure(name, 13, 600);
    if (isNamed || !labels.take(middle - width / 2, at - 8, width, 16)) continue;
    isNamed = true;
    pen.text(name, middle, at, { color: colours.fault, size: 13, weight: 600, align: "center", halo: colours.ground });
  }
}

/**
 * Draws operations as bars beside the lanes of their clients.
 * @param {Closeup} closeup
 */
function drawCalls({ pen, view, x, y, side, head, origin, rows, times }) {
  const { run, colours, trace } = view;
  const { operations, recording, violation } = run;
  const last = upTo(operations.begin, times[1]);
  const first = Math.max(0, upTo(operations.begin, times[0] - operations.longestOfAll) - 1);
  for (let index = first; index < last; index++) {
    const node = operations.node[index];
    const invoked = operations.row[index];
    const response = recording.answer[invoked];
    if (x[node] === undefined || (trace?.isAlone && !trace.steps.has(recording.step[invoked]))) continue;
    const begin = y(invoked);
    const end = response < 0 ? origin + rows.height : y(response);
    if (end < head || begin > pen.height) continue;
    const isBad = index === violation?.operation;
    const hasFailed = operations.outcome[index] !== OUTCOME.ok;
    pen.box(
      x[node] + side[node] * (COLUMN + 7) - 2.5,
      begin,
      5,
      Math.max(4, end - begin),
      isBad ? colours.bad : hasFailed ? colours.fault : colours.line,
      2.5,
    );
    if (!trace?.messages || response < 0) continue;

    const ending = endingOf(recording, response) || `took ${duration(operations.end[index] - operations.begin[index])}`;
    pen.text(ending, x[node], end + 22, { color: hasFailed ? colours.fault : colours.ink, size: 14, weight: 600, align: "center", halo: colours.ground });
  }
}
