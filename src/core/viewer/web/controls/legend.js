// The bar above the diagram: which view, what is drawn, and finding text. Its chips are the legend, too.

import { button, element, fill } from "../view/dom.js";
import { counted } from "../run/format.js";
import { SYNCS, TIMERS } from "../run/kinds.js";
import { upTo } from "../run/recording.js";
import { atStep, causesTrace, changed, homeOf, isHit, searched } from "../view/view.js";
import { kindInWords } from "../run/words.js";
/** @import { View } from "../view/view.js" */

/**
 * Changes the view that is on the page.
 * @typedef {(change: (view: View) => View) => void} Change
 */

/**
 * Returns the function that draws the bar.
 * @param {HTMLElement} parent
 * @param {Change} change
 */
export function createLegend(parent, change) {
  const left = element("div", { class: "group" });
  const kinds = element("div", { class: "group kinds" });
  const found = element("span", { class: "found" });

  let waiting = 0;
  const search = () => {
    clearTimeout(waiting);
    change((view) => (view.query === field.value ? view : firstHit(searched(view, field.value))));
  };
  const field = element("input", {
    type: "search",
    placeholder: "Find text",
    "aria-label": "Find text in events",
    id: "find",
    // Long runs take a moment to search, so that waits until the reader pauses.
    oninput: () => {
      clearTimeout(waiting);
      waiting = setTimeout(search, 150);
    },
    onkeydown: (/** @type {KeyboardEvent} */ event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      search();
      change((view) => nextHit(view, event.shiftKey ? -1 : 1));
    },
  });

  fill(parent, left, kinds, element("div", { class: "group find" }, found, field));
  let drawn = /** @type {View | null} */ (null);
  return (/** @type {View} */ view) => {
    const names = /** @type {const} */ (["run", "layout", "showsCause", "trace", "folded", "shown", "hits"]);
    if (drawn && names.every((name) => drawn?.[name] === view[name])) return;
    drawn = view;
    if (document.activeElement !== field) field.value = view.query;
    fill(left, ...layouts(view, change), ...traces(view, change), ...hiddenNodes(view, change));
    fill(kinds, ...chips(view, change));
    found.textContent = view.query.trim() ? (view.hits.length ? counted(view.hits.length, "event") : "nothing") : "";
  };
}

/**
 * @param {View} view
 * @param {Change} change
 */
function layouts({ layout, showsCause, run }, change) {
  const choice = (/** @type {View["layout"]} */ name, /** @type {string} */ label, /** @type {string} */ title) =>
    button(label, () => change((view) => changed(view, { layout: name })), {
      "aria-pressed": String(layout === name && !showsCause),
      title,
    });
  return [
    element(
      "div",
      { class: "switch", role: "group", "aria-label": "View" },
      Boolean(run.violation && run.json.cause) &&
        button("Cause", () => change((view) => changed(view, { showsCause: true })), {
          "aria-pressed": String(showsCause),
          title: "The events and states that explain the violation",
        }),
      choice("timeline", "Timeline", "The whole run; time runs to the right (c)"),
      choice("closeup", "Close-up", "Single steps; time runs down (c)"),
    ),
  ];
}

/**
 * @param {View} view
 * @param {Change} change
 */
function traces({ run, trace }, change) {
  const causes = causesTrace(run);
  if (trace) {
    const close = () => change((view) => changed(view, { trace: null, message: -1 }));
    return [
      button(
        element("span", {}, trace.isAlone ? "Only " : "", trace.title, element("b", { "aria-hidden": true }, "×")),
        close,
        { class: "trace", title: "Show everything (w)" },
      ),
    ];
  }
  if (!causes) return [];
  const show = () => change((view) => changed(view, { trace: causes, window: homeOf(view.run) }));
  return [button("What led to the violation", show, { class: "cause", title: "Show only its causes (w)" })];
}

/**
 * @param {View} view
 * @param {Change} change
 */
function hiddenNodes({ hidden, shown, run, trace }, change) {
  const { recording } = run;
  const { nodes } = recording;
  const count = nodes.length - shown.lanes.length;
  if (!count) return [];
  const show = () => change((view) => changed(view, { hidden: new Set() }));
  const title = hidden.size
    ? "Show them again"
    : trace?.isAlone
      ? "They are not involved in these events"
      : "The page shows the nodes with the most messages";
  return [
    button(
      element(
        "span",
        {},
        `${counted(count, "node")} hidden`,
        hidden.size ? element("b", { "aria-hidden": true }, "×") : "",
      ),
      show,
      { class: "trace", title },
    ),
  ];
}

/**
 * @param {View} view
 * @param {Change} change
 */
function chips({ run, folded }, change) {
  const all = run.kinds.all.map(({ name, count }, which) => {
    if (!count) return null;
    const isFolded = folded.has(which);
    const toggle = () => change((view) => changed(view, { folded: toggled(view.folded, which) }));
    const alone = () =>
      change((view) =>
        changed(view, { folded: new Set(view.run.kinds.all.map((_, at) => at).filter((at) => at !== which)) }),
      );
    const chip = button(element("span", {}, which <= SYNCS && sign(which), name), toggle, {
      "aria-pressed": isFolded ? "false" : "true",
      title: `${kindInWords(run, which)}. Click to ${isFolded ? "show" : "collapse"}, double-click to show only these.`,
    });
    chip.addEventListener("dblclick", alone);
    return chip;
  });
  return [...all.slice(0, SYNCS + 1), element("span", { class: "messages" }, sign(SYNCS + 1)), ...all.slice(SYNCS + 1)];
}

/**
 * @param {Set<number>} set
 * @param {number} item
 */
function toggled(set, item) {
  const next = new Set(set);
  if (!next.delete(item)) next.add(item);
  return next;
}

/**
 * Returns the mark that the diagram uses for a kind.
 * @param {number} which
 */
function sign(which) {
  const shape = which === TIMERS ? "timer" : which === SYNCS ? "sync" : "message";
  return element("i", { class: `sign ${shape}`, "aria-hidden": true });
}

/**
 * Moves the cursor to the first hit, if it is not at one.
 * @param {View} view
 */
function firstHit(view) {
  return !view.hits.length || isHit(view, view.step) ? view : nextHit(view, 1);
}

/**
 * Moves the cursor to the next or previous hit. After the last comes the first.
 * @param {View} view
 * @param {1 | -1} direction
 */
export function nextHit(view, direction) {
  const { hits } = view;
  const at = upTo(hits, direction > 0 ? view.step : view.step - 1);
  if (!hits.length) return view;
  const next = direction > 0 ? (hits[at] ?? hits[0]) : (hits[at - 1] ?? hits[hits.length - 1]);
  return atStep(view, next);
}
