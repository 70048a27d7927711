// Steps of the close-up glide to their new places when others appear or vanish, so that the eye can follow them.

import { placeOf } from "./rows.js";

/** @import { Closeup } from "./closeup.js" */
/** @import { Rows } from "./rows.js" */
/** @import { Run } from "../run/run.js" */

/** How long it takes, in milliseconds, and the most steps that glide. */
const TIME = 340;

const MOST_STEPS = 4000;

/** Remembers where the steps were. */
export class Glide {
  constructor() {
    /** @type {{run: Run, rows: Rows, origin: number} | null} */
    this.last = null;
    /** The places from which steps glide, or `null`. @type {Float64Array | null} */
    this.from = null;
    this.begun = 0;
  }

  /**
   * Puts the steps of a close-up where they are at this moment. Returns whether they are still on their way.
   * @param {Closeup} closeup
   */
  move(closeup) {
    const { rows, origin, view } = closeup;
    const { run } = view;
    const { last } = this;
    const { first } = run.recording;
    this.last = { run, rows, origin };
    if (
      last?.run === run &&
      last.rows.steps !== rows.steps &&
      Math.max(last.rows.steps.length, rows.steps.length) < MOST_STEPS
    ) {
      this.from = Float64Array.from(rows.steps, (step) => last.origin + placeOf(run.recording, last.rows, first[step]));
      this.begun = performance.now();
    }
    const { from } = this;
    const passed = (performance.now() - this.begun) / TIME;
    const isStill = matchMedia("(prefers-reduced-motion: reduce)").matches;
    if (!from || from.length !== rows.y.length || passed >= 1 || isStill) {
      this.from = null;
      return false;
    }
    const share = passed * passed * (3 - 2 * passed);
    closeup.rows = { ...rows, y: rows.y.map((y, at) => from[at] - origin + (y + origin - from[at]) * share) };
    return true;
  }

  /** Forgets the places, after another view. */
  stop() {
    this.last = this.from = null;
  }
}
