// The time of a moving figure, with its button and its slider. Unlike the cursor of a view, it passes evenly between two captions.

import { button, element } from "../view/dom.js";
import { duration } from "../run/format.js";

const prefersStill = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

/** Runs up to a goal while its figure is on the screen. Times are in nanoseconds. */
export class Clock {
  /**
   * @param {HTMLElement} figure
   * @param {{draw: () => void, play: () => void, seek: () => void}} listeners `play` and `seek` follow the reader's actions
   */
  constructor(figure, listeners) {
    this.listeners = listeners;
    this.time = 0;
    this.goal = 0;
    this.end = 0;
    /** The step of the slider. */
    this.grain = 1;
    /** The time that passes in a second. */
    this.pace = 0;
    this.frame = 0;
    this.isVisible = false;

    const oninput = () => {
      this.jump(this.slider.valueAsNumber);
      listeners.seek();
    };
    this.button = button("Play", () => this.toggle());
    this.slider = element("input", { type: "range", "aria-label": "Time", oninput });
    this.reading = element("span");
    this.row = element("p", { class: "clock" }, this.button, this.slider, this.reading);

    const onScreen = new IntersectionObserver((entries) => {
      this.isVisible = entries[entries.length - 1].isIntersecting;
      this.run(this.goal);
    });
    onScreen.observe(figure);
  }

  /** The time as the reader sees it. */
  get rounded() {
    return Math.round(this.time / this.grain) * this.grain;
  }

  /**
   * @param {number} end
   * @param {number} pace
   */
  wind(end, pace) {
    this.grain = Math.max(1, 10 ** Math.floor(Math.log10(end / 100)));
    this.end = end;
    this.pace = pace;
    this.slider.max = String(Math.ceil(end / this.grain) * this.grain);
    this.slider.step = String(this.grain);
  }

  toggle() {
    if (this.time < this.goal) return this.jump(this.time);
    if (this.time >= this.end) this.time = 0;
    this.listeners.play();
  }

  /** @param {number} time */
  jump(time) {
    this.time = Math.min(time, this.end);
    this.run(this.time);
  }

  /**
   * Runs to a time, unless the reader prefers reduced motion.
   * @param {number} goal
   * @param {number} still the time to show in that case
   */
  glide(goal, still = goal) {
    if (prefersStill()) this.jump(still);
    else this.run(goal);
  }

  /** @param {number} goal */
  run(goal, since = performance.now()) {
    this.goal = goal;
    this.time = Math.min(this.time, goal);
    this.draw();

    cancelAnimationFrame(this.frame);
    if (this.time === goal || !this.isVisible) return;
    this.frame = requestAnimationFrame((now) => {
      // A tab in the background gets no frames, and must not skip ahead when it returns.
      const seconds = Math.min(0.1, Math.max(0, now - since) / 1000);
      this.time += seconds * this.pace;
      this.run(goal, now);
    });
  }

  draw() {
    this.button.textContent = this.time < this.goal ? "Pause" : "Play";
    this.slider.valueAsNumber = this.rounded;
    this.reading.textContent = this.slider.ariaValueText = duration(this.rounded);
    this.listeners.draw();
  }
}
