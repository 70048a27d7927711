// The line beside the buttons, which says what the simulator does or has done.

import { byId } from "./dom.js";
/** @import { Ending, Report } from "./worker.js" */

const CRASHES = {
  memory: "The run needs more memory than the playground has. Lower the duration or the number of nodes, or install netsplit.",
  panic: "The simulator has panicked, and a browser cannot go on after that. The installed command can.",
};

/** @type {HTMLProgressElement} */
const progress = byId("progress");

/**
 * @param {string} text
 * @param {boolean} isBad
 */
export function say(text, isBad = false) {
  byId("status").textContent = text;
  byId("status").classList.toggle("bad", isBad);
}

/** @param {boolean} isRunning */
export function showRunning(isRunning) {
  progress.hidden = !isRunning;
  progress.removeAttribute("value");

  // A disabled button would drop the focus.
  if (document.activeElement === byId("stop")) byId("run").focus();
  byId("stop").toggleAttribute("disabled", !isRunning);
  // Screen readers would read each count.
  byId("status").ariaBusy = String(isRunning);
}

/**
 * Moves the bar, and returns the progress in words.
 * @param {Report} report
 */
export function showProgress({ finished, all }) {
  if (finished === 0) return "Running…";
  if (all === 0) return `${finished} runs…`;

  progress.value = finished / all;
  return finished < all ? `${finished} of ${all} runs…` : "Writing the results…";
}

/**
 * @param {Ending} ending
 * @param {number} seconds
 */
export function sayEnding({ status, crash }, seconds) {
  if (crash) return say(CRASHES[crash], true);
  if (status === 0) return say(`Done in ${seconds.toFixed(1)} s.`);
  say(`The command has ended with status ${status}; the terminal says why.`, true);
}
