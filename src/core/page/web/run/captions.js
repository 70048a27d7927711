// The captions that a scenario gives to the first events of its run, and which of them fit a changed run.

import { ROW } from "./recording.js";
/** @import { Recording } from "./recording.js" */
/** @import { Run } from "./run.js" */

/**
 * A caption as the page contains it. `src/core/page/mod.rs` describes it.
 * @typedef {{rows: number, text: string, states: {node: number, text: string}[], question: string, choices: string[]}} CaptionJson
 */

/**
 * A caption, shown after `step`. It has the state of each node in words.
 * @typedef {{step: number, text: string, states: {text: string, isNew: boolean}[], question: string, choices: string[]}} Caption
 */

/**
 * @param {CaptionJson[]} captions
 * @param {Recording} recording
 * @returns {Caption[]}
 */
export function captionsOf(captions, recording) {
  let states = recording.nodes.map(() => ({ text: "", isNew: false }));
  return captions.map((caption, place) => {
    states = states.map(({ text: was }, node) => {
      const text = caption.states.findLast((state) => state.node === node)?.text ?? was;
      return { text, isNew: place > 0 && text !== was };
    });
    return { ...caption, step: recording.step[Math.max(0, caption.rows - 1)], states };
  });
}

/**
 * Gives a changed run the captions of the original, up to the first step in which the two differ.
 * @param {Run} run
 * @param {Run} original
 * @returns {Run}
 */
export function withCaptions(run, original) {
  if (!original.captions.length) return run;
  const same = commonSteps(run.recording, original.recording);
  const captions = original.captions.filter(({ step }) => step < same);
  return { ...run, captions, lacksCaptions: captions.length < original.captions.length };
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
