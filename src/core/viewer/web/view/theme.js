// The colours of the diagram, which `base.css` defines for light and dark.

import { HUES } from "../run/hues.js";

const COLOURS = /** @type {const} */ ([
  "ground",
  "panel",
  "ink",
  "soft",
  "faint",
  "rule",
  "line",
  "fault",
  "fault-wash",
  "bad",
  "bad-wash",
  "anomaly",
  "operation",
]);

/** @typedef {Record<typeof COLOURS[number], string> & {hues: string[], washes: string[], onHue: string}} Colours */

/**
 * Reads the colours from the page. `hues` and `washes` have the neutral colour first.
 * @returns {Colours}
 */
export function readColours() {
  const style = getComputedStyle(document.documentElement);
  const read = (/** @type {string} */ name) => style.getPropertyValue(`--${name}`).trim();
  const numbers = Array.from({ length: HUES }, (_, index) => index + 1);
  const named = Object.fromEntries(COLOURS.map((name) => [name, read(name)]));
  return /** @type {Colours} */ ({
    ...named,
    hues: [read("soft"), ...numbers.map((number) => read(`hue-${number}`))],
    washes: [read("rule"), ...numbers.map((number) => read(`wash-${number}`))],
    onHue: read("on-hue"),
  });
}
