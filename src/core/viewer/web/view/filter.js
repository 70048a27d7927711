// Which parts of a run are drawn: folded kinds, hidden nodes, and the steps that the reader follows.

import { SYNCS, TIMERS } from "../run/kinds.js";
import { ROW } from "../run/recording.js";
import { ROUTINE } from "../run/states.js";

/** @import { Run } from "../run/run.js" */

/**
 * Steps that the reader follows, such as what led to the violation.
 * @typedef {object} Trace
 * @property {Set<number>} steps
 * @property {number[]} [nodes] those that get a lane, also without a step
 * @property {Set<number>} [messages] those that are followed, in place of all between the steps
 * @property {boolean} isAlone whether everything else is hidden, and not only faint
 * @property {string} title such as `what led to the violation`
 */

/**
 * `folded` has kinds, and `hidden` has nodes. `order` has the lanes to draw, if they are not chosen by what happens. The same
 * lanes as `earlier` keep their order.
 * @typedef {{folded: Set<number>, hidden: Set<number>, trace: Trace | null, order: number[] | null, earlier: number[] | null}} Filter
 */

/**
 * @typedef {object} Shown
 * @property {Int32Array} steps the steps that are drawn, in order
 * @property {Uint8Array} messages how each message is drawn: `HIDDEN`, `FAINT`, `PLAIN` or `STRONG`
 * @property {number[]} lanes the nodes that are drawn, in their order on the page
 */

export const HIDDEN = 0;

export const FAINT = 1;
export const PLAIN = 2;
export const STRONG = 3;

/**
 * @param {Run} run
 * @param {Filter} filter
 * @param {number} most the most lanes that fit on the page
 * @returns {Shown}
 */
export function shownOf(run, filter, most) {
  const { steps } = run.recording;
  const shown = new Int32Array(steps);
  let count = 0;
  for (let step = 0; step < steps; step++) if (isStepShown(run, filter, step)) shown[count++] = step;
  const lanes = lanesOf(run, filter, most);
  const messages = new Uint8Array(run.messages.count);
  const isVisible = run.recording.nodes.map((_, node) => lanes.includes(node));
  for (let message = 0; message < messages.length; message++) {
    if (!isVisible[run.messages.from[message]] || !isVisible[run.messages.to[message]]) continue;
    messages[message] = strengthOf(run, filter, message);
  }
  return { steps: shown.subarray(0, count), messages, lanes };
}

/**
 * @param {Run} run
 * @param {Filter} filter
 * @param {number} step
 */
function isStepShown({ recording, messages, kinds }, { folded, hidden, trace }, step) {
  const { first, kind, node } = recording;
  const row = first[step];
  const what = kind[row];
  if (what !== ROW.fault && hidden.has(node[row])) return false;
  const which = what === ROW.fired ? TIMERS : what === ROW.synced ? SYNCS : kinds.ofMessage[messages.ofRow[row]];
  const isMinor = kinds.all[which]?.isMinor;
  if (trace?.isAlone && !(trace.steps.has(step) && isMinor)) return trace.steps.has(step);
  if (what === ROW.fault || what === ROW.started || (what === ROW.dropped && isMinor)) return true;
  if (what === ROW.waits) return false;
  let sends = false;
  for (let effect = row + 1; effect < first[step + 1]; effect++) {
    const rowKind = kind[effect];
    if (rowKind === ROW.sent) {
      if (!folded.has(kinds.ofMessage[messages.ofRow[effect]])) return true;
      sends = true;
    }
    if (rowKind === ROW.noted && isMinor) return true;
    if (rowKind === ROW.status && recording.number[effect] !== ROUTINE) return true;
    if (rowKind === ROW.invoked || rowKind === ROW.responded) return true;
  }
  // A timer that only sends folded messages, like that of heartbeats, is folded with them.
  return !folded.has(which) && !(what === ROW.fired && sends);
}

/**
 * @param {Run} run
 * @param {Filter} filter
 * @param {number} message
 */
function strengthOf(run, { folded, trace }, message) {
  const which = run.kinds.ofMessage[message];
  const { isMinor } = run.kinds.all[which];
  if (isMinor && folded.has(which) && !run.messages.isLost[message]) return HIDDEN;
  if (trace && isFollowed(run, trace, message)) return STRONG;
  if (trace?.isAlone || (folded.has(which) && !isMinor)) return HIDDEN;
  if (trace) return FAINT;
  return run.json.point?.messages.includes(run.kinds.all[which].name) ? STRONG : PLAIN;
}

/**
 * Returns whether a message connects two steps that the reader follows, or was lost behind one.
 * @param {Run} run
 * @param {Trace} trace
 * @param {number} message
 */
function isFollowed({ recording, messages }, { steps, messages: chosen }, message) {
  if (chosen) return chosen.has(message);
  const { step, kind } = recording;
  const { row, end } = messages;
  if (!steps.has(step[row[message]])) return false;
  const last = end[message];
  return last >= 0 && steps.has(step[last]) && (step[last] !== step[row[message]] || kind[last] === ROW.dropped);
}

/** Up to this many lanes, their order is chosen so that messages cross few of them. */
const MOST_ORDERED = 7;

/** An order replaces one that is closer to that of the names only if it costs less than this share. */
const WORTHWHILE = 0.8;

/**
 * @param {Run} run
 * @param {Filter} filter
 * @param {number} most
 */
function lanesOf(run, { hidden, trace, order, earlier }, most) {
  if (order) return order;
  const { nodes, first, node } = run.recording;
  const involved = trace?.isAlone ? involvedIn(run, trace) : null;
  const lanes = nodes.map((_, index) => index).filter((index) => !hidden.has(index) && involved?.has(index) !== false);
  const hasClients = nodes.some(({ client }) => client);
  if (lanes.length <= most) {
    if (trace?.messages) return fromClient(run, (trace.nodes ?? []).filter((node) => lanes.includes(node)));
    if (earlier?.length === lanes.length && lanes.every((lane) => earlier.includes(lane))) return earlier;
    return hasClients || lanes.length > MOST_ORDERED ? lanes : ordered(run, lanes);
  }
  // Nodes of the steps that are followed come first, then those with faults. Of the others, clients and servers on either side
  // of the first fault take turns, each with the most messages first.
  const weight = new Float64Array(nodes.length);
  for (let message = 0; message < run.messages.count; message++) {
    weight[run.messages.from[message]]++;
    weight[run.messages.to[message]]++;
  }
  const heavier = (/** @type {number} */ a, /** @type {number} */ b) => weight[b] - weight[a];
  const faulty = new Set(run.bands[0]?.nodes);
  const groupOf = (/** @type {number} */ index) => 2 * Number(nodes[index].client) + Number(faulty.has(index));
  for (const which of new Set(lanes.map(groupOf))) {
    const group = lanes.filter((index) => groupOf(index) === which).sort(heavier);
    group.forEach((index, place) => (weight[index] = -place));
  }
  // A fault of so many nodes that they would fill the page says little about each.
  for (const { nodes: concerned } of run.bands)
    if (concerned.length < Math.min(nodes.length, most * 0.75)) for (const index of concerned) weight[index] += 1e6;
  // The nodes of an account's faults and violation are never hidden.
  for (const { kind, node: name } of run.json.account ?? []) {
    const index = nodes.findIndex((it) => it.name === name);
    if (index >= 0 && kind !== "event") weight[index] += kind === "fault" ? 1e15 : 1e13;
  }
  // Nor are those that the reason for an example names.
  const example = run.json.excerpt?.example;
  for (const index of example ? [example.client, ...example.nodes] : []) weight[index] += 1e15;
  if (trace?.isAlone !== false)
    for (const step of trace?.steps ?? run.violation?.causes ?? []) weight[node[first[step]]] += 1e9;
  const heaviest = [...lanes].sort(heavier).slice(0, Math.max(2, most));
  return heaviest.sort((a, b) => a - b);
}

/**
 * Returns the lanes of an example, with those that a partition separates from its client last.
 * @param {Run} run
 * @param {number[]} lanes in the order in which its messages reach them
 */
function fromClient({ json, intervals }, lanes) {
  const { client = 0, from = 0 } = json.excerpt?.example ?? {};
  const partition = intervals.find(({ kind, end }) => kind === "partition" && end > from);
  const near = partition?.sides.find((side) => side.includes(client));
  const rank = (/** @type {number} */ node) => Number(near?.includes(node) === false);
  return lanes.toSorted((a, b) => rank(a) - rank(b));
}

/**
 * Returns the nodes that take part in the steps of a trace. Those that only start or only have faults do not.
 * @param {Run} run
 * @param {Trace} trace
 */
function involvedIn({ recording, messages }, { steps, nodes }) {
  const { first, kind, node, step } = recording;
  const involved = new Set(nodes);
  for (const at of steps) {
    const row = first[at];
    const message = messages.ofRow[row];
    if (kind[row] !== ROW.fault && kind[row] !== ROW.started) involved.add(node[row]);
    if (message >= 0 && steps.has(step[messages.row[message]])) involved.add(messages.from[message]);
  }
  return involved.size ? involved : null;
}

/**
 * Returns the order in which messages cross the fewest lanes, and partitions separate as few neighbours as possible.
 * @param {Run} run
 * @param {number[]} lanes
 */
function ordered({ messages, intervals }, lanes) {
  const { count, from, to } = messages;
  const weights = lanes.map(() => new Float64Array(lanes.length));
  for (let message = 0; message < count; message++) {
    const a = lanes.indexOf(from[message]);
    const b = lanes.indexOf(to[message]);
    if (a >= 0 && b >= 0) weights[Math.min(a, b)][Math.max(a, b)]++;
  }
  // A partition has its sides beside each other.
  const sides = intervals
    .filter(({ kind }) => kind === "partition")
    .slice(0, 3)
    .map(({ sides }) => {
      const [side] = sides;
      return side;
    });
  const apart = (/** @type {number} */ a, /** @type {number} */ b) =>
    sides.filter((side) => side.includes(lanes[a]) !== side.includes(lanes[b])).length * count;
  let least = Infinity;
  let best = lanes;
  /**
   * @param {number[]} chosen
   * @param {number} cost
   */
  const extend = (chosen, cost) => {
    if (cost >= least * WORTHWHILE) return;
    if (chosen.length === lanes.length) {
      least = cost;
      best = chosen.map((place) => lanes[place]);
      return;
    }
    for (let next = 0; next < lanes.length; next++) {
      if (chosen.includes(next)) continue;
      let added = chosen.length ? apart(chosen[chosen.length - 1], next) : 0;
      chosen.forEach((place, at) => {
        added += weights[Math.min(place, next)][Math.max(place, next)] * (chosen.length - at) ** 2;
      });
      extend([...chosen, next], cost + added);
    }
  };
  extend([], 0);
  return best;
}

/**
 * Returns the first place of a sorted list at which a condition holds.
 * @param {Int32Array} list
 * @param {(item: number) => boolean} holds
 */
export function lowerBound(list, holds) {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(list[middle])) high = middle;
    else low = middle + 1;
  }
  return low;
}
