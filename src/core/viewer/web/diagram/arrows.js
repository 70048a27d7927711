// The messages of the timeline: arrows if there are few, otherwise counts for each lane.

import { FAINT, HIDDEN, STRONG } from "../view/filter.js";
import { inFlight } from "../run/messages.js";
import { upTo } from "../run/recording.js";
import { NAMES } from "./plot.js";
import { spanAt } from "../run/states.js";
import { messageLabel } from "../run/words.js";
/** @import { Plot } from "./plot.js" */
/** @import { Labels } from "../view/pen.js" */

/** With more messages than the first number arrows fade, and with more than the second only counts are drawn. */
const MOST_ARROWS = [700, 1400];

/** With more arrows than this, none has a label. */
const MOST_LABELS = 90;

/** @typedef {{message: number, points: [number, number, number, number]}} Arrow */

/**
 * Draws the messages in the window, and returns the arrows.
 * @param {Plot} plot
 * @param {Labels} labels
 * @returns {Arrow[]}
 */
export function drawMessages(plot, labels) {
  const { pen, view } = plot;
  const { run, shown, window, message: chosen } = view;
  const { messages } = run;
  const [first, last] = inFlight(messages, window[0], window[1]);
  let count = 0;
  let strong = 0;
  for (let message = first; message < last; message++) {
    if (shown.messages[message] === HIDDEN || messages.arrived[message] < window[0]) continue;
    count++;
    if (shown.messages[message] === STRONG) strong++;
  }
  const share = Math.max(0, Math.min(1, (MOST_ARROWS[1] - count) / (MOST_ARROWS[1] - MOST_ARROWS[0])));
  if (share < 1) drawCounts(plot, first, last, 1 - share);
  if (!share && !strong) return [];
  /** @type {Arrow[]} */
  const arrows = [];
  for (let message = first; message < last; message++) {
    const strength = shown.messages[message];
    const isLate = messages.arrived[message] < window[0];
    if (strength === HIDDEN || isLate || (!share && strength !== STRONG)) continue;
    arrows.push({ message, points: pointsOf(plot, message) });
  }
  pen.context.globalAlpha = share || 1;
  drawArrows(
    plot,
    arrows.filter(({ message }) => shown.messages[message] !== STRONG || message === chosen),
    count,
  );
  pen.context.globalAlpha = 1;
  drawArrows(
    plot,
    arrows.filter(({ message }) => shown.messages[message] === STRONG),
    strong,
  );
  if (count <= MOST_LABELS) drawLabels(plot, arrows, labels);
  else if (strong && strong <= MOST_LABELS) {
    drawLabels(
      plot,
      arrows.filter(({ message }) => shown.messages[message] === STRONG),
      labels,
    );
  }
  return arrows;
}

/**
 * Draws how many messages each node has received, above its lane, and how many for it were lost, below.
 * @param {Plot} plot
 * @param {number} first
 * @param {number} last
 * @param {number} opacity
 */
function drawCounts({ pen, view, lanes, x, left, right, bar }, first, last, opacity) {
  const { run, shown, colours } = view;
  const size = 3;
  const columns = Math.ceil((right - left) / size) + 1;
  const { arrived, isLost, to } = run.messages;
  const counts = run.recording.nodes.map((_, node) =>
    lanes[node] ? [new Uint32Array(columns), new Uint32Array(columns)] : [],
  );
  let most = 1;
  for (let message = first; message < last; message++) {
    if (shown.messages[message] === HIDDEN) continue;
    const column = Math.floor((x(arrived[message]) - left) / size);
    if (column >= 0 && column < columns) most = Math.max(most, ++counts[to[message]][isLost[message]][column]);
  }
  pen.context.globalAlpha = opacity;
  for (const node of shown.lanes) {
    const lane = lanes[node];
    const room = !lane ? 0 : left < NAMES ? 6 : lane.height / 2 - bar - 3;
    const unit = Math.min(3, (room - 1) / most);
    if (!lane || room < 3 || run.recording.nodes[node].client) continue;
    counts[node].forEach((column, isLostOne) => {
      pen.context.fillStyle = isLostOne ? colours.fault : colours.faint;
      for (let at = 0; at < columns; at++) {
        const height = column[at] && 1 + column[at] * unit;
        if (height)
          pen.context.fillRect(
            left + at * size,
            isLostOne ? lane.y + bar + 1 : lane.y - bar - 1 - height,
            size - 0.6,
            height,
          );
      }
    });
  }
  pen.context.globalAlpha = 1;
}

/**
 * Returns where an arrow begins and ends. It ends at the bar of a lane if there is one.
 * @param {Plot} plot
 * @param {number} message
 * @returns {[number, number, number, number]}
 */
function pointsOf(plot, message) {
  const { view, lanes, x, bar } = plot;
  const { run } = view;
  const { messages, recording } = run;
  const from = messages.from[message];
  const to = messages.to[message];
  const sent = messages.sent[message];
  const arrived = messages.arrived[message];
  const start = lanes[from]?.y ?? 0;
  const goal = lanes[to]?.y ?? 0;
  const down = Math.sign(goal - start) || 1;
  const begin = start + down * (hasBar(plot, from, messages.row[message]) ? bar : 1);
  const end = goal - down * (hasBar(plot, to, messages.end[message]) ? bar : 1);
  const left = x(sent);
  const right = x(arrived);
  if (messages.end[message] < 0) return [left, begin, right, begin + (end - begin) * 0.5];
  if (!messages.isLost[message]) return [left, begin, right, end];
  // A message that is lost at once has a short line, others stop shortly before their goal.
  if (recording.step[messages.end[message]] === recording.step[messages.row[message]])
    return [left, begin, left, begin + down * 13];
  const share = 1 - 7 / Math.max(14, Math.abs(end - begin));
  return [left, begin, left + (right - left) * share, begin + (end - begin) * share];
}

/**
 * Returns whether a lane has a bar at a row.
 * @param {Plot} plot
 * @param {number} node
 * @param {number} row
 */
function hasBar({ view }, node, row) {
  const { run } = view;
  const { recording, states, operations } = run;
  if (row < 0) return false;
  if (spanAt(states.spans[node], row)) return true;
  const { ofNode, begin, end } = operations;
  const own = ofNode[node];
  const time = recording.time[row];
  if (!own.index.length) return false;
  let last = upTo(own.begin, time) - 1;
  for (let tries = 0; last >= 0 && tries < 3; tries++, last--)
    if (end[own.index[last]] >= time && begin[own.index[last]] <= time) return true;
  return false;
}

/**
 * Draws arrows, grouped by colour.
 * @param {Plot} plot
 * @param {Arrow[]} arrows
 * @param {number} count the number of arrows of all strengths
 */
function drawArrows({ pen, view }, arrows, count) {
  const { context } = pen;
  const { run, shown, colours, message: chosen } = view;
  const { messages, hues } = run;
  const plain = count > 400 ? 0.5 : run.json.point?.messages.length ? 0.4 : 0.85;
  /** @type {Map<string, Arrow[]>} */
  const groups = new Map();
  for (const arrow of arrows) {
    const { message } = arrow;
    const color = messages.isLost[message] ? colours.fault : colours.hues[hues.ofMessage[message]];
    const width = message === chosen ? 3.2 : shown.messages[message] === STRONG ? 2.2 : count > 150 ? 0.9 : 1.4;
    const key = `${width} ${shown.messages[message] === FAINT ? 0.16 : plain} ${color}`;
    const group = groups.get(key);
    if (group) group.push(arrow);
    else groups.set(key, [arrow]);
  }
  const opacity = context.globalAlpha;
  for (const [key, group] of groups) {
    const [width, alpha, ...color] = key.split(" ");
    context.globalAlpha = opacity * (Number(width) > 2 ? 1 : Number(alpha));
    context.strokeStyle = context.fillStyle = color.join(" ");
    context.lineWidth = Number(width);
    strokeLines(context, group, messages.isLost, count > 300 ? 2.5 : 4);
    if (count < 500 || Number(width) > 2)
      fillHeads(context, group, messages, Number(width) > 2 ? 10 : count > 150 ? 5 : 8);
  }
  context.globalAlpha = opacity;
}

/**
 * @param {CanvasRenderingContext2D} context
 * @param {Arrow[]} arrows
 * @param {Uint8Array} isLost
 * @param {number} size of the crosses of lost messages
 */
function strokeLines(context, arrows, isLost, size) {
  context.beginPath();
  for (const { message, points } of arrows) {
    const [x0, y0, x1, y1] = points;
    context.moveTo(x0, y0);
    context.lineTo(x1, y1);
    if (!isLost[message]) continue;
    context.moveTo(x1 - size, y1 - size);
    context.lineTo(x1 + size, y1 + size);
    context.moveTo(x1 + size, y1 - size);
    context.lineTo(x1 - size, y1 + size);
  }
  context.stroke();
}

/**
 * @param {CanvasRenderingContext2D} context
 * @param {Arrow[]} arrows
 * @param {{end: Int32Array, isLost: Uint8Array}} messages
 * @param {number} size
 */
function fillHeads(context, arrows, { end, isLost }, size) {
  context.beginPath();
  for (const { message, points } of arrows) {
    const [x0, y0, x1, y1] = points;
    if (isLost[message] || end[message] < 0) continue;
    const length = Math.hypot(x1 - x0, y1 - y0) || 1;
    const u = (size * (x1 - x0)) / length;
    const v = (size * (y1 - y0)) / length;
    context.moveTo(x1, y1);
    context.lineTo(x1 - u - v * 0.4, y1 - v + u * 0.4);
    context.lineTo(x1 - u + v * 0.4, y1 - v - u * 0.4);
  }
  context.fill();
}

/**
 * Writes the names of messages beside their arrows, where nothing is in the way. Those near the cursor come first.
 * @param {Plot} plot
 * @param {Arrow[]} arrows
 * @param {Labels} labels
 */
function drawLabels({ pen, view, left, right, lanes, bar }, arrows, labels) {
  const { run, shown, colours, now } = view;
  const { messages, hues } = run;
  const { sent, isLost } = messages;
  const isLane = (/** @type {number} */ y) => lanes.some((lane) => lane && Math.abs(lane.y - y) < bar + 9);
  const rank = (/** @type {Arrow} */ { message }) =>
    Math.abs(sent[message] - now) - (shown.messages[message] === STRONG ? 1e18 : 0);
  for (const { message, points } of [...arrows].sort((a, b) => rank(a) - rank(b))) {
    const [x0, y0, x1, y1] = points;
    if (Math.abs(y1 - y0) < 24 || shown.messages[message] === FAINT) continue;
    const text = messageLabel(run, message);
    const width = pen.measure(text, 13);
    const isUp = y1 < y0;
    // The messages of a point are named even where it is crowded.
    const isPoint = !view.trace && shown.messages[message] === STRONG;
    for (const share of [0.5, 0.3, 0.7]) {
      const x = x0 + (x1 - x0) * share + 7;
      const y = y0 + (y1 - y0) * share + (isUp ? 9 : -9) * Math.min(1, (x1 - x0) / 60);
      if (x < left || x + width > right) continue;
      if (!(isPoint && share === 0.5) && (isLane(y) || !isClear(arrows, message, x, y, width))) continue;
      if (!labels.take(x - 3, y - 9, width + 6, 18)) continue;
      const color = isLost[message] ? colours.fault : colours.hues[hues.ofMessage[message]];
      pen.text(text, x, y, {
        color,
        size: 13,
        weight: shown.messages[message] === STRONG ? 600 : 400,
        halo: colours.ground,
      });
      break;
    }
  }
}

/**
 * Returns whether no other arrow crosses a line of text.
 * @param {Arrow[]} arrows
 * @param {number} except
 * @param {number} x
 * @param {number} y
 * @param {number} width
 */
function isClear(arrows, except, x, y, width) {
  return !arrows.some(({ message, points }) => {
    const [x0, y0, x1, y1] = points;
    const share = (y - y0) / (y1 - y0);
    const at = x0 + (x1 - x0) * share;
    return message !== except && share >= 0 && share <= 1 && at > x - 4 && at < x + width + 4;
  });
}
