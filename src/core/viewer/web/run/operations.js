// The operations of clients: how long they took, and how they ended.

import { brief, scalar, taken } from "./debug.js";
import { ROW } from "./recording.js";
/** @import { Recording } from "./recording.js" */

/** Outcomes as the recording counts them, and `open` for operations without one. */
export const OUTCOME = Object.freeze({ ok: 0, failed: 1, unknown: 2, open: 3 });

/**
 * The operations of all clients, in the order of invocation.
 * @typedef {object} Operations
 * @property {number} count
 * @property {Int32Array} row the row that invoked it
 * @property {Int32Array} node
 * @property {Float64Array} begin
 * @property {Float64Array} end the time of the response, or the end of the run
 * @property {Uint8Array} outcome
 * @property {Int32Array} keys the fields that differ between operations, as a bit set
 * @property {number} longest the longest latency of successful operations
 * @property {number} longestOfAll the longest time from invocation to response of any operation
 * @property {{begin: Float64Array, index: Int32Array}[]} ofNode the operations of each node, with their beginnings
 */

/**
 * @param {Recording} recording
 * @returns {Operations}
 */
export function operationsOf({ count, kind, node, nodes, time, answer, number, end, text, texts }) {
  let total = 0;
  for (let row = 0; row < count; row++) if (kind[row] === ROW.invoked) total++;
  const rows = new Int32Array(total);
  const clients = new Int32Array(total);
  const outcome = new Uint8Array(total);
  const begin = new Float64Array(total);
  const ends = new Float64Array(total);
  let next = 0;
  let longest = 0;
  let longestOfAll = 0;
  for (let row = 0; row < count; row++) {
    if (kind[row] !== ROW.invoked) continue;
    const index = next++;
    const response = answer[row];
    rows[index] = row;
    clients[index] = node[row];
    begin[index] = time[row];
    ends[index] = response < 0 ? end : time[response];
    outcome[index] = response < 0 ? OUTCOME.open : number[response];
    longestOfAll = Math.max(longestOfAll, ends[index] - begin[index]);
    if (outcome[index] === OUTCOME.ok) longest = Math.max(longest, ends[index] - begin[index]);
  }
  /** @type {number[][]} */
  const ofNode = nodes.map(() => []);
  clients.forEach((at, index) => ofNode[at].push(index));
  return {
    count: total,
    row: rows,
    node: clients,
    begin,
    end: ends,
    outcome,
    longestOfAll,
    keys: differing(new Set(Array.from(rows, (row) => text[row])), texts),
    longest,
    ofNode: ofNode.map((all) => ({
      begin: Float64Array.from(all, (index) => begin[index]),
      index: Int32Array.from(all),
    })),
  };
}

/**
 * Returns the places of the fields that have more than one value.
 * @param {Set<number>} operations
 * @param {string[]} texts
 */
function differing(operations, texts) {
  /** @type {Set<string>[]} */
  const values = [];
  for (const text of [...operations].slice(0, 500)) {
    taken(texts[text])?.items.forEach(([, value], place) => (values[place] ??= new Set()).add(value));
  }
  return Int32Array.from(values.flatMap((seen, place) => (seen.size > 1 ? [place] : [])));
}

/**
 * Names an operation in a few words: `Write op3.1`, and `Read: op3.1` with its response.
 * @param {Recording} recording
 * @param {Operations} operations
 * @param {number} index
 */
export function labelOf({ texts, text, answer, number }, { row, keys, outcome }, index) {
  const operation = texts[text[row[index]]];
  // The steps of a transaction in JSON: `txn r 6, append 3 17`.
  const steps = /^\w+ \[\[/.test(operation) && operation.replace(/,null|"/g, "").replace(/,/g, " ");
  if (steps) return steps.replace(/\] \[/g, ", ").replace(/[[\]]/g, "");
  const value = taken(operation);
  const parts = value ? value.items.filter((_, place) => keys.includes(place)).map(([, item]) => brief(item, 12)) : [];
  const name = [value ? value.name : brief(operation, 24), ...parts].filter(Boolean).join(" ");
  const response = answer[row[index]] >= 0 && outcome[index] === OUTCOME.ok ? texts[text[answer[row[index]]]] : "";
  const result = taken(response)?.items.length ? scalar(response) : "";
  return (name || `#${number[row[index]]}`) + (result && `: ${brief(result, 12)}`);
}

/**
 * Says how an operation ended, or nothing if it succeeded.
 * @param {Recording} recording
 * @param {number} response its row, or -1
 */
export function endingOf({ kind, first, step, number, minor }, response) {
  if (response < 0) return "pending";

  // With minor events, as in programs, the event that ends an operation need not be its answer or its timeout.
  const event = minor.size ? ROW.unknown : kind[first[step[response]]];
  if (number[response] === OUTCOME.failed) return event === ROW.delivered ? "rejected" : "failed";
  if (number[response] === OUTCOME.unknown) return event === ROW.fired ? "no answer" : "outcome unknown";
  return "";
}

/**
 * Returns the operation of a client that ends at a time, or else the last one that began before it. The list is empty if there is none.
 * @param {Operations} operations
 * @param {number} node
 * @param {number} time
 */
export function operationAt({ ofNode, begin, end }, node, time) {
  const own = [...(ofNode[node]?.index ?? [])];
  const ending = own.filter((index) => end[index] === time);
  return (ending.length ? ending : own.filter((index) => begin[index] < time)).slice(-1);
}
