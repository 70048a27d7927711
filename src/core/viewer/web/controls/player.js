// Playing a run: step buttons, and a clock that moves the cursor.

import { button, element, fill, icon } from "../view/dom.js";
import { duration } from "../run/format.js";
import { atTime, changed, near, stepped } from "../view/view.js";
import { limited } from "../view/time.js";
import { nextQuestion } from "./question.js";

/** @import { Change } from "./legend.js" */
/** @import { View } from "../view/view.js" */

/** At normal speed, the window of the timeline passes in this many seconds, and the close-up makes this many steps in one. */
const SECONDS = 24;

const STEPS = 1.5;

/** Speeds double from one to the next. */
const SLOWEST = -4;

const FASTEST = 4;

/** Moves the cursor with the time that passes. */
export class Player {
  /**
   * @param {HTMLElement} parent
   * @param {Change} change
   */
  constructor(parent, change) {
    this.change = change;
    this.isPlaying = false;
    this.speed = 0;
    /** The part of a step of the close-up that has passed. */
    this.part = 0;
    this.last = 0;
    this.play = button(icon("play"), () => this.toggle(), {
      class: "play",
      title: "Play (space)",
      "aria-label": "Play",
    });
    this.label = element("output", { "aria-label": "Speed" });
    fill(
      parent,
      button(icon("previous"), () => change((view) => stepped(view, -1)), {
        title: "Previous event (←)",
        "aria-label": "Previous event",
      }),
      this.play,
      button(icon("next"), () => change((view) => stepped(view, 1)), {
        title: "Next event (→)",
        "aria-label": "Next event",
      }),
      element(
        "span",
        { class: "speed" },
        button("−", () => this.faster(-1), { title: "Slower (,)", "aria-label": "Slower" }),
        this.label,
        button("+", () => this.faster(1), { title: "Faster (.)", "aria-label": "Faster" }),
      ),
    );
  }

  toggle(isPlaying = !this.isPlaying) {
    if (this.isPlaying === isPlaying) return;
    this.isPlaying = isPlaying;
    this.last = performance.now();
    fill(this.play, icon(isPlaying ? "pause" : "play"));
    this.play.setAttribute("aria-label", isPlaying ? "Pause" : "Play");
    // At the end, playing begins anew.
    this.change((view) => (isPlaying && this.isOver(view) ? atTime(view, Math.max(0, view.window[0])) : view));
    if (isPlaying) requestAnimationFrame((time) => this.tick(time));
  }

  /** @param {number} by */
  faster(by) {
    this.speed = Math.max(SLOWEST, Math.min(FASTEST, this.speed + by));
    this.change((view) => changed(view, {}));
  }

  /** @param {View} view */
  isOver({ layout, run, now, shown, step }) {
    if (layout === "sketch") return step >= run.captions[run.captions.length - 1].step;
    return layout === "closeup" ? step >= (shown.steps[shown.steps.length - 1] ?? 0) : now >= run.recording.end;
  }

  /** @param {number} time */
  tick(time) {
    if (!this.isPlaying) return;
    const passed = Math.min(0.1, Math.max(0, time - this.last) / 1000);
    this.last = time;
    this.change((view) => this.after(view, passed));
    requestAnimationFrame((next) => this.tick(next));
  }

  /**
   * Returns the view after some seconds.
   * @param {View} view
   * @param {number} seconds
   */
  after(view, seconds) {
    if (this.isOver(view)) {
      this.toggle(false);
      return view;
    }
    const next = this.moved(view, seconds);
    const question = nextQuestion(view, next.now);
    if (!question) return next;
    this.toggle(false);
    return changed(atTime(next, question.at), { window: near(next.run, question.at) });
  }

  /**
   * @param {View} view
   * @param {number} seconds
   */
  moved(view, seconds) {
    if (view.layout !== "timeline") {
      this.part += seconds * STEPS * 2 ** this.speed;
      const steps = Math.floor(this.part);
      this.part -= steps;
      for (let step = 0; step < steps; step++) view = stepped(view, 1);
      return view;
    }
    const now = view.now + seconds * this.pace(view);
    const [from, to] = view.window;
    const width = to - from;
    const isLate = now > from + width * 0.7 && to < view.run.recording.end;
    return atTime(
      isLate
        ? changed(view, { window: limited([now - width * 0.7, now + width * 0.3], view.run.recording.end) })
        : view,
      now,
    );
  }

  /**
   * Returns the nanoseconds of the run that pass in a second.
   * @param {View} view
   */
  pace({ window }) {
    const [from, to] = window;
    return ((to - from) / SECONDS) * 2 ** this.speed;
  }

  /** @param {View} view */
  draw(view) {
    const steps = +(STEPS * 2 ** this.speed).toPrecision(2);
    this.label.textContent =
      view.layout === "closeup" ? `${steps} steps/s` : `${duration(+this.pace(view).toPrecision(2))}/s`;
  }
}
