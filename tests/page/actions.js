// Sends requests, fires timers and cuts links in the debugger. `page.js` runs these tests on `paxos_ballot`.

import assert from "node:assert/strict";
import { assertAccessible } from "./axe.js";
import { tabTo } from "./lessons.js";

/** @import { Page } from "playwright-core" */
/** @import { Tests } from "./page.js" */

/**
 * Opens another scenario of the same server.
 * @param {Page} page
 * @param {string} name
 */
const openScenario = (page, name, hash = "") => page.goto(page.url().split("#")[0].replace("paxos_ballot", name) + hash);

/**
 * @param {Page} page
 * @param {string} selector
 * @param {string | RegExp} hasText
 */
const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

/** @param {Page} page */
async function showDebugger(page) {
  await page.locator(".name:visible").first().waitFor();
  if (await page.locator("#sketch").isVisible()) await page.getByRole("button", { name: "Details" }).click();
}

/**
 * Opens the menu of a node, and waits until it is complete.
 * @param {Page} page
 * @param {string} node
 */
async function openMenu(page, node) {
  await showDebugger(page);
  await page.locator("#stage .head .name", { hasText: node }).click();
  await page.locator("#menu [aria-busy]").waitFor({ state: "detached" });
}

/**
 * Chooses items of a node's menu, and waits for the changed run.
 * @param {Page} page
 * @param {string} node
 * @param {(string | RegExp)[]} items
 */
async function act(page, node, ...items) {
  await openMenu(page, node);
  for (const item of items) await page.locator("#menu").getByText(item).click();
  await shows(page, "#changes", "Changed:");
}

/**
 * Loads the address again, once it has a text, and checks that the same changes are listed.
 * @param {Page} page
 * @param {RegExp} text
 */
async function reopen(page, text) {
  await page.waitForURL(text);
  const listed = () => page.locator("#changes .trace").allTextContents();
  const before = await listed();
  await page.reload();
  await shows(page, "#changes", "Changed:");
  assert.deepEqual(await listed(), before);
}

/**
 * @param {string[]} exported collects the tests that pages export
 * @returns {Tests}
 */
export const ofActions = (exported) => ({
  async "cuts and a heal combine, stay in the address and can be undone"(page) {
    await act(page, "proposer-0", "Cut one link", "acceptor-0");
    await shows(page, "#changes", "a partition blocks messages between proposer-0 and acceptor-0");
    await shows(page, "#outcome", "chosen in ballot 1");
    await act(page, "proposer-0", "Cut one link", "acceptor-1");
    await shows(page, "#outcome", "no value was chosen");

    await page.keyboard.press("End");
    await act(page, "acceptor-1", "Heal: a partition blocks messages between proposer-0 and acceptor-1");
    await shows(page, "#outcome", "A was chosen");

    await reopen(page, /until/);
    await shows(page, "#outcome", "A was chosen");
    await page.getByRole("button", { name: "messages between proposer-0 and acceptor-0" }).click();
    await shows(page, "#outcome", "chosen in ballot 1");
    await page.getByRole("button", { name: "Undo" }).click();
    await shows(page, "#outcome", /chosen in ballot [2-9]/);
  },

  async "the keyboard fires a timer, and the exported test has all changes"(page) {
    await showDebugger(page);
    await page.locator("#stage .head .name", { hasText: "proposer-0" }).press("Enter");
    const fire = await page.getByRole("button", { name: "Fire timer TimeOut" }).textContent();
    await assertAccessible(page);
    await tabTo(page, fire ?? "");
    await page.keyboard.press("Enter");
    await shows(page, "#changes", "of proposer-0 runs out early");
    await shows(page, "#outcome", "chosen in ballot 2");

    assert.equal(await page.locator("#changes [role=note]").count(), 0, "a caveat without a violation");
    await act(page, "proposer-0", "Propose in a new ballot");
    await reopen(page, /request/);
    await page.getByRole("button", { name: "Copy as test" }).click();
    const test = await page.evaluate(() => navigator.clipboard.readText());
    assert.match(test, /fire n\d.*request n\d/s);
    exported.push(test);
  },

  async "a finger chooses two sides on a phone"(page) {
    const phone = await page.context().browser()?.newPage({ viewport: { width: 375, height: 667 }, hasTouch: true });
    assert.ok(phone);
    const tap = (/** @type {string} */ text) => phone.locator("#menu").getByText(text).tap();
    await phone.goto(`${page.url().split("#")[0]}#event=0&details`);
    await phone.locator("#stage .head .name", { hasText: "proposer-0" }).tap();
    await shows(phone, "#menu", "Kill it");
    const [stage, menu] = await Promise.all(["#stage", "#menu"].map((part) => phone.locator(part).boundingBox()));
    assert.ok(stage && menu && stage.y > -1 && stage.y + stage.height < menu.y + 1, "the menu covers the diagram");

    for (const text of ["Choose two sides", "acceptor-0", "acceptor-1", "acceptor-2"]) await tap(text);
    assert.ok(await phone.getByText("Split the network").isDisabled(), "the other side is empty");

    for (const text of ["acceptor-1", "acceptor-2", "Split the network"]) await tap(text);
    await shows(phone, "#changes", "between [acceptor-0, proposer-0] and ");
    await shows(phone, "#outcome", "no value was chosen");
    await phone.close();
  },

  async "the other subjects take requests"(page) {
    const paxos = page.url();
    for (const [scenario, node, requests, outcome] of /** @type {const} */ ([
      ["queue_message", "producer-0", ["Publish a message", "Publish a message"], /3 of 3/],
      ["two_phase_commit_transaction", "client-0", ["Send a request"], /2 transactions/],
      ["store_write", "client-1", ["Write x", "Read x"], /4 of 4/],
    ])) {
      await page.goto(paxos);
      await openScenario(page, scenario);
      for (const request of requests) await act(page, node, request);
      await shows(page, "#outcome", outcome);
    }
  },

  async "a node that is down offers nothing, and its request is marked"(page) {
    const lines = "seed 1\ncrash n3 at 0.0001s\nrequest n3 (propose in a new ballot) at 0.005s";
    await openScenario(page, "paxos_late", `#${new URLSearchParams({ case: lines })}`);
    await page.getByRole("button", { name: "Undo" }).waitFor();
    await showDebugger(page);
    await shows(page, "#changes", "proposer-0 is asked to propose in a new ballot at 5 ms (no effect");
    await openMenu(page, "proposer-0");
    await shows(page, "#menu", "No requests or timers while it is down");
  },

  async "a violation after an early timer has a caveat"(page) {
    // The failure detector is correct, but its timeout makes it suspect a member that is up.
    await openScenario(page, "heartbeat_nemesis");
    await page.keyboard.press("Home");
    await act(page, "monitor", "Fire timer member-0");
    await shows(page, "#verdict", "Violated");
    await shows(page, "#changes [role=note]", "need not be a bug");
  },

  async "a longer run keeps the faults of its nemesis"(page) {
    await openScenario(page, "paxos_nemesis");
    await page.locator("#tools").getByText("Change").click();
    const faults = await page.locator(".lines").textContent();
    await page.getByLabel("duration", { exact: true }).fill("99");
    await page.keyboard.press("Enter");
    await shows(page, "#changes", "Changed:duration=99");
    assert.equal(await page.locator(".lines").textContent(), faults);
    await reopen(page, /duration/);
  },
});
