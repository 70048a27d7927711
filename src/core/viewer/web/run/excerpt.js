// A part of a run: the one to which a point of a sweep's figure leads, or that of a slider after its warm-up.

/** @import { Run } from "./run.js" */

/**
 * The operation that `client` waits for `from` one time `to` another. `messages` has the rows that send its own, and `nodes` those
 * that its reason names.
 * @typedef {{client: number, from: number, to: number, messages: number[], nodes: number[]}} ExampleJson
 */

/**
 * Before `since`, the recording has only the events that still matter. The page of a sweep adds the other fields.
 * @typedef {{since: number, from?: number, example?: ExampleJson | null}} ExcerptJson
 */

/**
 * Returns the index of the operation that an excerpt is about, or -1.
 * @param {Pick<Run, "json" | "operations">} run
 */
export function exampleOf({ json, operations }) {
  if (!json.excerpt?.example) return -1;
  const { client, from, to } = json.excerpt.example;
  const invoked = operations.ofNode[client].index.filter((index) => operations.begin[index] === from);
  return invoked.find((index) => operations.end[index] === to) ?? invoked.at(0) ?? -1;
}

/**
 * Marks that operation, and returns its messages with the faults of their nodes.
 * @param {Run} run
 * @returns {import("../view/filter.js").Trace | null}
 */
export function markExample(run) {
  const { json, recording, operations, messages, anomalies, intervals } = run;
  const operation = exampleOf(run);
  if (!json.excerpt?.example || operation < 0) return null;
  const { client, from, to, nodes: named, messages: sent } = json.excerpt.example;
  anomalies.ofOperation[operation] = 1;

  const own = sent.map((row) => messages.ofRow[row]);
  const nodes = [...new Set([client, ...own.flatMap((message) => [messages.from[message], messages.to[message]]), ...named])];
  const invoked = operations.row[operation];
  const ends = own.flatMap((message) => [messages.row[message], messages.end[message], recording.waited.get(messages.row[message]) ?? -1]);
  const rows = [invoked, recording.answer[invoked], ...ends].filter((row) => row >= 0);

  const faults = intervals.filter((interval) => interval.begin <= to && from <= interval.end && interval.nodes.some((node) => nodes.includes(node)));
  const repairs = faults.filter((interval) => interval.to >= 0 && interval.end <= to);
  const steps = [...rows.map((row) => recording.step[row]), ...faults.map((interval) => interval.from), ...repairs.map((interval) => interval.to)];
  return { steps: new Set(steps), nodes, messages: new Set(own), isAlone: true, title: "the messages of this operation" };
}
