// The caption above the diagram of a short run, with the buttons that step from one to the next.

import { button, element, fill } from "../view/dom.js";
import { unbroken } from "../view/sentence.js";
import { atStep, captionOf, stepped } from "../view/view.js";
/** @import { Change } from "./legend.js" */
/** @import { Caption } from "../run/captions.js" */
/** @import { View } from "../view/view.js" */

/** @param {View} view */
export function hasOpenQuestion(view) {
  const caption = captionOf(view);
  return caption !== null && view.run.captions.some(({ step, question }) => question && step >= caption.step);
}

/**
 * Returns whether the steps behind the cursor are hidden, because the author's captions will tell them. A reader who has changed the
 * run sees the effect at once, unless it answers a question.
 * @param {View} view
 */
export function isUntold(view) {
  const { captions, isChanged } = view.run;
  const caption = captionOf(view);
  if (!caption) return false;
  if (isChanged) return hasOpenQuestion(view);
  return captions.some(({ step, isNarrated }) => !isNarrated && step > caption.step);
}

/**
 * Marks the reader's answer to the question of a caption.
 * @param {Caption} caption
 * @param {string} choice
 */
function markOf({ answer }, choice) {
  const chosen = ["You chose ", element("q", {}, choice)];
  if (!answer) return element("i", {}, ...chosen, ". ");
  if (choice === answer) return element("b", { class: "good" }, "✓ Right. ", ...chosen, ". ");
  return element("b", { class: "bad" }, "✗ Wrong. ", ...chosen, ", but it is ", element("q", {}, answer), ". ");
}

/**
 * Returns the function that draws the caption.
 * @param {HTMLElement} parent
 * @param {Change} change
 */
export function createSteps(parent, change) {
  /** The reader's answers, by their captions. @type {Map<Caption, string>} */
  const answers = new Map();
  let drawn = /** @type {unknown[]} */ ([]);
  const move = (/** @type {1 | -1} */ direction) => change((view) => stepped(view, direction));
  const goTo = (/** @type {Caption} */ { step }) => () => change((view) => atStep(view, step));

  /**
   * @param {Caption[]} captions
   * @param {Caption} caption
   * @param {string} text
   */
  function told(captions, caption, text) {
    const { question, choices } = caption;
    const place = captions.indexOf(caption);
    const last = captions[captions.length - 1];
    const answer = answers.get(captions[place - 1]);
    const choose = (/** @type {string} */ choice) => () => {
      answers.set(caption, choice);
      move(1);
    };
    const next = button(choices.length ? "Skip" : "Next", () => move(1), { class: !choices.length && "go" });
    return [
      element(
        "div",
        { class: "caption" },
        element(
          "span",
          {},
          answer && markOf(captions[place - 1], answer),
          ...unbroken(text),
          question && element("strong", {}, ` ${question} `),
        ),
        ...choices.map((choice) => button(choice, choose(choice), { class: "go" })),
      ),
      element(
        "span",
        { class: "group" },
        button("Back", () => move(-1), { disabled: place === 0, title: "Previous step (←)" }),
        `${place + 1} of ${captions.length}`,
        last.isNarrated && button("End", goTo(last), { disabled: caption === last }),
        caption === last ? button("Again", goTo(captions[0])) : next,
      ),
    ];
  }

  return (/** @type {View} */ view) => {
    const { run } = view;
    const caption = run.json.stop ? null : captionOf(view);
    parent.hidden = !caption;
    if (drawn[0] === run && drawn[1] === caption) return;

    // The effect of a change stands in place of the caption until the reader takes a step, and sums the run up at its end.
    const isEnd = caption?.isNarrated && caption === run.captions.at(-1);
    const effect = (drawn[0] !== run || isEnd) && !view.isVeiled && run.effect;
    drawn = [run, caption];
    const hadFocus = parent.contains(document.activeElement);
    fill(parent, ...(caption ? told(run.captions, caption, effect || caption.text) : []));
    const next = parent.querySelector(".group button:last-child");
    if (hadFocus && next instanceof HTMLElement) next.focus({ preventScroll: true });
  };
}
