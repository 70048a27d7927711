// A part of a run, to which a point of a sweep's figure leads.

import { consequencesOf, pathTo } from "./causes.js";
/** @import { Run } from "./run.js" */

/**
 * Before `since`, the recording has only the events that still matter. `client` waits for the example `from` one time `to` another.
 * @typedef {{since: number, client: number | null, from: number, to: number}} ExcerptJson
 */

/**
 * Marks the operation that an excerpt is about, and returns the steps that belong to it.
 * @param {Run} run
 * @returns {import("../view/filter.js").Trace | null}
 */
export function markExample(run) {
  const { json, recording, operations, prices } = run;
  if (!json.excerpt || json.excerpt.client === null) return null;
  const { client, from, to } = json.excerpt;
  const invoked = operations.ofNode[client].index.filter((index) => operations.begin[index] === from);
  const operation = invoked.find((index) => operations.end[index] === to) ?? invoked.at(0);
  if (operation === undefined) return null;

  prices.ofOperation[operation] = 1;
  const row = operations.row[operation];
  const response = recording.answer[row];
  const causes = response < 0 ? [] : pathTo(run, recording.step[response]);
  const steps = [...consequencesOf(recording, recording.step[row]), ...causes];
  // In a closed loop, each response leads to the next operation.
  const isDuring = (/** @type {number} */ time) => from <= time && time <= to;
  const own = steps.filter((step) => isDuring(recording.time[recording.first[step]]));
  return { steps: new Set(own), isAlone: false, title: "the messages of this operation" };
}
