// Where steps are in the close-up, from top to bottom. Time is not to scale: long waits take little more room than short ones.

import { lowerBound } from "../view/filter.js";
import { ROW } from "../run/recording.js";

/** @import { Run } from "../run/run.js" */
/** @import { Shown } from "../view/filter.js" */

/**
 * @typedef {object} Rows
 * @property {Int32Array} steps
 * @property {Float64Array} y of each of the steps, from the first one's
 * @property {number} height
 */

/** The smallest distance between two steps, and between two timers of a node, which have labels. */
const LEAST = 10.5;

const LEAST_LABELS = 17;

/**
 * When and where steps happen, in order.
 * @typedef {{count: number, time: Float64Array, lane: Int32Array}} Instants
 */

/** @type {WeakMap<Int32Array, {room: number, beside?: Int32Array, rows: Rows}>} */
const kept = new WeakMap();

/**
 * Arranges the steps that are shown. They are pushed together until they fit into `room`, if that is possible. Two runs
 * beside each other have what happens in both at the same height.
 * @param {Run} run
 * @param {Shown} shown
 * @param {number} room
 * @param {{run: Run, shown: Shown} | null} beside
 * @returns {Rows}
 */
export function rowsFor(run, { steps }, room, beside) {
  const old = kept.get(steps);
  if (old?.room === room && old.beside === beside?.shown.steps) return old.rows;
  const own = instantsOf(run, steps);
  const { all, places } = merged(own, beside ? instantsOf(beside.run, beside.shown.steps) : null);
  const heights = heightsOf(all, room);
  const rows = { steps, y: Float64Array.from(places, (place) => heights[place]), height: heights[all.count - 1] ?? 0 };
  kept.set(steps, { room, beside: beside?.shown.steps, rows });
  return rows;
}

/**
 * @param {Run} run
 * @param {Int32Array} steps
 * @returns {Instants}
 */
function instantsOf({ recording }, steps) {
  const { first, time, kind, node } = recording;
  const count = steps.length;
  const instants = { count, time: new Float64Array(count), lane: new Int32Array(count) };
  for (let at = 0; at < count; at++) {
    const row = first[steps[at]];
    instants.time[at] = time[row];
    // Timers have names, which take room. They are told apart by an odd number.
    instants.lane[at] = 2 * node[row] + (kind[row] === ROW.fired ? 1 : 0);
  }
  return instants;
}

/**
 * Merges the instants of two runs. Returns where those of the first are in the result.
 * @param {Instants} own
 * @param {Instants | null} other
 */
function merged(own, other) {
  const places = new Int32Array(own.count);
  const most = own.count + (other?.count ?? 0);
  if (!other) return { all: own, places: places.map((_, at) => at) };
  const all = { count: 0, time: new Float64Array(most), lane: new Int32Array(most) };
  for (let a = 0, b = 0; a < own.count || b < other.count; all.count++) {
    const order =
      a >= own.count ? 1 : b >= other.count ? -1 : own.time[a] - other.time[b] || own.lane[a] - other.lane[b];
    const [from, at] = order <= 0 ? [own, a] : [other, b];
    all.time[all.count] = from.time[at];
    all.lane[all.count] = from.lane[at];
    if (order <= 0) places[a++] = all.count;
    if (order >= 0) b++;
  }
  return { all, places };
}

/**
 * Returns the height of each instant.
 * @param {Instants} instants
 * @param {number} room
 */
function heightsOf({ count, time, lane }, room) {
  const gaps = new Float64Array(count);
  const least = new Float64Array(count);
  const usual = usualWait(time.subarray(0, count));
  let total = 0;
  let smallest = 0;
  for (let at = 1; at < count; at++) {
    const wait = time[at] - time[at - 1];
    const areNamed = lane[at] % 2 === 1 && lane[at] === lane[at - 1];
    gaps[at] = wait === 0 ? 21 : 16 + Math.min(22, 6 * Math.log2(1 + wait / usual));
    least[at] = areNamed ? LEAST_LABELS : Math.min(gaps[at], LEAST);
    total += gaps[at];
    smallest += least[at];
  }
  const fits = total > room && smallest <= room;
  const scale = total > room ? (fits ? (room - smallest) / (total - smallest) : 1) : Math.min(1.7, room / (total || 1));
  const heights = new Float64Array(count);
  for (let at = 1; at < count; at++) {
    heights[at] = heights[at - 1] + (fits ? least[at] + (gaps[at] - least[at]) * scale : gaps[at] * scale);
  }
  return heights;
}

/**
 * Returns the median time between the first instants.
 * @param {Float64Array} time
 */
function usualWait(time) {
  const waits = time
    .slice(0, 2000)
    .map((at, place, all) => at - (all[place - 1] ?? at))
    .subarray(1)
    .sort();
  return Math.max(1, waits[waits.length >> 1] ?? 1);
}

/**
 * Returns where a row is. Rows of steps that are not shown are between those that are, by their time.
 * @param {{first: Int32Array, time: Float64Array, step: Int32Array}} recording
 * @param {Rows} rows
 * @param {number} row
 */
export function placeOf({ first, time, step }, { steps, y }, row) {
  const after = lowerBound(steps, (other) => other >= step[row]);
  if (after < steps.length && steps[after] === step[row]) return y[after];
  if (after === 0) return -30;
  if (after === steps.length) return (y[after - 1] ?? 0) + 30;
  const begin = time[first[steps[after - 1]]];
  const end = time[first[steps[after]]];
  return y[after - 1] + ((y[after] - y[after - 1]) * (time[row] - begin)) / (end - begin || 1);
}
