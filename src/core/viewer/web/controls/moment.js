// The panel about the last step: what happened, what it changed, what is under way, and what led to it.

import { pathTo } from "../run/causes.js";
import { plain, withoutCommon } from "../run/debug.js";
import { button, element, fill } from "../view/dom.js";
import { moment } from "../run/format.js";
import { HIDDEN } from "../view/filter.js";
import { inFlight } from "../run/messages.js";
import { logsAt } from "./logs.js";
import { ROW, upTo } from "../run/recording.js";
import { changesAt } from "../run/states.js";
import { inWords } from "../view/sentence.js";
import { atStep, changed, withOrder } from "../view/view.js";
import { effectsOf, inShort, messageLabel, whatHappened, whyLost } from "../run/words.js";
/** @import { Change } from "./legend.js" */
/** @import { View } from "../view/view.js" */

/** The most lines of each list. */
const MOST_LINES = 8;

/**
 * @param {HTMLElement} parent
 * @param {View} view
 * @param {Change} change
 * @param {(message: number) => void} choose
 */
export function drawMoment(parent, view, change, choose) {
  const { run, step, shown } = view;
  const { recording, unit } = run;
  const { time, first } = recording;
  const place = upTo(shown.steps, step);
  const effects = effectsOf(run, step);
  const when = moment(time[first[step]], unit);
  const number = run.json.cause?.hasNumbers ? `, #${upTo(run.json.cause.numbered, first[step])} of the run` : "";
  fill(
    parent,
    element(
      "section",
      { class: "what" },
      element("h3", {}, `Event ${place} of ${shown.steps.length}, ${when}${number}`),
      element("p", {}, ...inWords(run, whatHappened(run, step))),
      effects.length > 0 && element("ul", {}, ...effects.map((effect) => element("li", {}, ...inWords(run, effect)))),
    ),
    logsAt(view),
    differencesAt(view),
    pathSection(view, change),
    element(
      "section",
      {},
      button("What happened before or after", () => change(withOrder), {
        class: "order",
        title: "Faint events are concurrent with this event (h)",
      }),
    ),
    flightSection(view, choose),
  );
}

/** @param {View} view */
function differencesAt({ run, step }) {
  const { recording, states } = run;
  const { first, node, nodes } = recording;
  const lines = changesAt(run, step).map(({ name, was, now }) => ({ path: name, ...withoutCommon(plain(was), plain(now)) }));
  const hasStates = states.fields.some((fields) => fields.length > 0);
  if (!hasStates) return element("p", {}, "States were not recorded. Rerun this seed alone to see them.");
  if (!lines.length) return null;
  const rest = lines.length - MOST_LINES;
  return element(
    "section",
    { class: "changes" },
    element("h3", {}, `Changed in ${nodes[node[first[step]]].name}`),
    ...lines
      .slice(0, MOST_LINES)
      .map(({ path, was, now }) =>
        element("div", {}, element("span", {}, path), was && element("s", {}, was), now && element("b", {}, now)),
      ),
    rest > 0 && element("div", {}, `and ${rest} more`),
  );
}

/**
 * @param {View} view
 * @param {Change} change
 */
function pathSection({ run, step, trace }, change) {
  const path = pathTo(run, step);
  const { time, first, kind, node, nodes, of } = run.recording;
  const isShown = trace?.steps.size === path.length && trace.steps.has(step);
  if (path.length < 2) return null;
  // Nodes that start together share a step. Its effect tells which of them is meant.
  const actor = (/** @type {number} */ cause, /** @type {number} */ effect) =>
    nodes[node[kind[first[cause]] === ROW.started ? of[first[effect]] : first[cause]]].name;
  const only = () =>
    change((view) =>
      changed(
        view,
        isShown ? { trace: null } : { trace: { steps: new Set(path), isAlone: true, title: "what led to one event" } },
      ),
    );
  return element(
    "section",
    { class: "path" },
    element("h3", {}, "What led to it", button("Only this", only, { "aria-pressed": isShown ? "true" : "false" })),
    ...path
      .slice(1, 1 + MOST_LINES)
      .map((at, place) =>
        button(
          element(
            "span",
            {},
            element("i", {}, moment(time[first[at]], run.unit).split("\u00a0")[0]),
            `${actor(at, path[place])}: ${inShort(run, at)}`,
          ),
          () => change((view) => atStep(view, at)),
        ),
      ),
  );
}

/**
 * @param {View} view
 * @param {(message: number) => void} choose
 */
function flightSection({ run, now, step, shown }, choose) {
  const { messages, recording } = run;
  const [low, high] = inFlight(messages, now, now);
  const found = [];
  const last = recording.first[step + 1];
  for (let message = low; message < high; message++) {
    const isUnderWay = messages.row[message] < last && (messages.end[message] < 0 || messages.end[message] >= last);
    if (isUnderWay && shown.messages[message] !== HIDDEN) found.push(message);
  }
  const name = (/** @type {number} */ node) => recording.nodes[node].name;
  const rest = found.length - MOST_LINES;
  return element(
    "section",
    { class: "flight" },
    element("h3", {}, "In flight"),
    ...found
      .slice(0, MOST_LINES)
      .map((message) =>
        button(
          element(
            "span",
            {},
            element(
              "span",
              { style: `color:var(--${colourOf(run.hues.ofMessage[message])})` },
              messageLabel(run, message),
            ),
            element("i", {}, `${name(messages.from[message])} → ${name(messages.to[message])}`),
          ),
          () => choose(message),
          { title: messages.isLost[message] ? `It will be lost: ${whyLost(run, message)}` : undefined },
        ),
      ),
    rest > 0 && element("p", {}, `and ${rest} more`),
    !found.length && element("p", {}, "Nothing"),
  );
}

/**
 * Returns the name of a colour in the styles.
 * @param {number} hue
 */
function colourOf(hue) {
  return hue ? `hue-${hue}` : "ink";
}
