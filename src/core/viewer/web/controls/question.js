// Questions for a class: each belongs to a moment of the run, and its answer is shown after a click.

import { button, element, fill } from "../view/dom.js";
/** @import { Moment } from "../run/run.js" */
/** @import { View } from "../view/view.js" */

/** The part of a run, behind a moment, in which its question is asked. Whoever goes further has something else to do. */
const ASKED_WITHIN = 0.01;

/** Shows the question of the moment. Until it is answered, the page shows nothing of what follows. */
export class Question {
  /**
   * @param {HTMLElement} parent
   * @param {() => void} redraw
   */
  constructor(parent, redraw) {
    this.parent = parent;
    this.redraw = redraw;
    this.asked = /** @type {Moment | null} */ (null);
    this.isNear = false;
    this.isOpen = false;
    this.isAnswered = false;
  }

  /** Whether a question waits for its answer. */
  get isWaiting() {
    return this.isOpen && !this.isAnswered;
  }

  /** Shows the answer. Returns whether there was a question that waited for it. */
  reveal() {
    if (!this.isWaiting) return false;
    this.isAnswered = true;
    this.fill();
    return true;
  }

  /** @param {View} view */
  draw({ run, now }) {
    const moment = momentBefore(run.json.moments ?? [], now);
    const isNear = moment !== null && now - moment.at <= ASKED_WITHIN * run.recording.end;
    const isBack = isNear && !this.isNear && !this.isOpen;
    this.isNear = isNear;
    if (moment === this.asked && !isBack) return;
    [this.asked, this.isOpen, this.isAnswered] = [moment, isNear, false];
    this.fill();
  }

  fill() {
    const { asked, parent, isOpen, isAnswered } = this;
    parent.hidden = !asked || !isOpen;
    this.redraw();
    if (!asked || !isOpen) return;
    const close = () => {
      this.isOpen = false;
      this.fill();
    };
    const reveal = button("Show the answer", () => this.reveal(), { title: "Show the answer (Enter)" });
    fill(
      parent,
      element("strong", {}, asked.question),
      isAnswered ? element("p", { role: "status" }, asked.answer) : reveal,
      button("×", close, { class: "close", "aria-label": "Close" }),
    );
    // So that Enter shows the answer, whichever button was pressed before.
    if (document.activeElement instanceof HTMLButtonElement) reveal.focus();
  }
}

/**
 * Returns the last moment that has come, or `null`.
 * @param {Moment[]} moments
 * @param {number} now
 */
function momentBefore(moments, now) {
  return moments.filter(({ at }) => at <= now).at(-1) ?? null;
}

/**
 * Returns the first moment between two times, at which playing stops.
 * @param {View} view
 * @param {number} until
 */
export function nextQuestion({ run, now }, until) {
  return (run.json.moments ?? []).find(({ at }) => at > now && at <= until);
}
