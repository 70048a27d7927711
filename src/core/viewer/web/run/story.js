// The story of a run in a few captions, each at its moment.

import { duration } from "./format.js";
import { labelOf } from "./operations.js";
import { stepAt } from "./recording.js";
import { spoken, whatHappened } from "./words.js";
/** @import { Run } from "./run.js" */
/** @import { Span } from "./states.js" */

/**
 * A caption. Those with the highest weights are shown.
 * @typedef {{at: number, step: number, text: string, weight: number, isBad?: boolean}} Caption
 */

/** The most captions that fit beside each other. */
const MOST_CAPTIONS = 5;

/**
 * Returns the captions of a run in order: its questions for a class, or else its violation and what it contradicts, who
 * leads, and the faults.
 * @param {Run} run
 * @returns {Caption[]}
 */
export function storyOf(run) {
  const { moments } = run.json;
  if (moments?.length)
    return moments.map(({ at, question }) => ({ at, step: stepAt(run.recording, at), text: question, weight: 0 }));
  const { violation } = run;
  const all = [...statusCaptions(run), ...faultCaptions(run), ...violationCaptions(run)];
  const before = violation ? all.filter(({ at }) => at <= violation.check.at) : all;
  // Of equally important ones, those nearest to the violation matter most.
  const chosen = before
    .sort((a, b) => b.weight - a.weight || (violation ? b.at - a.at : a.at - b.at))
    .slice(0, MOST_CAPTIONS);
  return chosen.sort((a, b) => a.at - b.at || a.weight - b.weight);
}

/**
 * @param {Run} run
 * @returns {Caption[]}
 */
function statusCaptions({ recording, states, violation }) {
  const { nodes, step } = recording;
  const seen = new Set();
  // A candidate that becomes the leader of its term is only mentioned as the leader.
  const isOver = (/** @type {Span} */ { key, text }, /** @type {Span | undefined} */ next) =>
    next?.key !== key || next.text === text;
  const news = states.spans
    .flatMap((spans) => spans.filter((span, at) => isOver(span, spans[at + 1])))
    .sort((a, b) => a.row - b.row)
    .filter(({ node, key, begin }) => {
      const id = `${node} ${key}`;
      // How nodes begin is no news.
      return begin > 0 && !seen.has(id) && seen.add(id);
    });
  const kindOf = (/** @type {string} */ text) => text.replace(/\d+/g, "#");
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const { text } of news) counts.set(kindOf(text), (counts.get(kindOf(text)) ?? 0) + 1);
  return news.map(({ node, text, row, begin }) => {
    const isCause = violation?.causes.has(step[row]);
    const isFrequent = (counts.get(kindOf(text)) ?? 0) > 2 * MOST_CAPTIONS;
    return {
      at: begin,
      step: step[row],
      text: `${nodes[node].name} ${text}.`,
      weight: isCause ? 6 : isFrequent ? 0 : violation?.causes.size ? 1 : 4,
    };
  });
}

/**
 * @param {Run} run
 * @returns {Caption[]}
 */
function faultCaptions(run) {
  const { intervals, violation } = run;
  const isCalm = intervals.length <= 5;
  const textAt = (/** @type {number} */ step) => `${spoken(run, whatHappened(run, step))}.`;
  return intervals.flatMap(({ from, to, begin, end }) => {
    const weight = violation?.causes.has(from) || isCalm ? 5 : 1;
    const fault = { at: begin, step: from, text: textAt(from), weight };
    return to < 0 || to === from ? [fault] : [fault, { at: end, step: to, text: textAt(to), weight: weight - 2 }];
  });
}

/**
 * @param {Run} run
 * @returns {Caption[]}
 */
function violationCaptions({ violation, operations, recording }) {
  if (!violation) return [];
  const { check, step, operation, missed, involved } = violation;
  const { nodes, answer } = recording;
  /** @type {Caption[]} */
  const captions = [{ at: check.at, step, text: `“${check.name}” is violated.`, weight: 10, isBad: true }];
  if (missed >= 0) {
    const text = `${nodes[operations.node[missed]].name} has its ${labelOf(recording, operations, missed)} acknowledged.`;
    captions.push({
      at: operations.end[missed],
      step: recording.step[answer[operations.row[missed]]],
      text,
      weight: 9,
    });
  }
  for (const index of operation < 0 ? [] : [...involved, operation]) {
    const after = missed < 0 || index !== operation ? "" : `, ${duration(operations.begin[index] - operations.end[missed])} later`;
    const [name] = labelOf(recording, operations, index).split(":");
    const text = `${nodes[operations.node[index]].name} begins ${name}${after}.`;
    captions.push({
      at: operations.begin[index],
      step: recording.step[operations.row[index]],
      text,
      weight: 8,
    });
  }
  return captions;
}
