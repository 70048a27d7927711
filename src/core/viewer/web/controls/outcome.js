// The outcome of the run in the words of its subject, above the diagram.

import { element, fill } from "../view/dom.js";
import { duration } from "../run/format.js";
import { headlineOf } from "../run/words.js";
/** @import { Child } from "../view/dom.js" */
/** @import { View } from "../view/view.js" */

/**
 * Returns the function that draws the outcome.
 * @param {HTMLElement} parent A live region. It is emptied and never hidden, so that screen readers keep watching it.
 */
export function createOutcome(parent) {
  let drawn = "";
  return (/** @type {View} */ view) => {
    const parts = outcomeOf(view);
    const text = parts.map((part) => (part instanceof Node ? part.textContent : part)).join("");
    if (drawn !== text) fill(parent, ...parts);
    drawn = text;
  };
}

/**
 * @param {View} view
 * @returns {Child[]}
 */
function outcomeOf({ run: { json, violation, isChanged }, isVeiled, layout }) {
  if (isVeiled) return [isChanged && element("small", {}, "The outcome follows after the questions.")];

  // A point states the outcome in the author's words, and questions ask for it. A changed run has neither.
  const isPlain = layout === "sketch";
  const lines = !isPlain && (json.point || json.moments?.length) ? [] : (json.outcome ?? []);
  // The header has the verdict, but a plain page hides it, and a change needs an answer.
  if (!lines.length && !isChanged && !(violation && isPlain)) return [];

  const [first = "no check is violated", ...others] = violation ? [...headlineOf(violation.check), ...lines] : lines;
  const hasTime = json.outcomeAt && !violation && !isPlain;
  return [
    element("small", {}, hasTime ? `Outcome after ${duration(json.outcomeAt ?? 0)}: ` : "Outcome: "),
    element("strong", { class: violation ? "bad" : undefined }, first),
    ...(isPlain ? [] : others.map((line) => `; ${line}`)),
  ];
}
