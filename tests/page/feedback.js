// What a short run tells a student: marks, timers, colours, and the effect of a change. `page.js` runs these tests.

import assert from "node:assert/strict";
import { assertAccessible } from "./axe.js";
import { PHONE, act, click, embedded, shows, visit } from "./subjects.js";

/** @import { Frame, Page } from "playwright-core" */
/** @import { Tests } from "./page.js" */

/** @param {Page | Frame} page */
const runOf = async (page) => JSON.parse(await page.locator("#data").textContent()).runs[0];

/**
 * Opens a scenario with another line in its case, and returns the caption.
 * @param {Page} page
 * @param {string} scenario
 * @param {string} line
 */
async function captionAfter(page, scenario, line) {
  await visit(page, `/${scenario}/`);
  const link = new URLSearchParams({ case: `${(await runOf(page)).case}\n${line}` });
  await visit(page, "/");
  await visit(page, `/${scenario}/#${link}`);
  await page.getByRole("button", { name: "Undo" }).waitFor();
  return (await page.locator(".caption").textContent()).replaceAll("\u00a0", " ");
}

/** @type {Tests} */
export const OF_FEEDBACK = {
  async "each choice is marked as right or wrong, in words"(page) {
    await visit(page, "/two_phase_commit_crash/");
    const { captions } = await runOf(page);
    const place = captions.findIndex(({ answer }) => answer);
    const { choices, answer } = captions[place];
    for (let step = 0; step < place; step++) await click(page, "Next");
    for (const choice of choices) {
      await click(page, choice);
      const mark = choice === answer ? `✓ Right. You chose ${choice}.` : `✗ Wrong. You chose ${choice}, but it is ${answer}.`;
      for (const part of [".caption", "#now"]) await shows(page, part, mark);
      await assertAccessible(page);
      await click(page, "Back");
    }
  },

  async "on a phone, a solved task and its explanation are on the screen at the end of the run"(page) {
    await page.setViewportSize(PHONE);
    await visit(page, "/two_phase_commit.html");
    const run = await embedded(page, "two_phase_commit_window");
    const [{ hints, explanation }] = (await runOf(run)).tasks;
    assert.ok(explanation);
    await click(run, "Start the task");
    for (const place of hints.keys()) await click(run, `Hint ${place + 1} of ${hints.length}`);
    await click(run, "Show a solution");
    await shows(run, "#solved", `✓ Solved the task. ${explanation}`);

    await click(run, "End");
    await run.getByRole("button", { name: "Again" }).waitFor();
    await shows(run, ".caption", /^Because coordinator crashes, /);
    await run.waitForFunction(() => parseFloat(document.body.style.getPropertyValue("--covered")) > 300);
    const box = await run.locator("#solved").boundingBox();
    assert.ok(box.y >= 0 && box.y + box.height < PHONE.height / 2, JSON.stringify(box));
    await click(run, "Undo");
    await run.locator("#solved").waitFor({ state: "hidden" });
  },

  async "a task says `Not yet` only after it was started"(page) {
    await visit(page, "/paxos_ballot/");
    await act(page, "proposer-0", "Crash it");
    assert.equal(await page.locator("#task [role=status]").textContent(), "");
    await click(page, "Start the task");
    await act(page, "acceptor-0", "Crash it");
    await shows(page, "#task", "Not yet");
  },

  async "a task does not give away the answer to a question"(page) {
    await visit(page, "/paxos_crash/");
    await page.locator("#task strong").waitFor({ state: "hidden" });
    await page.keyboard.press("End");
    await page.locator("#task strong").waitFor();
  },

  async "a timer drains, and the caption names it as the cause"(page) {
    await captionAfter(page, "two_phase_commit_transaction", "drop n2>n0#1 (Prepared)");
    const seen = [];
    while (!seen.includes("ran out")) {
      await click(page, "Next");
      await page.evaluate(() => new Promise(requestAnimationFrame));
      seen.push(...(await page.locator(".countdown:visible").allTextContents()));
    }
    assert.deepEqual(seen.slice(-3), ["90\u00a0ms", "80\u00a0ms", "ran out"]);
    await shows(page, ".caption", "a timer of coordinator runs out after 100 ms, so coordinator has aborted T1");
    assert.equal(await page.locator("#sketch polygon[fill*=anomaly]").count(), 1);
  },

  async "each ballot has its colour, on arrows and on states"(page) {
    await visit(page, "/paxos_crash/");
    await page.keyboard.press("End");
    await shows(page, "#outcome", "was chosen");
    const colourOf = async (/** @type {string} */ hasText) => {
      const row = await page.locator("#sketch text", { hasText }).first().getAttribute("data-sent");
      return page.locator(`polyline[data-sent="${row}"]`).last().evaluate((shaft) => getComputedStyle(shaft).stroke);
    };
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      const colours = new Set();
      for (const ballot of [1, 2]) {
        for (const kind of ["Prepare", "Promise", "Accept", "Accepted"]) colours.add(await colourOf(`${kind}(${ballot}`));
        assert.equal(colours.size, ballot);
      }
      const states = await page.locator("polygon[fill*=new][style]").evaluateAll((all) => all.map((it) => getComputedStyle(it).fill));
      assert.equal(new Set(states).size, 2);
    }
  },

  async "after a change, the caption is one sentence on its effect"(page) {
    const effects = [
      ["drop n2>n0#1 (Prepared)", /^Because .*Prepared.*, a timer of coordinator runs out after 100 ms, and client-0 ends with “.* aborted” instead of “.* committed”\.$/],
      ["drop n0>n2#2 (Decided)", /^Because .*, and participant-1 reaches “has committed T1” 200 ms later\.$/],
      ["crash n1 at 200ms", /^Although participant-0 crashes, every node that is up ends as it would have anyway\.$/],
      ["drop n1>n2#9 (Inquire)", /^This change has no effect on the run\.$/],
    ];
    for (const [line, effect] of effects) assert.match(await captionAfter(page, "two_phase_commit_transaction", line), effect);
  },

  async "the effect tells what clients saw, and not when a node was idle again"(page) {
    assert.match(await captionAfter(page, "queue_message", "crash n0 at 121ms"), /a request of producer-0 gets no answer/);
    assert.match(await captionAfter(page, "store_write", "drop n1>n0#2 (Get)"), /^Although /);
  },

  async "after a restart, the effect quotes the ending that the reader has seen"(page) {
    await visit(page, "/store_write/");
    for (let step = 0; step < 2; step++) await click(page, "Next");
    for (const action of ["Crash it", "Restart it"]) await act(page, "replica-1", action);
    await shows(page, ".caption", "instead of “gave up without an answer”");
  },
};
