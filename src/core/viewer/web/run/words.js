// The sentences of the trace, and shorter labels for the diagram. `src/core/observe/trace/words.rs` has the templates.

import { brief, scalar, taken } from "./debug.js";
import { capitalized, counted, duration, listed, rounded } from "./format.js";
import { TIMERS } from "./kinds.js";
import { ROW } from "./recording.js";
/** @import { Run } from "./run.js" */
/** @import { FaultInterval } from "./faults.js" */

/**
 * A piece of a sentence. Names of nodes are emphasized, and values are set as code.
 * @typedef {string | {node: number} | {code: string}} Word
 */

/**
 * Returns a sentence without its end, as plain text.
 * @param {Run} run
 * @param {Word[]} words
 */
export function spoken({ recording }, words) {
  const { nodes } = recording;
  return words
    .map((word) => (typeof word === "string" ? word : "code" in word ? word.code : nodes[word.node].name))
    .join("");
}

/**
 * Returns whether a timer has no name, because its protocol has only one.
 * @param {string} timer
 */
export const isUnnamed = (timer) => timer === "()";

/**
 * Names a timer of a case, with names in place of the ids of nodes.
 * @param {Run["recording"]} recording
 * @param {string} timer
 */
export function timerInWords({ nodes }, timer) {
  return isUnnamed(timer) ? "the timer" : `timer ${timer.replace(/\bn(\d+)\b/g, (id, index) => nodes[index]?.name ?? id)}`;
}

/**
 * Fills the template of a row.
 * @param {Run} run
 * @param {number} row
 * @param {Record<string, Word>} parts replace those of the row
 * @returns {Word[]}
 */
function sentenceOf({ json, recording, messages }, row, parts = {}) {
  const { templates, losses, copy } = json.recording;
  const { kind, node, number, of, faults, texts } = recording;
  const message = messages.ofRow[row];
  const own = texts[recording.text[row]];
  const variant = kind[row] === ROW.responded ? number[row] : kind[row] === ROW.dropped ? losses.indexOf(own) : 0;
  const template = templates[kind[row]]?.[variant] ?? "the run begins";

  /** @type {Record<string, Word | Word[]>} */
  const all = { node: { node: node[row] }, text: { code: own }, other: faults[row]?.sentence ?? own };
  if (kind[row] === ROW.set) all.other = duration(number[row]);
  if (kind[row] === ROW.gauge) all.other = String(number[row]);
  if (message >= 0) {
    all.text = [kind[messages.row[message]] === ROW.duplicated ? copy : "", { code: texts[messages.text[message]] }];
    all.other = { node: kind[row] === ROW.sent ? of[row] : messages.from[message] };
  }

  const pieces = (isUnnamed(own) ? template.replace("timer {text}", "timer") : template).split(/[{}]/);
  return pieces.flatMap((piece, place) => (place % 2 ? (parts[piece] ?? all[piece]) : piece)).filter(Boolean);
}

/**
 * Says what happened in a step. Names of nodes keep their first letter.
 * @param {Run} run
 * @param {number} step
 * @returns {Word[]}
 */
export function whatHappened(run, step) {
  const { kind, node, first, nodes } = run.recording;
  const started = node.subarray(first[step], first[step + 1]).filter((_, at) => kind[first[step] + at] === ROW.started);
  const all = started.length === nodes.length ? "each node" : `each of ${listed([...started].map((it) => nodes[it].name))}`;

  const [word, ...rest] = sentenceOf(run, first[step], started.length > 1 ? { node: all } : {});
  const isName = typeof word !== "string" || nodes.some(({ name }) => word.startsWith(`${name} `));
  return [isName ? word : capitalized(word), ...rest];
}

/**
 * Says why a message was lost.
 * @param {Run} run
 * @param {number} message
 */
export const whyLost = (run, message) => spoken(run, sentenceOf(run, run.messages.end[message], { text: "the message" }));

/** The kinds of rows that are effects of a step, besides its messages. @type {number[]} */
const EFFECTS = [ROW.set, ROW.syncing, ROW.noted, ROW.status, ROW.invoked, ROW.gauge, ROW.responded, ROW.tasks];

/**
 * Says what a step did besides changing state. A message to several nodes is one item.
 * @param {Run} run
 * @param {number} step
 */
export function effectsOf(run, step) {
  const { first, kind, text, of, time, minor } = run.recording;
  const sent = receiversOf(run, step);
  const isStart = kind[first[step]] === ROW.started;
  /** @type {Word[][]} */
  const effects = [];
  for (let row = first[step] + 1; row < first[step + 1]; row++) {
    const other = kind[row] === ROW.sent && sent.get(text[row]);
    if (other) {
      effects.push(sentenceOf(run, row, { node: "", other }));
      sent.delete(text[row]);
    }

    const isState = kind[row] === ROW.set || kind[row] === ROW.status || kind[row] === ROW.tasks;
    if (!EFFECTS.includes(kind[row]) || (isState && (isStart || !text[row] || minor.has(text[row])))) continue;
    const after = kind[row] === ROW.responded && of[row] >= 0 ? ` after ${duration(time[row] - time[of[row]])}` : "";
    effects.push([...sentenceOf(run, row, { node: "" }), after]);
  }
  return effects;
}

/**
 * Lists the receivers of each message that a step sent, by the text of the message.
 * @param {Run} run
 * @param {number} step
 */
function receiversOf({ recording, messages }, step) {
  const { first, kind, text, of, nodes } = recording;
  const { ofRow, end } = messages;
  /** @type {Map<number, {names: string[], lost: number}>} */
  const sent = new Map();
  for (let row = first[step]; row < first[step + 1]; row++) {
    if (kind[row] !== ROW.sent) continue;
    const group = sent.get(text[row]) ?? { names: [], lost: 0 };
    const last = end[ofRow[row]];
    group.names.push(nodes[of[row]].name);
    if (last >= 0 && last < first[step + 1]) group.lost++;
    sent.set(text[row], group);
  }
  const lines = [...sent].map(([key, { names, lost }]) => {
    const receivers = names.length > 4 ? counted(names.length, "node") : listed(names);
    return /** @type {const} */ ([key, receivers + (!lost ? "" : lost === names.length ? ", lost" : `, ${lost} lost`)]);
  });
  return new Map(lines);
}

/**
 * Says what a step was in a few words, without its node.
 * @param {Run} run
 * @param {number} step
 */
export function inShort(run, step) {
  const { first, kind, text, texts } = run.recording;
  const row = first[step];
  const message = run.messages.ofRow[row];
  const label = message < 0 ? brief(texts[text[row]], 18) : messageLabel(run, message);
  return spoken(run, sentenceOf(run, row, { node: kind[row] === ROW.dropped ? "it" : "", text: label })).trim();
}

/**
 * Turns `crash n0` into `crash server`, if the run hides ids.
 * @param {Run} run
 * @param {string} text
 */
export function withNames({ json, recording }, text) {
  return json.hidesIds ? text.replace(/\bn(\d+)\b/g, (id, index) => recording.nodes[index]?.name ?? id) : text;
}

/**
 * Names a fault for a bar in the diagram, from long to short.
 * @param {Run} run
 * @param {FaultInterval} interval
 */
export function intervalLabels({ recording }, { label: what, nodes: concerned }) {
  const { nodes } = recording;
  const names = listed(concerned.map((node) => nodes[node].name));
  return [`${what}: ${names}`, ...(concerned.length > 1 ? [`${what}: ${concerned.length} nodes`] : []), what, names];
}

/** The max number of characters on an arrow. */
const LONGEST_LABEL = 32;

/**
 * Names a message in the diagram. A long one keeps its kind, and the value that its colour stands for or else a short first value.
 * @param {Run} run
 * @param {number} message
 */
export function messageLabel({ recording, messages, hues, kinds }, message) {
  const { texts } = recording;
  const { text } = messages;
  const whole = texts[text[message]];
  const kind = kinds.all[kinds.ofMessage[message]].name;
  // Processes that mark minor events, as the hosts of programs do, word their messages for people.
  if (recording.minor.size) return whole.length <= LONGEST_LABEL ? whole : `${whole.slice(0, LONGEST_LABEL - 1)}…`;
  if (whole.length <= LONGEST_LABEL / 2) return whole;
  const items = taken(whole)?.items ?? [];
  const coloured = hues.ofMessage[message]
    ? items.find(([, value]) => hues.byKey.get(scalar(value)) === hues.ofMessage[message])
    : undefined;
  const value = brief(coloured?.[1] ?? items[0]?.[1] ?? "", 40);
  return value && value.length <= 8 && value !== "–" ? `${kind} ${value}` : kind;
}

/**
 * Describes a kind of event in the legend, with its count.
 * @param {Run} run
 * @param {number} which
 */
export function kindInWords({ kinds }, which) {
  const { name, count, shape } = kinds.all[which];
  if (shape === "message") return counted(count, `${name} message`);
  return which === TIMERS ? `${counted(count, "timer")} fired` : `${counted(count, "sync")} of written data`;
}

/**
 * Says what happened, and then which check this violates. A check without a reason has nothing to say but its name.
 * @param {import("./run.js").Check} check
 */
export function headlineOf({ name, how, hasReason }) {
  const violated = `“${name}” is violated`;
  return hasReason ? [rounded(how.split("\n")[0]), violated] : [`${violated}: ${how}`];
}
