// What happened in a run without breaking a promise, and where.

import { upTo } from "./recording.js";
/** @import { Operations } from "./operations.js" */

/**
 * Something that was not promised, and that happened. Each moment is a node and a time.
 * @typedef {{name: string, how: string, moments: [number, number][]}} Price
 */

/**
 * @typedef {object} Prices
 * @property {Price[]} all
 * @property {Uint8Array} ofOperation 1 for an operation that shows a price, such as a stale read
 * @property {{node: number, at: number}[]} points the other moments, in order
 */

/**
 * @param {Price[]} all
 * @param {Operations} operations
 * @param {number} slow Operations that take longer show a price, too.
 * @returns {Prices}
 */
export function pricesOf(all, { count, ofNode, begin: began, end }, slow) {
  const ofOperation = new Uint8Array(count).map((_, index) => Number(end[index] - began[index] > slow));
  /** @type {Prices["points"]} */
  const points = [];
  for (const [node, at] of all.flatMap(({ moments }) => moments)) {
    const { begin, index } = ofNode[node];
    const place = upTo(begin, at) - 1;
    if (place >= 0 && begin[place] === at) ofOperation[index[place]] = 1;
    else points.push({ node, at });
  }
  return { all, ofOperation, points: points.sort((a, b) => a.at - b.at) };
}
