// Changes to a case: the lines of text from which a run follows. `src/core/run/case/text.rs` reads them.

import { exact, nanoseconds } from "../run/format.js";

/**
 * Adds an edit of a message. An earlier edit of the same message is replaced.
 * @param {string} text the case
 * @param {string} word `drop`, `delay` or `duplicate`
 * @param {string} address such as `n3>n1#4`
 * @param {string} kind
 * @param {number} [delay] in nanoseconds
 */
export function withEdit(text, word, address, kind, delay) {
  const lines = linesOf(text).filter((line) => !isEditOf(line, address));
  return [...lines, `${word} ${address} (${kind})${delay === undefined ? "" : ` ${exact(delay)}`}`].join("\n");
}

/**
 * @param {string} line
 * @param {string} address
 */
function isEditOf(line, address) {
  const [word, at] = line.split(" ");
  return ["drop", "delay", "duplicate"].includes(word) && at === address;
}

/**
 * Adds a fault.
 * @param {string} text the case
 * @param {string} fault such as `crash n2`
 * @param {number} at in nanoseconds
 */
export function withFault(text, fault, at) {
  return [...linesOf(text), `${fault} at ${exact(at)}`].join("\n");
}

/**
 * Repairs all faults of a kind that have begun and are not over at a time. A restart ends crashes and kills alike.
 * @param {string} text the case
 * @param {string} fault such as `crash n2`
 * @param {number} at in nanoseconds
 */
export function withRepair(text, fault, at) {
  const kindOf = (/** @type {string} */ it) => it.replace(/^(?:kill|terminate) (\S+).*/, "crash $1");
  const repaired = (/** @type {string} */ line) => {
    const [other] = faultsInForce(line, at);
    return other && kindOf(other) === kindOf(fault) ? line.replace(/( until \S+)?$/, ` until ${exact(at)}`) : line;
  };
  return linesOf(text).map(repaired).join("\n");
}

/**
 * Takes the line of a fault apart. Times are in nanoseconds.
 * @param {string} line such as `crash n2 at 1.2s until 1.5s`
 */
export function timedFault(line) {
  const [, fault, begin, end] = /^(.*) at (\S+)(?: until (\S+))?$/.exec(line) ?? [];
  return fault ? { fault, begin: nanoseconds(begin), end: end ? nanoseconds(end) : Infinity } : null;
}

/**
 * Returns the faults that have begun and are not over at a time, such as `crash n2`.
 * @param {string} text the case
 * @param {number} at in nanoseconds
 */
export function faultsInForce(text, at) {
  return linesOf(text)
    .map(timedFault)
    .flatMap((it) => (it && it.begin <= at && at < it.end ? [it.fault] : []));
}

/**
 * Returns the nodes on both sides of a fault of links, or else one side with its node.
 * @param {string} fault such as `partition {n0} | {n1 n2}`
 */
export const sidesIn = (fault) => fault.split(/[|>]/).map((side) => [...side.matchAll(/\bn(\d+)/g)].map(([, node]) => Number(node)));

/**
 * Leaves out the ends of faults.
 * @param {string} text a case, or a line of it
 */
export const withoutEnd = (text) => text.replace(/ until \S+$/gm, "");

/**
 * Returns whether a line is a manual request or an early timer. These take no time.
 * @param {string} line
 */
export const isManual = (line) => /^(request|fire) /.test(line);

/** @param {string} text */
export function linesOf(text) {
  return text.split("\n").filter((line) => line.trim());
}

/**
 * Returns the lines that one case has and another has not.
 * @param {string} text
 * @param {string} other
 */
export function addedLines(text, other) {
  const old = new Set(linesOf(other));
  return linesOf(text).filter((line) => !old.has(line));
}

/**
 * Makes the changes between two cases in another one.
 * @param {string} text the changed case
 * @param {string} before
 * @param {string} now the other case
 */
export function rebased(text, before, now) {
  const removed = new Set(addedLines(before, text));
  return [...linesOf(now).filter((line) => !removed.has(line)), ...addedLines(text, before)].join("\n");
}
