// The captions of a short run: those of its scenario as far as they fit, and then the simulator's narration.

import { narrationOfJobs } from "./jobs.js";
import { ROW } from "./recording.js";
/** @import { Recording } from "./recording.js" */
/** @import { Run, RunJson } from "./run.js" */

/**
 * A caption as the page contains it. `src/core/viewer/format.md` describes it.
 * @typedef {{rows: number, text: string, states: {node: number, text: string}[], question: string, choices: string[],
 *   answer: string}} CaptionJson
 */

/**
 * @typedef {object} Caption
 * @property {number} step the last step that it tells, after which it is shown
 * @property {string} text
 * @property {string[]} states by node, in the author's words
 * @property {string} question
 * @property {string[]} choices
 * @property {string} answer the right choice, if the author names it
 * @property {boolean} isNarrated whether the simulator has written it
 */

/**
 * @param {RunJson} json
 * @param {Recording} recording
 * @param {Run["station"]} station
 * @returns {Caption[]}
 */
export function captionsOf({ captions = [], sketch }, recording, station) {
  const stepOf = (/** @type {number} */ rows) => recording.step[Math.max(0, rows - 1)];
  let states = recording.nodes.map(() => "");
  const written = captions.map((caption) => {
    states = states.map((was, node) => caption.states.findLast((state) => state.node === node)?.text ?? was);
    return { ...caption, step: stepOf(caption.rows), states, isNarrated: false };
  });
  const plain = { states: [], question: "", choices: [], answer: "", isNarrated: true };
  const narration = sketch && station ? narrationOfJobs(station, recording) : (sketch?.narration ?? []);
  return followedBy(written, narration.map(({ rows, text }) => ({ ...plain, step: stepOf(rows), text })));
}

/**
 * @param {Caption[]} written
 * @param {Caption[]} narrated
 */
const followedBy = (written, narrated) => [...written, ...narrated.filter(({ step }) => step > (written.at(-1)?.step ?? -1))];

/**
 * Marks a run as changed. It keeps the captions of the original up to the first step that differs.
 * @param {Run} run
 * @param {Run} original
 * @returns {Run}
 */
export function withCaptions(run, original) {
  // Even a job after the last caption changes the means that the captions of a station state.
  if (run.station) return { ...run, isChanged: true };

  const same = original.captions.length && commonSteps(run.recording, original.recording);
  const kept = original.captions.filter(({ step, isNarrated }) => step < same && !isNarrated);

  // The answer to the last question was in a caption that no longer fits.
  const last = kept.pop();
  if (last) kept.push({ ...last, question: "", choices: [] });
  return { ...run, isChanged: true, captions: followedBy(kept, run.captions) };
}

/**
 * Returns the caption at which a reader goes on after a change: the same one, or the one that tells the change.
 * @param {Run} run the changed run, which has captions
 * @param {Caption} caption the one before the change
 * @param {number} at the time of the change
 */
export function captionInPlaceOf({ captions, recording }, caption, at) {
  const latest = captions.findLast(({ step }) => recording.time[recording.first[step]] <= at) ?? captions[0];
  const same = captions.find(({ text }) => text === caption.text);
  return latest.isNarrated ? latest : (same ?? latest);
}

/**
 * Counts the steps with which both runs begin. Fields of states are not compared: some only hold a parameter.
 * @param {Recording} one
 * @param {Recording} other
 */
function commonSteps(one, other) {
  const describe = (/** @type {Recording} */ it, /** @type {number} */ step) => {
    const rows = [];
    for (let row = it.first[step]; row < it.first[step + 1]; row++) {
      const receiver = it.kind[row] === ROW.sent ? it.nodes[it.of[row]].name : "";
      if (it.kind[row] !== ROW.field)
        rows.push([it.time[row], it.kind[row], it.nodes[it.node[row]]?.name, it.texts[it.text[row]], it.number[row], receiver]);
    }
    return JSON.stringify([rows, it.cause[step]]);
  };
  let step = 0;
  while (step < Math.min(one.steps, other.steps) && describe(one, step) === describe(other, step)) step++;
  return step;
}
