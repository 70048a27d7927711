// The part of a node's menu that acts on its process: faults, requests and timers.

import { faultsInForce, withFault, withRepair } from "./case.js";
import { element } from "../view/dom.js";
import { capitalized, counted, duration } from "../run/format.js";
import { ROW, stepAt } from "../run/recording.js";
import { timerInWords } from "../run/words.js";
/** @import { Run } from "../run/run.js" */
/** @import { Offers } from "./source.js" */

/**
 * A node at a moment, with its open menu.
 * @typedef {object} Target
 * @property {Run} run
 * @property {number} node
 * @property {number} at in nanoseconds
 * @property {boolean} isPlain whether the menu has only the main actions
 * @property {(label: string, text: string, title?: string) => HTMLButtonElement} edit creates a button that runs a changed case
 * @property {(choice: HTMLElement) => void} turnTo shows a choice in place of the menu's buttons
 */

/** A busy server can have hundreds of timers. */
const MAX_TIMERS = 5;

/**
 * Returns a round time between the cursor and the next event. A fault precedes the events of its instant, so at the time of an event
 * it would change what the reader has seen. Actions from the same cursor follow each other.
 * @param {Run} run
 * @param {number} now
 * @returns {number}
 */
export function timeOfAction(run, now) {
  const { time, first, kind } = run.recording;
  const step = stepAt(run.recording, now);
  const last = time[first[step]];
  const next = time[first[step + 1]] ?? Infinity;

  for (let grain = run.unit.grain; grain >= 1; grain /= 10) {
    const at = Math.max(Math.round(now / grain), Math.floor(last / grain) + 1) * grain;
    if (at < next) return at;
    if (at === next && kind[first[step + 1]] === ROW.fault) return timeOfAction(run, at);
  }
  return next;
}

/**
 * Returns the buttons that stop the process of a node, or let it go on.
 * @param {Target} target
 */
export function processItems({ run, node, at, edit, isPlain }) {
  const inForce = faultsInForce(run.json.case, at);
  const has = (/** @type {string} */ word) => inForce.includes(`${word} n${node}`);
  const begin = (/** @type {string} */ word) => withFault(run.json.case, `${word} n${node}`, at);
  const end = (/** @type {string} */ word) => withRepair(run.json.case, `${word} n${node}`, at);

  if (has("crash") || has("kill")) return [edit("Restart it", end("crash"))];
  return [
    edit("Crash it", begin("crash")),
    !isPlain && edit("Kill it", begin("kill"), "Ends only the process. A crash cuts the power, and can lose unsynced writes."),
    has("pause") ? edit("Resume it", end("pause")) : edit("Pause it", begin("pause")),
  ];
}

/**
 * Returns the buttons for the requests and timers of a node, or says why there are none.
 * @param {Target} target
 * @param {Offers} offers
 */
export function offerItems({ run, node, at, edit, isPlain }, { canAct, requests, timers }) {
  if (!canAct) return [!isPlain && element("span", {}, "No requests or timers while it is down, paused or busy.")];

  const add = (/** @type {string} */ word, /** @type {string} */ name) =>
    withFault(run.json.case, `${word} n${node} (${name})`, at);
  const fire = (/** @type {Offers["timers"][0]} */ { name, due }) =>
    edit(`Fire ${timerInWords(run.recording, name)}, ${duration(due - at)} early`, add("fire", name));
  const later = timers.filter(({ due }) => due > at && !isPlain);
  const isMute = !isPlain && run.recording.nodes[node].client && !requests.length;
  return [
    ...requests.map((name) => edit(capitalized(name), add("request", name))),
    ...later.slice(0, MAX_TIMERS).map(fire),
    later.length > MAX_TIMERS && element("span", {}, `Not shown: ${counted(later.length - MAX_TIMERS, "later timer")}.`),
    isMute && element("span", {}, "This client cannot send a request for you."),
  ];
}
