// A station at one moment. Jobs come from the left, wait in line, and shrink in service: a job is as tall as its remaining work.

import { fill, shape } from "../view/dom.js";
import { duration } from "../run/format.js";
import { HUES } from "../run/hues.js";
import { fatesInWords, isAbandoned, isLost, meanWork, phaseAt, workLeft } from "../run/station.js";
/** @import { Job, Phase, Station } from "../run/station.js" */

/** In pixels of normal type: the height of the drawing, the floor on which jobs stand, and the height of the largest job. */
const HALL = { height: 152, floor: 106, tallest: 80 };

/** The widths of the place of a job: the widest, and the narrowest with room for its work, and for its number. */
const PITCH = { max: 64, work: 48, number: 28 };

/** The height of the line below the drawing that counts the fates of jobs, if some are lost. */
const TALLY = 22;

/** The room around the servers. */
const AISLE = 16;

/** The width of the place in front of the queue, where the latest job that was turned away or has left stays for a while. */
const EXIT = 60;

/** @param {number} job */
export const colourOfJob = (job) => `color: var(--hue-${1 + (job % HUES)})`;

/**
 * @param {string} text
 * @param {number} x
 * @param {number} y
 */
export const lettered = (text, x, y, anchor = "middle") => shape("text", { x, y, "text-anchor": anchor }, text);

/**
 * Returns the mark of a job that is lost.
 * @param {number} x
 * @param {number} y
 * @param {number} half half of its width
 */
export function crossAt(x, y, half) {
  return shape("path", { class: "cross", d: `M${x - half} ${y - half}l${2 * half} ${2 * half}m0 ${-2 * half}l${-2 * half} ${2 * half}` });
}

/** The queue and the servers. It outlasts a change of the run, so that jobs move to their new places. */
export class Line {
  constructor() {
    this.scenery = shape("g", {});
    this.losses = shape("g", {});
    this.drawing = shape("svg", { class: "line", role: "img" }, this.scenery, this.losses);
    /** The jobs that are drawn. @type {Map<number, SVGElement>} */
    this.figures = new Map();
    /** The width of a place, the x at which the queue and the servers begin, and the pixels for a nanosecond of work. */
    this.layout = { pitch: 0, entrance: 0, door: 0, scale: 0 };
  }

  /**
   * Makes room for the longest queue of a run.
   * @param {Station} station
   * @param {number} width
   */
  arrange({ servers, jobs, phases }, width) {
    const exit = jobs.some(isTurnedAway) ? EXIT : 0;
    const seats = phases.reduce((max, { seats }) => Math.max(max, seats.length), 1);
    const places = phases.reduce((max, { waiting }) => Math.max(max, waiting.length), exit ? 0 : 1);
    const largest = jobs.reduce((max, { work }) => Math.max(max, work), 1);
    const pitch = Math.min(PITCH.max, (width - 5 * AISLE - exit) / (seats + places));
    const door = Math.min(width - 2 * AISLE - seats * pitch, Math.max(0.6 * width, places * pitch + 3 * AISLE + exit));
    const entrance = door - 1.5 * AISLE - places * pitch;
    this.layout = { pitch, entrance, door, scale: HALL.tallest / largest };

    // Jobs that share the servers are in one box.
    const boxes = seats > servers ? 1 : servers;
    const each = (seats * pitch) / boxes;
    const box = (/** @type {number} */ x) => shape("rect", { class: "server", x, y: 2, width: each, height: HALL.floor + 22, rx: 6 });
    // A queue that has refused a job was as long as it can be.
    const hasLimit = jobs.some(({ fate }) => fate === "refused");
    this.drawing.setAttribute("viewBox", `0 0 ${width} ${HALL.height + (jobs.some(isLost) ? TALLY : 0)}`);
    fill(
      this.scenery,
      shape("line", { x2: door - AISLE / 2, y1: HALL.floor + 1, y2: HALL.floor + 1 }),
      ...Array.from({ length: boxes }, (_, server) => box(door + server * each)),
      hasLimit && shape("line", { class: "limit", x1: entrance, x2: entrance, y1: 2, y2: HALL.floor }),
      hasLimit && lettered("limit", entrance - 5, 12, "end"),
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
      const figure = this.drawJob(job, x, station.jobs[job].work, workLeft(phase, job, time));
      figure.classList.toggle("abandoned", isAbandoned(station.jobs[job], time));
    }

    const fates = station.jobs.some(isLost) ? fatesInWords(station, time) : [];
    const tally = fates.length > 0 && shape("text", { class: "tally", y: HALL.height + TALLY - 10 }, fates.join(" · "));
    fill(this.losses, tally, ...this.atExit(station, time));
    this.drawing.ariaLabel = [phaseInWords(phase), fates.join(", ")].join(" ").trim();
  }

  /**
   * Returns the shapes of the job in front of the queue, if there is one.
   * @param {Station} station
   * @param {number} time
   */
  atExit(station, time) {
    const gone = station.jobs.filter((job) => isTurnedAway(job) && job.left <= time);
    const [latest] = gone.sort((a, b) => b.left - a.left);
    if (!latest || time > latest.left + meanWork(station)) return [];

    const x = this.layout.entrance - EXIT / 2;
    return [
      crossAt(x, HALL.floor - 14, 9),
      lettered(latest.fate ?? "", x, HALL.floor - 32),
      lettered(`job ${station.jobs.indexOf(latest) + 1}`, x, HALL.floor + 17),
    ];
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
      crossAt(0, HALL.floor - Math.max(8, (work * scale) / 2), Math.min(7, 0.3 * pitch)),
      hasWords && lettered(duration(Math.max(1, Math.round(left / grain)) * grain), 0, HALL.floor - work * scale - 6),
      pitch >= PITCH.number && lettered(`${hasWords && job < 99 ? "job " : ""}${job + 1}`, 0, HALL.floor + 17),
    );
    return figure;
  }
}

/**
 * Returns whether a job is lost at the moment at which it leaves: the station refuses it, or it leaves the queue.
 * @param {Job} job
 */
const isTurnedAway = (job) => isLost(job) && job.ended === job.left;

/** @param {Phase} phase */
function phaseInWords({ serving, waiting }) {
  const names = (/** @type {number[]} */ jobs) => jobs.map((job) => `job ${job + 1}`).join(", ") || "none";
  return `In service: ${names(serving)}. Waiting: ${names(waiting)}.`;
}
