// Shows a run of a sweep in the trace viewer, above the page.

import { button, byId, copyButton, element, fill } from "../view/dom.js";
import { WHY_NO_EXCERPT, excerpts, sweep, titleOfPoint, unpacked } from "./data.js";
/** @import { Child } from "../view/dom.js" */
/** @import { RunJson } from "../run/run.js" */

/** The first run of a setting can be compared with those of this many others. */
const MAX_COMPARED = 3;

/** @type {HTMLDialogElement} */
const runDialog = byId("run");

/** @param {string} command */
export function replayLine(command) {
  return element("p", { class: "replay" }, element("code", {}, command), copyButton(() => command));
}

/**
 * Shows the example of a point.
 * @param {number} point
 * @param {{label: string, act: () => void}[]} choices other points to go to
 * @param {number} shown the point whose excerpt to show: this one, or the write that it has missed
 */
export async function showPoint(point, choices = [], shown = point) {
  const { run, text, missed } = sweep.points[point];
  const { client, to, operation, hasMoment } = sweep.points[shown];
  const { replay } = sweep.runs[run];
  const excerpt = excerpts.get(shown);
  const buttons = choices.map(({ label, act }) => button(label, act));
  if (missed !== null) {
    const toggle = () => showPoint(point, choices, shown === point ? missed : point);
    buttons.unshift(button("Show the missed write", toggle, { "aria-pressed": String(shown === missed) }));
  }

  const lack = hasMoment ? `There is no excerpt of it: ${WHY_NO_EXCERPT}.` : "No single moment of a run shows it.";
  const hasFrame = hasMoment && excerpt !== undefined;
  const extent = element("span", {}, !hasFrame && lack);
  const frame = hasFrame && element("iframe", { title: "Trace viewer" });
  showDialog(
    titleOfPoint(point),
    element("p", { id: "example" }, text),
    replayLine(replay),
    element("p", { id: "extent" }, extent, " Add ", element("code", {}, "--out DIR"), " for the whole run, with states."),
    buttons.length > 0 && element("div", { class: "choices" }, ...buttons),
    frame,
  );
  if (!frame) return;

  const firstRuns = sweep.table[0].cells.flatMap((cell) => cell?.point ?? []);
  const compared = firstRuns.includes(point) ? firstRuns.filter((other) => other !== point).slice(0, MAX_COMPARED) : [];
  const runs = (await Promise.all([shown, ...compared].map(runOfPoint))).filter((json) => json !== null);
  const isCut = client !== null && runs[0].recording.end < to;
  extent.textContent = isCut ? "The excerpt ends before the operation does." : "This is an excerpt.";
  await loadViewer(frame, operation ? "The messages of this operation" : "Excerpt", runs);
}

/**
 * Returns the excerpt of a point as the viewer reads it, if there is one.
 * @param {number} point
 * @returns {Promise<RunJson | null>}
 */
async function runOfPoint(point) {
  const excerpt = excerpts.get(point);
  if (!excerpt) return null;

  const { run, client, from, to, operation } = sweep.points[point];
  const { since, packed } = excerpt;
  const json = JSON.parse(await unpacked(packed));
  return {
    ...json,
    name: sweep.runs[run].setting,
    command: sweep.runs[run].replay,
    excerpt: { since, from, example: operation && { client, from, to, ...operation } },
    point: { text: "", window: [], nodes: [], messages: [], slow: null, gauge: "" },
    // Measures of a few operations would pass for those of the run.
    recording: { ...json.recording, measures: undefined },
  };
}

/**
 * Shows a run that violates a check.
 * @param {string} heading
 * @param {string} packed
 */
export async function showFailure(heading, packed) {
  const frame = element("iframe", { title: "Trace viewer" });
  showDialog(heading, frame);
  await loadViewer(frame, sweep.title, [JSON.parse(await unpacked(packed))]);
}

/**
 * Opens the dialog, or replaces its content. The focus stays on the button with the same label.
 * @param {string} heading
 * @param {...Child} content
 */
function showDialog(heading, ...content) {
  const focused = runDialog.open && document.activeElement?.textContent;
  const close = button("Close", () => runDialog.close());
  fill(runDialog, element("div", { class: "top" }, element("h2", { id: "heading" }, heading), close), ...content);
  if (!runDialog.open) runDialog.showModal();
  ([...runDialog.querySelectorAll("button")].find(({ textContent }) => textContent === focused) ?? close).focus();
}

/**
 * @param {HTMLIFrameElement} frame
 * @param {string} title
 * @param {RunJson[]} runs
 */
async function loadViewer(frame, title, runs) {
  const html = await unpacked(JSON.parse(byId("viewer").textContent ?? ""));
  const viewer = new DOMParser().parseFromString(html, "text/html");
  const data = /** @type {HTMLElement} */ (viewer.getElementById("data"));
  const page = { ...JSON.parse(data.textContent ?? ""), title, runs };
  data.textContent = JSON.stringify(page).replaceAll("<", "\\u003c");

  // The viewer keeps its state in its address, which would otherwise be relative to that of this page.
  viewer.head.prepend(element("base", { href: "about:srcdoc" }));
  frame.srcdoc = `<!doctype html>${viewer.documentElement.outerHTML}`;
}

// A closed viewer would go on playing.
runDialog.addEventListener("close", () => runDialog.open || fill(runDialog));
