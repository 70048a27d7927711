// What led to a step, and what followed from it.

import { nameOf } from "./kinds.js";
import { ROW } from "./recording.js";
import { spanAt } from "./states.js";
/** @import { Recording } from "./recording.js" */
/** @import { Messages } from "./messages.js" */
/** @import { States } from "./states.js" */
/** @import { Spell } from "./faults.js" */

/**
 * The parts of a run in which causes are searched.
 * @typedef {{recording: Recording, messages: Messages, states: States, spells: Spell[]}} Known
 */

/**
 * Returns the steps that led to a step, latest first, beginning with the step itself. Each is the message, timer or sync
 * that caused the one before. A timer that a node sets again and again is followed back to where it was set first.
 * @param {Known} known
 * @param {number} step
 */
export function pathTo(known, step) {
  const { cause, kind, first, text } = known.recording;
  const path = [step];
  for (let at = step, timers = 0; ; ) {
    const row = first[at];
    const isTimer = kind[row] === ROW.fired;
    if (isTimer && beginsAnew(known, at, ++timers)) return path;
    let next = cause[at];
    const repeats = () => isTimer && next >= 0 && kind[first[next]] === ROW.fired && text[first[next]] === text[row];
    while (repeats()) next = cause[next];
    if (next < 0) return path;
    path.push((at = next));
  }
}

/**
 * Returns whether a node begins something on its own when a timer fires, so that earlier steps explain little: it
 * invokes an operation, or it had no status. Nodes that never have one get the benefit of the doubt once.
 * @param {Known} known
 * @param {number} step
 * @param {number} timers the number of timers on the path so far
 */
function beginsAnew({ recording, states }, step, timers) {
  const { first, kind, node } = recording;
  for (let row = first[step]; row < first[step + 1]; row++) if (kind[row] === ROW.invoked) return true;
  const spans = states.spans[node[first[step]]];
  return spans.length ? !spanAt(spans, first[step]) : timers > 1;
}

/**
 * Returns the steps that happened before a step or after it, in Lamport's sense: a chain of messages and of steps at the same node
 * leads from one to the other. All others are concurrent with it.
 * @param {Recording} recording
 * @param {number} step
 */
export function orderedWith({ steps, first, kind, node, cause }, step) {
  const related = new Set([step]);
  const isEvent = (/** @type {number} */ at) =>
    [ROW.delivered, ROW.fired, ROW.synced, ROW.started].some((what) => what === kind[first[at]]);
  const own = node[first[step]];
  const causes = new Set([step]);
  const earlier = new Set([own]);
  for (let at = step; at >= 0; at--) {
    if (!isEvent(at) || !(causes.has(at) || earlier.has(node[first[at]]))) continue;
    related.add(at);
    earlier.add(node[first[at]]);
    causes.add(cause[at]);
  }
  const after = new Set([step]);
  const later = new Set([own]);
  for (let at = step + 1; at < steps; at++) {
    if (!isEvent(at) || !(after.has(cause[at]) || later.has(node[first[at]]))) continue;
    related.add(at);
    after.add(at);
    later.add(node[first[at]]);
  }
  return related;
}

/** The most steps that are followed forwards. */
const FARTHEST = 400;

/**
 * Returns the steps that follow from a step through messages and syncs, but not through timers.
 * @param {Recording} recording
 * @param {number} step
 */
export function consequencesOf({ first, kind, answer, step: stepOf }, step) {
  const found = new Set([step]);
  for (const at of found) {
    for (let row = first[at]; row < first[at + 1] && found.size < FARTHEST; row++) {
      const isFollowed = kind[row] === ROW.sent || kind[row] === ROW.duplicated || kind[row] === ROW.syncing;
      if (isFollowed && answer[row] >= 0) found.add(stepOf[answer[row]]);
    }
  }
  return found;
}

/** The most nodes whose latest change is drawn beside a violation. */
const MOST_WITNESSES = 4;

/**
 * Returns the steps to draw for a violation: what led to it, what it contradicts, and the faults in between.
 * @param {Known} known
 * @param {number} step
 * @param {number[]} others steps that are known to contradict it
 */
export function causesOf(known, step, others) {
  const { recording, spells, states } = known;
  const path = pathTo(known, step);
  const steps = new Set(path);
  for (const at of path) {
    const row = recording.first[at];
    const status = spanAt(states.spans[recording.node[row]], row);
    if (status) for (const before of pathTo(known, recording.step[status.row])) steps.add(before);
  }
  const opposing = others.length ? others : [...contradicted(known, step), ...sameField(recording, step)];
  for (const other of [...opposing, ...writesBesideParts(recording, path)]) for (const at of pathTo(known, other)) steps.add(at);
  const { first, node, time } = recording;
  const begin = time[first[Math.min(...steps)]];
  const nodes = new Set([...steps].map((at) => node[first[at]]));
  for (const spell of spells) {
    const isNear = spell.end >= begin && spell.begin <= time[first[step]] && spell.nodes.some((at) => nodes.has(at));
    const isMeant = spells.length <= 6 || spell.kind === "crash" || spell.kind === "pause";
    if (!isNear || !isMeant) continue;
    steps.add(spell.from);
    if (spell.to >= 0 && spell.to <= step) steps.add(spell.to);
  }
  for (const at of steps) if (at !== step && isWithinPart(known, at)) steps.delete(at);
  return steps;
}

/**
 * Returns the last change of each node before its steps on a path, such as the write that a cache serves. Only runs with folded parts
 * have room for them.
 * @param {Recording} recording
 * @param {number[]} path
 */
function writesBesideParts({ first, kind, node, nodes, step }, path) {
  if (!nodes.some(({ folded }) => folded)) return [];
  return path.flatMap((at) => {
    const own = node[first[at]];
    let row = first[at];
    while (row >= 0 && (kind[row] !== ROW.field || node[row] !== own)) row--;
    return row < 0 || nodes[own].folded || kind[first[step[row]]] === ROW.started ? [] : [step[row]];
  });
}

/**
 * Returns whether a step belongs to a folded part, and neither receives from another node nor sends to one.
 * @param {Known} known
 * @param {number} step
 */
function isWithinPart({ recording: { first, kind, node, nodes }, messages }, step) {
  if (kind[first[step]] === ROW.fault || !nodes[node[first[step]]].folded) return false;
  for (let row = first[step]; row < first[step + 1]; row++) {
    const message = messages.ofRow[row];
    if (message >= 0 && !(nodes[messages.from[message]].folded && nodes[messages.to[message]].folded)) return false;
  }
  return true;
}

/**
 * If something was done twice, such as a message that was processed 2 times, returns the step in which it was delivered before. If
 * timers and syncs lead from the last delivery to `step`, and the same ones follow the first delivery, returns their last step, too.
 * @param {Known} known
 * @param {number} step
 * @param {string} how what the check says, such as `op3.1 was processed 2 times`
 */
export function doneBefore(known, step, how) {
  const { recording, messages } = known;
  const { first, kind, texts, count } = recording;
  const [, client, number] = /op(\d+)\.(\d+) .*(?:twice|times)/.exec(how) ?? [];
  if (!client) return [];
  const names = new RegExp(`\\bop${client}\\.${number}(?!\\d)`);
  const textAt = (/** @type {number} */ row) =>
    kind[row] === ROW.delivered ? texts[messages.text[messages.ofRow[row]]] : "";
  const path = pathTo(known, step);
  const last = path.find((at) => names.test(textAt(first[at])));
  if (last === undefined) return [];
  const after = path.slice(0, path.indexOf(last)).reverse();
  const what = nameOf(textAt(first[last]));
  for (let row = 0; row < Math.min(count, first[last]); row++) {
    const text = textAt(row);
    if (names.test(text) && nameOf(text) === what) return [recording.step[row], ...followedAlike(recording, recording.step[row], after)];
  }
  return [];
}

/**
 * Follows a step through the same timers and syncs as in `model`. Returns the last of them, or nothing if they are not there.
 * @param {Recording} recording
 * @param {number} step
 * @param {number[]} model
 */
function followedAlike({ cause, first, kind, text, texts }, step, model) {
  const what = (/** @type {number} */ at) => `${kind[first[at]]} ${nameOf(texts[text[first[at]]])}`;
  if (!model.length || model.some((at) => kind[first[at]] !== ROW.fired && kind[first[at]] !== ROW.synced)) return [];
  for (const other of model) {
    let next = cause.indexOf(step, step);
    while (next >= 0 && what(next) !== what(other)) next = cause.indexOf(step, next + 1);
    if (next < 0) return [];
    step = next;
  }
  return [step];
}

/**
 * Returns the step that told the node of `step` something else before: its last message from another sender.
 * @param {Known} known
 * @param {number} step
 */
export function contradicted({ recording, messages }, step) {
  const { first, kind, node, cause } = recording;
  // A sync makes earlier writes durable: go back to the message that led to them.
  while (kind[first[step]] === ROW.synced && cause[step] >= 0) step = cause[step];
  const row = first[step];
  const message = messages.ofRow[row];
  if (kind[row] !== ROW.delivered) return [];
  for (let at = step - 1; at >= 0; at--) {
    const before = first[at];
    const other = messages.ofRow[before];
    if (kind[before] !== ROW.delivered || node[before] !== node[row]) continue;
    if (messages.from[other] !== messages.from[message]) return [at];
  }
  return [];
}

/**
 * Returns the steps in which other nodes have last changed the same fields as `step` did.
 * @param {Recording} recording
 * @param {number} step
 */
function sameField({ first, kind, of, node, step: stepOf }, step) {
  const fields = new Set();
  const nodes = new Set([node[first[step]]]);
  for (let row = first[step]; row < first[step + 1]; row++) if (kind[row] === ROW.field) fields.add(of[row]);
  /** @type {number[]} */
  const found = [];
  for (let row = first[step] - 1; row >= 0 && found.length < MOST_WITNESSES && fields.size; row--) {
    if (kind[row] !== ROW.field || !fields.has(of[row]) || nodes.has(node[row])) continue;
    nodes.add(node[row]);
    found.push(stepOf[row]);
  }
  return found;
}
