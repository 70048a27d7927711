// The caption above the diagram of a short run, with the buttons that step from one to the next.

import { button, element, fill } from "../view/dom.js";
import { unbroken } from "../view/sentence.js";
import { atStep, captionOf, stepped } from "../view/view.js";
/** @import { Change } from "./legend.js" */
/** @import { Caption } from "../run/captions.js" */
/** @import { View } from "../view/view.js" */

/**
 * Returns whether the steps behind the cursor are hidden, because the author's captions will tell them. A reader who has changed the
 * run sees the effect at once, unless it answers a question.
 * @param {View} view
 */
export function isUntold(view) {
  const { captions, isChanged } = view.run;
  const caption = captionOf(view);
  if (!caption) return false;
  if (isChanged) return captions.some(({ step, question }) => question && step >= caption.step);
  return captions.some(({ step, isNarrated }) => !isNarrated && step > caption.step);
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
   */
  function told(captions, caption) {
    const { text, question, choices } = caption;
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
        answer && element("i", {}, "You chose ", element("q", {}, answer), ". "),
        ...unbroken(text),
        question && element("strong", {}, ` ${question} `),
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
    drawn = [run, caption];
    const hadFocus = parent.contains(document.activeElement);
    fill(parent, ...(caption ? told(run.captions, caption) : []));
    const next = parent.querySelector(".group button:last-child");
    if (hadFocus && next instanceof HTMLElement) next.focus({ preventScroll: true });
  };
}
