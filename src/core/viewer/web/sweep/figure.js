// A figure whose points lead to runs. One marker follows the pointer and the arrow keys, so a figure is one stop for Tab.

import { button, element } from "../view/dom.js";
import { sweep, titleOfPoint } from "./data.js";
import { showPoint } from "./dialog.js";
/** @import { Spot, Sweep } from "./data.js" */

/** Spots within this fraction of the figure cover each other. */
const COVERED = 0.004;

/** @param {Sweep["figures"][number]} figure */
export function linkedFigure({ name, svg, spots }) {
  // Scripts do not run in an image.
  const source = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(svg)}`;
  const image = element("img", { src: source, alt: `Figure: ${name.replaceAll("-", " ")}` });
  const caption = element("figcaption", { "aria-live": "polite" });
  const area = element("div", {}, image);
  const figure = element("figure", { "data-name": name }, area, caption);
  if (!spots.length) return figure;

  let current = spots[0];
  const marker = button("", () => open(current), { class: "marker", "aria-describedby": "keys" });
  area.append(marker);

  /** @param {Spot} spot */
  function select(spot) {
    current = spot;
    const [left, top, right, bottom] = spot.edges.map((edge) => edge * 100);
    marker.style.cssText = `left: ${(left + right) / 2}%; top: ${(top + bottom) / 2}%; width: ${right - left}%; height: ${bottom - top}%`;
    caption.textContent = marker.ariaLabel = titleOfPoint(spot.point);
  }

  /** @param {Spot} spot */
  function open(spot) {
    select(spot);
    const step = (/** @type {string} */ label, /** @type {string} */ key) => ({ label, to: spotAfter(spots, spot, key) });
    const covered = coveredBy(spots, spot).map((to) => ({ label: titleOfPoint(to.point), to }));
    const steps = [step("Previous point", "ArrowLeft"), step("Next point", "ArrowRight")];
    const choices = [...steps, ...covered.filter(({ to }) => to !== spot)];
    showPoint(spot.point, choices.flatMap(({ label, to }) => (to ? [{ label, act: () => open(to) }] : [])));
  }

  image.addEventListener("pointermove", (event) => select(spotAt(spots, image, event)));
  image.addEventListener("click", (event) => {
    // The dialog returns the focus to where it was.
    marker.focus({ preventScroll: true });
    open(spotAt(spots, image, event));
  });
  marker.addEventListener("keydown", (event) => {
    const next = spotAfter(spots, current, event.key);
    if (!next || event.altKey) return;
    event.preventDefault();
    select(next);
  });
  select(current);
  return figure;
}

/**
 * Returns the spots at the place of one, including itself.
 * @param {Spot[]} spots
 * @param {Spot} spot
 */
function coveredBy(spots, spot) {
  const isHere = (/** @type {number} */ edge, /** @type {number} */ side) =>
    side % 2 ? Math.abs(edge - spot.edges[side]) < COVERED : edge === spot.edges[side];
  return spots.filter(({ edges }) => edges.every(isHere));
}

/**
 * Returns the spot nearest to the pointer. Of several at one place, it prefers one at which something went wrong.
 * @param {Spot[]} spots
 * @param {HTMLElement} image
 * @param {MouseEvent} event
 */
function spotAt(spots, image, { clientX, clientY }) {
  const box = image.getBoundingClientRect();
  const [x, y] = [(clientX - box.left) / box.width, (clientY - box.top) / box.height];
  const nearest = nearestSpot(spots, ([left, top, right, bottom]) =>
    Math.hypot(Math.max(left - x, 0, x - right) * box.width, Math.max(top - y, 0, y - bottom) * box.height),
  );
  return [nearest, ...coveredBy(spots, nearest)].find(({ point }) => sweep.points[point].isAnomaly) ?? nearest;
}

/**
 * Returns the spot to which a key leads, if any.
 * @param {Spot[]} spots
 * @param {Spot} spot
 * @param {string} key
 * @returns {Spot | undefined}
 */
function spotAfter(spots, spot, key) {
  const lineOf = (/** @type {Spot} */ one) => spots.filter(({ series }) => series === one.series);
  const beside = (/** @type {Spot | undefined} */ other) =>
    other && nearestSpot(lineOf(other), ([left]) => Math.abs(left - spot.edges[0]));
  const line = lineOf(spot);
  const first = spots.indexOf(line[0]);
  return {
    ArrowLeft: spots[spots.indexOf(spot) - 1],
    ArrowRight: spots[spots.indexOf(spot) + 1],
    ArrowUp: beside(spots[first - 1]),
    ArrowDown: beside(spots[first + line.length]),
    Home: line[0],
    End: line.at(-1),
  }[key];
}

/**
 * @param {Spot[]} spots
 * @param {(edges: number[]) => number} distance
 */
function nearestSpot(spots, distance) {
  return spots.reduce((best, spot) => (distance(spot.edges) < distance(best.edges) ? spot : best));
}
