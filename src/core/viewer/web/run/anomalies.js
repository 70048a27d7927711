// The allowed anomalies of a run, and where they happened.

import { upTo } from "./recording.js";
/** @import { Operations } from "./operations.js" */

/**
 * An anomaly that the guarantees allow. Each moment is a node and a time.
 * @typedef {{name: string, how: string, moments: [number, number][]}} Anomaly
 */

/**
 * @typedef {object} Anomalies
 * @property {Anomaly[]} all
 * @property {Uint8Array} ofOperation 1 for an operation that shows an anomaly, such as a stale read
 * @property {{node: number, at: number}[]} points the other moments, in order
 */

/**
 * @param {Anomaly[]} all
 * @param {Operations} operations
 * @param {number} slow Operations that take longer show an anomaly, too.
 * @returns {Anomalies}
 */
export function anomaliesOf(all, { count, ofNode, begin: began, end }, slow) {
  const ofOperation = new Uint8Array(count).map((_, index) => Number(end[index] - began[index] > slow));
  /** @type {Anomalies["points"]} */
  const points = [];
  for (const [node, at] of all.flatMap(({ moments }) => moments)) {
    const { begin, index } = ofNode[node];
    const place = upTo(begin, at) - 1;
    if (place >= 0 && begin[place] === at) ofOperation[index[place]] = 1;
    else points.push({ node, at });
  }
  return { all, ofOperation, points: points.sort((a, b) => a.at - b.at) };
}
