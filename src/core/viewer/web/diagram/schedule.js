// A station over time, to scale: when each job waits and is served, and when each server is busy.

import { shape } from "../view/dom.js";
import { counted, duration } from "../run/format.js";
import { colourOfJob, crossAt, lettered } from "./line.js";
import { FATES, isLost, jobsWith, latencyOfJob, meanLatency } from "../run/station.js";
/** @import { Job, Phase, Station } from "../run/station.js" */

/** In pixels of normal type. `station.css` has the margins, too. */
const SCHEDULE = { left: 58, right: 80, row: 20, bar: 14, tick: 54 };

/** With more jobs, their number over time takes the place of a row for each. */
const MAX_JOB_ROWS = 16;

/** The height of that curve, in rows. */
const CURVE_ROWS = 5;

/** @param {Station} station */
export const hasFewJobs = ({ jobs }) => jobs.length <= MAX_JOB_ROWS;

/** The chart of a run. It is drawn once, and the time reveals it. */
export class Schedule {
  /**
   * @param {Station} station
   * @param {number} end the time at the right edge
   * @param {number} width
   */
  constructor(station, end, width) {
    this.station = station;
    this.end = end;
    this.width = width;
    this.bars = shape("g", {});
    this.labels = shape("g", {});
    /** The marks and the numbers on the right, each with the time from which it is known. @type {{known: number, part: SVGElement}[]} */
    this.results = [];
    /** The bottom of the last row. */
    this.y = SCHEDULE.row;

    if (hasFewJobs(station)) this.addJobs();
    else this.addCurve();
    for (let server = 0; server < station.servers; server++) this.addServer(server);
    this.addAxis();

    const top = SCHEDULE.row + 2;
    this.curtain = shape("rect", { class: "curtain", y: top, width, height: this.y - top + 2 });
    this.hand = shape("line", { class: "hand", y1: top, y2: this.y + 4 });
    const attributes = { class: "schedule", viewBox: `0 0 ${width} ${this.y + 24}`, role: "group", "aria-label": "The jobs over time" };
    this.drawing = shape("svg", attributes, this.bars, this.curtain, this.labels, this.hand);
  }

  /** @param {number} time */
  x(time) {
    const { left, right } = SCHEDULE;
    return left + (this.width - left - right) * Math.max(0, Math.min(1, time / this.end));
  }

  /**
   * Adds a bar to the last row. It is one path, because separate shapes would have seams.
   * @param {Record<string, string>} attributes
   * @param {(phase: Phase) => number} heightIn
   */
  addBar(attributes, heightIn) {
    const outline = (/** @type {Phase} */ phase) => `V${this.y - heightIn(phase)}H${this.x(phase.to)}`;
    const d = `M${this.x(0)} ${this.y}${this.station.phases.map(outline).join("")}V${this.y}z`;
    this.bars.append(shape("path", { ...attributes, d }));
  }

  /** @param {string} name */
  addRow(name) {
    this.y += SCHEDULE.row;
    this.labels.append(lettered(name, 0, this.y - 2, "start"));
  }

  /**
   * @param {string} words
   * @param {number} known
   */
  addResult(words, known) {
    const text = lettered(words, this.width, this.y - 2, "end");
    text.classList.add("result");
    this.labels.append(text);
    this.results.push({ known, part: text });
  }

  addJobs() {
    const { jobs } = this.station;
    const key = lettered("faint: waits · solid: in service", SCHEDULE.left, this.y - 4, "start");
    this.labels.append(key, lettered("latency", this.width, this.y - 4, "end"));

    for (const [job, { left }] of jobs.entries()) {
      const style = colourOfJob(job);
      this.addRow(`job ${job + 1}`);
      this.addBar({ class: "stay", style }, ({ remaining }) => (remaining.has(job) ? SCHEDULE.bar : 0));
      this.addBar({ class: "work", style }, ({ serving, speed }) => (serving.includes(job) ? SCHEDULE.bar * speed : 0));
      if (isLost(jobs[job])) this.addLoss(jobs[job]);
      else if (left <= this.end) this.addResult(duration(latencyOfJob(jobs[job])), left);
    }

    // Lost jobs have no latency.
    if (jobs.some(isLost)) return;
    const last = Math.max(...jobs.map(({ left }) => left));
    this.addRow("mean");
    if (last <= this.end) this.addResult(duration(meanLatency(this.station)), last);
  }

  /** @param {Job} job */
  addLoss({ fate, ended }) {
    const cross = crossAt(this.x(ended), this.y - SCHEDULE.bar / 2, 5);
    this.labels.append(cross);
    this.results.push({ known: ended, part: cross });
    this.addResult(fate ?? "", ended);
  }

  /** Adds a row for each fate, with a tick for each job. */
  addFates() {
    const { station, end } = this;
    for (const fate of FATES) {
      const jobs = jobsWith(station, fate, end);
      this.addRow(fate);
      const d = jobs.map(({ ended }) => `M${this.x(ended)} ${this.y}v${-SCHEDULE.bar}`).join("");
      this.bars.append(shape("path", { class: fate === "served" ? "ticks" : "ticks lost", d }));
      this.addResult(counted(jobs.length, "job"), end);
    }
  }

  addCurve() {
    const { since, phases } = this.station;
    const part = since ? `${duration(this.end)} after the warm-up` : `the first ${duration(this.end)}`;
    const max = phases.reduce((max, { remaining }) => Math.max(max, remaining.size), 1);
    this.labels.append(lettered(`${part}: up to ${counted(max, "job")}`, SCHEDULE.left, this.y - 4, "start"));
    this.y += (CURVE_ROWS - 1) * SCHEDULE.row + 4;
    this.addRow("jobs");

    // A short queue must look short beside that of another run.
    const height = Math.min(3, (CURVE_ROWS * SCHEDULE.row) / max);
    this.addBar({ class: "work", style: colourOfJob(0) }, ({ remaining }) => remaining.size * height);
    if (this.station.jobs.some(isLost)) this.addFates();
  }

  /** @param {number} server */
  addServer(server) {
    const { servers, phases } = this.station;
    const isBusy = (/** @type {Phase} */ { seats }) => seats[server] >= 0;
    this.addRow(servers > 1 ? `server ${server + 1}` : "server");
    this.addBar({ class: "idle" }, () => SCHEDULE.bar);
    this.addBar({ class: "busy" }, (phase) => (isBusy(phase) ? SCHEDULE.bar : 0));

    const busy = phases.filter(isBusy).reduce((sum, { from, to }) => sum + Math.min(to, this.end) - Math.max(from, 0), 0);
    this.addResult(`${Math.round((100 * busy) / this.end)}\u00a0% busy`, this.end);
  }

  addAxis() {
    const min = (this.end * SCHEDULE.tick) / Math.max(1, this.x(this.end) - this.x(0));
    const power = 10 ** Math.floor(Math.log10(min));
    const step = power * ([1, 2, 5].find((factor) => factor * power >= min) ?? 10);
    for (let time = 0; time <= this.end; time += step) {
      const x = this.x(time);
      this.labels.append(shape("line", { x1: x, x2: x, y1: this.y, y2: this.y + 6 }), lettered(time ? duration(time) : "0", x, this.y + 19));
    }
  }

  /** @param {number} time */
  draw(time) {
    for (const part of [this.curtain, this.hand]) part.setAttribute("transform", `translate(${this.x(time)})`);
    for (const { known, part } of this.results) part.classList.toggle("later", known > time);
  }
}
