// The trace of a run, in typed arrays. `src/core/observe/trace` has linked its rows.

/** @import { RecordedFault } from "./faults.js" */

/** The kinds of rows, as the trace numbers them. */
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
  tasks: 17,
  unknown: 18,
});

/** @type {Set<number>} the kinds of events whose `of` is their cause */
const CAUSED = new Set([ROW.delivered, ROW.dropped, ROW.fired, ROW.synced]);

/**
 * The measures of a run, as the command states them. Durations are in nanoseconds.
 * @typedef {object} Measures
 * @property {number} invoked
 * @property {number | null} availability
 * @property {string} deadline such as `within 1 s`
 * @property {boolean} isOfTime whether availability is a fraction of time, and not of operations
 * @property {boolean} isOfProcessing whether operations end when a queue has processed them
 * @property {boolean} isEstimated whether the traffic is not decoded, so that errors look like answers
 * @property {number} refused
 * @property {number} outage the longest outage
 * @property {string} latency what latency measures
 * @property {number | null} median
 * @property {number | null} max
 * @property {boolean} isMedianOver whether it is the latency of a request that timed out, and so exceeds its value
 * @property {boolean} isMaxOver
 * @property {number} window
 * @property {(number | null)[]} windows the availability in each window
 */

/**
 * The recording as the page contains it. `src/core/viewer/format.md` describes it.
 * @typedef {object} RecordingJson
 * @property {number} end
 * @property {number | null} [full]
 * @property {{name: string, client: boolean, capacity?: number | null}[]} nodes
 * @property {string[][]} templates
 * @property {string[]} losses
 * @property {string} copy
 * @property {Record<number, string>} labelled
 * @property {number[]} steps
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
 * @property {number[]} lasts
 */

/**
 * The rows of a run and its steps. A step is an event with its effects.
 * @typedef {object} Recording
 * @property {number} count the number of rows
 * @property {number} end the time at which the run ends, in nanoseconds
 * @property {number} recorded the time from which on records are missing, or `end`
 * @property {{name: string, client: boolean, capacity?: number | null}[]} nodes
 * @property {string[]} texts
 * @property {Record<number, string>} labelled the kinds of messages whose texts begin with another word
 * @property {Set<number>} minor the texts of minor messages and timers
 * @property {Record<number, RecordedFault>} faults by row
 * @property {Map<string, string>} gaugeLabels for the gauges that are not shown under their names
 * @property {Float64Array} time since the start, in nanoseconds
 * @property {Uint8Array} kind
 * @property {Int32Array} node
 * @property {Int32Array} of
 * @property {Int32Array} text
 * @property {Float64Array} number
 * @property {Int32Array} answer The row that ends what this row begins (a message, timer, sync, operation or status), or -1.
 * @property {Int32Array} step the step of each row
 * @property {number} steps the number of steps
 * @property {Int32Array} first the first row of each step, and `count`
 * @property {Int32Array} cause the step that caused each step, or -1
 * @property {Map<number, number>} waited For the rows that begin messages which wait for a paused node: the row of their arrival.
 */

/**
 * @param {RecordingJson} given
 * @returns {Recording}
 */
export function decode(given) {
  // An empty recording gets a row, so that there is always a step.
  const isEmpty = !given.time.length;

  const nothing = { time: [0], kind: [ROW.unknown], node: [0], of: [-1], text: [0], number: [0], lasts: [0], steps: [1] };
  const json = isEmpty ? { ...given, ...nothing, end: Math.max(1, given.end) } : given;
  const count = json.time.length;
  const steps = json.steps.length;
  const recording = {
    ...json,
    count,
    steps,
    recorded: json.full ?? json.end,
    minor: new Set(json.minor),
    faults: Object.fromEntries(json.faults.map((fault) => [fault.row, fault])),
    gaugeLabels: new Map(json.gaugeLabels),
    time: new Float64Array(count),
    kind: Uint8Array.from(json.kind),
    node: Int32Array.from(json.node),
    of: Int32Array.from(json.of),
    text: Int32Array.from(json.text),
    number: Float64Array.from(json.number),
    answer: Int32Array.from(json.lasts).map((rows, row) => (rows ? row + rows : -1)),
    step: new Int32Array(count),
    first: new Int32Array(steps + 1),
    cause: new Int32Array(steps).fill(-1),
    waited: new Map(),
  };

  const { time, kind, of, step, first, cause, waited } = recording;
  for (let row = 0; row < count; row++) time[row] = (time[row - 1] ?? 0) + json.time[row];
  json.steps.forEach((length, index) => {
    const row = first[index];
    first[index + 1] = row + length;
    step.fill(index, row, row + length);
    if (of[row] < 0) return;
    if (CAUSED.has(kind[row])) cause[index] = step[of[row]];
    if (kind[row] === ROW.waits) waited.set(of[row], row);
  });
  return recording;
}

/**
 * Returns the last step at or before a time, or 0.
 * @param {Recording} recording
 * @param {number} at
 */
export function stepAt({ steps, first, time }, at) {
  return Math.max(0, countWhile(steps, (step) => time[first[step]] <= at) - 1);
}

/**
 * Returns the number of items that are at most `value` in a sorted list.
 * @param {ArrayLike<number>} sorted
 * @param {number} value
 */
export const upTo = (sorted, value) => countWhile(sorted.length, (index) => sorted[index] <= value);

/**
 * Finds by binary search for how many of the first indices a condition holds.
 * @param {number} length
 * @param {(index: number) => boolean} holds
 */
export function countWhile(length, holds) {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
