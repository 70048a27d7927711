// What is above the lanes: faults, and the availability and latency of client operations.

import { latencies, served } from "../run/format.js";
import { OUTCOME } from "../run/operations.js";
import { CALM, NAMES, SHARE, STRIP, rowsOf } from "./plot.js";
import { upTo } from "../run/recording.js";
import { intervalLabels } from "../run/words.js";
/** @import { Plot } from "./plot.js" */

/** How far the label of a fault may reach beyond its bar. */
const OVERHANG = 140;

/**
 * Draws faults as bars above the lanes, and shades the chart and the lanes that they concern.
 * @param {Plot} plot
 */
export function drawFaults(plot) {
  drawPartitions(plot);
  const { pen, view, x, left, right, strip, stripRows, chart, chartHeight, lanes, bar } = plot;
  const { run, colours } = view;
  const { places } = rowsOf(view);
  const isCalm = run.bands.length <= CALM;
  run.bands.forEach((interval, index) => {
    const from = Math.max(left, x(interval.begin));
    const to = Math.min(right, Math.max(x(interval.end), x(interval.begin) + 2));
    if (to <= left || from >= right) return;
    for (const node of ["slow", "clock", "disk"].includes(interval.kind) ? interval.nodes : []) {
      const lane = lanes[node];
      if (lane) pen.line([from, lane.y + bar + 3, to, lane.y + bar + 3], colours.fault, 1.5, [1, 3]);
    }
    if (!isCalm || places[index] >= stripRows) return;
    const y = strip + places[index] * STRIP;
    // A label may reach beyond a short bar, up to the next one.
    const next = run.bands.find((_, other) => other > index && places[other] === places[index]);
    const room = Math.min(next ? x(next.begin) : right, right, to + OVERHANG) - from - 8;
    const label = pen.fitting(intervalLabels(run, interval), room, 13, 600);
    pen.box(from, y, to - from, chart + chartHeight - y, colours["fault-wash"]);
    pen.box(from, y, to - from, 2.5, colours.fault);
    if (label) pen.text(label, from + 6, y + 12, { color: colours.fault, size: 13, weight: 600 });
  });
}

/**
 * Shades the lanes of nodes while a partition cuts them off.
 * @param {Plot} plot
 */
function drawPartitions({ pen, view, x, left, right, lanes }) {
  const { run, shown, colours } = view;
  const { intervals } = run;
  const partitions = intervals.filter(({ kind, isOneLink }) => kind === "partition" && !isOneLink);
  for (const node of shown.lanes) {
    const lane = lanes[node];
    // Partitions are in the order of their beginnings. Where they overlap, the lane is shaded once.
    let drawn = left;
    for (const { nodes, begin, end } of partitions) {
      const from = Math.max(drawn, x(begin));
      const to = Math.min(right, x(end));
      if (!lane || to <= from || !nodes.includes(node)) continue;
      pen.box(from, lane.y - lane.height / 2, to - from, lane.height, colours["fault-wash"]);
      drawn = to;
    }
  }
}

/** @param {Plot} plot */
export function drawOperations(plot) {
  const { pen, view, x, left, right, chart, chartHeight } = plot;
  const { run, colours } = view;
  const { operations, violation, anomalies } = run;
  if (!chartHeight) return;
  const { begin, end, outcome, longest } = operations;
  const top = chart + SHARE + 9;
  const bottom = chart + chartHeight - 4;
  drawAvailability(plot);
  if (chartHeight < 2 * SHARE) return;
  const last = upTo(begin, plot.view.window[1]);
  const first = Math.max(0, upTo(begin, plot.view.window[0] - operations.longestOfAll) - 1);
  const isDense = last - first > 1500;
  const radius = last - first > 300 ? 1.8 : 3;
  const taken = new Set();
  for (let index = first; index < last; index++) {
    const at = x(begin[index]);
    if (at < left || at > right || outcome[index] === OUTCOME.open) continue;
    if (outcome[index] !== OUTCOME.ok) {
      pen.cross(at, top + 1, 3, colours.fault, 1.8);
      continue;
    }
    const y = bottom - ((end[index] - begin[index]) / (longest || 1)) * (bottom - top - 6);
    if (index === violation?.operation) pen.dot(at, y, 5, colours.bad);
    else if (anomalies.ofOperation[index]) pen.dot(at, y, isDense ? 1.8 : radius, colours.anomaly);
    else if (isDense) {
      const place = Math.round(at) * 1000 + Math.round(y);
      if (!taken.has(place)) pen.box(at - 1, y - 1, 2, 2, colours.soft);
      taken.add(place);
    } else pen.dot(at, y, radius, colours.soft);
  }
}

/**
 * Draws the availability in each window, and the fraction of its operations that have an anomaly.
 * @param {Plot} plot
 */
function drawAvailability({ pen, view, x, left, right, chart }) {
  const { run, colours } = view;
  const { operations, json, anomalies } = run;
  if (!json.recording.measures) return;
  const { window, windows } = json.recording.measures;
  const { count, begin, outcome } = operations;
  const all = new Float64Array(windows.length);
  const anomalous = new Float64Array(windows.length);
  for (let index = 0; index < count; index++) {
    if (outcome[index] === OUTCOME.open) continue;
    const place = Math.floor(begin[index] / window);
    all[place]++;
    anomalous[place] += anomalies.ofOperation[index];
  }
  windows.forEach((availability, place) => {
    const from = Math.max(left, x(place * window));
    const to = Math.min(right, x((place + 1) * window) - 1);
    if (availability === null || to <= from) return;
    const missing = SHARE * (1 - availability);
    pen.box(from, chart + missing, to - from, SHARE - missing, colours.line);
    if (missing) pen.box(from, chart, to - from, missing, colours.fault);
    const tall = anomalous[place] && Math.max(2, (SHARE * anomalous[place]) / all[place]);
    if (tall) pen.box(from, chart + SHARE - tall, to - from, tall, colours.anomaly);
  });
}

/**
 * Names the chart, beside it.
 * @param {Plot} plot
 */
export function labelOperations({ pen, view, chart, chartHeight, left }) {
  const { run, colours } = view;
  const { measures } = run.json.recording;
  if (!chartHeight || left < NAMES || !measures || measures.availability === null) return;
  const { availability, deadline, isEstimated, median } = measures;
  const percent = `${+(availability * 100).toFixed(1)} %`;
  const basis = isEstimated ? "answered (estimate)" : `of ${served(measures)}`;
  pen.text(percent, 29, chart + SHARE / 2, { color: colours.ink, size: 15, weight: 650 });
  const beside = 36 + pen.measure(percent, 15, 650);
  pen.text(basis, beside, chart + SHARE / 2 - 7, { color: colours.soft, size: 13 });
  pen.text(deadline, beside, chart + SHARE / 2 + 7, { color: colours.soft, size: 13 });
  if (median === null || chartHeight < 2 * SHARE) return;
  pen.text("Latency", 29, chart + 31, { color: colours.ink, size: 14 });
  pen.text(latencies(measures), 29, chart + 49, {
    color: colours.soft,
    size: 13,
  });
}
