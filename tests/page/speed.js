// Measures how fast pages are: `npm run speed -- PAGE.html... [http://127.0.0.1:PORT/SCENARIO/]`. On the page of a lab, it
// also measures how long a changed run takes. It fails if a page is slower than `LIMITS` says.

import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { start } from "./browser.js";

/** @import { CDPSession, Page } from "playwright-core" */

/** Frames at which a page is measured. */
const FRAMES = 120;

/** The most milliseconds, for pages with up to this many events. */
const LIMITS = [
  { events: 10_000, open: 1000, step: 1000 / 60, pan: 50, change: 100 },
  { events: 1_000_000, open: 5000, step: 100, pan: 100, change: Infinity },
];

/**
 * Returns the milliseconds that a page has worked. Only time of the processor counts, so that a busy machine gives the same
 * result.
 * @param {CDPSession} session
 */
async function spent(session) {
  const { metrics } = await session.send("Performance.getMetrics");
  return 1000 * (metrics.find(({ name }) => name === "TaskDuration")?.value ?? 0);
}

/**
 * Presses a key or turns the wheel in each frame. Returns the milliseconds of work for each.
 * @param {Page} page
 * @param {CDPSession} session
 * @param {"step" | "pan"} what
 */
async function work(page, session, what) {
  const before = await spent(session);
  await page.evaluate(
    async ([what, frames]) => {
      const canvas = document.querySelector("#stage canvas");
      for (let frame = 0; frame < frames; frame++) {
        canvas?.dispatchEvent(
          what === "step"
            ? new KeyboardEvent("keydown", { key: "ArrowRight", bubbles: true })
            : new WheelEvent("wheel", { deltaX: frame < frames / 2 ? 8 : -8, bubbles: true, cancelable: true }),
        );
        await new Promise(requestAnimationFrame);
      }
    },
    /** @type {const} */ ([what, FRAMES]),
  );
  return ((await spent(session)) - before) / FRAMES;
}

/**
 * Loses messages, one at a time, and returns the shortest time in milliseconds until a changed run is drawn. Other programs can
 * make this longer, so one fast change counts.
 * @param {Page} page
 */
async function change(page) {
  const lose = page.locator("#menu").getByRole("button", { name: "Drop it" });
  const times = [];
  while (times.length < 5) {
    await page.locator("#stage canvas").focus();
    for (let tries = 0; tries < 60 && !(await lose.isVisible()); tries++) {
      await page.keyboard.press("Escape");
      await page.keyboard.press("ArrowRight");
      await page.keyboard.press("Enter");
    }
    times.push(
      await lose.evaluate(async (button) => {
        const bar = document.getElementById("changes");
        const start = performance.now();
        /** @type {HTMLElement} */ (button).click();
        do await new Promise(requestAnimationFrame);
        while (!bar?.textContent?.startsWith("Changed:"));
        return performance.now() - start;
      }),
    );
    await page.keyboard.press("u");
    await page.evaluate(() => new Promise(requestAnimationFrame));
  }
  return Math.min(...times);
}

const browser = await start();
for (const target of process.argv.slice(2)) {
  const isLab = /^https?:/.test(target);
  const page = await browser.newPage({ viewport: { width: 1280, height: 720 }, reducedMotion: "reduce" });
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  await page.goto(isLab ? target : pathToFileURL(resolve(target)).href);
  await page.evaluate(() => new Promise(requestAnimationFrame));
  const open = await spent(session);
  const events = await page.evaluate(() => {
    const { runs } = JSON.parse(document.getElementById("data")?.textContent ?? "");
    return runs[0].recording.time.length;
  });
  await page.keyboard.press("Home");
  /** @type {Record<string, number>} */
  const measured = { open, step: await work(page, session, "step"), pan: await work(page, session, "pan") };
  if (isLab) measured.change = await change(page);
  const limits = LIMITS.find((it) => events <= it.events * 1.2) ?? LIMITS[1];
  const figures = Object.entries(measured).map(([name, value]) => {
    const isSlow = value > limits[/** @type {keyof typeof limits} */ (name)];
    if (isSlow) process.exitCode = 1;
    return `${name} ${value.toFixed(value < 100 ? 1 : 0)} ms${isSlow ? " TOO SLOW" : ""}`;
  });
  console.log(`${events.toLocaleString("en")} events: ${figures.join(", ")}  ${target}`);
  await page.close();
}
await browser.close();
