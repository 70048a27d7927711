// The address of the page says what it shows, so that a link can be sent.

import { atStep, changed } from "../view/view.js";
/** @import { Changes, Version } from "./changes.js" */
/** @import { View } from "../view/view.js" */

/**
 * Returns the part of the address behind `#`.
 * @param {View} view
 * @param {number} place of the run among those of the page
 * @param {Version | null} version the change that is shown, if the run was changed
 */
export function linkTo({ run, layout, showsCause, step, window, trace }, place, version) {
  const parts = new URLSearchParams({
    run: String(place),
    view: layout,
    event: String(step),
    from: String(Math.round(window[0])),
    to: String(Math.round(window[1])),
  });
  if (!trace) parts.set("all", "");
  if (run.json.sketch && layout !== "sketch") parts.set("details", "");
  if (showsCause) parts.set("cause", "");
  if (version) parts.set("case", version.run.json.case);
  for (const setting of version?.settings ?? []) parts.append("set", setting);
  return `#${parts}`;
}

/**
 * Returns what a link says of a run.
 * @param {string} hash
 */
export function readLink(hash) {
  const parts = new URLSearchParams(hash.slice(1));
  return {
    place: Number(parts.get("run") ?? 0) || 0,
    text: parts.get("case"),
    settings: parts.getAll("set"),
    task: parts.get("task"),
    expected: parts.get("expected"),
    isHandedIn: parts.has("solution"),
  };
}

/**
 * Shows the moment of a link.
 * @param {View} view
 * @param {string} hash
 * @returns {View}
 */
export function atLink(view, hash) {
  const parts = new URLSearchParams(hash.slice(1));
  const number = (/** @type {string} */ name) => Number(parts.get(name));
  if (!parts.has("event") || parts.has("cause")) return view;
  const isPlain = view.layout === "sketch" && !parts.has("details");
  const layout = isPlain ? "sketch" : parts.get("view") === "timeline" ? "timeline" : "closeup";
  const trace = parts.has("all") ? null : view.trace;
  const [from, to] = [number("from"), number("to")];
  const moved = atStep(changed(view, { layout, trace }), number("event") || 0);
  return from < to ? changed(moved, { window: [from, to] }) : moved;
}

/**
 * Lets the browser's Back button undo a change. Returns the function to call after each.
 * @param {Changes} changes
 */
export function followHistory(changes) {
  const page = Math.random();
  const entries = [[...changes.versions]];
  history.replaceState({ page, place: 0 }, "");

  // An entry of another page is a link that was pasted, or is from before a reload. Browsers do not load the page for a new hash.
  addEventListener("popstate", ({ state }) => {
    if (state?.page === page) changes.last.then(() => changes.restore(entries[state.place]));
    else location.reload();
  });
  return () => {
    if (entries[history.state?.place]?.at(-1) === changes.current) return;
    history.pushState({ page, place: entries.push([...changes.versions]) - 1 }, "");
  };
}
