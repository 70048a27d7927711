// Changes the lessons on Paxos, two-phase commit, CAP and queues, which must stay in plain words. `page.js` runs these tests.

import assert from "node:assert/strict";
import { assertAccessible } from "./axe.js";
import { tabTo } from "./lessons.js";

/** @import { Page } from "playwright-core" */
/** @import { Tests } from "./page.js" */

const PHONE = { width: 390, height: 844 };

/**
 * @param {Page} page a page of the lab
 * @param {string} path
 */
const visit = (page, path) => page.goto(new URL(path, page.url()).href);

/**
 * @param {Page} page
 * @param {string} name
 */
const click = (page, name) => page.getByRole("button", { name, exact: true }).click();

/**
 * @param {Page} page
 * @param {string} selector
 * @param {string | RegExp} hasText
 */
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

/**
 * @param {Page} page
 * @param {string} node
 */
async function crash(page, node) {
  await click(page, node);
  await click(page, "Crash it");
  await shows(page, ".head", new RegExp(`^${node}.*down$`));
}

/**
 * Asserts that the page has nothing of a debugger, and that no status is cut off.
 * @param {Page} page
 */
async function assertPlain(page) {
  assert.equal(await page.locator(":is(#panel, #legend, .value, .card, .good):visible").count(), 0);
  const cut = await page
    .locator(".head, .head div")
    .evaluateAll((all) => all.filter((it) => it.scrollHeight > it.clientHeight + 1).map((it) => it.textContent));
  assert.deepEqual(cut, []);
}

/**
 * Presses a key, and returns the texts that the diagram then draws, each with its height on the canvas.
 * @param {Page} page
 * @param {string} key
 */
function drawnAfter(page, key) {
  return page.evaluate(async (key) => {
    /** @type {{text: string, y: number}[]} */
    const drawn = [];
    CanvasRenderingContext2D.prototype.fillText = (text, _, y) => drawn.push({ text, y });
    document.body.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
    await new Promise(requestAnimationFrame);
    return drawn;
  }, key);
}

/** @type {Tests} */
export const OF_THE_SUBJECTS = {
  async "Paxos chooses a value without one acceptor, but not without two"(page) {
    await visit(page, "/paxos_ballot/");
    await crash(page, "acceptor-0");
    await shows(page, "#outcome[role=status] strong", /^value .* was chosen/);
    await click(page, "Next");
    await shows(page, "#now", "acceptor-1 and acceptor-2 receive Prepare from proposer-0");
    await crash(page, "acceptor-1");
    await shows(page, "#outcome strong", /^no value was chosen/);

    await click(page, "To the end");
    await shows(page, ".head", /acceptor-2.*accepted/);
    await assertPlain(page);
    await assertAccessible(page);
  },

  async "the first write of a proposer follows from its own start"(page) {
    await visit(page, "/paxos_ballot/");
    await click(page, "Next");
    await click(page, "Details");
    assert.match(await page.locator(".path > button").last().innerText(), /proposer-0: starts$/);
  },

  async "a change does not give away the answer to a question that still fits"(page) {
    await visit(page, "/two_phase_commit_crash/#set=duration=3s");
    await shows(page, "#outcome", /^The outcome follows after the questions.$/);
    await click(page, "To the end");
    await shows(page, "#outcome strong", "transaction");
    await assertPlain(page);
  },

  async "with the keyboard alone, Put is lost and the read is stale"(page) {
    await visit(page, "/store_write/");
    const put = "Put from replica-0 to replica-1";
    for (const key of ["ArrowRight", "Enter"]) await page.keyboard.press(key);
    for (const name of [put, "Drop it"]) {
      await tabTo(page, name);
      await page.keyboard.press("Enter");
    }
    await shows(page, "#steps", `${put} is lost`);
    await shows(page, "#outcome", "1 read missed");
    await assertPlain(page);
  },

  async "a queue fills and drains, in objects and in words"(page) {
    await visit(page, "/queue_pause/#set=capacity=4");
    await shows(page, "#queues", "capacity 4");
    // The consumer is paused while three messages arrive, and then finishes one in each step.
    for (const [waiting, served] of [[0, 0], [0, 1], [2, 1], [1, 1], [0, 1], [0, 0]]) {
      await shows(page, "#queues", `${waiting} waiting, ${served} in service`);
      const counts = [".waiting .item", ".served .item", ".free"].map((part) => page.locator(`.queue ${part}`).count());
      assert.deepEqual(await Promise.all(counts), [waiting, served, 4 - waiting - served]);
      await page.keyboard.press("ArrowRight");
    }
  },

  async "a queue of capacity 1 is short, and rejects a request"(page) {
    await visit(page, "/queue_pause/#set=capacity=1");
    await shows(page, "#queues", "capacity 1");
    assert.ok((await page.locator(".queue .waiting").evaluate((it) => it.clientWidth)) < 40);

    let told = "";
    for (let step = 0; step < 8; step++) {
      await drawnAfter(page, "ArrowRight");
      told += await page.locator(".caption").innerText();
    }
    assert.match(told, /Timer Next of producer-0 fires.*broker rejects request #2.*Request #2 of producer-0 ends: rejected/s);

    for (const key of "c++++") await page.keyboard.press(key);
    assert.match((await drawnAfter(page, "+")).map(({ text }) => text).join("\n"), /^#\d, rejected$/m);
  },

  async "a node decides before its message is lost, and close times do not overlap"(page) {
    await visit(page, `/paxos_ballot/#${new URLSearchParams({ case: "seed 1\npartition {n0} > {n3} at 0.001s" })}`);
    await shows(page, "#changes", "Changed:");
    for (const name of ["Next", "Next"]) await click(page, name);
    await shows(page, ".caption", /receive Prepare.*acceptor-0.* promised.*Promise from acceptor-0 to proposer-0 is lost/);

    for (let step = 0; step < 3; step++) {
      const times = (await drawnAfter(page, "ArrowRight")).filter(({ text }) => /^[\d.]+\sms$/.test(text));
      const cursor = times.pop();
      assert.ok(cursor && times.every(({ y }) => Math.abs(y - cursor.y) > 18), "the cursor covers a time");
    }
  },

  async "a phone shows both replicas that are cut off, and one that is not"(page) {
    await page.setViewportSize(PHONE);
    await visit(page, "/store_partition/");
    await assertAccessible(page);
    for (const name of [/replica-0/, /replica-1/, /replica-[2-4]/]) await shows(page, ".head", name);
  },

  async "a phone shows the outcome and the states after a change"(page) {
    await page.setViewportSize(PHONE);
    await visit(page, "/paxos_ballot/");
    await crash(page, "acceptor-0");
    await shows(page, "#steps dd", "down");
    await shows(page, "#outcome", "was chosen");
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
    await assertAccessible(page);
  },
};
