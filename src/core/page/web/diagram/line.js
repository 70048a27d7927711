// A station at one moment. Jobs come from the left, wait in line, and shrink in service: a job is as tall as its remaining work.

import { fill, shape } from "../view/dom.js";
import { duration } from "../run/format.js";
import { HUES } from "../run/hues.js";
import { phaseAt, workLeft } from "../run/station.js";
/** @import { Phase, Station } from "../run/station.js" */

/** In pixels of normal type: the height of the drawing, the floor on which jobs stand, and the height of the largest job. */
const HALL = { height: 152, floor: 106, tallest: 80 };

/** The widths of the place of a job: the widest, and the narrowest with room for its work, and for its number. */
const PITCH = { max: 64, work: 48, number: 28 };

/** The room around the servers. */
const AISLE = 16;

/** @param {number} job */
export const colourOfJob = (job) => `color: var(--hue-${1 + (job % HUES)})`;

/**
 * @param {string} text
 * @param {number} x
 * @param {number} y
 */
export const lettered = (text, x, y, anchor = "middle") => shape("text", { x, y, "text-anchor": anchor }, text);

/** The queue and the servers. It outlasts a change of the run, so that jobs move to their new places. */
export class Line {
  constructor() {
    this.scenery = shape("g", {});
    this.drawing = shape("svg", { class: "line", role: "img" }, this.scenery);
    /** The jobs that are drawn. @type {Map<number, SVGElement>} */
    this.figures = new Map();
    /** The width of a place, the x at which the servers begin, and the pixels for a nanosecond of work. */
    this.layout = { pitch: 0, door: 0, scale: 0 };
  }

  /**
   * Makes room for the longest queue of a run.
   * @param {Station} station
   * @param {number} width
   */
  arrange({ servers, jobs, phases }, width) {
    const seats = phases.reduce((max, { seats }) => Math.max(max, seats.length), 1);
    const places = phases.reduce((max, { waiting }) => Math.max(max, waiting.length), 1);
    const largest = jobs.reduce((max, { work }) => Math.max(max, work), 1);
    const pitch = Math.min(PITCH.max, (width - 5 * AISLE) / (seats + places));
    const door = Math.min(width - 2 * AISLE - seats * pitch, Math.max(0.6 * width, places * pitch + 3 * AISLE));
    this.layout = { pitch, door, scale: HALL.tallest / largest };

    // Jobs that share the servers are in one box.
    const boxes = seats > servers ? 1 : servers;
    const each = (seats * pitch) / boxes;
    const box = (/** @type {number} */ x) => shape("rect", { class: "server", x, y: 2, width: each, height: HALL.floor + 22, rx: 6 });
    this.drawing.setAttribute("viewBox", `0 0 ${width} ${HALL.height}`);
    fill(
      this.scenery,
      shape("line", { x2: door - AISLE / 2, y1: HALL.floor + 1, y2: HALL.floor + 1 }),
      ...Array.from({ length: boxes }, (_, server) => box(door + server * each)),
      lettered("queue →", door - 1.5 * AISLE, HALL.height - 6, "end"),
      lettered(servers > 1 ? "servers" : "server", door + (seats * pitch) / 2, HALL.height - 6),
    );
  }

  /**
   * @param {Station} station
   * @param {number} time
   */
  draw(station, time) {
    const { pitch, door } = this.layout;
    const phase = phaseAt(station, time);
    for (const [job, figure] of this.figures) {
      if (phase.remaining.has(job)) continue;
      figure.remove();
      this.figures.delete(job);
    }

    for (const job of phase.remaining.keys()) {
      const seat = phase.seats.indexOf(job);
      const x = seat >= 0 ? door + (seat + 0.5) * pitch : door - AISLE - (phase.waiting.indexOf(job) + 0.5) * pitch;
      this.drawJob(job, x, station.jobs[job].work, workLeft(phase, job, time));
    }
    this.drawing.ariaLabel = phaseInWords(phase);
  }

  /**
   * @param {number} job
   * @param {number} x
   * @param {number} work
   * @param {number} left the part of the work that remains
   */
  drawJob(job, x, work, left) {
    const { pitch, scale } = this.layout;
    const figure = this.figures.get(job) ?? this.drawing.appendChild(shape("g", { class: "job", style: colourOfJob(job) }));
    this.figures.set(job, figure);
    figure.style.setProperty("--x", `${x}px`);

    const column = (/** @type {string} */ kind, /** @type {number} */ height) =>
      shape("rect", { class: kind, x: -0.35 * pitch, y: HALL.floor - height, width: 0.7 * pitch, height });
    // Further digits would only flicker.
    const grain = 10 ** Math.floor(Math.log10(work / 10));
    const hasWords = pitch >= PITCH.work;
    fill(
      figure,
      column("whole", work * scale),
      column("work", left * scale),
      hasWords && lettered(duration(Math.max(1, Math.round(left / grain)) * grain), 0, HALL.floor - work * scale - 6),
      pitch >= PITCH.number && lettered(`${hasWords && job < 99 ? "job " : ""}${job + 1}`, 0, HALL.floor + 17),
    );
  }
}

/** @param {Phase} phase */
function phaseInWords({ serving, waiting }) {
  const names = (/** @type {number[]} */ jobs) => jobs.map((job) => `job ${job + 1}`).join(", ") || "none";
  return `In service: ${names(serving)}. Waiting: ${names(waiting)}.`;
}
