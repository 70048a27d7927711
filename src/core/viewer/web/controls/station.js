// The figure of a station on a plain page. Its controls send jobs and switch the order of service, each by a change of the run.

import { withFault } from "./case.js";
import { Clock } from "./clock.js";
import { button, element, fill } from "../view/dom.js";
import { capitalized } from "../run/format.js";
import { Line } from "../diagram/line.js";
import { Schedule, hasFewJobs } from "../diagram/schedule.js";
import { meanWork, phaseAt } from "../run/station.js";
import { atStep, captionOf } from "../view/view.js";
/** @import { Caption } from "../run/captions.js" */
/** @import { Change } from "./legend.js" */
/** @import { Changes } from "./changes.js" */
/** @import { Station } from "../run/station.js" */
/** @import { View } from "../view/view.js" */

/** The values of the parameter `order`, with their names. Priorities need classes of jobs, which the figure does not show. */
const ORDERS = new Map([
  ["first_come", "first come, first served"],
  ["last_come", "last come, first served"],
  ["shortest_first", "shortest job first"],
  ["shortest_remaining", "shortest remaining time"],
  ["processor_sharing", "processor sharing"],
]);

/** The seconds that a job of mean size takes on the screen, among few and among many. */
const JOB_SECONDS = { few: 1.2, many: 0.15 };

/**
 * Returns whether the figure has all the controls of a task.
 * @param {string[] | null} controls
 */
export const fitsStation = (controls) => (controls ?? []).every((name) => ["manual requests", "order"].includes(name));

export class StationFigure {
  /**
   * @param {HTMLElement} parent
   * @param {Change} change
   * @param {Changes} changes
   */
  constructor(parent, change, changes) {
    this.parent = parent;
    this.change = change;
    this.changes = changes;
    this.shown = /** @type {{view: View, station: Station, schedule: Schedule} | null} */ (null);
    /** The caption that the clock has last followed. */
    this.caption = /** @type {Caption | null} */ (null);

    this.line = new Line();
    this.chart = element("div");
    this.clock = new Clock(parent, { draw: () => this.drawMoment(), play: () => this.play(), seek: () => this.seek() });
    this.ownOrder = changes.source?.parameters.find(({ name }) => name === "order")?.value.replaceAll('"', "") ?? "";
    // A scenario can have another order, or an alias.
    const orders = ORDERS.has(this.ownOrder) ? [...ORDERS] : [[this.ownOrder, this.ownOrder], ...ORDERS];
    const options = orders.map(([value, name]) => element("option", { value }, name));
    this.order = element("select", { name: "order", onchange: () => this.switchOrder() }, ...options);
    this.orderLabel = element("label", {}, "Order of service ", this.order);
    this.senders = element("span", { class: "senders" });
  }

  /**
   * @param {View} view
   * @param {Station | null} station none hides the figure
   * @param {string[] | null} controls those of a task, or null for all
   */
  draw(view, station, controls) {
    const { parent, changes, clock } = this;
    parent.hidden = !station;
    if (!station) return;
    if (!this.shown) this.build(view);

    this.order.value = changes.wanted.find(isOrder)?.split("=")[1].replaceAll('"', "") ?? this.ownOrder;
    this.orderLabel.hidden = !this.ownOrder || controls?.includes("order") === false;
    this.senders.hidden = controls?.includes("manual requests") === false;
    parent.classList.toggle("foreseen", !view.isVeiled);

    const isNew = this.shown?.station !== station;
    const width = this.chart.clientWidth / view.zoom;
    if (this.shown?.schedule.width === width && !isNew) this.shown.view = view;
    else this.arrange(view, station, width);

    const caption = view.run.json.stop ? null : captionOf(view);
    if (isNew && !caption) clock.time = 0;
    if (isNew && (!caption || view.run.isChanged)) clock.glide(clock.end, clock.time);
    else if (caption && caption !== this.caption) clock.glide(this.timeOf(view, caption));
    this.caption = caption;
    this.drawMoment();
  }

  /** @param {View} view */
  async build({ run }) {
    fill(this.parent, element("p", {}, this.senders, this.orderLabel), this.line.drawing, this.chart, this.clock.row);

    const client = run.recording.nodes.findIndex(({ client }) => client);
    // Without a simulator, the run can still be watched.
    const offers = await this.changes.offers(client, 1).catch(() => null);
    const sender = (/** @type {string} */ name) => button(capitalized(name), () => this.send(`request n${client} (${name})`));
    fill(this.senders, ...(offers?.requests ?? []).map(sender));
  }

  /**
   * @param {View} view
   * @param {Station} station
   * @param {number} width
   */
  arrange(view, station, width) {
    const { since, phases } = station;
    const { json, recording } = view.run;
    // A changed run goes on well beyond its last job. That idle time would make the server look less busy.
    const ownEnd = this.changes.versions[0].run.json.outcomeAt ?? 0;
    const end = json.sketch ? Math.max(ownEnd, phases[phases.length - 1].from) : recording.end - since;
    const seconds = hasFewJobs(station) ? JOB_SECONDS.few : JOB_SECONDS.many;
    this.clock.wind(end, meanWork(station) / seconds);
    this.parent.style.setProperty("--walk", `${seconds / 6}s`);

    this.shown = { view, station, schedule: new Schedule(station, end, width) };
    this.line.arrange(station, width);
    fill(this.chart, this.shown.schedule.drawing);
  }

  drawMoment() {
    if (!this.shown) return;
    this.line.draw(this.shown.station, this.clock.time);
    this.shown.schedule.draw(this.clock.time);
  }

  /**
   * @param {View} view
   * @param {Caption} caption
   */
  timeOf({ run: { captions, recording } }, caption) {
    return caption === captions.at(-1) ? this.clock.end : recording.time[recording.first[caption.step]];
  }

  /** Plays to the end, or only to the next caption while the captions reveal the run. */
  play() {
    const view = this.shown?.view;
    const next = view?.isVeiled && view.run.captions.find((caption) => this.timeOf(view, caption) > this.clock.time);
    if (!view || !next) return this.clock.run(this.clock.end);
    this.tell(next);
    this.clock.run(this.timeOf(view, next));
  }

  /** Lets the captions follow the slider while they reveal the run. */
  seek() {
    const view = this.shown?.view;
    if (!view?.isVeiled) return;
    const reached = view.run.captions.findLast((caption) => this.timeOf(view, caption) <= this.clock.time);
    if (reached) this.tell(reached);
  }

  /** @param {Caption} caption */
  tell(caption) {
    this.caption = caption;
    this.change((view) => atStep(view, caption.step));
  }

  /**
   * Sends a job at the first time from now on at which nothing else happens: the reader could not tell which event is first.
   * @param {string} request
   */
  send(request) {
    const { changes, clock } = this;
    let at = clock.rounded;
    clock.jump(at);
    changes.rewrite((lines) => {
      const { station } = changes.current.run;
      while (station && phaseAt(station, at).from === at) at += clock.grain;
      clock.time = at;
      return [withFault(lines.join("\n"), request, at)];
    });
  }

  /** The new order holds for the whole run, which therefore plays from its start. */
  switchOrder() {
    const { value } = this.order;
    const others = this.changes.wanted.filter((setting) => !isOrder(setting));
    this.clock.glide(0, this.clock.time);
    this.changes.set(value === this.ownOrder ? others : [...others, `order="${value}"`]);
  }
}

/** @param {string} setting */
const isOrder = (setting) => setting.startsWith("order=");
