// Names and states of nodes: beside the lanes of the timeline, above those of the close-up.

import { brief, leaves } from "../run/debug.js";
import { element, fill } from "../view/dom.js";
import { exampleOf } from "../run/excerpt.js";
import { duration } from "../run/format.js";
import { OUTCOME, endingOf, labelOf } from "../run/operations.js";
import { upTo } from "../run/recording.js";
import { spanAt, valueAt } from "../run/states.js";
import { inShort } from "../run/words.js";
import { unbroken } from "../view/sentence.js";
/** @import { Child } from "../view/dom.js" */
/** @import { View } from "../view/view.js" */

/**
 * A value of a state, and what it was before the last step.
 * @typedef {{name: string, was: string, now: string}} Value
 */

/** @typedef {{text: string, hue: number, isNew: boolean}} Doing What a node does, for its head. */

/**
 * Returns the most values that a head shows. With large type, the diagram needs the room.
 * @param {Pick<View, "zoom">} view
 */
const mostValues = ({ zoom }) => (zoom > 1.2 ? 1 : 3);

/**
 * Returns what a node does: it is down, it leads, or it waits for an answer.
 * @param {View} view
 * @param {number} node
 * @returns {Doing | null}
 */
export function doing({ run, step, now, trace }, node) {
  const { recording, states, intervals, hues, operations } = run;
  const { first, time } = recording;
  const begun = time[first[step]];
  const down = intervals.find(
    (interval) =>
      interval.nodes[0] === node &&
      interval.begin <= now &&
      interval.from <= step &&
      (interval.to < 0 || interval.to > step) &&
      (interval.kind === "crash" || interval.kind === "pause"),
  );
  if (down) return { text: down.kind === "crash" ? "down" : "paused", hue: -1, isNew: down.from === step };

  // In an open loop, the client has invoked other operations since its example.
  const example = trace?.messages ? exampleOf(run) : -1;
  const hasExample = operations.node[example] === node;
  const span = spanAt(states.statuses[node], first[step + 1] - 1);
  if (span && !hasExample) {
    return {
      text: span.text,
      hue: hues.byKey.get(String(span.key)) ?? 0,
      isNew: step > 0 && recording.step[span.row] === step,
    };
  }
  const own = operations.ofNode[node];
  const last = hasExample ? example : own.index[upTo(own.begin, now) - 1];
  if (last === undefined || showsValues(run, node)) return null;
  const isOpen = operations.end[last] > now || operations.outcome[last] === OUTCOME.open;
  const name = labelOf(run.recording, operations, last);
  const isNew = (isOpen ? operations.begin : operations.end)[last] >= begun;
  if (isOpen) return { text: `${name.split(":")[0]}…`, hue: 0, isNew };
  const ending = endingOf(recording, recording.answer[operations.row[last]]);
  return { text: ending ? `${name}, ${ending}` : name, hue: 0, isNew };
}

/**
 * Returns the values of a node's state that say most, with their changes in the last step.
 * @param {View} view
 * @param {number} node
 * @returns {Value[]}
 */
export function valuesOf(view, node) {
  const { run, step } = view;
  const { recording, states } = run;
  return states.watched[node].slice(0, mostValues(view)).map(({ field, path }) => {
    const { was, now } = valueAt(recording, field, step);
    const find = (/** @type {string} */ text) =>
      text ? brief(leaves(field.name, text).find(([name]) => name === path)?.[1] ?? "–", 16) : "–";
    return { name: path.split(".").pop() ?? path, was: find(was), now: find(now) };
  });
}

/**
 * Returns the number of lines of values above the close-up.
 * @param {Pick<View, "run" | "shown">} view
 * @param {number} zoom
 */
export function linesOfValues({ run, shown }, zoom) {
  const { states } = run;
  return Math.min(mostValues({ zoom }), Math.max(0, ...shown.lanes.map((node) => states.watched[node].length)));
}

/**
 * Returns whether the head of a node has its state. A client has its last operation instead, but not a server that makes calls.
 * @param {View["run"]} run
 * @param {number} node
 */
const showsValues = ({ recording, operations, states }, node) =>
  states.watched[node].length > 0 && !(recording.nodes[node].client && operations.ofNode[node].index.length);

/** The number of characters that fit into a line beside the timeline. */
const ONE_LINE = 26;

/**
 * Returns whether a status of a node can need a second line beside the timeline.
 * @param {View} view
 * @param {number} node
 */
const isWordy = ({ run }, node) => run.states.longest[node].length > ONE_LINE;

/** The height of a line of a head: below the name, and beside it. */
export const LINE = 20;

const SMALL_LINE = 14.5;

/**
 * Returns what is below the name of a node.
 * @param {View} view
 * @param {number} node
 * @param {number} room the number of lines that fit
 */
function detailsOf(view, node, room) {
  const what = doing(view, node);
  const lines = [];
  const values = showsValues(view.run, node) ? valuesOf(view, node) : [];
  if (what) {
    const classes = `doing${what.hue < 0 ? " down" : ""}${what.isNew ? " new" : ""}`;
    const style = what.hue > 0 && !what.isNew && `color:var(--hue-${what.hue})`;
    lines.push(element("div", { class: classes, style, title: what.text }, ...unbroken(what.text)));
  }
  if (view.layout === "closeup") lines.push(...values.map(valueLine));
  else {
    const said = values.filter(({ now }) => !/^(–|{}|\[\]|\d+ items)$|…$/.test(now)).slice(0, 2);
    // There is room for two short values, or for a longer one.
    const known = said.reduce((sum, { name, now }) => sum + name.length + now.length, 0) > 20 ? said.slice(0, 1) : said;
    if (!what && known.length) lines.push(element("div", { class: "values" }, ...known.map(valueLine)));
    if (room > (isWordy(view, node) ? 2 : 1)) lines.push(element("div", { class: "last" }, lastEvent(view, node)));
  }
  return lines;
}

/** @param {Value} value */
function valueLine({ name, was, now }) {
  const isNew = was !== now && was !== "–";
  /** @type {Child[]} */
  const parts = [element("span", {}, name), isNew && element("s", {}, was), element("b", {}, now)];
  // On narrow pages, values that are words do without their names.
  const classes = ["value", isNew && "new", /^[A-Z]/.test(now) && "word"].filter(Boolean).join(" ");
  return element("div", { class: classes }, ...parts);
}

/**
 * Says what happened last at a node.
 * @param {View} view
 * @param {number} node
 */
function lastEvent({ run, shown, step, now }, node) {
  const { first, node: at, time } = run.recording;
  const last = upTo(shown.steps, step) - 1;
  for (let place = last; place >= 0 && place > last - 400; place--) {
    const row = first[shown.steps[place]];
    if (at[row] !== node) continue;
    const since = Math.round(now - time[row]);
    return `${since ? `${duration(since)} ago` : "now"}: ${inShort(run, shown.steps[place])}`;
  }
  return "";
}

/** @typedef {{head: HTMLElement, details: HTMLElement, text: string}} Head */

/** @typedef {{left: number, top: number, width: number, height: number}} Place */

/**
 * Keeps the heads of all lanes on the page. Returns the function that draws them.
 * @param {HTMLElement} parent
 * @param {(node: number, button: HTMLElement) => void} choose called when the name of a node is clicked
 */
export function createHeads(parent, choose) {
  /** @type {Map<number, Head>} */
  let heads = new Map();
  let of = /** @type {unknown} */ (null);
  return (/** @type {View} */ view, /** @type {(node: number) => Place} */ placeOfHead) => {
    if (
      of !== view.run ||
      heads.size !== view.shown.lanes.length ||
      view.shown.lanes.some((node) => !heads.has(node))
    ) {
      heads = new Map(view.shown.lanes.map((node) => [node, newHead(view, node, choose)]));
      fill(parent, ...[...heads.values()].map(({ head }) => head));
      of = view.run;
    }
    for (const [node, it] of heads) {
      const { left, top, width, height } = placeOfHead(node);
      // Beside the name, two small lines fit where only one fits below it.
      const isFlat = height < (view.layout === "timeline" && isWordy(view, node) ? 3 * LINE : 43) * view.zoom;
      it.head.classList.toggle("flat", isFlat);
      it.head.classList.toggle("low", height < 24 * view.zoom);
      const room = Math.max(1, Math.floor(isFlat ? height / view.zoom / SMALL_LINE : height / view.zoom / LINE - 1));
      it.head.style.cssText = `left:${left}px;top:${top}px;width:${width}px;height:${height}px;--lines:${room}`;
      const lines = detailsOf(view, node, isFlat ? 1 : room);
      const text = lines.map((line) => line.outerHTML).join("");
      if (text !== it.text) fill(it.details, ...lines);
      it.text = text;
    }
  };
}

/**
 * @param {View} view
 * @param {number} node
 * @param {(node: number, button: HTMLElement) => void} choose
 * @returns {Head}
 */
function newHead({ run }, node, choose) {
  const { recording } = run;
  const { nodes } = recording;

  // Narrow lanes have room for `r0` instead of `replica-0`.
  const whole = nodes[node].name;

  const short = whole.replace(/^(\w)\w*-(?=\d+$)/, "$1").slice(0, 5);
  const name = element(
    "button",
    { type: "button", class: "name", "aria-haspopup": "dialog" },
    element("span", { class: "whole" }, whole),
    element("span", { class: "short", "aria-hidden": "true" }, short),
  );
  name.addEventListener("click", () => choose(node, name));
  const details = element("div", {});
  return { head: element("div", { class: "head" }, name, details), details, text: "" };
}
