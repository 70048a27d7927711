// The page of a run: puts its parts together, and draws them when something has changed.

import { createAccount } from "./controls/account.js";
import { timeOfAction } from "./controls/actions.js";
import { captionInPlaceOf } from "./run/captions.js";
import { createCause } from "./controls/cause.js";
import { Changes } from "./controls/changes.js";
import { button, byId, element, fill, icon } from "./view/dom.js";
import { Comparison } from "./controls/comparison.js";
import { drawEvents } from "./controls/events.js";
import { moment } from "./run/format.js";
import { listenToKeys, nameOfKey } from "./controls/keys.js";
import { createLegend, nextHit } from "./controls/legend.js";
import { atLink, followHistory, linkTo, readLink } from "./controls/link.js";
import { createMenu } from "./controls/menu.js";
import { drawMoment } from "./controls/moment.js";
import { createOutcome } from "./controls/outcome.js";
import { createOverview } from "./diagram/overview.js";
import { Panel } from "./controls/panel.js";
import { Player } from "./controls/player.js";
import { mostLanes } from "./diagram/plot.js";
import { Question } from "./controls/question.js";
import { createQueues } from "./diagram/queues.js";
import { drawResults } from "./controls/results.js";
import { readRun } from "./run/run.js";
import { createSetup } from "./controls/setup.js";
import { createSketch } from "./diagram/sketch.js";
import { createSlider } from "./controls/slider.js";
import { followFrame } from "./view/frame.js";
import { sourceOf } from "./controls/source.js";
import { createSteps, hasOpenQuestion, isUntold } from "./controls/steps.js";
import { createStory } from "./controls/story.js";
import { Tasks } from "./controls/tasks.js";
import { Stage } from "./diagram/stage.js";
import { StationFigure, fitsStation } from "./controls/station.js";
import { readColours } from "./view/theme.js";
import { between, limited, showing, whole, zoomed } from "./view/time.js";
import { atStep, atTime, beyondThePoint, captionOf, causesTrace, changed, firstWindow, homeOf, inWindow, near, opened, stepped, withOrder } from "./view/view.js";
import { spoken, whatHappened } from "./run/words.js";
/** @import { Figure, Run, RunJson } from "./run/run.js" */
/** @import { Lab } from "./controls/source.js" */
/** @import { View } from "./view/view.js" */
/** @import { Window } from "./view/time.js" */

/**
 * What the page contains.
 * @type {{title: string, about: string, figures: Figure[], runs: RunJson[], links: {name: string, url: string}[],
 *   lab: Lab | null}}
 */
const page = JSON.parse(byId("data").textContent ?? "");

/** @type {(Run | undefined)[]} Runs are read when they are first shown. */
const runs = page.runs.map(() => undefined);

/** @type {View} */
let view;
let isDrawn = true;
let place = 0;

/** Adds a change to the history of the browser, once those of the link are made. */
let remember = () => {};

/** @param {(view: View) => View} transition */
function change(transition) {
  view = transition(view);
  if (!isDrawn) return;
  isDrawn = false;
  requestAnimationFrame(draw);
}

const source = sourceOf(page.lab, page.runs[0].seed);
const lab =
  page.runs
    .map(({ command }) => command)
    .find(Boolean)
    ?.replace(/ run /, " lab ")
    .replace(/ --seed.*/, "") ?? "netsplit lab NAME";
const changes = new Changes(byId("changes"), source, showChanged);
const tasks = new Tasks(byId("task"), byId("solved"), changes, () => location.href.split("#")[0] + linked(), showTask);
const menu = createMenu(byId("menu"), change, changes, tasks, lab);
const stage = new Stage(byId("stage"), change, menu);
const comparison = new Comparison(byId("other"), stage, change, menu);
const drawLegend = createLegend(byId("legend"), change);
const drawCaption = createSteps(byId("steps"), change);
const drawSketch = createSketch(byId("sketch"), byId("names"), menu);
const drawOutcome = createOutcome(byId("outcome"));
const drawQueues = createQueues(byId("queues"));
const stationFigure = new StationFigure(byId("station"), change, changes);
const drawStory = createStory(byId("story"), (step, time) => glideTo(step, time));
const drawAccount = createAccount(byId("account"), (step, time) => glideTo(step, time));
const drawCause = createCause(byId("cause"), change);
const question = new Question(byId("question"), () => change((now) => changed(now, {})));
const player = new Player(byId("controls"), change);
const stops = page.runs.flatMap(({ stop }) => stop ?? []);
const drawSlider = stops.length ? createSlider(byId("slider"), stops, open, player) : null;
const drawSetup = source && createSetup(changes, source);
const drawOverview = createOverview(byId("overview"), (time) =>
  change((now) => {
    const width = now.window[1] - now.window[0];
    return changed(atTime(now, time), { window: limited([time - width / 2, time + width / 2], now.run.recording.end) });
  }),
);
const linked = () => linkTo(view, place, changes.versions.length > 1 ? changes.current : null);
changes.onDraw = () => {
  tasks.draw();
  panel.show(panel.open);
};
const panel = new Panel(
  byId("panel"),
  [
    {
      name: "Event",
      draw: (parent, now) =>
        drawMoment(parent, now, change, (message) => menu.message(view, message, innerWidth - 400, 200)),
    },
    { name: "Events", draw: (parent, now) => drawEvents(parent, now, change) },
    { name: "Results", draw: (parent, now) => drawResults(parent, now, change, page) },
    ...(drawSetup ? [{ name: "Change", draw: (/** @type {HTMLElement} */ parent) => drawSetup(parent, tasks.controls) }] : []),
  ],
  () => view && change((now) => changed(now, {})),
);

/**
 * Shows a changed run at the same moment.
 * @param {Run} run
 * @param {boolean} isNew
 */
function showChanged(run, isNew) {
  const { folded, hidden, layout, now, window } = view;
  const { end } = run.recording;
  const isSame = run.recording.nodes.length === view.run.recording.nodes.length;
  const fresh = opened(run, pageOf(), isSame ? view.shown.lanes : null);
  const names = run.kinds.all.map(({ name }) => name);
  const still = new Set(
    [...folded].map((which) => names.indexOf(view.run.kinds.all[which].name)).filter((which) => which >= 0),
  );
  const kept = changed(fresh, {
    folded: still,
    hidden: isSame ? hidden : fresh.hidden,
    layout,
    trace: null,
    window: showing(limited(window, end), now, end),
  });
  // The part that a point shows says little about a changed run.
  const isAtPoint = view.run.json.point && String(window) === String(firstWindow(view.run));
  const caption = captionOf(view);
  const at = byId("station").hidden ? timeOfAction(view.run, now) : stationFigure.clock.time;
  if (caption && run.captions.length) change(() => atStep(kept, captionInPlaceOf(run, caption, at).step));
  else change(() => (!run.json.sketch && (isNew || isAtPoint || run.json.point) ? fresh : atTime(kept, now)));
  remember();
  drawHeader();
}

/** Returns what a view needs to know of the page. */
function pageOf() {
  const zoom = view?.zoom ?? 1;
  const { clientWidth, clientHeight } = byId("stage");
  return { most: mostLanes(clientWidth / zoom, clientHeight / zoom), zoom, colours: readColours() };
}

/**
 * Shows a run of the page.
 * @param {number} next
 */
function open(next) {
  place = next;
  const run = (runs[next] ??= readRun(page.runs[next]));
  player.toggle(false);
  change(() => opened(run, pageOf()));
  changes.begin(run);
  drawHeader();
}

function drawHeader() {
  const { violation, json, recording, unit, anomalies } = view.run;
  const count = json.checks.length;
  const held = json.checks.filter(({ holds, judged }) => holds && judged).length;
  byId("title").textContent = byId("title").title = document.title = page.title;
  // All checks can hold although the outcome is that nothing was chosen.
  byId("verdict").className = violation ? "bad" : held < count || json.outcome?.length ? "neutral" : "";
  const verdict = violation
    ? `✕ Violated${violation.hasMoment ? ` at ${moment(violation.check.at, unit)}` : ""}`
    : count
      ? held < count
        ? `${held} of ${count} checks hold, ${count - held} inconclusive`
        : `✓ ${count === 1 ? "The check holds" : `All ${count} checks hold`}`
      : "";
  fill(
    byId("verdict"),
    // Beside an anomaly, a verdict that all is well would mislead.
    verdict && (violation || !anomalies.all.length) && button(element("b", {}, verdict), () => showTab(2), { title: "Show the results" }),
    ` seed ${json.seed}`,
  );
  byId("point").textContent = json.point?.text ?? "";
  byId("point").className = json.point?.slow ? "anomaly" : "";
  fill(
    byId("anomaly"),
    ...anomalies.all.slice(0, 1).map(({ name }) =>
      button(`Allowed anomaly: ${name}`, () => showTab(2), { class: "anomaly", title: "The model's guarantees allow this (Results)" }),
    ),
  );
  byId("verdict").title = violation?.check.name ?? `${page.about}, ${moment(recording.end, unit, unit.size)}`;
  const hasOther = page.runs.length > 1 || changes.versions.length > 1;
  fill(
    byId("runs"),
    ...(page.runs.length + page.links.length > 1 ? page.runs : []).map(({ name }, index) =>
      button(name, () => open(index), { "aria-pressed": String(index === place) }),
    ),
    ...page.links.map(({ name, url }) => element("a", { href: url }, name)),
    hasOther &&
      button("Compare", compare, {
        title: "Show two runs side by side (b)",
        "aria-pressed": String(view.beside !== null),
      }),
  );
}

/** Puts another run beside this one: the one before the reader's changes, or else the next one of the page. */
function compare() {
  if (view.layout === "sketch") togglePanel();
  change(view.beside ? (now) => changed(now, { beside: null, trace: null }) : besideOther);
  drawHeader();
}

/** @param {View} now */
function besideOther(now) {
  const { versions } = changes;
  const next = (place + 1) % page.runs.length;
  const earlier = versions.slice(0, -1).map(({ run }) => run);
  const before = earlier.find(({ json }) => json.seed === now.run.json.seed) ?? earlier.at(-1);
  /** @type {[string, string]} */
  const names = before ? ["Changed", "Before"] : [page.runs[place].name, page.runs[next].name];
  return comparison.open(now, before ?? (runs[next] ??= readRun(page.runs[next])), names);
}

/**
 * Opens a tab of the panel.
 * @param {number} tab
 */
function showTab(tab) {
  wantsPanel = true;
  change((now) => changed(now, { showsCause: false }));
  panel.show(tab);
}

/** Opens the controls for changing the run, or closes them: on a phone, they cover the diagram. */
function toggleSetup() {
  if (panel.open === 3 && !byId("panel").hidden && !view.showsCause) togglePanel();
  else showTab(3);
}

/** Shows the controls of a task that the reader has started. A short run begins again, so that a fault can come first. */
function showTask() {
  if (view.layout !== "sketch") return tasks.isStarted ? showTab(3) : togglePanel();
  if (tasks.isStarted) changes.undo(changes.versions.length);
  change((now) => atStep(now, tasks.isStarted ? 0 : now.step));
  requestAnimationFrame(() => byId("task").scrollIntoView({ block: tasks.isStarted ? "start" : "nearest" }));
}

/** Whether the reader wants the panel. Until they say so, it is beside the close-up and on wide pages. */
let wantsPanel = /** @type {boolean | null} */ (null);

/** On a plain page, the panel comes with the rest of the debugger. */
function togglePanel() {
  wantsPanel = byId("panel").hidden === true || view.showsCause;
  const layout = !view.run.captions.length ? view.layout : wantsPanel ? "closeup" : "sketch";
  change((now) => changed(now, { showsCause: false, layout, ...(layout === "sketch" && { beside: null }) }));
}

const details = button("Details", togglePanel, { title: "What happened, as text (i)" });
const undo = button("Undo", () => changes.undo(), { title: "Undo (u)" });
fill(
  byId("tools"),
  undo,
  source && button("Change", toggleSetup, { id: "change", title: "Change parameters, the seed and faults" }),
  details,
  button("A+", magnify, { title: "Larger text (a)", "aria-label": "A+: larger text" }),
  button(icon("full"), toggleFullScreen, { title: "Full screen (f)", "aria-label": "Full screen" }),
  button("?", () => byId("help").togglePopover(), { title: "Keyboard shortcuts (?)", "aria-label": "Keyboard shortcuts" }),
);

/** The magnifications for a lecture hall, one after the other. */
const SIZES = [1, 1.2, 1.45];

function magnify() {
  const zoom = SIZES[(SIZES.indexOf(view.zoom) + 1) % SIZES.length];
  document.documentElement.style.fontSize = `${16 * zoom}px`;
  change((now) => changed(now, { zoom }));
  resized();
}

function toggleFullScreen() {
  if (document.fullscreenElement) document.exitFullscreen();
  else document.documentElement.requestFullscreen();
}

let linking = 0;

/** Below this height, in pixels of normal type, the bars above the diagram give up their room. */
const LOW_PAGE = 620;

function draw() {
  isDrawn = true;
  const caption = captionOf(view);
  // A caption describes the nodes after all of its events.
  if (caption && caption.step !== view.step) view = atStep(view, caption.step);
  const width = innerWidth / view.zoom;
  const isExample = view.trace?.messages !== undefined && view.layout === "closeup" && !wantsPanel;
  const isPlain = caption !== null || isExample || (drawSlider !== null && !wantsPanel);
  const hasRoom = width >= 1700 || (width > 1000 && view.layout === "closeup" && !view.beside);
  byId("panel").hidden = isPlain || !(wantsPanel ?? hasRoom);
  byId("slider").hidden = !isPlain || !drawSlider;
  byId("setup").hidden = !isPlain || !tasks.isStarted;
  undo.hidden = !isPlain || changes.versions.length < 2;
  document.body.classList.toggle("plain", isPlain);
  document.body.classList.toggle("example", isExample);
  document.body.classList.toggle("low", width > 760 && innerHeight / view.zoom < LOW_PAGE);
  details.setAttribute("aria-pressed", String(!byId("panel").hidden && !view.showsCause));
  drawLegend(view);
  drawAccount(view);
  drawCause(view);
  drawStory(view);
  question.draw(view);
  // A question can be about nodes that the point leaves out.
  if (question.isWaiting && !view.isVeiled) view = beyondThePoint(view);
  const isVeiled = question.isWaiting || (isUntold(view) && !tasks.isStarted);
  view = view.isVeiled === isVeiled ? view : changed(view, { isVeiled });
  document.body.classList.toggle("veiled", view.isVeiled);
  document.body.classList.toggle("asking", isVeiled && hasOpenQuestion(view));
  drawCaption(view);
  drawOutcome(view);
  drawSlider?.(view, place);
  if (!byId("setup").hidden) drawSetup?.(byId("setup"), tasks.controls);
  drawSketch(view);
  drawQueues(view);
  const station = isPlain && fitsStation(tasks.controls) ? view.run.station : null;
  stationFigure.draw(view, station, tasks.controls);
  byId("stages").hidden = caption !== null || station !== null;
  if (!byId("stages").hidden) {
    stage.draw(view);
    comparison.draw(view);
    if (!isPlain) drawOverview(view, stage.times());
    player.draw(view);
    panel.draw(view);
  }
  clearTimeout(linking);
  linking = setTimeout(() => history.replaceState(history.state, "", linked() + tasks.parts()), 400);
  const said = caption ? (document.querySelector(".caption > span")?.textContent ?? caption.text) : spoken(view.run, whatHappened(view.run, view.step));
  if (!player.isPlaying && byId("now").textContent !== said) byId("now").textContent = said;
}

/**
 * Moves the cursor and the window to a caption.
 * @param {number} step
 * @param {number} time
 */
function glideTo(step, time) {
  player.toggle(false);
  const { window: from, run } = view;
  const width = Math.min(from[1] - from[0], run.recording.end / 4);
  const isQuestion = (run.json.moments ?? []).some(({ at }) => at === time);

  /** @type {Window} */
  const to = isQuestion ? near(run, time) : limited([time - width * 0.6, time + width * 0.4], run.recording.end);

  const begun = performance.now();
  change((now) => ({ ...atStep(now, step), now: time, window: from }));
  const move = (/** @type {number} */ now) => {
    const share = matchMedia("(prefers-reduced-motion: reduce)").matches
      ? 1
      : Math.min(1, Math.max(0, now - begun) / 450);
    change((it) => changed(it, { window: share < 1 ? between(from, to, share * share * (3 - 2 * share)) : to }));
    if (share < 1) requestAnimationFrame(move);
  };
  move(begun);
}

/** Opens the menu of the messages that the last step, or any step of its caption, has handled or sent. */
function chooseMessage() {
  const { recording, messages } = view.run;
  const from = captionOf(view) ? (view.run.captions.findLast(({ step }) => step < view.step)?.step ?? -1) + 1 : view.step;
  const found = messages.ofRow.subarray(recording.first[from], recording.first[view.step + 1]).filter((it) => it >= 0);
  if (!found.length) return;
  const { left, top, width, height } = byId(captionOf(view) ? "names" : "stage").getBoundingClientRect();
  menu.messages(view, [...new Set(found)], left + width / 3, top + height / 3);
}

/** Shows only what led to the violation, or everything. */
function toggleTrace() {
  change((now) => {
    const causes = causesTrace(now.run);
    return now.trace || !causes
      ? changed(now, { trace: null, message: -1 })
      : changed(now, { trace: causes, window: homeOf(now.run) });
  });
}

/** @param {number} factor */
const zoom = (factor) => change((now) => inWindow(now, zoomed(now.window, factor, now.now, now.run.recording.end)));

function play() {
  if (!byId("station").hidden) stationFigure.clock.toggle();
  else if (captionOf(view)) change((now) => stepped(now, 1));
  else player.toggle();
}

const keys = [
  { keys: ["ArrowRight", "ArrowDown", "j"], does: "next event", act: () => change((now) => stepped(now, 1)) },
  { keys: ["ArrowLeft", "ArrowUp", "k"], does: "previous event", act: () => change((now) => stepped(now, -1)) },
  { keys: [" "], does: "play", act: play },
  {
    keys: ["v"],
    does: "violation",
    act: () => change((now) => atStep(now, now.run.violation?.step ?? now.run.recording.steps - 1)),
  },
  { keys: ["w"], does: "only what led to it", act: toggleTrace },
  {
    keys: ["c"],
    does: "timeline or close-up",
    act: () => change((now) => changed(now, { layout: now.layout === "closeup" ? "timeline" : "closeup" })),
  },
  { keys: ["h"], does: "what happened before or after", act: () => change(withOrder) },
  { keys: ["b"], does: "compare two runs", act: compare },
  { keys: ["Enter"], does: "show the answer, or change a message", act: () => question.reveal() || chooseMessage() },
  { keys: ["/"], does: "find", act: () => byId("find").focus() },
  { keys: ["n"], does: "next match", act: () => change((now) => nextHit(now, 1)) },
  { keys: ["N"], does: "previous match", act: () => change((now) => nextHit(now, -1)) },
  { keys: ["+", "="], does: "zoom in", act: () => zoom(0.6) },
  { keys: ["-"], does: "zoom out", act: () => zoom(1 / 0.6) },
  {
    keys: ["0"],
    does: "the whole run",
    act: () => change((now) => changed(now, { window: whole(now.run.recording.end) })),
  },
  { keys: ["Home"], does: "beginning", act: () => change((now) => atStep(now, now.shown.steps[0] ?? 0)) },
  {
    keys: ["End"],
    does: "end",
    act: () => change((now) => atStep(now, now.shown.steps[now.shown.steps.length - 1] ?? 0)),
  },
  { keys: [","], does: "slower", act: () => player.faster(-1) },
  { keys: ["."], does: "faster", act: () => player.faster(1) },
  { keys: ["i"], does: "details", act: togglePanel },
  { keys: ["u", "z"], does: "undo a change", act: () => changes.undo() },
  { keys: ["a"], does: "larger text", act: magnify },
  { keys: ["f"], does: "full screen", act: toggleFullScreen },
  { keys: ["?"], does: "this help", act: () => byId("help").togglePopover() },
  { keys: ["Escape"], does: "show everything", act: () => change((now) => changed(now, { trace: null, message: -1 })) },
];
listenToKeys(keys);
fill(byId("help"), ...keys.map((key) => element("div", {}, element("kbd", {}, nameOfKey(key.keys[0])), key.does)));

function resized() {
  // On a phone, an open menu takes room from the diagram, which must keep the lane that the menu is about.
  const hasMenu = byId("menu").matches(":popover-open");
  change((now) => changed(now, { ...pageOf(), ...(hasMenu && { most: now.most }) }));
}

const link = readLink(location.hash);
const { hash } = location;
open(link.place < page.runs.length ? link.place : 0);
tasks.open(link);
const repeated = source && (link.text || link.settings.length) ? changes.repeat(link.settings, link.text ?? "") : null;
Promise.resolve(repeated).then(() => {
  change((now) => atLink(now, hash));
  remember = followHistory(changes);
});
followFrame();
const sizes = new ResizeObserver(resized);
for (const id of ["stage", "sketch", "station"]) sizes.observe(byId(id));
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", resized);
