// Queues as rows of items above the diagram. Items arrive from the left, and move up to the service on the right.

import { element, fill } from "../view/dom.js";
import { counted } from "../run/format.js";
import { queueAt } from "../run/queues.js";
import { doing } from "./heads.js";
/** @import { Queue, QueueLevel } from "../run/queues.js" */
/** @import { View } from "../view/view.js" */

/** More queues would leave no room for the diagram. */
const MAX_QUEUES = 4;

/** The max numbers of items drawn waiting, and in service. */
const MAX_WAITING = 24;
const MAX_SERVED = 4;

/** The size of an item with its gap, in pixels of normal type, as in `style.css`. */
const ITEM = 20;

/** The number of places that the count of further items takes. */
const COUNT_PLACES = 3;

/**
 * Returns the function that draws the queues.
 * @param {HTMLElement} parent
 */
export function createQueues(parent) {
  let rows = /** @type {QueueRow[]} */ ([]);
  let drawn = /** @type {View | null} */ (null);
  return (/** @type {View} */ view) => {
    const { run, hidden, beside } = view;
    if (drawn?.run !== run || drawn.hidden !== hidden) {
      const queues = run.queues.filter(({ node }) => !hidden.has(node));
      rows = queues.slice(0, MAX_QUEUES).map((queue) => new QueueRow(queue, run.recording.nodes[queue.node].name));
      const rest = queues.length - rows.length;
      fill(parent, ...rows.map(({ box }) => box), rest > 0 && `Hide nodes to see ${counted(rest, "more queue")}.`);
    }
    drawn = view;

    parent.hidden = !rows.length || beside !== null || view.layout === "sketch";
    if (!parent.hidden) for (const row of rows) row.draw(view);
  };
}

/** One queue: its picture, and the same in words. */
class QueueRow {
  /**
   * @param {Queue} queue
   * @param {string} name
   */
  constructor(queue, name) {
    this.queue = queue;
    this.words = element("span");
    this.waiting = element("div", { class: "waiting", "aria-hidden": "true" });
    this.served = element("div", { class: "served", "aria-hidden": "true", hidden: !queue.served.length });
    const label = element("p", {}, element("b", {}, `Queue of ${name}`), ": ", this.words);
    this.box = element("div", { class: "queue" }, label, this.waiting, this.served);
    this.drawn = { words: "", places: 0 };
  }

  /** @param {View} view */
  draw(view) {
    const level = queueAt(view.run.recording, this.queue, view.step);
    const { waiting, served, capacity } = level;
    // Gauges keep their last values while a node is down.
    const state = doing(view, this.queue.node);
    const stopped = state && state.hue < 0 ? `${state.text}, last seen with ` : "";
    const words = stopped + levelInWords(level, !this.served.hidden);

    // Items in service count towards the capacity, so the room for waiting ones shrinks. The margin keeps the service in place.
    const room = Math.min(MAX_WAITING, Math.max(waiting, capacity - served));
    const margin = Math.max(0, Math.min(MAX_WAITING, capacity) - room) * ITEM * view.zoom;
    this.waiting.style.cssText = `--room:${room};margin-left:${margin}px`;
    const fitting = (/** @type {number} */ pixels) => Math.floor(pixels / (ITEM * view.zoom));
    const places = Math.max(COUNT_PLACES, fitting(this.waiting.clientWidth) * fitting(this.waiting.clientHeight));
    if (words === this.drawn.words && places === this.drawn.places) return;
    this.drawn = { words, places };

    const free = Number.isFinite(capacity) ? Math.min(room, places) - waiting : 0;
    this.words.textContent = words;
    this.box.classList.toggle("stopped", stopped !== "");
    this.box.classList.toggle("full", waiting + served >= capacity);
    const slots = Array.from({ length: free }, () => element("i", { class: "free" }));
    fill(this.waiting, ...queueItems(waiting, places), ...slots);
    fill(this.served, ...queueItems(served, MAX_SERVED));
  }
}

/**
 * Returns the items that fit, and the number of the others.
 * @param {number} count
 * @param {number} places
 */
function queueItems(count, places) {
  const length = count > places ? places - COUNT_PLACES : count;
  const items = Array.from({ length }, () => element("i", { class: "item" }));
  return [...items, count > length && element("span", {}, `+${(count - length).toLocaleString("en")}`)];
}

/**
 * @param {QueueLevel} level
 * @param {boolean} hasService
 */
function levelInWords({ waiting, served, capacity }, hasService) {
  const parts = [
    `${waiting.toLocaleString("en")} waiting`,
    hasService && `${served.toLocaleString("en")} in service`,
    Number.isFinite(capacity) && `capacity ${capacity.toLocaleString("en")}`,
    waiting + served >= capacity && "full",
  ];
  return parts.filter(Boolean).join(", ");
}
