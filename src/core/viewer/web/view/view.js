// What the reader sees: the run, the place of the cursor, and what is drawn. Functions here return changed views.

import { consequencesOf, orderedWith, pathTo } from "../run/causes.js";
import { markExample } from "../run/excerpt.js";
import { shownOf } from "./filter.js";
import { ROW, stepAt, upTo } from "../run/recording.js";
import { limited, showing, whole } from "./time.js";
import { messageLabel } from "../run/words.js";
/** @import { Run } from "../run/run.js" */
/** @import { Shown, Trace } from "./filter.js" */
/** @import { Window } from "./time.js" */
/** @import { Colours } from "./theme.js" */

/**
 * @typedef {object} View
 * @property {Run} run
 * @property {"timeline" | "closeup" | "sketch"} layout
 * @property {boolean} showsCause whether the cause of the violation covers the diagram
 * @property {number} step the last step that has happened
 * @property {number} now the time of the cursor, at or after that step
 * @property {Window} window the times that the timeline shows
 * @property {Set<number>} folded kinds
 * @property {Set<number>} hidden nodes
 * @property {Trace | null} trace the steps that the reader follows
 * @property {number[] | null} order the lanes of the run beside, if this one has the same nodes
 * @property {number[] | null} earlier the lanes before the reader changed the run
 * @property {Shown} shown
 * @property {number} most the most lanes that fit on the page
 * @property {number} message the message that the reader has chosen, or -1
 * @property {string} query the text that the reader looks for
 * @property {Int32Array} hits the steps that contain it, in order
 * @property {number} zoom the magnification of everything
 * @property {Beside | null} beside the run that this one is compared with
 * @property {boolean} isVeiled whether nothing after the cursor is shown, as while a question waits for its answer
 * @property {Colours} colours
 */

/**
 * The other of two runs, and the step at which this one leaves it, or -1.
 * @typedef {{run: Run, shown: Shown, parting: number}} Beside
 */

/** Up to this many steps, a run opens in the close-up. */
const SHORT = 150;

/**
 * Opens a run: with the cause of its violation, or else at its first fault. A short run is shown whole. With questions
 * for a class, it opens at the beginning, and with a point, at the part that shows it.
 * @param {Run} run
 * @param {Pick<View, "most" | "zoom" | "colours">} page
 * @param {number[] | null} [earlier]
 * @returns {View}
 */
export function opened(run, page, earlier = null) {
  const { recording, violation, kinds, intervals } = run;
  const { steps, time, first } = recording;
  const { point, moments } = run.json;
  const isLesson = Boolean(point || moments?.length || run.json.sketch || run.json.stop);
  // The last messages of programs rarely explain their failure, so the timeline shows the faults of the account.
  const hasAccount = Boolean(run.json.account?.length);
  const causes = isLesson || hasAccount ? null : causesTrace(run);
  const folded = new Set(kinds.all.flatMap(({ isNoise, name }, which) => (isNoise && !point?.messages.includes(name) ? [which] : [])));
  const example = markExample(run);
  const hidden = new Set(example ? [] : [...absentNodes(run), ...besideThePoint(run)]);
  const filter = { folded, hidden, trace: causes ?? example, order: null, earlier };
  const isShort = steps <= SHORT || (causes !== null && run.json.name.endsWith("Shrunk"));
  const from = run.json.excerpt?.from ?? point?.window[0];
  const opensWhole = run.json.stop || run.captions[0]?.isNarrated;
  const step = from ? stepAt(recording, from) : opensWhole ? steps - 1 : isLesson ? 0 : violation ? violation.step : isShort ? steps - 1 : (intervals[0]?.from ?? 0);
  return {
    ...page,
    ...filter,
    run,
    step,
    showsCause: !isLesson && Boolean(violation && run.json.cause),
    layout: run.captions.length ? "sketch" : example || (isShort && !point && !hasAccount) ? "closeup" : "timeline",
    now: from ?? time[first[step]],
    window: causes ? homeOf(run) : firstWindow(run),
    shown: shownOf(run, filter, page.most),
    message: -1,
    query: "",
    hits: new Int32Array(0),
    beside: null,
    isVeiled: false,
  };
}

/**
 * Returns the window of the point, or the whole run. A lesson without faults, gauges or statuses looks the same from beginning to end, so it opens with its first
 * messages instead, if its first question is about them.
 * @param {Run} run
 * @returns {Window}
 */
export function firstWindow(run) {
  const { json, intervals, gauges, states, anomalies, recording } = run;
  if (json.excerpt) return [json.excerpt.since, Math.max(recording.end, json.excerpt.since + 1)];
  if (json.point) return json.point.window.length ? [json.point.window[0], json.point.window[1]] : whole(recording.end);
  const isMarked = anomalies.points.length > 0 || anomalies.ofOperation.includes(1);
  const isEven = !intervals.length && !gauges.length && !isMarked && states.spans.every((spans) => !spans.length);
  const beginning = near(run, 0);
  return isEven && (json.moments?.[0]?.at ?? Infinity) < beginning[1] ? beginning : whole(recording.end);
}

/**
 * Returns the nodes that are down for the whole run.
 * @param {Run} run
 */
function absentNodes({ intervals }) {
  return intervals.flatMap(({ kind, begin, to, nodes }) => (kind === "crash" && begin === 0 && to < 0 ? nodes : []));
}

/**
 * Returns the nodes that the point of a lesson leaves out.
 * @param {Run} run
 */
function besideThePoint({ json, recording }) {
  const named = json.point?.nodes ?? [];
  const isNamed = (/** @type {string} */ name) => named.includes(name) || named.includes(name.replace(/-[^-]*$/, ""));
  return recording.nodes.flatMap(({ name }, node) => (named.length && !isNamed(name) ? [node] : []));
}

/**
 * Shows the nodes that the point of a lesson leaves out.
 * @param {View} view
 */
export function beyondThePoint(view) {
  const left = besideThePoint(view.run);
  return left.length ? changed(view, { hidden: new Set([...view.hidden].filter((node) => !left.includes(node))) }) : view;
}

/**
 * Returns the causes of the violation as a trace, if there are any.
 * @param {Run} run
 * @returns {Trace | null}
 */
export function causesTrace({ violation, json, recording }) {
  if (!violation?.causes.size) return null;
  const nodes = recording.nodes.flatMap(({ name }, node) => (json.cause?.lanes.includes(name) ? [node] : []));
  return { steps: violation.causes, nodes, isAlone: true, title: "what led to the violation" };
}

/**
 * Returns the window that shows the violation and its causes.
 * @param {Run} run
 * @returns {Window}
 */
export function homeOf({ recording, violation }) {
  const { time, first, end } = recording;
  if (!violation?.causes.size) return whole(end);
  const from = time[first[Math.min(...violation.causes)]];
  const to = violation.check.at;
  const margin = Math.max((to - from) * 0.07, 1000);
  return [from - margin, to + margin];
}

/** The number of messages before and after a moment that its window shows. */
const NEAR = 60;

/**
 * Returns the window around a moment in which single messages can be told apart.
 * @param {Run} run
 * @param {number} at
 * @returns {Window}
 */
export function near({ recording, messages }, at) {
  const { end } = recording;
  const { sent, count } = messages;
  if (!count) return whole(end);
  const place = upTo(sent, at);
  const before = at - sent[Math.max(0, place - NEAR)];
  const after = sent[Math.min(count - 1, place + NEAR)] - at;
  const width = Math.min(end, Math.max(before, after, end / 1e5) * 2);
  const from = Math.max(at - width * 0.55, -width * 0.02);
  return limited([from, from + width], end);
}

/**
 * Applies changes to a view, and updates what follows from them.
 * @param {View} view
 * @param {Partial<View>} changes
 * @returns {View}
 */
export function changed(view, changes) {
  const movesDiagram = ["step", "layout", "trace", "window", "beside"].some((name) => name in changes);
  const next = { ...view, ...(movesDiagram && { showsCause: false }), ...changes };
  const names = /** @type {const} */ (["run", "folded", "hidden", "trace", "most", "order"]);
  if (names.some((name) => next[name] !== view[name])) next.shown = shownOf(next.run, next, next.most);
  return next;
}

/**
 * Moves the cursor to a step, and the window with it.
 * @param {View} view
 * @param {number} step
 */
export function atStep(view, step) {
  const { time, first, steps, end } = view.run.recording;
  const at = Math.max(0, Math.min(steps - 1, step));
  const now = time[first[at]];
  return changed(view, { step: at, now, window: showing(view.window, now, end) });
}

/**
 * Moves the cursor to a time.
 * @param {View} view
 * @param {number} time
 */
export function atTime(view, time) {
  const { recording } = view.run;
  const now = Math.max(0, Math.min(recording.end, time));
  return changed(view, { now, step: stepAt(recording, now) });
}

/**
 * Shows other times. The cursor stays in view.
 * @param {View} view
 * @param {Window} window
 */
export function inWindow(view, window) {
  const [from, to] = window;
  const now = Math.max(from, Math.min(to, view.now));
  const moved = changed(view, { window });
  return now === view.now ? moved : atTime(moved, now);
}

/**
 * Returns the caption that tells the step at the cursor, if the view has captions.
 * @param {View} view
 */
export function captionOf({ run: { captions }, step, layout }) {
  return layout === "sketch" ? (captions.find((caption) => caption.step >= step) ?? captions[captions.length - 1]) : null;
}

/**
 * Moves the cursor to the next or previous caption, or else to the next or previous step that is shown.
 * @param {View} view
 * @param {1 | -1} direction
 */
export function stepped(view, direction) {
  const steps = captionOf(view) ? view.run.captions.map(({ step }) => step) : view.shown.steps;
  const place = upTo(steps, view.step) - 1;
  // Between two steps, going back leads to the step before.
  const isBetween =
    steps[place] !== view.step || view.now > view.run.recording.time[view.run.recording.first[view.step]];
  const next = steps[direction > 0 ? place + 1 : isBetween ? place : place - 1];
  return next === undefined ? view : atStep(view, next);
}

/**
 * Follows a message back to what caused it and forwards to what followed.
 * @param {View} view
 * @param {number} message
 */
export function following(view, message) {
  const { run } = view;
  const { recording, messages } = run;
  const { row, end, isLost } = messages;
  const steps = new Set(pathTo(run, recording.step[row[message]]));
  if (end[message] >= 0) {
    const last = recording.step[end[message]];
    for (const step of isLost[message] ? [last] : consequencesOf(recording, last)) steps.add(step);
  }
  return changed(view, {
    message,
    trace: { steps, isAlone: false, title: `causes and effects of ${messageLabel(run, message)}` },
  });
}

/**
 * Emphasizes what happened before or after the last step. What stays faint is concurrent with it.
 * @param {View} view
 * @returns {View}
 */
export function withOrder(view) {
  const title = "what happened before or after: the rest is concurrent";
  if (view.trace?.title === title) return changed(view, { trace: null });
  return changed(view, { trace: { steps: orderedWith(view.run.recording, view.step), isAlone: false, title } });
}

/**
 * Looks for a text in messages, timers, operations, notes and states. A state is found where the text appears in it, and
 * not again with each later change. Case matters if the text has a capital letter.
 * @param {View} view
 * @param {string} query
 */
export function searched(view, query) {
  const { run } = view;
  const { texts, text, count, step, kind, steps } = run.recording;
  const { messages, states } = run;
  const wanted = new RegExp(query.trim().replace(/[^\w\s]/g, "\\$&"), /[A-Z]/.test(query) ? "" : "i");
  const isFound = Uint8Array.from(query.trim() ? texts : [], (it) => Number(wanted.test(it)));
  const isHit = new Uint8Array(steps);
  for (let row = 0; row < count; row++) {
    const message = messages.ofRow[row];
    if (kind[row] !== ROW.field && isFound[message < 0 ? text[row] : messages.text[message]]) isHit[step[row]] = 1;
  }
  for (const { rows } of states.fields.flat())
    rows.forEach((row, place) => {
      if (isFound[text[row]] && !(place && isFound[text[rows[place - 1]]])) isHit[step[row]] = 1;
    });
  const hits = new Int32Array(steps);
  let found = 0;
  isHit.forEach((isOne, at) => isOne && (hits[found++] = at));
  return changed(view, { query, hits: hits.subarray(0, found) });
}

/**
 * Returns whether a text that the reader looks for is in a step.
 * @param {View} view
 * @param {number} step
 */
export function isHit({ hits }, step) {
  return hits[upTo(hits, step) - 1] === step;
}
