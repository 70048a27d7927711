// Steps through the runs of the four lessons, and measures their labels. `page.js` runs these tests.

import assert from "node:assert/strict";
import { PHONE, visit } from "./subjects.js";

/** @import { Page } from "playwright-core" */
/** @import { Tests } from "./page.js" */

const LESSONS = ["queue", "two_phase_commit", "paxos", "stores"];

/** Returns what is wrong with the labels of a run, at each step or at each value of its slider. It runs inside the page. */
async function flawsOfLabels() {
  const MIN_PIXELS = 11.5;
  const flaws = new Set();

  /** Returns the corners of a label on the screen. The box of a slanted text is slanted, too. */
  function cornersOf(label) {
    const isDrawn = label instanceof SVGElement;
    const { x, y, width, height } = isDrawn ? label.getBBox() : label.getBoundingClientRect();
    const matrix = isDrawn ? label.getScreenCTM() : new DOMMatrix();
    // A box has blank room above and below its letters.
    const [top, bottom] = [y + 0.1 * height, y + 0.9 * height];
    const corners = [[x, top], [x + width, top], [x + width, bottom], [x, bottom]];
    return corners.map((corner) => new DOMPoint(...corner).matrixTransform(matrix));
  }

  /** Returns whether a box is wholly outside one of the sides of another. */
  function isOutside(box, other) {
    return other.some((a, side) => {
      const b = other[(side + 1) % 4];
      return box.every(({ x, y }) => (b.x - a.x) * (y - a.y) <= (b.y - a.y) * (x - a.x));
    });
  }

  function measure(selector) {
    const isShown = (label) => label.textContent && label.checkVisibility({ visibilityProperty: true });
    const earlier = [];
    for (const label of [...document.querySelectorAll(selector)].filter(isShown)) {
      const text = label.textContent;
      const box = cornersOf(label);
      const { a, b } = label.getScreenCTM?.() ?? new DOMMatrix();
      if (parseFloat(getComputedStyle(label).fontSize) * Math.hypot(a, b) < MIN_PIXELS) flaws.add(`${text} is too small`);
      if (box.some(({ x }) => x < 0 || x > innerWidth)) flaws.add(`${text} is cut off`);
      for (const other of earlier) {
        if (!isOutside(box, other.box) && !isOutside(other.box, box)) flaws.add(`${text} overlaps ${other.text}`);
      }
      earlier.push({ text, box });
    }
  }

  function advance() {
    const slider = document.getElementById("stop");
    if (slider && slider.value !== slider.max) {
      slider.stepUp();
      return slider.dispatchEvent(new Event("input"));
    }
    const next = [...document.querySelectorAll("#steps button")].find((it) => ["Next", "Skip"].includes(it.textContent));
    next?.click();
    return Boolean(next);
  }

  do {
    await new Promise(requestAnimationFrame);
    // The diagram scrolls behind the names, so each part is measured by itself.
    for (const part of ["main text", "#slider text", "#names :is(.name, small, .countdown)"]) measure(part);
  } while (advance());
  return [...flaws];
}

/**
 * @param {Page} page
 * @param {{width: number, height: number}} size
 */
async function assertLegible(page, size) {
  await page.setViewportSize(size);
  const flaws = [];
  for (const lesson of LESSONS) {
    await visit(page, `/${lesson}.html`);
    const frames = await page.locator("iframe").elementHandles();
    assert.ok(frames.length > 0, `${lesson} has no runs`);
    for (const frame of frames) {
      await frame.scrollIntoViewIfNeeded();
      const run = await frame.contentFrame();
      await run.waitForSelector("body.plain");
      const own = await run.evaluate(flawsOfLabels);

      const { height } = await run.locator("body").boundingBox();
      if (size === PHONE && height > size.height && (await run.locator("#stop").count())) own.push(`the slider takes ${height} px`);
      flaws.push(...own.map((flaw) => `${new URL(run.url()).pathname}: ${flaw}`));
    }
  }
  assert.ok(!flaws.length, flaws.join("\n"));
}

/** @type {Tests} */
export const OF_LABELS = {
  "no labels overlap in any step": (page) => assertLegible(page, { width: 1280, height: 720 }),
  "on a phone, no labels overlap or are tiny, and a slider fits the screen with its run": (page) => assertLegible(page, PHONE),
};
