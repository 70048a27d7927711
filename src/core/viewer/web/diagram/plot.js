// Where things are in the timeline: times from left to right, lanes from top to bottom.

/** @import { Gauge } from "../run/gauges.js" */
/** @import { Pen } from "../view/pen.js" */
/** @import { View } from "../view/view.js" */

/** @typedef {{y: number, height: number}} Lane `y` is its middle */

/**
 * @typedef {object} Plot
 * @property {Pen} pen
 * @property {View} view
 * @property {number} left the first pixel of the window of time
 * @property {number} right
 * @property {number} strip the top of the bars of faults
 * @property {number} stripRows
 * @property {number} chart the top of the chart of operations
 * @property {number} chartHeight 0 if there is no chart
 * @property {{gauge: Gauge, y: number, height: number}[]} gauges
 * @property {number} top of the lanes
 * @property {number} bottom
 * @property {(Lane | undefined)[]} lanes by node
 * @property {number} bar half of the height of bars in lanes
 * @property {(time: number) => number} x
 * @property {(x: number) => number} time
 */

export const AXIS = 30;

export const STRIP = 21;

/** Up to this many faults have bars of their own above the lanes. With more, they are only in the lanes. */
export const CALM = 8;

/** The min width of the names beside the lanes. On narrow pages the names are above the lanes. */
export const NAMES = 236;

/** The height of the row of a gauge. */
const GAUGE = 46;

/** The height of the bars of availability. */
export const SHARE = 11;

/** Up to this height, a diagram has no room for more than lanes and availability. */
const LOW = 330;

/** Below this width, the page has one column. */
export const NARROW = 700;

/**
 * Returns how many lanes fit. On narrow pages, they need room for the names above them.
 * @param {number} width of the diagram
 * @param {number} height
 */
export function mostLanes(width, height) {
  if (width < NARROW) return Math.max(4, Math.floor(Math.min((height - 120) / 46, (width - 70) / 44)));
  return Math.max(4, Math.floor(height > LOW ? (height - 120) / 24 : (height - 80) / 17));
}

/**
 * @param {Pen} pen
 * @param {View} view
 * @returns {Plot}
 */
export function plotOf(pen, view) {
  const { run, shown, window } = view;
  const { bands, operations, recording } = run;
  const [from, to] = window;
  const { width, height } = pen;
  const isNarrow = width < NARROW;
  const left = isNarrow ? 12 : namesWidth(pen, view) + 36;
  const right = width - (isNarrow ? 12 : 24);
  const stripRows = bands.length > CALM ? 0 : Math.min(height < 420 ? 1 : 3, rowsOf(view).rows);
  const chart = AXIS + stripRows * STRIP + (stripRows ? 4 : 0);
  const isLow = height <= LOW;
  const chartHeight = !operations.count || run.json.excerpt ? 0 : isLow ? SHARE + 4 : Math.max(52, Math.min(96, height * 0.13));
  const above = chart + chartHeight + (chartHeight ? (isLow ? 6 : 14) : 4);
  const gauges = run.gauges.slice(0, isLow || isNarrow ? 0 : height > 560 ? 2 : 1);
  const top = above + gauges.length * GAUGE;
  const bottom = height - 6;
  const hasClients = shown.lanes.some((node) => recording.nodes[node].client);
  const gap = hasClients && shown.lanes.length > 5 && height > 500 ? 12 : 0;
  const each = (bottom - top - gap) / Math.max(1, shown.lanes.length);
  /** @type {(Lane | undefined)[]} */
  const lanes = recording.nodes.map(() => undefined);
  shown.lanes.forEach((node, place) => {
    const below = isNarrow ? 0.66 : 0.5;
    lanes[node] = { y: top + each * (place + below) + (recording.nodes[node].client ? gap : 0), height: each };
  });
  const scale = (right - left) / (to - from);
  return {
    pen,
    view,
    left,
    right,
    strip: AXIS,
    stripRows,
    chart,
    chartHeight,
    gauges: gauges.map((gauge, place) => ({ gauge, y: above + place * GAUGE, height: GAUGE })),
    top,
    bottom,
    lanes,
    bar: Math.min(12, each * (isNarrow ? 0.17 : 0.2)),
    x: (time) => left + (time - from) * scale,
    time: (x) => from + (x - left) / scale,
  };
}

/**
 * Returns the width of the heads. Routine statuses have no bar to be read in, so they get up to a third of the page.
 * @param {Pen} pen
 * @param {View} view
 */
function namesWidth(pen, view) {
  const needed = [view, view.beside ?? view].flatMap(({ run, shown }) => {
    const { statuses, spans, longest } = run.states;
    return shown.lanes
      .filter((node) => statuses[node].length > spans[node].length)
      .map((node) => pen.measure(run.recording.nodes[node].name, 16, 650) + pen.measure(longest[node], 13) + 30);
  });
  return Math.round(Math.max(NAMES, Math.min(pen.width / 3, Math.max(...needed))));
}

/**
 * Arranges faults in rows in which they do not overlap.
 * @param {View} view
 */
export function rowsOf({ run }) {
  /** @type {number[]} */
  const ends = [];
  const places = run.bands.map(({ begin, end }) => {
    const free = ends.findIndex((until) => until <= begin);
    const row = free < 0 ? ends.length : free;
    ends[row] = end;
    return row;
  });
  return { rows: ends.length, places };
}
