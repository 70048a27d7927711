// The data of a sweep's page, which `src/command/commands/sweep/page` writes. Times are nanoseconds.

import { byId } from "../view/dom.js";

/**
 * A value with its example.
 * @typedef {object} SweepPoint
 * @property {number} run an index into `runs`
 * @property {string} label the value
 * @property {string} text the example
 * @property {number | null} client the node, if the example is an operation
 * @property {number} from
 * @property {number} to
 * @property {{messages: number[], nodes: number[]} | null} operation its own messages, and the nodes that its reason names
 * @property {boolean} hasMoment whether its excerpt shows the value, and not only the start of a run
 * @property {number | null} missed the point of the write that a stale read has missed
 * @property {boolean} isAnomaly
 */

/**
 * A point in a figure. Its left, top, right and bottom edge are fractions of the figure.
 * @typedef {{point: number, series: number, edges: number[]}} Spot
 */

/** @typedef {{text: string, withBand?: string, point?: number}} Cell */

/**
 * The failures of a setting. A run is either embedded or has a page of its own.
 * @typedef {object} Failures
 * @property {string} setting
 * @property {{name: string, how: string, replay: string | null}[]} checks
 * @property {{name: string, packed?: string, url?: string}[]} runs
 */

/**
 * @typedef {object} Sweep
 * @property {string} title
 * @property {string} about
 * @property {boolean} hasPassed
 * @property {Failures[]} failures
 * @property {{name: string, svg: string, spots: Spot[]}[]} figures
 * @property {{name: string, isKey?: boolean, meaning?: string, cells: (Cell | null)[]}[]} table its columns; those that no figure shows have a meaning
 * @property {string[]} tableNotes
 * @property {string | null} method
 * @property {string[]} notes
 * @property {SweepPoint[]} points
 * @property {{setting: string, replay: string}[]} runs
 * @property {boolean} wasCutShort
 * @property {{since: number, points: number[], packed: string}[]} excerpts
 */

/** @type {Sweep} */
export const sweep = JSON.parse(byId("data").textContent ?? "");

/** The excerpt of each point that has one. */
export const excerpts = new Map(sweep.excerpts.flatMap((excerpt) => excerpt.points.map((point) => [point, excerpt])));

export const WHY_NO_EXCERPT = sweep.wasCutShort
  ? "the sweep was stopped before it had recorded all"
  : "the size of this page and the number of repeated runs are limited";

/**
 * Returns the setting and the value of a point.
 * @param {number} point
 */
export function titleOfPoint(point) {
  const { run, label } = sweep.points[point];
  return [sweep.runs[run].setting, label].filter(Boolean).join(" · ");
}

/**
 * Decodes Base64, and decompresses it.
 * @param {string} packed
 */
export function unpacked(packed) {
  const bytes = Uint8Array.from(atob(packed), (character) => character.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"))).text();
}
