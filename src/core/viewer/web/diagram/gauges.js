// Gauges above the lanes of the timeline, each in a row of its own.

import { NAMES } from "./plot.js";
import { upTo } from "../run/recording.js";
/** @import { Plot } from "./plot.js" */

/** Up to this many changes in the window, values are written beside the line. */
const MOST_NUMBERS = 40;

/** @param {Plot} plot */
export function drawGauges({ pen, view, gauges, x, left, right }) {
  const { run, colours, window } = view;
  for (const { gauge, y, height } of gauges) {
    const { times, values, most } = gauge;
    const room = height - 14;
    const bottom = y + height - 6;
    const first = Math.max(0, upTo(times, window[0]) - 1);
    const last = upTo(times, window[1]);
    const isFew = last - first <= MOST_NUMBERS;
    const end = Math.min(right, x(run.recording.end));
    let drawn = left;
    // With many changes, each pixel shows the greatest value.
    let greatest = 0;
    for (let at = first; at < last; at++) {
      const from = Math.max(left, x(times[at]));
      const to = at + 1 < times.length ? Math.min(end, x(times[at + 1])) : end;
      greatest = Math.max(greatest, values[at]);
      if (!isFew && to < drawn + 1) continue;
      const begin = isFew ? from : Math.min(from, drawn);
      const tall = (greatest / most) * room;
      pen.box(begin, bottom - tall, to - begin, tall, colours.operation);
      pen.box(begin, bottom - tall - 1, Math.max(1, to - begin), 2, colours.ink);
      const label = String(values[at]);
      if (isFew && to - from > pen.measure(label, 14, 650) + 10)
        pen.text(label, from + 5, bottom - tall + (tall < 18 ? -9 : 10), { color: colours.ink, size: 14, weight: 650 });
      [drawn, greatest] = [to, 0];
    }
  }
}

/**
 * Draws each node's part of a gauge in its lane, all to the same scale. A single part is the same as the sum above.
 * @param {Plot} plot
 */
export function drawParts({ pen, view, lanes, x, left, right }) {
  const { run, colours, window } = view;
  const parts = [...(run.gauges[0]?.byNode ?? [])];
  const most = parts.reduce((greatest, [, { most }]) => Math.max(greatest, most), 0);
  for (const [node, { times, values }] of parts.length > 1 ? parts : []) {
    const lane = lanes[node];
    if (!lane) continue;
    for (let at = Math.max(0, upTo(times, window[0]) - 1); at < upTo(times, window[1]); at++) {
      const from = Math.floor(Math.max(left, x(times[at])));
      const to = Math.floor(Math.min(right, x(times[at + 1] ?? run.recording.end)));
      const tall = (values[at] / most) * (left < NAMES ? lane.height * 0.3 : lane.height - 2);
      if (tall && to > from) pen.box(from, lane.y - tall, to - from, tall, colours.hues[1]);
    }
  }
}

/**
 * Names the gauges, beside them. A long name goes on in the line of the peak.
 * @param {Plot} plot
 * @param {boolean} withPeak
 */
export function labelGauges({ pen, view, gauges, left }, withPeak) {
  const { colours } = view;
  if (left < NAMES) return;
  for (const { gauge, y, height } of gauges) {
    const words = (view.run.recording.gaugeLabels.get(gauge.name) ?? gauge.name).split(" ");
    const rest = [];
    while (words.length > 1 && pen.measure(words.join(" "), 14, 600) > NAMES - 20) rest.unshift(words.pop());
    const lines = [words, rest].map((line, place) => pen.shortened(line.join(" "), NAMES - (place ? 90 : 20), 14, 600));
    lines.forEach((line, place) => pen.text(line, 29, y + height / 2 - 8 + 17 * place, { color: colours.ink, size: 14, weight: 600 }));
    const after = rest.length ? pen.measure(lines[1], 14, 600) + 8 : 0;
    const peak = `peak ${gauge.most.toLocaleString("en")}`;
    if (withPeak) pen.text(peak, 29 + after, y + height / 2 + 9, { color: colours.soft, size: 13 });
  }
}
