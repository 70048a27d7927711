// One sentence on what a change has caused: the first difference in how the nodes end, with and without the change.

import { partingOf } from "./compare.js";
import { brief } from "./debug.js";
import { duration } from "./format.js";
import { ROW } from "./recording.js";
/** @import { Run } from "./run.js" */

/**
 * The last status of a node, or the last value of one of its fields, with the row and the time at which it begins.
 * @typedef {{node: string, value: string, words: string, row: number, time: number}} Ending
 */

/** The max number of characters of a field's value. */
const LONGEST_ENDING = 40;

/**
 * @param {Run} run
 * @param {Run} before the run without the change
 * @param {string} change a clause such as `broker crashes`, or an empty text if there is none
 */
export function effectOfChange(run, before, change) {
  if (!partingOf(run, before)) return "This change has no effect on the run.";

  const difference = differenceOf(run, before);
  if (difference) return `${change ? `Because ${change}` : "With this change"}, ${difference}.`;
  return `${change ? `Although ${change}` : "Despite this change"}, every node that is up ends as before.`;
}

/**
 * Returns a clause on another ending, or else on another outcome, or else on another time of an ending.
 * @param {Run} run
 * @param {Run} before
 */
function differenceOf(run, before) {
  const earlier = endingsOf(before);
  const pairs = [...endingsOf(run)].map(([key, now]) => ({ now, was: earlier.get(key) }));
  pairs.sort((a, b) => a.now.row - b.now.row);

  const other = pairs.find(({ now, was }) => was && was.value !== now.value) ?? pairs.find(({ was }) => !was);
  if (other) {
    const { now, was } = other;
    // Long values can differ only in the part that is left out.
    const instead = was && was.words !== now.words ? ` instead of “${was.words}”` : "";
    return `${timeoutBehind(now, run, before)}${now.node} ends with “${now.words}”${instead}`;
  }

  const [outcome, old] = [run, before].map(({ json }) => json.outcome?.[0]);
  if (outcome && old && outcome !== old) return `the outcome is “${outcome}” instead of “${old}”`;

  for (const { now, was } of pairs) {
    if (!was || was.time === now.time) continue;
    const shift = `${duration(Math.abs(now.time - was.time))} ${now.time > was.time ? "later" : "earlier"}`;
    return `${timeoutBehind(now, run, before)}${now.node} ends with “${now.words}” as before, but ${shift}`;
  }
  return "";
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
      endings.set(node, { node, value: status.text, words: status.text, row: status.row, time: status.begin });
      continue;
    }

    for (const { name, rows } of states.fields[index]) {
      const row = rows[rows.length - 1];
      const value = texts[text[row]];
      const words = [name, brief(value, LONGEST_ENDING)].filter(Boolean).join(": ");
      endings.set(`${node} ${name}`, { node, value, words, row, time: time[row] });
    }
  }
  return endings;
}

/**
 * Returns the words for the last timer that has led to an ending, unless it also fires without the change.
 * @param {Ending} ending
 * @param {Run} run
 * @param {Run} before
 */
function timeoutBehind(ending, { recording, json }, { recording: old }) {
  const { first, cause, time, node, nodes, of, text, texts } = recording;
  let step = recording.step[ending.row];
  while (step >= 0 && !json.sketch?.timers.includes(first[step])) step = cause[step];
  if (step < 0) return "";

  const row = first[step];
  const isSame = (/** @type {number} */ it) => old.node[it] === node[row] && old.texts[old.text[it]] === texts[text[row]];
  if (old.kind.some((kind, it) => kind === ROW.fired && isSame(it))) return "";
  return `a timer of ${nodes[node[row]].name} runs out after ${duration(time[row] - time[of[row]])}, and `;
}
