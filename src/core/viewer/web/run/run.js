// A run, with everything that the page derives from its records.

import { captionsOf } from "./captions.js";
import { bandsOf, intervalsOf } from "./faults.js";
import { unitOf } from "./format.js";
import { HUES, huesOf } from "./hues.js";
import { kindsOf } from "./kinds.js";
import { messagesOf } from "./messages.js";
import { gaugesOf } from "./gauges.js";
import { OUTCOME, operationAt, operationsOf } from "./operations.js";
import { anomaliesOf } from "./anomalies.js";
import { queuesOf } from "./queues.js";
import { decode, stepAt } from "./recording.js";
import { statesOf } from "./states.js";
import { stationOf } from "./station.js";
/** @import { Caption, CaptionJson } from "./captions.js" */
/** @import { Unit } from "./format.js" */
/** @import { Recording, RecordingJson } from "./recording.js" */
/** @import { Messages } from "./messages.js" */
/** @import { Operations } from "./operations.js" */
/** @import { States } from "./states.js" */
/** @import { FaultInterval } from "./faults.js" */
/** @import { Kinds } from "./kinds.js" */
/** @import { Hues } from "./hues.js" */
/** @import { Gauge } from "./gauges.js" */
/** @import { Anomaly, Anomalies } from "./anomalies.js" */
/** @import { Queue } from "./queues.js" */
/** @import { Task } from "../controls/tasks.js" */

/**
 * A verdict.
 * @typedef {object} Check
 * @property {string} name
 * @property {string} when `always`, `eventually`, `reachable` or `history`
 * @property {boolean} holds
 * @property {boolean} judged If not, `how` says why.
 * @property {boolean} reached
 * @property {number} at the time of the violation
 * @property {string} how
 * @property {boolean} hasReason If not, `how` only has the time.
 * @property {string} drawing
 * @property {[number, number][]} [moments] the client and a time of each operation that shows the violation
 */

/** @typedef {{at: number, question: string, answer: string}} Moment */

/**
 * The point of a lesson, and the part of the run that shows it.
 * @typedef {object} Point
 * @property {string} text
 * @property {number[]} window two times, or none for the whole run
 * @property {string[]} nodes names or roles, or none for all
 * @property {string[]} messages the kinds to emphasize
 * @property {number | null} slow Operations that take longer are marked.
 * @property {string} gauge the one to show first, and in the lanes
 */

/** @typedef {{name: string, svg: string}} Figure */

/**
 * A row of a cause. `ends` has the lanes of its arrows, and `rows` those of the recording.
 * @typedef {{kind: string, clock: string, ends: number[][], text: string, changes: string, rows: number[]}} CauseRow
 */

/**
 * The events and states that explain a violation. `src/core/replay/scene/choice.rs` chooses them.
 * @typedef {object} Cause
 * @property {string} check
 * @property {string[][]} ids the ids in the message of a panic, each with a name
 * @property {string[]} lanes
 * @property {boolean} hasNumbers whether rows have the numbers that the replay of a Rust test takes
 * @property {number[]} numbered the rows of these events
 * @property {CauseRow[]} rows
 * @property {string} steps
 * @property {string} footnote
 * @property {string} waiting
 * @property {string} moment the heading of the fields
 * @property {string[][]} fields the names of nodes, each with its fields
 * @property {string[]} case
 */

/**
 * A run as the page contains it. `src/core/viewer/format.md` describes it.
 * @typedef {object} RunJson
 * @property {string} name
 * @property {string} seed
 * @property {string} case
 * @property {Record<string, string>} caseSentences by the faults and edits of the case
 * @property {string} digest
 * @property {string} command
 * @property {string} test
 * @property {Check[]} checks
 * @property {Figure[]} figures
 * @property {string[]} [outcome]
 * @property {number} [outcomeAt]
 * @property {Point | null} [point]
 * @property {import("./excerpt.js").ExcerptJson | null} [excerpt]
 * @property {CaptionJson[]} [captions]
 * @property {import("../diagram/sketch.js").Sketch | null} [sketch]
 * @property {import("../controls/slider.js").Stop | null} [stop]
 * @property {import("./station.js").StationJson | null} [station]
 * @property {{at: number, kind: string, node: string, text: string, details: string[]}[]} [account]
 * @property {Cause | null} [cause]
 * @property {boolean} [hidesIds] whether nodes are called only by their names, and never `n0`
 * @property {Moment[]} [moments]
 * @property {Anomaly[]} [prices]
 * @property {Task[]} [tasks]
 * @property {RecordingJson} recording
 */

/**
 * Where a run fails.
 * @typedef {object} Violation
 * @property {Check} check
 * @property {number} step
 * @property {number} operation the impossible operation, or -1
 * @property {number} missed the last operation of the witness that was acknowledged before it, or -1
 * @property {number[]} involved the other operations that show the violation
 * @property {boolean} hasMoment whether its step violates the check
 * @property {Set<number>} causes the steps of the cause, if the page has one
 */

/**
 * @typedef {object} Run
 * @property {RunJson} json
 * @property {Unit} unit the unit of its times
 * @property {Recording} recording
 * @property {Messages} messages
 * @property {Operations} operations
 * @property {States} states
 * @property {FaultInterval[]} intervals
 * @property {FaultInterval[]} bands the faults as they are drawn above the lanes
 * @property {Kinds} kinds
 * @property {Hues} hues
 * @property {Gauge[]} gauges
 * @property {Queue[]} queues
 * @property {import("./station.js").Station | null} station
 * @property {Anomalies} anomalies
 * @property {Caption[]} captions
 * @property {boolean} isChanged whether the reader has changed it
 * @property {string} [effect] what the last change of a short run has caused, in a sentence
 * @property {Violation | null} violation the first one
 */

/**
 * @param {RunJson} json
 * @returns {Run}
 */
export function readRun(json) {
  const recording = decode(json.recording);
  const intervals = intervalsOf(recording);
  const messages = messagesOf(recording);
  const states = statesOf(recording);
  const operations = operationsOf(recording);
  const kinds = kindsOf(recording, messages);
  const emphasized = kinds.all.map(({ name }) => 1 + (json.point?.messages.indexOf(name) ?? -1));
  const hues = huesOf(recording, messages, states);
  kinds.ofMessage.forEach((which, message) => {
    if (emphasized[which]) hues.ofMessage[message] = 1 + ((emphasized[which] - 1) % HUES);
  });
  const station = stationOf(json, messages);
  const run = {
    json,
    recording,
    messages,
    intervals,
    bands: bandsOf(intervals),
    states,
    unit: unitOf(recording.end),
    operations,
    gauges: gaugesOf(recording, json.point?.gauge),
    queues: queuesOf(recording),
    station,
    anomalies: anomaliesOf(json.prices ?? [], operations, json.point?.slow ?? Infinity),
    captions: captionsOf(json, recording, station),
    isChanged: false,
    kinds,
    hues,
  };
  return { ...run, violation: violationOf(run) };
}

/**
 * @param {Omit<Run, "violation">} run
 * @returns {Violation | null}
 */
function violationOf(run) {
  const { json, recording, operations } = run;
  const violated = json.checks.filter((it) => !it.holds).sort((a, b) => a.at - b.at);
  const check = violated.find(({ name }) => name === json.cause?.check) ?? violated.at(0);
  if (!check) return null;
  const step = stepAt(recording, check.at);
  const named = (check.moments ?? []).flatMap(([node, time]) => operationAt(operations, node, time));
  // Several responses can have the time of the violation. The impossible one is named last.
  const isBlamed = (/** @type {number} */ index) => operations.end[index] === check.at;
  const operation = named.findLast(isBlamed) ?? Math.max(-1, ...named);
  const isOver = (/** @type {number} */ index) => operations.end[index] < operations.begin[operation];
  const [missed = -1] = named.filter((index) => isOver(index) && operations.outcome[index] === OUTCOME.ok).slice(-1);
  const involved = named.filter((index) => index !== operation && index !== missed);
  const lastStep = (/** @type {number} */ index) =>
    recording.step[Math.max(operations.row[index], recording.answer[operations.row[index]])];
  const at = operation < 0 ? step : lastStep(operation);
  const hasMoment = check.when === "always" || operation >= 0;
  return { check, step: at, operation, missed, involved, hasMoment, causes: stepsOfCause(run, hasMoment ? [at] : []) };
}

/**
 * Returns the steps that draw the rows of the cause: a message needs the one that sends it, too.
 * @param {Omit<Run, "violation">} run
 * @param {number[]} others
 */
function stepsOfCause({ json, recording, messages }, others) {
  const rows = json.cause?.rows.flatMap(({ rows }) => rows) ?? [];
  const sent = rows.flatMap((row) => (messages.ofRow[row] < 0 ? [] : [messages.row[messages.ofRow[row]]]));
  return new Set(rows.length ? [...[...rows, ...sent].map((row) => recording.step[row]), ...others] : []);
}
