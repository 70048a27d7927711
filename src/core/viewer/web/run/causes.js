// What led to a step, and what followed from it.

import { ROW } from "./recording.js";
import { spanAt } from "./states.js";
/** @import { Recording } from "./recording.js" */
/** @import { States } from "./states.js" */

/**
 * The parts of a run in which causes are searched.
 * @typedef {{recording: Recording, states: States}} Known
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
