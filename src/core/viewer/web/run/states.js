// The state of each node over time: its fields, its statuses, and the values worth showing.

import { brief, leaves } from "./debug.js";
import { ROW, countWhile, upTo } from "./recording.js";
/** @import { Recording } from "./recording.js" */

/**
 * A field of a node's state with the rows at which it has changed.
 * @typedef {{name: string, rows: number[]}} Field
 */

/**
 * What a node does for a while, such as `leads in ballot 2`.
 * @typedef {object} Span
 * @property {number} node
 * @property {string} text
 * @property {number} key equal for statuses of equal colour
 * @property {number} row the row that began it
 * @property {number} last the row that ended it, or the number of rows
 * @property {number} begin the time of `row`
 * @property {number} end
 */

/**
 * @typedef {object} States
 * @property {Field[][]} fields by node
 * @property {Span[][]} statuses by node
 * @property {Span[][]} spans by node: the statuses that are not routine, which get a bar and a colour
 * @property {string[]} longest by node: the longest text of a status
 * @property {Watched[][]} watched for each node, the values that say most in few words
 */

/**
 * A value inside of a field.
 * @typedef {{field: Field, path: string}} Watched
 */

/** The key of `Status::routine`. */
export const ROUTINE = 2 ** 32 - 1;

/**
 * @param {Recording} recording
 * @returns {States}
 */
export function statesOf(recording) {
  const fields = fieldsOf(recording);
  const statuses = spansOf(recording);
  const { kind, first, step } = recording;
  // A node that has words for its state from the start needs no raw fields beside them.
  const isDescribed = statuses.map(([status]) => status && kind[first[step[status.row]]] === ROW.started);
  return {
    fields,
    statuses,
    spans: statuses.map((all) => all.filter(({ key }) => key !== ROUTINE)),
    longest: statuses.map((all) => all.reduce((longest, { text }) => (text.length > longest.length ? text : longest), "")),
    watched: fields.map((list, node) => (isDescribed[node] ? [] : watchedOf(recording, list))),
  };
}

/**
 * @param {Recording} recording
 * @returns {Field[][]}
 */
function fieldsOf({ count, kind, node, of, nodes, texts }) {
  /** @type {Map<number, Field>[]} */
  const fields = nodes.map(() => new Map());
  for (let row = 0; row < count; row++) {
    if (kind[row] !== ROW.field) continue;
    const field = fields[node[row]].get(of[row]);
    if (field) field.rows.push(row);
    else fields[node[row]].set(of[row], { name: texts[of[row]], rows: [row] });
  }
  return fields.map((all) => [...all.values()]);
}

/**
 * Returns the value of a field after a step, and the one before.
 * @param {Recording} recording
 * @param {Field} field
 * @param {number} step
 */
export function valueAt({ texts, text, first }, { rows }, step) {
  const value = (/** @type {number} */ row) => {
    const place = upTo(rows, row);
    return place ? texts[text[rows[place - 1]]] : "";
  };
  return { now: value(first[step + 1] - 1), was: value(first[step] - 1) };
}

/**
 * Returns the fields that a step has changed.
 * @param {{recording: Recording, states: States}} run
 * @param {number} step
 */
export function changesAt({ recording, states }, step) {
  const fields = states.fields[recording.node[recording.first[step]]] ?? [];
  const values = fields.map((field) => ({ name: field.name, ...valueAt(recording, field, step) }));
  return values.filter(({ was, now }) => was && was !== now && !isCutFrom(was, now) && !isCutFrom(now, was));
}

/**
 * A long state is only known in part. Where it is cut can move, although the field has not changed.
 * @param {string} part
 * @param {string} whole
 */
function isCutFrom(part, whole) {
  return part.endsWith("…") && whole.startsWith(part.slice(0, -1));
}

/** The number of changes that are looked at to choose what is shown of a state. */
const SAMPLES = 24;

/**
 * Chooses the parts of a node's state that change. Those with short values come first.
 * @param {Recording} recording
 * @param {Field[]} fields
 * @returns {Watched[]}
 */
function watchedOf({ texts, text }, fields) {
  /** @type {(Watched & {isShort: boolean})[]} */
  const found = [];
  for (const field of fields) {
    const { name, rows } = field;
    if (rows.length < 2) continue;

    /** @type {Map<string, string[]>} */
    const values = new Map();

    const samples = Math.min(SAMPLES, rows.length);
    for (let sample = 0; sample < samples; sample++) {
      const row = rows[Math.floor((sample * rows.length) / samples)];
      // A long state is only known in part.
      if (texts[text[row]] === "…") continue;
      for (const [path, value] of leaves(name, texts[text[row]])) {
        // A value such as `Follower replica-0` is not left out for the length of a name.
        const compact = value.replace(/\b([a-z])\w*-(?=\d)/g, "$1");
        values.set(path, [...(values.get(path) ?? []), brief(compact, 16)]);
      }
    }
    for (const [path, seen] of values) {
      // A value that only some variants of an enum have says little.
      const isUsual = seen.length > samples * 0.6;

      const longest = Math.max(...seen.map((value) => value.length));
      if (isUsual && new Set(seen).size > 1) found.push({ field, path, isShort: longest <= 14 });
    }
  }
  return found.sort((a, b) => Number(b.isShort) - Number(a.isShort));
}

/**
 * Returns the statuses of each node in order.
 * @param {Recording} recording
 * @returns {Span[][]}
 */
function spansOf({ count, kind, node, text, texts, number, time, end, nodes, answer }) {
  /** @type {Span[][]} */
  const spans = nodes.map(() => []);
  for (let row = 0; row < count; row++) {
    if (kind[row] !== ROW.status || !text[row]) continue;
    const last = answer[row] < 0 ? count : answer[row];
    const times = { begin: time[row], end: time[last] ?? end };
    spans[node[row]].push({ node: node[row], text: texts[text[row]], key: number[row], row, last, ...times });
  }
  return spans;
}

/**
 * Returns what a node does at a row, or `undefined`.
 * @param {Span[]} spans of one node
 * @param {number} row
 */
export function spanAt(spans, row) {
  const span = spans[countWhile(spans.length, (index) => spans[index].row <= row) - 1];
  return span && span.last > row ? span : undefined;
}
