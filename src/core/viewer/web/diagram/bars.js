// The lanes of the timeline: who leads, who is down, and what clients do.

import { exampleOf } from "../run/excerpt.js";
import { duration } from "../run/format.js";
import { endingOf, labelOf } from "../run/operations.js";
import { upTo } from "../run/recording.js";
/** @import { Lane, Plot } from "./plot.js" */
/** @import { Labels } from "../view/pen.js" */

/**
 * Draws the line of each lane, in the colour of the last message that the node has taken.
 * @param {Plot} plot
 */
export function drawLanes({ pen, view, lanes, x, left, right }) {
  const { run, shown, colours } = view;
  const { hues, recording, operations } = run;
  const from = Math.max(left, x(0));
  const to = Math.min(right, x(recording.end));
  for (const node of shown.lanes) {
    const { y } = /** @type {Lane} */ (lanes[node]);
    const heard = operations.ofNode[node].index.length ? [] : hues.heard[node];
    pen.line([from, y, to, y], colours.line, 1.5);
    heard.forEach(({ row, hue }, place) => {
      const until = place + 1 < heard.length ? recording.time[heard[place + 1].row] : recording.end;
      const begin = Math.max(from, x(recording.time[row]));
      const end = Math.min(to, x(until));
      if (end > begin) pen.line([begin, y, end, y], colours.hues[hue], 2);
    });
  }
}

/**
 * Draws statuses as bars. Their labels stay in view as long as their bars do.
 * @param {Plot} plot
 * @param {Labels} labels
 */
export function drawStatuses({ pen, view, lanes, x, left, right, bar }, labels) {
  const { run, shown, colours } = view;
  const { states, hues } = run;
  for (const node of shown.lanes) {
    const { y } = /** @type {Lane} */ (lanes[node]);
    for (const { begin, end, key, text } of states.spans[node]) {
      const from = Math.max(left, x(begin));
      const to = Math.min(right, x(end));
      const hue = hues.byKey.get(String(key)) ?? 0;
      if (to <= from) continue;
      pen.box(from, y - bar, to - from, 2 * bar, colours.ground);
      pen.box(from, y - bar, to - from, 2 * bar, colours.washes[hue]);
      if (x(begin) >= left) pen.box(from, y - bar, Math.min(3, to - from), 2 * bar, colours.hues[hue]);
      const label =
        bar > 6 ? pen.fitting([text, text.split(" ").slice(-2).join(" "), String(key)], to - from - 13, 13, 600) : "";
      if (!label) continue;
      labels.take(from, y - bar, pen.measure(label, 13, 600) + 12, 2 * bar);
      pen.text(label, from + 8, y + 0.5, { color: colours.hues[hue], size: 13, weight: 600 });
    }
  }
}

/**
 * Draws crashes as gaps and pauses as stripes.
 * @param {Plot} plot
 * @param {Labels} labels
 */
export function drawDowntime({ pen, view, lanes, x, left, right, bar }, labels) {
  const { run, colours } = view;
  const { intervals } = run;
  for (const { kind, nodes, begin, end } of intervals) {
    const [node] = nodes;
    const lane = lanes[node];
    const from = Math.max(left, x(begin));
    const to = Math.min(right, x(end));
    if (!lane || to <= from || (kind !== "crash" && kind !== "pause")) continue;
    if (kind === "crash") pen.box(from, lane.y - bar - 1, to - from, 2 * bar + 2, colours.ground);
    pen.context.globalAlpha = 0.6;
    pen.hatch(from, lane.y - bar, to - from, 2 * bar, colours.fault);
    pen.context.globalAlpha = 1;
    const label = kind === "crash" ? "down" : "paused";
    const width = pen.measure(label, 13, 600) + 10;
    if (bar < 7 || to - from < width + 4 || !labels.take(from, lane.y - bar, width, 2 * bar)) continue;
    pen.box(from + 2, lane.y - bar + 1, width, 2 * bar - 2, colours.ground, 3);
    pen.text(label, from + 7, lane.y + 0.5, { color: colours.fault, size: 13, weight: 600 });
  }
}

/**
 * Draws the operations of clients, with their labels where there is room.
 * @param {Plot} plot
 * @param {Labels} labels
 */
export function drawClients({ pen, view, lanes, x, left, right, bar }, labels) {
  const { run, colours, window } = view;
  const { operations, recording, violation, anomalies } = run;
  const { begin, end, node, outcome, longestOfAll } = operations;
  const first = Math.max(0, upTo(begin, window[0] - longestOfAll) - 1);
  const last = upTo(begin, window[1]);
  /** @type {number[]} How far each lane is drawn. Operations of less than a pixel are drawn only where it is free. */
  const drawn = [];
  // The example of an excerpt comes last, so that no later operation covers it.
  const example = exampleOf(run);
  for (let place = first; place <= last; place++) {
    const index = place < last ? place : example;
    if (index < 0 || (index === example && place < last)) continue;
    const lane = lanes[node[index]];
    const from = Math.max(left, x(begin[index]));
    const to = Math.min(right, x(end[index]));
    if (!lane || to < from || to <= left || (to < (drawn[node[index]] ?? 0) + 1 && !outcome[index] && !anomalies.ofOperation[index]))
      continue;
    const width = Math.max(anomalies.ofOperation[index] ? 2 : 1.5, to - from - 0.5);
    const y = lane.y - bar;
    const isBad = index === violation?.operation;
    drawn[node[index]] = to;
    if (width > 3) pen.box(from, y, width, 2 * bar, colours.ground);
    const plain = outcome[index] ? colours["fault-wash"] : colours.operation;
    const isSolid = isBad || anomalies.ofOperation[index] === 1;
    pen.box(from, y, width, 2 * bar, isBad ? colours.bad : isSolid ? colours.anomaly : plain);
    if (outcome[index] && width > 3) frame(pen.context, from, y, width, 2 * bar, colours.fault);
    if (index === violation?.missed || violation?.involved.includes(index))
      frame(pen.context, from, y, width, 2 * bar, colours.bad, 2.5);
    if (width < 30 || bar < 7) continue;
    const ending = endingOf(recording, recording.answer[operations.row[index]]);
    const name = labelOf(recording, operations, index);
    const short = name.split(" ").pop() ?? "";
    // The next operation of the client is drawn over this one.
    const { begin: begins } = operations.ofNode[node[index]];
    const covered = index === example ? Infinity : x(begins[upTo(begins, begin[index])] ?? Infinity);
    const label = pen.fitting([ending ? `${name}, ${ending}` : name, name, short], Math.min(width, covered - from) - 10, 12.5);
    if (!label || !(labels.take(from, y, width, 2 * bar) || index === example)) continue;
    const color = isSolid ? colours.ground : outcome[index] ? colours.fault : colours.ink;
    pen.text(label, from + 6, lane.y + 0.5, { color, size: 12.5, weight: isBad ? 650 : 400 });
  }
}

/**
 * Marks what was not promised, and happened, where it belongs to no operation.
 * @param {Plot} plot
 */
export function drawPoints({ pen, view, lanes, x, left, right, bar }) {
  const { run, colours } = view;
  for (const { node, at } of run.anomalies.points) {
    const lane = lanes[node];
    if (lane && x(at) >= left && x(at) <= right) pen.box(x(at) - 1.5, lane.y - bar, 3, 2 * bar, colours.anomaly);
  }
}

/**
 * @param {CanvasRenderingContext2D} context
 * @param {number} x
 * @param {number} y
 * @param {number} width
 * @param {number} height
 * @param {string} color
 * @param {number} [thickness] A thin frame is dashed.
 */
function frame(context, x, y, width, height, color, thickness = 1.2) {
  context.strokeStyle = color;
  context.lineWidth = thickness;
  if (thickness < 2) context.setLineDash([4, 3]);
  context.strokeRect(x + 0.5, y + 0.5, width - 1, height - 1);
  context.setLineDash([]);
}

/**
 * Ties an impossible operation to the one that it contradicts.
 * @param {Plot} plot
 * @param {Labels} labels
 */
export function drawContradiction({ pen, view, lanes, x, left, right, bar }, labels) {
  const { run, colours } = view;
  const { violation, operations, recording } = run;
  if (!violation || violation.operation < 0) return;
  const { operation, missed } = violation;
  const lane = lanes[operations.node[operation]];
  const began = x(operations.begin[operation]);
  const ended = x(operations.end[operation]);
  if (!lane || ended < left || began > right) return;
  const before = missed < 0 ? 0 : operations.begin[operation] - operations.end[missed];
  const text =
    missed < 0
      ? "impossible"
      : `impossible: ${labelOf(recording, operations, missed)} was acknowledged ${duration(before)} before`;
  const width = pen.measure(text, 13.5, 600);
  const y = lane.y + bar + 13;
  const at = began - width - 8 > left ? began - width - 8 : Math.max(left + 4, Math.min(ended + 8, right - width - 4));
  labels.take(at, y - 9, width, 18);
  pen.text(text, at, y, { color: colours.bad, weight: 600, halo: colours.ground });
  const other = missed < 0 ? undefined : lanes[operations.node[missed]];
  if (!other) return;
  const from = Math.max(left, x(operations.end[missed]));
  const turn = lane.y - bar - 5;
  pen.line([from, other.y, from, turn, began, turn, began, lane.y - bar], colours.bad, 1.6, [2, 4]);
}
