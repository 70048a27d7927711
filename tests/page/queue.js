// Uses the figure of a station, and measures what it draws. `page.js` runs these tests, from the page of `mm1_even`.

import assert from "node:assert/strict";
import { assertAccessible } from "./axe.js";
import { tabTo } from "./lessons.js";

/** @import { Page } from "playwright-core" */
/** @import { Tests } from "./page.js" */

/**
 * @param {Page} page
 * @param {string} scenario
 */
async function openBeside(page, scenario, hash = "") {
  const address = page.url().split("#")[0].replace(/mm1_\w+/, scenario);
  await page.goto("about:blank");
  await page.goto(address + hash);
  await page.locator("#station .schedule").waitFor();
}

/** @param {Page} page */
const clockOf = (page) => page.getByRole("slider", { name: "Time", exact: true });

/**
 * @param {Page} page
 * @param {number} milliseconds
 */
const seek = (page, milliseconds) => clockOf(page).fill(String(milliseconds * 1e6));

/**
 * @param {Page} page
 * @param {string} hasText
 */
const hasResult = (page, hasText) => page.locator("#station .result", { hasText }).first().waitFor({ state: "attached" });

/** @param {Page} page */
const tally = (page) => page.locator("#station .tally").evaluate((text) => text.textContent ?? "");

/**
 * Returns the fraction of the server's bar that is dark on a screenshot.
 * @param {Page} page
 */
async function inkOfServer(page) {
  const clip = await page.locator("#station .idle").boundingBox();
  assert.ok(clip);
  const png = await page.screenshot({ clip });
  return page.evaluate(async (bytes) => {
    const image = await createImageBitmap(new Blob([new Uint8Array(bytes)]));
    const canvas = new OffscreenCanvas(image.width, image.height).getContext("2d");
    if (!canvas) return NaN;
    canvas.drawImage(image, 0, 0);
    const reds = canvas.getImageData(2, image.height / 2, image.width - 4, 1).data.filter((_, place) => place % 4 === 0);
    const mean = reds.reduce((sum, red) => sum + red, 0) / reds.length;
    return (Math.max(...reds) - mean) / (Math.max(...reds) - Math.min(...reds));
  }, [...png]);
}

/**
 * Reads the jobs of `mm1_order` from left to right, each as `number:milliseconds`, and in brackets if it is inside of a server.
 * @param {Page} page
 */
function drawnJobs(page) {
  return page.locator("#station .line").evaluate((line) => {
    const boxes = (/** @type {string} */ selector) => [...line.querySelectorAll(selector)].map((it) => it.getBoundingClientRect());
    const millisecond = Math.max(...boxes(".whole").map(({ height }) => height)) / 80;
    const names = line.querySelectorAll(".job text:last-child");
    const jobs = boxes(".work").map(({ left, right, height }, place) => {
      const text = `${names[place].textContent?.at(-1)}:${Math.round(height / millisecond)}`;
      const isServed = boxes(".server").some((server) => server.left < left && right < server.right);
      return { left, text: isServed ? `[${text}]` : text };
    });
    jobs.sort((a, b) => a.left - b.left);
    return jobs.map(({ text }) => text).join(" ");
  });
}

/** @param {Page} page */
function overlappingLabels(page) {
  return page.locator("#station text").evaluateAll((texts) => {
    const boxes = texts.map((text) => text.getBoundingClientRect());
    const meets = (/** @type {DOMRect} */ a) => boxes.some((b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom);
    return texts.filter((_, place) => meets(boxes[place])).map((text) => text.textContent);
  });
}

/** @type {Tests} */
export const OF_A_STATION = {
  async "a server looks as busy as it is"(page) {
    await seek(page, 200);
    await hasResult(page, "80 % busy");
    const ink = await inkOfServer(page);
    assert.ok(Math.abs(ink - 0.8) < 0.01, `it looks ${ink} busy`);

    await openBeside(page, "mm1_load");
    for (const tenths of [3, 8]) {
      await page.locator("#stop").fill(String(tenths - 1));
      await page.locator("#slider label", { hasText: `0.${tenths}` }).waitFor();
      await clockOf(page).press("End");
      const ink = await inkOfServer(page);
      assert.ok(Math.abs(ink - tenths / 10) < 0.05, `at 0.${tenths}, it looks ${ink} busy`);
    }
  },

  async "a busy queue begins in its steady state"(page) {
    await openBeside(page, "mm1_load");
    await page.locator("#stop").press("End");
    await page.locator("#slider label", { hasText: "0.95" }).waitFor();
    for (const milliseconds of [0, 1000, 2000]) {
      await seek(page, milliseconds);
      // Theory has a mean of 19.
      assert.ok((await page.locator("#station .job").count()) > 10, `at ${milliseconds} ms`);
    }
    await page.locator("#station").getByText("after the warm-up").waitFor();
  },

  async "jobs are refused and given up, and the newest job first saves more of them"(page) {
    await page.setViewportSize({ width: 390, height: 844 });
    await openBeside(page, "mm1_rush");
    await seek(page, 204);
    assert.equal(await tally(page), "4 served · 2 refused · 1 given up");
    assert.deepEqual(await page.locator("#station .abandoned text:last-child").allTextContents(), ["job 5"]);
    await page.locator("#station .line").getByText("refused", { exact: true }).waitFor();
    assert.deepEqual(await overlappingLabels(page), []);

    await page.getByLabel("Order of service").selectOption("last_come");
    await page.locator(".caption", { hasText: "7 served, 2 refused and 2 given up. Before it, 4 were served" }).waitFor();
    await page.locator("#outcome", { hasText: "7 of 11 jobs returned a result" }).waitFor();
    await assertAccessible(page);

    // Without a timeout, a job whose patience ends leaves the queue, and takes no time of the server.
    await openBeside(page, "mm1_rush", "#set=timeout=0s&set=patience=70ms");
    await page.locator("#outcome", { hasText: "8 of 11 jobs returned a result" }).waitFor();
    await seek(page, 165);
    await page.locator("#station .line").getByText("given up", { exact: true }).waitFor();
    assert.equal(await page.locator("#station .abandoned").count(), 0);
  },

  async "in an overload, the figure serves as many jobs as its point has measured"(page) {
    await openBeside(page, "mm1_overload");
    for (const [stop, order] of ["FIFO", "PS", "LIFO", "SJF", "SRPT"].entries()) {
      await page.locator("#stop").fill(String(stop));
      await page.locator("#slider label", { hasText: order }).waitFor();
      await seek(page, 30_000);
      const drawn = parseInt(await tally(page)) / 30;
      const measured = parseFloat((await page.locator("#slider [role=status] b").textContent()) ?? "");
      assert.ok(Math.abs(drawn - measured) < 2, `${order}: ${drawn} and ${measured} in a second`);
    }
  },

  async "each order has its own line, and each job the height of its remaining work"(page) {
    await openBeside(page, "mm1_order");
    for (const [order, mean, jobs] of [
      ["first_come", "105", "4:30 3:10 2:40 [1:32]"],
      ["last_come", "100", "2:40 3:10 4:30 [1:32]"],
      ["shortest_first", "95", "2:40 4:30 3:10 [1:32]"],
      ["processor_sharing", "100.8", "[1:56] [2:26] [3:1] [4:28]"],
      ["shortest_remaining", "67.5", "1:70 4:30 [2:12]"],
    ]) {
      await page.getByLabel("Order of service").selectOption(order);
      await page.locator(".caption", { hasText: `to ${mean} ms` }).waitFor();
      await hasResult(page, `${mean} ms`);
      await seek(page, 58);
      assert.equal(await drawnJobs(page), jobs, order);
    }
  },

  async "two servers each keep their job, or share all"(page) {
    for (const [order, jobs] of [
      ["srpt", "1:60 [3:4] [2:24]"],
      ["ps", "[1:56] [2:26] [3:6]"],
    ]) {
      await openBeside(page, "mm1_order", `#set=servers=2&set=order=${order}`);
      await page.locator("#station").getByText("server 2").waitFor();
      await seek(page, 36);
      assert.equal(await drawnJobs(page), jobs, order);
    }
  },

  async "the keyboard sends jobs, never at the time of another event, and Undo takes one back"(page) {
    await page.getByRole("button", { name: "Send a short job" }).waitFor();
    await tabTo(page, "Send a short job");
    for (const key of ["Enter", "Enter"]) await page.keyboard.press(key);
    for (const latency of ["49 ms", "58 ms"]) await hasResult(page, latency);
    await page.locator(".caption", { hasText: "Your job 3 takes 58 ms and delays 1 other job" }).waitFor();
    await page.keyboard.press("u");
    await page.locator("#station .schedule").getByText("job 6").waitFor({ state: "detached" });
  },

  async "on a phone, a task is solved on the figure, whose labels do not overlap"(page) {
    await page.setViewportSize({ width: 390, height: 844 });
    await openBeside(page, "mm1_burst");
    await page.getByRole("button", { name: "Start the task" }).click();
    await page.getByLabel("Order of service").waitFor({ state: "hidden" });
    await page.locator("#task [role=status]", { hasText: /^longest latency: 130.ms, queue length: 3$/ }).waitFor();
    await seek(page, 60);
    await page.getByRole("button", { name: "Send a job" }).click();
    await page.getByText("Solved with 1 change").first().waitFor();
    await hasResult(page, "150 ms");
    assert.deepEqual(await overlappingLabels(page), []);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
    await assertAccessible(page);
  },

  async "a job shrinks from one step to the next, unless the reader prefers reduced motion"(page) {
    for (const reducedMotion of /** @type {const} */ (["reduce", "no-preference"])) {
      await page.emulateMedia({ reducedMotion });
      await openBeside(page, "mm1_even");
      const heights = await page.locator("#station .job").evaluate(async (job) => {
        const seen = new Set();
        dispatchEvent(new KeyboardEvent("keydown", { key: "ArrowRight" }));
        while (job.isConnected) {
          seen.add(job.querySelector(".work")?.getAttribute("height"));
          await new Promise(requestAnimationFrame);
        }
        return seen.size;
      });
      assert.ok(reducedMotion === "reduce" ? heights === 1 : heights > 10, `${reducedMotion}: ${heights} heights`);
      assert.deepEqual(await page.locator("#station .result:visible").allTextContents(), ["40\u00a0ms"], "the answer stays hidden");
    }
  },

  async "a lost answer is shown in a diagram of messages, and does not count as work that was not done"(page) {
    const address = page.url().split("#")[0];
    await page.goto("about:blank");
    await page.goto(`${address}#${new URLSearchParams({ case: "seed 1\ndrop n0>n1#1 (Served)" })}`);
    await page.locator("#sketch > svg").waitFor();
    await page.locator("#outcome", { hasText: "3 of 4 jobs returned a result" }).waitFor();
  },
};
