// The queues of nodes, from their gauges.

import { ROW, upTo } from "./recording.js";
/** @import { Recording } from "./recording.js" */

/** @typedef {"waiting" | "served"} QueuePart */

/** @typedef {{node: number} & Record<QueuePart, number[]>} Queue Each part has the rows that set its gauge. */

/** @typedef {Record<QueuePart | "capacity", number>} QueueLevel The capacity includes the items in service, and can be infinite. */

/** The parts of a queue, by the names of their gauges. @type {Map<string, QueuePart>} */
const QUEUE_PARTS = new Map([
  ["line", "waiting"],
  ["handed out", "served"],
  ["queue length", "waiting"],
  ["busy servers", "served"],
]);

/**
 * Returns a queue for each node that counts its waiting items.
 * @param {Recording} recording
 * @returns {Queue[]}
 */
export function queuesOf({ count, kind, node, nodes, text, texts }) {
  /** @type {Queue[]} */
  const queues = nodes.map((_, node) => ({ node, waiting: [], served: [] }));
  for (let row = 0; row < count; row++) {
    const part = kind[row] === ROW.gauge && QUEUE_PARTS.get(texts[text[row]]);
    if (part) queues[node[row]][part].push(row);
  }
  return queues.filter(({ waiting }) => waiting.length > 0);
}

/**
 * Returns how full a queue is after a step.
 * @param {Recording} recording
 * @param {Queue} queue
 * @param {number} step
 * @returns {QueueLevel}
 */
export function queueAt({ first, nodes, number }, { node, waiting, served }, step) {
  const latest = (/** @type {number[]} */ rows) => number[rows[upTo(rows, first[step + 1] - 1) - 1]];
  return { waiting: latest(waiting) ?? 0, served: latest(served) ?? 0, capacity: nodes[node].capacity ?? Infinity };
}
