// Uses the lessons on Paxos, two-phase commit, CAP and queues, which must stay plain. `page.js` runs these tests.

import assert from "node:assert/strict";
import { assertAccessible } from "./axe.js";
import { SLIDERS, tabTo } from "./lessons.js";

/** @import { Frame, Page } from "playwright-core" */
/** @import { Tests } from "./page.js" */

export const PHONE = { width: 390, height: 844 };

/**
 * @param {Page} page a page of the lab
 * @param {string} path
 */
export const visit = (page, path) => page.goto(new URL(path, page.url()).href);

/**
 * @param {Page | Frame} page
 * @param {string} name
 */
export const click = (page, name) => page.getByRole("button", { name, exact: true }).click();

/**
 * @param {Page | Frame} page
 * @param {string} selector
 * @param {string | RegExp} hasText
 */
export const shows = (page, selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

/**
 * Chooses an action of a node, and waits until the diagram has it.
 * @param {Page | Frame} page
 * @param {string} node
 * @param {string} action
 */
export async function act(page, node, action) {
  const before = await page.locator("#sketch > svg").elementHandle();
  await click(page, node);
  await click(page, action);
  await page.waitForFunction((drawing) => !drawing?.isConnected, before);
}

/**
 * Returns the actions in the menu of a node.
 * @param {Page} page
 * @param {string} node
 */
async function actionsOf(page, node) {
  await click(page, node);
  await page.locator("#menu [aria-busy]").waitFor({ state: "detached" });
  const actions = await page.locator("#menu button:visible").allTextContents();
  await page.keyboard.press("Escape");
  return actions;
}

/** @param {Page} page */
async function assertPlain(page) {
  assert.equal(await page.locator(":is(#panel, #legend, #stage, #verdict, footer, #changes button):visible").count(), 0);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), page.viewportSize()?.width);
  await assertAccessible(page);
}

/**
 * Returns a run of a lesson.
 * @param {Page} page
 * @param {string} scenario
 */
export async function embedded(page, scenario) {
  const frame = page.locator(`iframe[src*=${scenario}]`);
  await frame.scrollIntoViewIfNeeded();
  const run = await (await frame.elementHandle())?.contentFrame();
  assert.ok(run);
  await run.waitForSelector("#names .name");
  return run;
}

/**
 * Moves the slider of a page with the keyboard. Returns whether the next frame has the new point and the new outcome.
 * @param {Page} page
 */
export async function slide(page) {
  await page.locator("#stop").focus();
  const texts = () => page.locator("#slider label, #slider [role=status]").allTextContents();
  const before = await texts();
  await page.keyboard.press("End");
  await page.evaluate(() => new Promise(requestAnimationFrame));
  const after = await texts();
  return after.every((text, place) => text !== before[place]) && (await page.locator("#slider g:last-child.chosen").count()) === 1;
}

/** @type {Tests} */
export const OF_THE_SUBJECTS = {
  async "Paxos chooses a value without one acceptor, but not without two, and Back undoes a change"(page) {
    await visit(page, "/paxos_ballot/");
    await act(page, "acceptor-0", "Crash it");
    await shows(page, "#outcome[role=status] strong", /^A was chosen in ballot 1$/);
    await act(page, "acceptor-1", "Crash it");
    await shows(page, "#outcome strong", /^no value was chosen/);
    await shows(page, "#task", "✓ Solved with 2 changes");
    await assertPlain(page);

    await page.goBack();
    await shows(page, "#outcome strong", /^A was chosen/);
    await page.goForward();
    await click(page, "End");
    await act(page, "acceptor-0", "Restart it");
    await shows(page, "#outcome strong", /^A was chosen in ballot [2-9]/);
  },

  async "both ballots of paxos_crash are in the window, with the contents of their messages"(page) {
    await visit(page, "/paxos_crash/");
    assert.equal(await page.locator("#sketch text:visible", { hasText: "Accept(" }).count(), 0, "the steps reveal the run");
    await page.keyboard.press("End");
    await shows(page, "#outcome", "A was chosen");
    await page.evaluate(() => scrollTo(0, 0));
    for (const label of ["Prepare(1)", "Accept(1, A)", "Promise(2, A in ballot 1)", "Accepted(2)", "chosen"]) {
      const box = await page.locator("#sketch text", { hasText: label }).last().boundingBox();
      assert.ok(box && box.height >= 12 && box.y + box.height <= 720, `${label}: ${JSON.stringify(box)}`);
    }
  },

  async "after five changes, the diagram is no smaller, its frame has grown, and all requests have ended"(page) {
    await visit(page, "/queue.html");
    const run = await embedded(page, "queue_message");
    const size = () => run.locator("#sketch > svg").evaluate(({ clientWidth, clientHeight }) => [clientWidth, clientHeight]);
    const before = await size();
    for (let count = 0; count < 3; count++) await click(run, "Next");
    for (let count = 0; count < 5; count++) await act(run, "producer-0", "Publish a message");

    await shows(run, "#outcome", "processed 6 of 6");
    const after = await size();
    assert.ok(after[0] === before[0] && after[1] > before[1], `${before} became ${after}`);
    await run.waitForFunction(() => innerHeight >= document.body.offsetHeight);
  },

  async "a node has at most four actions, and a task only its own"(page) {
    await visit(page, "/store_write/");
    assert.deepEqual(await actionsOf(page, "client-0"), ["Read x", "Write x", "Crash it", "Cut it off"]);
    await visit(page, "/paxos_ballot/");
    await click(page, "Start the task");
    assert.deepEqual(await actionsOf(page, "proposer-0"), []);
    assert.deepEqual(await actionsOf(page, "acceptor-0"), ["Crash it", "Cut it off", "Pause it"]);
    assert.equal(await page.locator("#setup input:visible").count(), 0);
  },

  async "Details has the debugger, and leads back"(page) {
    await visit(page, "/paxos_ballot/");
    await click(page, "Next");
    await click(page, "Details");
    await page.locator("#stage canvas").waitFor();
    assert.match(await page.locator(".path > button").last().innerText(), /proposer-0: starts$/);
    await click(page, "Details");
    await shows(page, "#steps", "2 of 5");
    await assertPlain(page);
  },

  async "a change does not give away the answer to a question that still fits"(page) {
    await visit(page, "/two_phase_commit_crash/#set=duration=3s");
    await shows(page, "#outcome", /^The outcome follows after the questions.$/);
    await page.keyboard.press("End");
    await shows(page, "#outcome strong", "1 transaction aborted");
  },

  async "a violation leads with what happened"(page) {
    await visit(page, "/paxos_crash/#set=mistake=ignores_accepted_values");
    await shows(page, "#outcome strong.bad", /^two values are chosen/);
  },

  async "Put is lost by the keyboard or by a click on its arrow, and the read is stale"(page) {
    await visit(page, "/store_write/");
    for (const key of ["ArrowRight", "Enter"]) await page.keyboard.press(key);
    for (const name of ["Put from replica-0 to replica-1", "Drop it"]) {
      await tabTo(page, name);
      await page.keyboard.press("Enter");
    }
    await shows(page, "#steps", "(Put) is dropped, client-1 ends with “read x, and found no value”");
    await click(page, "Undo");
    await page.keyboard.press("End");
    await page.locator(".target", { hasText: "Put(x = 1)" }).click();
    await click(page, "Drop it");
    await shows(page, "#outcome", "1 read missed");
    await assertPlain(page);
  },

  async "a message shows from the step at which it is sent"(page) {
    await visit(page, "/two_phase_commit_window/");
    await click(page, "Next");
    await shows(page, "#sketch text.later", "Prepare(T1)");
    const answer = page.locator("#sketch text", { hasText: "Prepared(T1)" }).first();
    await answer.waitFor({ state: "attached" });
    assert.ok(await answer.isHidden());
  },

  async "each slider moves its point in the next frame, also on a phone"(page) {
    for (const size of [{ width: 1280, height: 720 }, PHONE]) {
      await page.setViewportSize(size);
      for (const name of SLIDERS) {
        await visit(page, `/${name}/`);
        assert.ok(await slide(page), name);
        await page.locator(name.startsWith("mm1") ? "#station .line" : "#sketch > svg").waitFor();
        await assertPlain(page);
      }
    }
  },

  async "the run of a slider moves"(page) {
    await page.emulateMedia({ reducedMotion: "no-preference" });
    await visit(page, "/two_phase_commit_downtime/");
    await slide(page);
    await page.locator("#sketch .later").first().waitFor({ state: "attached" });
    await page.locator("#sketch .later").first().waitFor({ state: "detached" });
  },

  async "the debugger draws a queue that fills, in objects and in words"(page) {
    await visit(page, "/queue_pause/#set=capacity=4");
    await page.getByRole("button", { name: "Undo" }).waitFor();
    for (const key of ["ArrowRight", "ArrowRight", "i"]) await page.keyboard.press(key);
    await shows(page, "#queues", "2 waiting, 1 in service, capacity 4");
    const counts = [".waiting .item", ".served .item", ".free"].map((part) => page.locator(`.queue ${part}`).count());
    assert.deepEqual(await Promise.all(counts), [2, 1, 1]);
  },

  async "a phone shows both replicas that are cut off, and one that is not"(page) {
    await page.setViewportSize(PHONE);
    await visit(page, "/store_partition/");
    await assertAccessible(page);
    for (const name of [/replica-0/, /replica-1/, /replica-[2-4]/]) await shows(page, ".head", name);
  },

  async "on a phone, the caption stays in view while the steps go down a lesson's diagram"(page) {
    await page.setViewportSize({ width: 390, height: 600 });
    await visit(page, "/paxos.html");
    const run = await embedded(page, "paxos_late");
    for (const name of ["Next", "Next", "Skip", "Next"]) await click(run, name);
    await shows(run, "#outcome", "B was chosen");
    await run.waitForFunction(() => (document.getElementById("top")?.offsetTop ?? 0) > 300);
    const caption = await run.locator(".caption").boundingBox();
    assert.ok(caption && caption.y >= 0 && caption.y < 100, JSON.stringify(caption));
  },
};
