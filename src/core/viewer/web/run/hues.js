// Colours that follow an authority (a ballot, a term, a token) through messages and lanes.

import { scalar } from "./debug.js";
import { ROW } from "./recording.js";
import { spanAt } from "./states.js";
/** @import { Recording } from "./recording.js" */
/** @import { Messages } from "./messages.js" */
/** @import { Span, States } from "./states.js" */

/**
 * The colours of a run, as numbers. 0 is neutral.
 * @typedef {object} Hues
 * @property {Map<string, number>} byKey the colours of statuses by their keys, or of values in messages
 * @property {Uint8Array} ofMessage
 * @property {{row: number, hue: number}[][]} heard By node: the colour of its last coloured message, at each change.
 */

/** The number of colours. They are used again after the last. */
export const HUES = 4;

/** With more values than this, colours would say nothing. */
const MOST_VALUES = 8;

/**
 * Colours messages like the status of their sender. In runs without statuses the first value in a message decides, if
 * there are few.
 * @param {Recording} recording
 * @param {Messages} messages
 * @param {States} states
 * @returns {Hues}
 */
export function huesOf(recording, messages, { spans }) {
  const hasStatuses = spans.some((all) => all.length > 0);
  const colours = hasStatuses ? byStatus(recording, messages, spans) : byValue(recording, messages);
  const own = spans.map((all) => new Set(all.map(({ key }) => colours.byKey.get(String(key)))));
  return { ...colours, heard: heardBy(recording, messages, colours.ofMessage, own) };
}

/**
 * @param {Recording} recording
 * @param {Messages} messages
 * @param {Span[][]} spans
 */
function byStatus({ first, step }, { count, from, row }, spans) {
  /** @type {Map<string, number>} */
  const byKey = new Map();
  for (const { key } of spans.flat().sort((a, b) => a.row - b.row)) {
    if (!byKey.has(String(key))) byKey.set(String(key), 1 + (byKey.size % HUES));
  }
  const ofMessage = new Uint8Array(count);
  for (let message = 0; message < count; message++) {
    // The first message of a ballot is recorded before the status that names the ballot.
    const own = spans[from[message]];
    const span = spanAt(own, first[step[row[message]] + 1] - 1) ?? spanAt(own, row[message]);
    if (span) ofMessage[message] = byKey.get(String(span.key)) ?? 0;
  }
  return { byKey, ofMessage };
}

/**
 * @param {Recording} recording
 * @param {Messages} messages
 */
function byValue({ texts }, { count, text }) {
  /** @type {Map<string, number>} */
  const byKey = new Map();
  const ofMessage = new Uint8Array(count);
  for (let message = 0; message < count; message++) {
    const value = scalar(texts[text[message]]);
    if (!value || value === texts[text[message]]) continue;
    if (!byKey.has(value)) byKey.set(value, 1 + (byKey.size % HUES));
    if (byKey.size > MOST_VALUES) return { byKey: new Map(), ofMessage: new Uint8Array(count) };
    ofMessage[message] = byKey.get(value) ?? 0;
  }
  return byKey.size > 1 ? { byKey, ofMessage } : { byKey: new Map(), ofMessage: new Uint8Array(count) };
}

/**
 * Finds whose messages each node has taken last. Colours that it has had itself are left out.
 * @param {Recording} recording
 * @param {Messages} messages
 * @param {Uint8Array} ofMessage
 * @param {Set<number | undefined>[]} own the colours that nodes have had themselves
 */
function heardBy({ count, nodes, kind, node }, { ofRow }, ofMessage, own) {
  /** @type {{row: number, hue: number}[][]} */
  const heard = nodes.map(() => []);
  for (let row = 0; row < count; row++) {
    if (kind[row] !== ROW.delivered) continue;
    const hue = ofMessage[ofRow[row]];
    const all = heard[node[row]];
    if (hue && !own[node[row]].has(hue) && all[all.length - 1]?.hue !== hue) all.push({ row, hue });
  }
  return heard;
}
