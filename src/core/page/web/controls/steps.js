// The caption above the close-up, with the buttons that step from one to the next.

import { button, element, fill } from "../view/dom.js";
import { atStep, captionOf, stepped } from "../view/view.js";
/** @import { Change } from "./legend.js" */
/** @import { Caption } from "../run/captions.js" */
/** @import { View } from "../view/view.js" */

const UNFIT = "Your change makes this a different run, and the captions no longer fit.";

/**
 * Returns whether the steps behind the cursor are hidden, because captions will tell them.
 * @param {View} view
 */
export function isUntold(view) {
  const caption = captionOf(view);
  return caption !== null && (view.run.lacksCaptions || caption !== view.run.captions.at(-1));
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
  function told({ run }, caption) {
    const place = run.captions.indexOf(caption);
    const isLast = place === run.captions.length - 1;
    const predicted = predictions.get(run.captions[place - 1]);
    const isCut = isLast && run.lacksCaptions;
    const choices = isCut ? [] : caption.choices;
    const choose = (/** @type {string} */ choice) => () => {
      predictions.set(caption, choice);
      move(1);
    };
    const next = !isLast
      ? button(choices.length ? "Skip" : "Next", () => move(1), { class: choices.length ? undefined : "go" })
      : isCut || caption.step < run.recording.steps - 1
        ? button("Show the rest", goTo(run.recording.steps - 1), { class: "go" })
        : button("Start again", goTo(run.captions[0].step));
    return [
      element(
        "div",
        { class: "caption", "aria-live": "polite" },
        predicted && element("p", { class: "aside" }, "Your prediction: ", element("q", {}, predicted)),
        element("p", {}, caption.text),
        isCut && element("p", { class: "aside" }, "Your change takes effect next, so the captions end here."),
        !isCut && caption.question && element("strong", {}, caption.question),
        ...choices.map((choice) => button(choice, choose(choice), { class: "go" })),
      ),
      element(
        "span",
        { class: "group" },
        button("Back", () => move(-1), { disabled: place === 0, title: "Previous step (←)" }),
        run.lacksCaptions ? `Step ${place + 1}` : `${place + 1} of ${run.captions.length}`,
        next,
      ),
      // On narrow pages, the heads of the lanes have no room for the states.
      element(
        "dl",
        {},
        ...caption.states.flatMap(({ text, isNew }, node) => [
          element("dt", {}, run.recording.nodes[node].name),
          element("dd", { class: isNew && "new" }, text),
        ]),
      ),
    ];
  }

  return (/** @type {View} */ view) => {
    const { run } = view;
    const caption = captionOf(view);
    parent.hidden = !caption && !run.lacksCaptions;
    document.body.classList.toggle("captioned", caption !== null);
    if (drawn[0] === run && drawn[1] === caption) return;
    drawn = [run, caption];
    const hadFocus = parent.contains(document.activeElement);
    fill(parent, ...(caption ? told(view, caption) : [element("p", { class: "aside" }, UNFIT)]));
    const next = parent.querySelector(".group button:last-child");
    if (hadFocus && next instanceof HTMLElement) next.focus({ preventScroll: true });
  };
}
