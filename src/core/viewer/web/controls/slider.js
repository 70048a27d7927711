// A slider that chooses among the runs of a page, and the curve on which each run is a point.

import { button, element, fill, shape } from "../view/dom.js";
import { duration } from "../run/format.js";
/** @import { Player } from "./player.js" */
/** @import { View } from "../view/view.js" */

/** @typedef {{label: string, y: number | null, theory: number | null}} Reading */

/** @typedef {{xLabel: string, yLabel: string, unit: string, value: string, x: number, readings: Reading[]}} Stop */

/** The edges of the curve in its drawing. On a phone it is flat, so that the run fits below it. */
const FRAME = { left: 44, right: 376, top: 34, bottom: matchMedia("(max-width: 760px)").matches ? 114 : 214 };

/**
 * Returns the function that draws the slider.
 * @param {HTMLElement} parent
 * @param {Stop[]} stops
 * @param {(place: number) => void} open
 * @param {Player} player
 */
export function createSlider(parent, stops, open, player) {
  const oninput = () => {
    open(input.valueAsNumber);
    player.toggle(!matchMedia("(prefers-reduced-motion: reduce)").matches);
  };
  const input = element("input", { id: "stop", type: "range", max: stops.length - 1, oninput });
  const [value, readings, clock] = [element("b"), element("p", { role: "status" }), element("small")];
  const play = button("Play", () => player.toggle());
  const { drawing, rings } = curveOf(stops);
  fill(parent, element("label", { for: "stop" }, `${stops[0].xLabel}: `, value), input, drawing, readings, element("p", {}, play, clock));

  let drawn = -1;
  return (/** @type {View} */ { run: { json, station } }, /** @type {number} */ place) => {
    const warmUp = json.excerpt ? " but its warm-up" : "";
    clock.textContent = json.sketch ? "" : `The point measures all ${duration(json.outcomeAt ?? 0)} of the run${warmUp}.`;
    // The figure of a station has its own clock.
    if (station && !parent.hidden) player.toggle(false);
    play.textContent = player.isPlaying ? "Pause" : "Play";
    if (drawn === place) return;

    drawn = input.valueAsNumber = place;
    value.textContent = input.ariaValueText = stops[place].value;
    rings.forEach((ring, at) => ring.classList.toggle("chosen", at === place));
    const key = (/** @type {string} */ label, /** @type {number | null} */ y, /** @type {string} */ kind) =>
      element("span", { class: kind }, `${label}: `, element("b", {}, y === null ? "nothing to measure" : `${+y.toPrecision(3)} ${stops[0].unit}`));
    const keys = stops[place].readings.flatMap(({ label, y, theory }, curve) => [
      key(label, y, `curve-${curve % 2}`),
      theory !== null && key("theory", theory, "theory"),
    ]);
    fill(readings, ...keys);
  };
}

/** @param {Stop[]} stops */
function curveOf(stops) {
  const { left, right, top, bottom } = FRAME;
  const [first, last] = [stops[0], stops[stops.length - 1]];
  const highest = Math.max(...stops.flatMap(({ readings }) => readings.flatMap(({ y, theory }) => [y ?? 0, theory ?? 0]))) || 1;
  const power = 10 ** Math.floor(Math.log10(highest / 5));
  const tick = power * ([1, 2, 5].find((it) => it * power * 5 >= highest) ?? 10);
  const ticks = Math.ceil(highest / tick);
  const xOf = (/** @type {Stop} */ { x }) => left + 10 + ((right - left - 10) * (x - first.x)) / (last.x - first.x);
  const yOf = (/** @type {number} */ y) => bottom - ((bottom - top) * y) / (ticks * tick);
  const text = (/** @type {string} */ words, /** @type {number} */ x, /** @type {number} */ y, anchor = "middle") =>
    shape("text", { x, y, "text-anchor": anchor }, words);

  const grid = Array.from({ length: ticks + 1 }, (_, count) => +(count * tick).toPrecision(3)).flatMap((y) => [
    shape("line", { x1: left, x2: right, y1: yOf(y), y2: yOf(y), stroke: "var(--rule)" }),
    text(String(y), left - 6, yOf(y) + 4, "end"),
  ]);
  let free = 0;
  for (const stop of stops) {
    const half = 4 * stop.value.length + 2;
    if (xOf(stop) - half < free) continue;
    grid.push(text(stop.value, xOf(stop), bottom + 20));
    free = xOf(stop) + half;
  }
  grid.push(text(first.yLabel + (first.unit && ` (${first.unit})`), 0, 14, "start"), text(first.xLabel, (left + right) / 2, bottom + 42));

  const line = (/** @type {number} */ curve, /** @type {"y" | "theory"} */ part) => {
    const points = stops.flatMap((stop) => [stop.readings[curve][part] ?? []].flat().map((y) => `${xOf(stop)},${yOf(y)}`));
    return shape("polyline", { points: points.join(" "), class: part === "y" ? `curve-${curve % 2}` : part });
  };
  const lines = first.readings.flatMap((_, curve) => [line(curve, "theory"), line(curve, "y")]);
  const dots = (/** @type {Stop} */ stop) =>
    stop.readings.map(({ y }, curve) => y !== null && shape("circle", { cx: xOf(stop), cy: yOf(y), r: 3, class: `curve-${curve % 2}` }));
  const rings = stops.map((stop) => shape("g", {}, ...dots(stop)));
  const attributes = { viewBox: `0 0 400 ${bottom + 48}`, role: "img", "aria-label": `${first.yLabel} against ${first.xLabel}` };
  return { drawing: shape("svg", attributes, ...grid, ...lines, ...rings), rings };
}
