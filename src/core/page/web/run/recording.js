// The records of a run, in typed arrays: rows, the steps that they form, and which row answers which.

/** @import { RecordedFault } from "./faults.js" */

/** The kinds of rows. The JSON has them in any order. */
export const ROW = Object.freeze({
  started: 0,
  sent: 1,
  duplicated: 2,
  dropped: 3,
  delivered: 4,
  set: 5,
  fired: 6,
  syncing: 7,
  synced: 8,
  fault: 9,
  noted: 10,
  invoked: 11,
  responded: 12,
  waits: 13,
  gauge: 14,
  field: 15,
  status: 16,
  unknown: 17,
});

/**
 * The measures of a run, as the command states them. Durations are in nanoseconds.
 * @typedef {object} Measures
 * @property {number} invoked
 * @property {number | null} availability
 * @property {string} deadline such as `within 1 s`
 * @property {boolean} isOfTime whether availability is a fraction of time, and not of operations
 * @property {boolean} isEstimated whether the traffic is not decoded, so that errors look like answers
 * @property {number} refused
 * @property {number} outage the longest outage
 * @property {string} latency what latency measures
 * @property {number | null} median
 * @property {number | null} max
 * @property {number} window
 * @property {(number | null)[]} windows the availability in each window
 */

/**
 * The recording as the page contains it. `src/core/page/mod.rs` describes it.
 * @typedef {object} RecordingJson
 * @property {number} end
 * @property {number | null} [full]
 * @property {{name: string, client: boolean, capacity?: number | null}[]} nodes
 * @property {string[]} kinds
 * @property {string[]} texts
 * @property {number[]} [minor]
 * @property {RecordedFault[]} faults
 * @property {[string, string][]} gaugeLabels
 * @property {Measures} [measures]
 * @property {number[]} time
 * @property {number[]} kind
 * @property {number[]} node
 * @property {number[]} of
 * @property {number[]} text
 * @property {number[]} number
 */

/**
 * The rows of a run and its steps. A step is an event with its effects.
 * @typedef {object} Recording
 * @property {number} count the number of rows
 * @property {number} end the time at which the run ends, in nanoseconds
 * @property {number} recorded the time from which on records are missing, or `end`
 * @property {{name: string, client: boolean, capacity?: number | null}[]} nodes
 * @property {string[]} texts
 * @property {Set<number>} minor the texts of minor messages and timers
 * @property {Record<number, RecordedFault>} faults by row
 * @property {Map<string, string>} gaugeLabels for the gauges that are not shown under their names
 * @property {Float64Array} time since the start, in nanoseconds
 * @property {Uint8Array} kind
 * @property {Int32Array} node
 * @property {Int32Array} of For the end of a copy, this is the row that duplicated the message.
 * @property {Int32Array} text
 * @property {Float64Array} number
 * @property {Int32Array} answer The row that ends what this row begins (a message, timer, sync or operation), or -1.
 * @property {Int32Array} step the step of each row
 * @property {number} steps the number of steps
 * @property {Int32Array} first the first row of each step, and `count`
 * @property {Int32Array} cause the step that caused each step, or -1
 * @property {Map<number, number>} waited For rows that a paused node has handled late: the row at which they arrived.
 */

/**
 * @param {RecordingJson} given
 * @returns {Recording}
 */
export function decode(given) {
  // An empty recording gets a row, so that there is always a step.
  const isEmpty = !given.time.length;

  const nothing = { time: [0], kind: [-1], node: [0], of: [-1], text: [0], number: [0] };
  const json = isEmpty ? { ...given, ...nothing, end: Math.max(1, given.end) } : given;
  const count = json.time.length;
  const kinds = json.kinds.map((name) => ROW[/** @type {keyof typeof ROW} */ (name)] ?? ROW.unknown);
  const time = new Float64Array(count);
  const kind = new Uint8Array(count);
  for (let row = 0, now = 0; row < count; row++) {
    now += json.time[row];
    time[row] = now;
    kind[row] = kinds[json.kind[row]] ?? ROW.unknown;
  }
  const of = Int32Array.from(json.of);
  const node = Int32Array.from(json.node);
  const text = Int32Array.from(json.text);
  const recorded = json.full ?? json.end;
  const rows = { count, end: json.end, recorded, nodes: json.nodes, texts: json.texts, time, kind, node, of, text };
  const minor = new Set(json.minor);
  const faults = Object.fromEntries(json.faults.map((fault) => [fault.row, fault]));
  const gaugeLabels = new Map(json.gaugeLabels);
  const number = Float64Array.from(json.number);
  const linked = { ...rows, minor, faults, gaugeLabels, number, answer: answers(count, kind, of, json.number) };
  return { ...linked, ...stepsOf(linked) };
}

/**
 * Finds the row that answers each row. Ends of copies are changed to refer to the row that duplicated the message.
 * @param {number} count
 * @param {Uint8Array} kind
 * @param {Int32Array} of
 * @param {number[]} number
 */
function answers(count, kind, of, number) {
  const answer = new Int32Array(count).fill(-1);
  /** @type {Map<number, number[]>} */
  const copies = new Map();
  for (let row = 0; row < count; row++) {
    const begun = of[row];
    if (begun < 0) continue;
    switch (kind[row]) {
      case ROW.duplicated:
        copies.set(begun, [...(copies.get(begun) ?? []), row]);
        break;
      case ROW.dropped:
      case ROW.delivered:
        of[row] = number[row] ? (copies.get(begun)?.shift() ?? begun) : begun;
        answer[of[row]] = row;
        break;
      case ROW.fired:
      case ROW.synced:
        answer[begun] = row;
        break;
      case ROW.responded:
        // Only the first response counts. Later ones come after the outcome was given up as unknown.
        if (answer[begun] < 0) answer[begun] = row;
    }
  }
  return answer;
}

/**
 * Groups rows into steps, which `src/core/page/mod.rs` defines. Nodes that start at the same time share a step.
 * @param {Omit<Recording, "step" | "steps" | "first" | "cause" | "waited">} rows
 */
function stepsOf({ count, time, kind, node, of, texts, text }) {
  const step = new Int32Array(count);
  const first = new Int32Array(count + 1);
  const cause = new Int32Array(count).fill(-1);
  const waited = new Map();
  /** @type {number[][]} Rows that wait, by node. */
  const waiting = [];
  let steps = 0;
  for (let row = 0; row < count; row++) {
    const begin = steps ? first[steps - 1] : -1;
    const what = kind[row];
    let begins = steps === 0;
    switch (what) {
      case ROW.started:
        begins ||= kind[begin] !== ROW.started || time[begin] !== time[row];
        break;
      case ROW.dropped:
        begins ||= of[row] < begin;
        break;
      case ROW.fault:
        begins = true;
        if (texts[text[row]].startsWith("crash")) waiting[node[row]] = [];
        break;
      case ROW.waits:
        begins = true;
        (waiting[node[row]] ??= []).push(row);
        break;
      case ROW.delivered:
      case ROW.fired:
      case ROW.synced:
        begins = true;
    }
    if (begins) {
      first[steps++] = row;
      const handles = what === ROW.delivered || what === ROW.fired || what === ROW.synced || what === ROW.started;
      const since = handles ? waiting[node[row]]?.shift() : undefined;
      if (since !== undefined) waited.set(row, since);
      if ((handles || what === ROW.dropped) && of[row] >= 0) cause[steps - 1] = step[of[row]];
    }
    step[row] = steps - 1;
  }
  first[steps] = count;
  return { step, steps, first: first.slice(0, steps + 1), cause: cause.slice(0, steps), waited };
}

/**
 * Returns the number that reports and replays give the event of a step.
 * @param {Recording} recording
 * @param {number} step
 */
export function numberOf({ kind, first }, step) {
  /** @type {number[]} */
  const events = [ROW.started, ROW.delivered, ROW.dropped, ROW.fired, ROW.synced, ROW.fault];
  return kind.subarray(0, first[step] + 1).filter((it) => events.includes(it)).length;
}

/**
 * Returns the last step at or before a time, or 0.
 * @param {Recording} recording
 * @param {number} at
 */
export function stepAt({ steps, first, time }, at) {
  let low = 0;
  let high = steps;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (time[first[middle]] <= at) low = middle + 1;
    else high = middle;
  }
  return Math.max(0, low - 1);
}

/**
 * Returns the number of items that are at most `value` in a sorted list.
 * @param {ArrayLike<number>} sorted
 * @param {number} value
 */
export function upTo(sorted, value) {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle] <= value) low = middle + 1;
    else high = middle;
  }
  return low;
}
