// The captions that a scenario gives to the first events of its run, and which of them fit a changed run.

import { narrated } from "./narration.js";
import { ROW } from "./recording.js";
/** @import { Recording } from "./recording.js" */
/** @import { Run } from "./run.js" */

/**
 * A caption as the page contains it. `src/core/page/mod.rs` describes it.
 * @typedef {{rows: number, text: string, states: {node: number, text: string}[], question: string, choices: string[]}} CaptionJson
 */

/**
 * @typedef {object} Caption
 * @property {number} from the first step that it tells
 * @property {number} step the last one, after which it is shown
 * @property {string} text
 * @property {{text: string, isNew: boolean}[]} states by node: the author's words, which replace its status
 * @property {string} question
 * @property {string[]} choices
 * @property {boolean} isNarrated whether the viewer has written it
 */

/**
 * @param {CaptionJson[]} captions
 * @param {Recording} recording
 * @returns {Caption[]}
 */
export function captionsOf(captions, recording) {
  const steps = captions.map(({ rows }) => recording.step[Math.max(0, rows - 1)]);
  let states = recording.nodes.map(() => ({ text: "", isNew: false }));
  return captions.map((caption, place) => {
    states = states.map(({ text: was }, node) => {
      const text = caption.states.findLast((state) => state.node === node)?.text ?? was;
      return { text, isNew: place > 0 && text !== was };
    });
    return { ...caption, from: place ? steps[place - 1] + 1 : 0, step: steps[place], states, isNarrated: false };
  });
}

/**
 * Marks a run as changed. It keeps the captions of the original up to the first step that differs, and the rest is narrated.
 * @param {Run} run
 * @param {Run} original
 * @returns {Run}
 */
export function withCaptions(run, original) {
  if (!original.captions.length) return { ...run, isChanged: true };
  const same = commonSteps(run.recording, original.recording);
  const kept = original.captions.filter(({ step }) => step < same);

  // The answer to the last question was in a caption that no longer fits.
  const last = kept.pop();
  if (last) kept.push({ ...last, question: "", choices: [] });
  return { ...run, isChanged: true, captions: [...kept, ...narrated(run, last ? last.step + 1 : 0)] };
}

/**
 * Returns the caption at which a reader goes on after a change: the same one, or the one that tells the change.
 * @param {Run} run the changed run, which has captions
 * @param {Caption} caption the one before the change
 * @param {number} at the time of the change
 */
export function captionInPlaceOf({ captions, recording }, caption, at) {
  const latest = captions.findLast(({ step }) => recording.time[recording.first[step]] <= at) ?? captions[0];
  const same = captions.find(({ from, text }) => from === caption.from && text === caption.text);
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
