// The outcome of the run in the words of its subject, above the diagram.

import { element, fill } from "../view/dom.js";
import { duration } from "../run/format.js";
import { headlineOf } from "../run/words.js";
/** @import { Child } from "../view/dom.js" */
/** @import { Run } from "../run/run.js" */
/** @import { View } from "../view/view.js" */

/**
 * Returns the function that draws the outcome.
 * @param {HTMLElement} parent A live region. It is emptied and never hidden, so that screen readers keep watching it.
 */
export function createOutcome(parent) {
  let drawn = /** @type {unknown[]} */ ([]);
  return (/** @type {View} */ { run, isVeiled }) => {
    if (drawn[0] === run && drawn[1] === isVeiled) return;
    drawn = [run, isVeiled];

    if (isVeiled) fill(parent, run.isChanged && element("small", {}, "The outcome follows after the questions."));
    else fill(parent, ...outcomeOf(run));
  };
}

/**
 * @param {Run} run
 * @returns {Child[]}
 */
function outcomeOf({ json, violation, isChanged, captions }) {
  // A point states the outcome in the author's words, and questions ask for it. A changed run has neither.
  const lines = json.point || json.moments?.length ? [] : (json.outcome ?? []);
  // The header has the verdict, but captions hide it, and a change needs an answer.
  if (!lines.length && !isChanged && !(violation && captions.length)) return [];

  const [first = "no check is violated", ...others] = violation ? [...headlineOf(violation.check), ...lines] : lines;
  return [
    element("small", {}, json.outcomeAt && !violation ? `Outcome after ${duration(json.outcomeAt)}: ` : "Outcome: "),
    element("strong", { class: violation ? "bad" : undefined }, first),
    ...others.map((line) => `; ${line}`),
  ];
}
