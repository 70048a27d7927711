// The messages of a run, ready to be drawn.

import { ROW, countWhile, upTo } from "./recording.js";
/** @import { Recording } from "./recording.js" */

/**
 * Messages in the order of sending. Copies are messages of their own.
 * @typedef {object} Messages
 * @property {number} count
 * @property {Int32Array} row the row that sent or duplicated it
 * @property {Int32Array} end the row that delivered or dropped it, or -1 if it is still in flight at the end
 * @property {Int32Array} from a node
 * @property {Int32Array} to a node
 * @property {Float64Array} sent
 * @property {Float64Array} arrived For a message that waited for a paused node, this is before it was handled.
 * @property {Float64Array} latest the latest arrival of this and all earlier messages
 * @property {Uint8Array} isLost
 * @property {Int32Array} text
 * @property {Int32Array} ofRow the message of each row that sends, duplicates or ends one, or -1
 */

/**
 * @param {Recording} recording
 * @returns {Messages}
 */
export function messagesOf(recording) {
  const { count, kind, node, of, text, time, answer, waited, end: over } = recording;
  let total = 0;
  for (let row = 0; row < count; row++) if (kind[row] === ROW.sent || kind[row] === ROW.duplicated) total++;
  const integers = () => new Int32Array(total);
  const times = () => new Float64Array(total);
  const messages = {
    count: total,
    row: integers(),
    end: integers(),
    from: integers(),
    to: integers(),
    text: integers(),
    sent: times(),
    arrived: times(),
    latest: times(),
    isLost: new Uint8Array(total),
    ofRow: new Int32Array(count).fill(-1),
  };
  let next = 0;
  let latest = 0;
  for (let row = 0; row < count; row++) {
    if (kind[row] !== ROW.sent && kind[row] !== ROW.duplicated) continue;
    const index = next++;
    const original = kind[row] === ROW.sent ? row : of[row];
    const end = answer[row];
    messages.row[index] = row;
    messages.end[index] = end;
    messages.from[index] = node[original];
    messages.to[index] = of[original];
    messages.text[index] = text[original];
    messages.sent[index] = time[row];
    messages.arrived[index] = end < 0 ? over : time[waited.get(row) ?? end];
    messages.isLost[index] = end >= 0 && kind[end] === ROW.dropped ? 1 : 0;
    messages.latest[index] = latest = Math.max(latest, messages.arrived[index]);
    messages.ofRow[row] = index;
    if (end >= 0) messages.ofRow[end] = index;
  }
  return messages;
}

/**
 * Returns the range of messages that contains all that are in flight between two times.
 * @param {Messages} messages
 * @param {number} from
 * @param {number} to
 * @returns {[number, number]}
 */
export function inFlight({ latest, sent }, from, to) {
  return [countWhile(latest.length, (message) => latest[message] < from), upTo(sent, to)];
}

/**
 * Returns the address of a message, such as `n3>n1#4`. Copies have the address of their original.
 * @param {Recording} recording
 * @param {Messages} messages
 * @param {number} message
 */
export function addressOf({ kind, of, number }, { row, from, to }, message) {
  const sent = kind[row[message]] === ROW.sent ? row[message] : of[row[message]];
  return `n${from[message]}>n${to[message]}#${number[sent]}`;
}
