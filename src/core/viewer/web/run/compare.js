// Two runs beside each other: where they part, and which messages differ. A message is the same if it has the same address.

import { addressOf } from "./messages.js";
import { ROW, stepAt } from "./recording.js";
/** @import { Run } from "./run.js" */

/**
 * Returns the steps at which two runs part, or `null` if they are equal.
 * @param {Run} one
 * @param {Run} other
 * @returns {[number, number] | null}
 */
export function partingOf({ recording: a }, { recording: b }) {
  const least = Math.min(a.count, b.count);
  let row = 0;
  while (
    row < least &&
    a.time[row] === b.time[row] &&
    a.kind[row] === b.kind[row] &&
    a.node[row] === b.node[row] &&
    a.texts[a.text[row]] === b.texts[b.text[row]] &&
    a.number[row] === b.number[row]
  )
    row++;
  if (row === a.count && row === b.count) return null;
  return [a.step[Math.min(row, a.count - 1)], b.step[Math.min(row, b.count - 1)]];
}

/** @type {WeakMap<Run, Map<string, number>>} */
const addresses = new WeakMap();

/**
 * Returns the messages of a run by their addresses. Copies have an address of their own.
 * @param {Run} run
 */
function byAddress(run) {
  let known = addresses.get(run);
  if (known) return known;
  known = new Map();
  for (let message = 0; message < run.messages.count; message++) known.set(nameIn(run, message), message);
  addresses.set(run, known);
  return known;
}

/**
 * @param {Run} run
 * @param {number} message
 */
function nameIn({ recording, messages }, message) {
  return (
    addressOf(recording, messages, message) + (recording.kind[messages.row[message]] === ROW.duplicated ? " copy" : "")
  );
}

/**
 * Returns the steps of a run that send or handle a message that another run lacks, or whose text or fate differs.
 * @param {Run} run
 * @param {Run} other
 */
export function differingSteps(run, other) {
  const { recording, messages } = run;
  const { step, texts } = recording;
  const known = byAddress(other);
  const steps = new Set(/** @type {number[]} */ ([]));
  for (let message = 0; message < messages.count; message++) {
    const match = known.get(nameIn(run, message));
    const end = messages.end[message];
    const isSame =
      match !== undefined &&
      messages.isLost[message] === other.messages.isLost[match] &&
      texts[messages.text[message]] === other.recording.texts[other.messages.text[match]];
    if (isSame) continue;
    steps.add(step[messages.row[message]]);
    if (end >= 0) steps.add(step[end]);
  }
  return steps;
}

/**
 * Returns the step of another run that corresponds to a step of this one: the same message, or else the same time.
 * @param {Run} run
 * @param {number} step
 * @param {number} time
 * @param {Run} other
 */
export function counterpart(run, step, time, other) {
  const { recording, messages } = run;
  const { first } = recording;
  const message = messages.ofRow[first[step]];
  const match = message < 0 ? undefined : byAddress(other).get(nameIn(run, message));
  const end = match === undefined ? -1 : other.messages.end[match];
  return end < 0 ? stepAt(other.recording, time) : other.recording.step[end];
}
