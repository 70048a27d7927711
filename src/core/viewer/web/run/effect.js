// One sentence on what a change has caused: what clients saw, or else the outcome, or else how another node ends.

import { partingOf } from "./compare.js";
import { brief } from "./debug.js";
import { duration } from "./format.js";
import { OUTCOME } from "./operations.js";
import { ROW } from "./recording.js";
/** @import { Run } from "./run.js" */

/**
 * The last status of a node, or the last value of one of its fields, with the row and the time at which it begins.
 * `isFirst` says that the node never had this value before.
 * @typedef {{node: number, value: string, words: string, row: number, time: number, isFirst: boolean}} Ending
 */

/** The max number of characters of a field's value. */
const LONGEST_ENDING = 40;

/**
 * @param {Run} run
 * @param {Run} before the run without the change, as the reader has seen it
 * @param {Run} continued the same, but at least as long as `run`
 * @param {string} change a clause such as `broker crashes`, or an empty text if there is none
 */
export function effectOfChange(run, before, continued, change) {
  if (!partingOf(run, continued)) return "This change has no effect on the run.";

  const [first] = differencesOf(run, before, continued);
  if (!first) return `${change ? `Although ${change}` : "Despite this change"}, every node that is up ends as it would have anyway.`;
  // After a repair, a new timer is ordinary work.
  if (!change) return `With this change, ${first.clause}.`;
  return `Because ${change}, ${timeoutBehind(first.row, run, continued)}${first.clause}.`;
}

/**
 * Yields the differences, the most telling first. Each has the row that shows it, or -1.
 * @param {Run} run
 * @param {Run} before
 * @param {Run} continued
 */
function* differencesOf(run, before, continued) {
  const { nodes } = run.recording;
  const [endings, shown, anyway] = [run, before, continued].map(endingsOf);
  const all = [...endings].map(([key, now]) => {
    const was = anyway.get(key);
    return { now, was, words: contrasted(now.words, shown.get(key)?.words, was?.words) };
  });
  all.sort((a, b) => Number(!a.was) - Number(!b.was) || a.now.row - b.now.row);

  for (const { now, was, words } of all) {
    const { name, client } = nodes[now.node];
    if (client && now.value !== was?.value) yield { row: now.row, clause: `${name} ends with ${words}` };
  }

  // The status of a client need not tell that it has given up.
  const requests = commonRequests(run, continued);
  for (const { name, row, now, was } of requests) {
    if (now === OUTCOME.unknown && was === OUTCOME.ok) yield { row, clause: `a request of ${name} gets no answer in time` };
    if (now === OUTCOME.ok && was === OUTCOME.unknown) yield { row, clause: `a request of ${name} now gets its answer` };
  }

  const [outcome, seen, was] = [run, before, continued].map(({ json }) => json.outcome?.[0]);
  if (outcome && outcome !== was) yield { row: -1, clause: `the outcome is ${contrasted(outcome, seen, was)}` };

  for (const { now, was, words } of all) {
    const { row } = now;
    const { name } = nodes[now.node];
    // A run waits only for its clients, so it can stop while other nodes are at work.
    if (now.value !== was?.value) yield { row, clause: `${name} shows ${words} when the run stops` };
    // The time of a return to a value, such as `is idle`, says nothing about what was achieved.
    else if (now.isFirst && was.isFirst && was.time !== now.time)
      yield { row, clause: `${name} reaches ${words} ${shiftInWords(now.time - was.time)}` };
  }

  for (const { name, row, now, was, shift } of requests) {
    if (shift && now === OUTCOME.ok && was === OUTCOME.ok) yield { row, clause: `a request of ${name} completes ${shiftInWords(shift)}` };
  }
}

/**
 * Quotes a text, and the one that it replaces if the reader has seen that.
 * @param {string} now
 * @param {string | undefined} seen
 * @param {string | undefined} was without the change
 */
function contrasted(now, seen, was) {
  // Long values can differ only in the part that is left out.
  return was && was === seen && was !== now ? `“${now}” instead of “${was}”` : `“${now}”`;
}

/** @param {number} by in nanoseconds */
const shiftInWords = (by) => `${duration(Math.abs(by))} ${by > 0 ? "later" : "earlier"}`;

/**
 * Returns the requests that begin at the same node and time in both runs, with their two outcomes.
 * @param {Run} run
 * @param {Run} before
 */
function commonRequests({ recording, operations }, { recording: old, operations: earlier }) {
  return [...operations.row].flatMap((invoked, index) => {
    const { name } = recording.nodes[operations.node[index]];
    const match = earlier.node.findIndex((node, it) => old.nodes[node].name === name && earlier.begin[it] === operations.begin[index]);
    if (match < 0) return [];

    const shift = operations.end[index] - earlier.end[match];
    return [{ name, row: recording.answer[invoked], now: operations.outcome[index], was: earlier.outcome[match], shift }];
  });
}

/**
 * Returns the endings of the nodes that are up, by node and field. Fields count only for a node without a status.
 * @param {Run} run
 */
function endingsOf({ recording, states }) {
  const { nodes, texts, text, time, count, faults } = recording;
  const crashes = Object.values(faults).filter(({ kind, end }) => end < 0 && ["crash", "kill", "terminate"].includes(kind));
  /** @type {Map<string, Ending>} */
  const endings = new Map();
  for (const [index, { name: node }] of nodes.entries()) {
    if (crashes.some(({ row }) => recording.node[row] === index)) continue;

    const status = states.statuses[index].at(-1);
    if (status?.last === count) {
      const isFirst = states.statuses[index].find((it) => it.text === status.text) === status;
      endings.set(node, { node: index, value: status.text, words: status.text, row: status.row, time: status.begin, isFirst });
      continue;
    }

    for (const { name, rows } of states.fields[index]) {
      const row = rows[rows.length - 1];
      const value = texts[text[row]];
      const words = [name, brief(value, LONGEST_ENDING)].filter(Boolean).join(": ");
      const isFirst = rows.find((it) => text[it] === text[row]) === row;
      endings.set(`${node} ${name}`, { node: index, value, words, row, time: time[row], isFirst });
    }
  }
  return endings;
}

/**
 * Returns the words for the first timer that has led to a row and does not run out without the change.
 * @param {number} effect the row, or -1
 * @param {Run} run
 * @param {Run} before
 */
function timeoutBehind(effect, { recording, json }, { recording: old }) {
  const inWords = (/** @type {Run["recording"]} */ { nodes, node, time, of }, /** @type {number} */ row) =>
    `a timer of ${nodes[node[row]].name} runs out after ${duration(time[row] - time[of[row]])}, and `;
  const usual = [...old.kind.keys()].filter((row) => old.kind[row] === ROW.fired).map((row) => inWords(old, row));

  const timers = [];
  for (let step = recording.step[effect] ?? -1; step >= 0; step = recording.cause[step]) {
    if (json.sketch?.timers.includes(recording.first[step])) timers.push(inWords(recording, recording.first[step]));
  }
  return timers.findLast((timer) => !usual.includes(timer)) ?? "";
}
