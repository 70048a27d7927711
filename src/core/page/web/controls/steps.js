// The caption above the close-up, with the buttons that step from one to the next.

import { button, element, fill } from "../view/dom.js";
import { stateInWords } from "../diagram/heads.js";
import { unbroken } from "../view/sentence.js";
import { atStep, captionOf, stepped } from "../view/view.js";
/** @import { Change } from "./legend.js" */
/** @import { Caption } from "../run/captions.js" */
/** @import { View } from "../view/view.js" */

const NARRATED = "From here on, the captions describe your run.";

/**
 * Returns whether the steps behind the cursor are hidden, because captions will tell them. A reader who has changed the
 * run sees the effect at once, unless it answers a question.
 * @param {View} view
 */
export function isUntold(view) {
  const { captions, isChanged } = view.run;
  const caption = captionOf(view);
  if (!caption) return false;
  return isChanged ? captions.some(({ step, question }) => question && step >= caption.step) : caption !== captions.at(-1);
}

/**
 * Returns the function that draws the caption.
 * @param {HTMLElement} parent
 * @param {Change} change
 */
export function createSteps(parent, change) {
  /** The reader's answers, by their captions. @type {Map<Caption, string>} */
  const predictions = new Map();
  let drawn = /** @type {unknown[]} */ ([]);
  const move = (/** @type {1 | -1} */ direction) => change((view) => stepped(view, direction));
  const goTo = (/** @type {number} */ step) => () => change((view) => atStep(view, step));

  /**
   * @param {View} view
   * @param {Caption} caption
   */
  function told(view, caption) {
    const { run } = view;
    const { choices } = caption;
    const place = run.captions.indexOf(caption);
    const isLast = place === run.captions.length - 1;
    const predicted = predictions.get(run.captions[place - 1]);
    const beginsNarration = caption.isNarrated && !run.captions[place - 1]?.isNarrated;
    const end = goTo(run.captions[run.captions.length - 1].step);
    const choose = (/** @type {string} */ choice) => () => {
      predictions.set(caption, choice);
      move(1);
    };
    const next = !isLast
      ? button(choices.length ? "Skip" : "Next", () => move(1), { class: choices.length ? undefined : "go" })
      : caption.step < run.recording.steps - 1
        ? button("Show the rest", goTo(run.recording.steps - 1), { class: "go" })
        : button("Start again", goTo(run.captions[0].step));
    return [
      element(
        "div",
        { class: "caption" },
        beginsNarration && element("p", { class: "aside" }, NARRATED),
        predicted && element("p", { class: "aside" }, "Your prediction: ", element("q", {}, predicted)),
        element("p", {}, ...unbroken(caption.text)),
        caption.question && element("strong", {}, caption.question),
        ...choices.map((choice) => button(choice, choose(choice), { class: "go" })),
      ),
      element(
        "span",
        { class: "group" },
        button("Back", () => move(-1), { disabled: place === 0, title: "Previous step (←)" }),
        `${place + 1} of ${run.captions.length}`,
        run.isChanged && button("To the end", end, { disabled: isLast }),
        next,
      ),
      // On narrow pages, the heads of the lanes have no room for the states.
      element(
        "dl",
        {},
        ...run.recording.nodes.flatMap(({ name }, node) => {
          const { text, isNew } = stateInWords(view, caption, node);
          return [element("dt", {}, name), element("dd", { class: isNew && "new" }, text)];
        }),
      ),
    ];
  }

  return (/** @type {View} */ view) => {
    const { run } = view;
    const caption = captionOf(view);
    parent.hidden = !caption;
    document.body.classList.toggle("captioned", caption !== null);
    if (drawn[0] === run && drawn[1] === caption) return;
    drawn = [run, caption];
    const hadFocus = parent.contains(document.activeElement);
    fill(parent, ...(caption ? told(view, caption) : []));
    const next = parent.querySelector(".group button:last-child");
    if (hadFocus && next instanceof HTMLElement) next.focus({ preventScroll: true });
  };
}
