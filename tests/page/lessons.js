// Uses lessons as a student does. `page.js` runs these tests.

import assert from "node:assert/strict";
import { assertAccessible } from "./axe.js";

/** @import { Page } from "playwright-core" */
/** @import { Tests } from "./page.js" */

/** The scenarios with the sliders of the four first lessons. */
export const SLIDERS = ["mm1_load", "mm1_overload", "two_phase_commit_downtime", "paxos_majority", "store_quorum"];

/**
 * @param {Page} page
 * @param {string} name
 */
const press = (page, name) => page.locator("#task").getByRole("button", { name, exact: true }).click();

/** @param {Page} page */
const showAllControls = (page) => page.locator("#tools").getByText("Change").click();

/**
 * Types a value into a control of the panel.
 * @param {Page} page
 * @param {string} name
 * @param {string} value
 */
async function enter(page, name, value) {
  await page.getByLabel(name, { exact: true }).fill(value);
  await page.keyboard.press("Enter");
}

/**
 * Moves the focus with the tab key alone, to the element with this text or id.
 * @param {Page} page
 * @param {string} name
 */
export async function tabTo(page, name) {
  const isThere = () =>
    page.evaluate((name) => [document.activeElement?.textContent, document.activeElement?.id].includes(name), name);
  for (let presses = 0; presses < 100 && !(await isThere()); presses++) await page.keyboard.press("Tab");
  assert.ok(await isThere(), `the tab key does not reach ${name}`);
}

/**
 * Opens another lesson of the same server.
 * @param {Page} page
 * @param {string} name
 */
const openLesson = (page, name) => page.goto(page.url().split("#")[0].replace("election_partition", name));

/**
 * Solves the tasks of a lesson, and returns what is wrong. It runs inside the page, where a click does not wait for frames.
 * @param {number} patience in milliseconds
 */
async function solveTasks(patience) {
  // The rest is the recording, which can take a second to parse.
  const data = document.getElementById("data")?.textContent ?? "";
  /** @type {{hints: string[], solution: string[]}[]} */
  const tasks = JSON.parse(data.slice(data.indexOf('"tasks":') + 8, data.indexOf(',"recording":')));
  const text = (/** @type {string} */ id) => document.getElementById(id)?.textContent ?? "";
  const click = (/** @type {string} */ name) => {
    const button = [...document.querySelectorAll("#task button")].find((it) => it.textContent === name);
    if (!(button instanceof HTMLElement) || !button.checkVisibility()) throw new Error(`no button ${name}`);
    button.click();
  };
  const until = async (/** @type {() => unknown} */ holds) => {
    for (const end = Date.now() + patience; !holds() && Date.now() < end; ) await new Promise((next) => setTimeout(next, 50));
  };
  const wrong = tasks.length ? [] : ["no tasks"];
  click("Start the task");
  await until(() => document.getElementById("seed"));
  for (const { id, value } of document.querySelectorAll("input")) if (/^[{[]../.test(value)) wrong.push(`${id} is text`);
  for (const [place, { hints, solution }] of tasks.entries()) {
    if (place) click(String(place + 1));
    await new Promise(requestAnimationFrame);
    // A fault has a control for its end.
    for (const [, name] of solution.map((change) => /^(?!faults\.\d+\.for=)([\w.]+)=/.exec(change) ?? [])) {
      const row = document.getElementById(`parameter-${name}`)?.closest(".parameter");
      const onFigure = document.querySelector(`#station [name="${name}"]`);
      if (name && !row?.checkVisibility() && !onFigure?.checkVisibility()) wrong.push(`no control for ${name}`);
    }
    for (const [shown, hint] of hints.entries()) {
      click(`Hint ${shown + 1} of ${hints.length}`);
      if (!text("task").includes(hint)) wrong.push(`no hint ${hint}`);
    }
    click("Show a solution");
    await until(() => !text("changes").startsWith("Running"));
    if (!text("task").includes("✓ Solved with")) wrong.push(`${text("task")}, ${text("changes")}`);
  }
  // An error in drawing the last run shows only in the next frame.
  await new Promise(requestAnimationFrame);
  return wrong;
}

/** What each lesson is tested for. @type {Tests} */
export const OF_A_LESSON = {
  async "each task is solved after its hints, by changes that have controls"(page) {
    assert.deepEqual(await page.evaluate(solveTasks, 180_000), []);
    await assertAccessible(page);
  },
};

/** What each run with captions is tested for. @type {Tests} */
export const OF_STEPS = {
  async "each step has its caption, and reveals more of the diagram"(page) {
    /** @type {{text: string, choices: string[]}[]} */
    const captions = JSON.parse((await page.locator("#data").textContent()) ?? "").runs[0].captions;
    assert.ok(captions.length > 1, "no captions");
    const steps = page.locator("#steps");
    let hidden = Infinity;
    for (const [place, { text, choices }] of captions.entries()) {
      await steps.getByText(text).waitFor();
      const later = await page.locator("#sketch .later").count();
      assert.ok(later < hidden, `step ${place + 1} shows nothing new`);
      hidden = later;
      const isLast = place === captions.length - 1;
      assert.equal(await page.locator("body.veiled").count(), isLast ? 0 : 1, "what follows is hidden");
      assert.equal(Boolean(await page.locator("#outcome").textContent()), isLast, "the outcome comes last");
      if (isLast || choices.length) await assertAccessible(page);
      await steps.getByRole("button", { name: isLast ? "Back" : (choices[0] ?? "Next"), exact: true }).click();
      if (choices.length) await steps.getByText(`You chose ${choices[0]}`).waitFor();
    }
    await steps.getByText(captions[captions.length - 2].text).waitFor();
  },
};

/**
 * Returns the tests of the lesson `election_partition`, which use the controls.
 * @param {string[]} fronts the front pages of all servers, on each of which a link that was handed in must open
 * @returns {Tests}
 */
export const ofAStudent = (fronts) => ({
  async "a task is solved with the mouse, and its link opens on every server"(page) {
    const box = await page.locator("#stage canvas").boundingBox();
    assert.ok(box);
    // On the time axis, while node-4 is cut off.
    await page.mouse.click(box.x + box.width * 0.58, box.y + 12);
    const lanes = () => page.locator("#stage .head .name").evaluateAll((all) =>
      all.sort((a, b) => a.getBoundingClientRect().y - b.getBoundingClientRect().y).map((it) => it.textContent),
    );
    const before = await lanes();
    await page.locator(".head .name", { hasText: "node-3" }).click();
    await page.getByRole("button", { name: "Cut it off" }).click();
    await page.getByRole("button", { name: "Change", exact: true }).click();
    await enter(page, "duration", "99");
    await page.getByText("The task counts the first").waitFor();
    await press(page, "Copy link to submit");
    assert.deepEqual(await lanes(), before, "the lanes have moved");
    // Links that earlier versions have made can have a prediction.
    const link = `${await page.evaluate(() => navigator.clipboard.readText())}&expected=three+sides,+three+leaders`;
    const isHandedIn = async () => {
      await page.getByText("Submission: task").waitFor();
      await page.getByText("✓ Solved with 1 change").waitFor();
      await page.getByText("three sides, three leaders").waitFor();
    };
    // In the same tab, only the hash changes.
    await page.evaluate((link) => (location.href = link), link);
    await isHandedIn();
    for (const front of fronts) {
      await page.goto(front);
      await page.getByLabel("A submitted link").fill(link);
      await page.keyboard.press("Enter");
      await isHandedIn();
    }
  },

  async "a lesson opens with its point, and its task is solved with the keyboard alone"(page) {
    await openLesson(page, "chandy_lamport_bank");
    await page.getByText("Markers cut a snapshot").waitFor();
    await tabTo(page, "Start the task");
    await page.keyboard.press("Enter");
    await page.locator("#parameter-mistake").waitFor();
    await tabTo(page, "parameter-mistake");
    await page.keyboard.press("ArrowDown");
    await page.getByText("✓ Solved with 1 change").waitFor();
    await page.locator("#point").waitFor({ state: "hidden" });
  },

  async "the viewer narrates from where a changed run differs, and the captions come back with the run"(page) {
    await openLesson(page, "paxos_crash");
    const steps = page.locator("#steps");
    const details = page.getByRole("button", { name: "Details" });
    await details.click();
    await page.locator(".tabs").getByText("Change").click();
    await page.locator("#parameter-mistake").selectOption('"ignores_accepted_values"');
    await page.locator("#outcome .bad").waitFor();
    await details.click();
    for (const name of ["Next", "Next", "Next"]) await steps.getByRole("button", { name }).click();
    await steps.locator(".caption").getByText(/^At \d/).waitFor();
    await steps.getByRole("button", { name: "End" }).click();
    await page.getByRole("button", { name: "Undo" }).click();
    await steps.getByText("5 of 5").waitFor();
  },

  async "a question shows the nodes that the point leaves out"(page) {
    await openLesson(page, "serverless_keep_alive");
    const database = page.locator("#stage .head .name", { hasText: "database" });
    await page.locator("#stage .head .name", { hasText: "platform-0" }).waitFor();
    assert.equal(await database.count(), 0);
    await page.locator("#story button").first().click();
    await database.waitFor();
  },

  async "the logs of Multi-Paxos show what is chosen, and who is behind"(page) {
    await openLesson(page, "paxos_aws");
    const box = await page.locator("#stage canvas").boundingBox();
    assert.ok(box);
    // On the time axis, while two replicas are cut off.
    await page.mouse.click(box.x + box.width * 0.72, box.y + 12);
    await page.keyboard.press("i");
    await page.locator(".tabs").getByText("Event", { exact: true }).click();
    await page.getByText("Logs: the ballots of slots").waitFor();
    assert.equal(await page.locator(".logs .behind").count(), 2);
    assert.ok((await page.locator(".logs .committed").count()) > 10);
  },

  async "a setting that is refused waits for the one that allows it"(page) {
    await press(page, "2");
    await showAllControls(page);
    await enter(page, "timeout", "600");
    assert.match((await page.getByRole("alert").textContent()) ?? "", /^timeout: check_interval is 500ms/);
    await enter(page, "check_interval", "30000");
    await press(page, "Start the task");
    await page.getByText("not allowed in this task: timeout").waitFor();
    assert.deepEqual(await page.locator("#changes code").allTextContents(), ["timeout=600ms", "check_interval=30000ms"]);
  },

  async "changes that are made while a run is under way all count"(page) {
    await showAllControls(page);
    await page.getByLabel("network.delay", { exact: true }).waitFor();
    await page.evaluate(() => {
      for (const [name, value] of Object.entries({ timeout: "50", "network.delay": "constant" })) {
        const control = /** @type {HTMLInputElement} */ (document.getElementById(`parameter-${name}`));
        control.value = value;
        control.dispatchEvent(new Event("change"));
      }
    });
    await page.locator("#changes").getByText("Changed:").waitFor();
    assert.deepEqual(await page.locator("#changes code").allTextContents(), ["timeout=50ms", "network.delay=5.5ms"]);
  },

  async "a fault can end earlier or be left out, but that solves no task that does not allow it"(page) {
    await press(page, "2");
    await showAllControls(page);
    await page.locator(".until input").fill("20.1");
    await page.keyboard.press("Enter");
    await press(page, "Start the task");
    await page.getByText("not allowed in this task: fault durations").waitFor();
    await press(page, "Leave the task");
    await page.locator("#panel").waitFor({ state: "hidden" });
    await showAllControls(page);
    await page.getByRole("checkbox").click();

    await press(page, "Start the task");
    await page.getByText("not allowed in this task: removing a fault").waitFor();
    await page.getByText("You may change: check_interval").waitFor();
    assert.deepEqual(await page.locator("#panel label:visible").allTextContents(), ["check_interval"]);
    await page.locator(".head .name").first().click();
    await page.locator("#menu [aria-busy]").waitFor({ state: "detached" });
    assert.deepEqual(await page.locator("#menu button:visible").allTextContents(), ["Hide it"]);
  },
});

/**
 * Returns the tests of the front page of the site or of the lab.
 * @param {string[]} solved the names of the scenarios whose tasks or steps are tested
 * @returns {Tests}
 */
export const ofASite = (solved) => ({
  async "each lesson has its figures, and a run whose tasks are tested"(page) {
    const addresses = await page
      .locator("table a")
      .evaluateAll((all) => all.map((link) => /** @type {HTMLAnchorElement} */ (link).href));
    const lessons = [...new Set(addresses)].filter((address) => !/\/(zoo|growth|real)\.html$/.test(address));
    assert.ok(lessons.length > 0, "no lessons");
    await assertAccessible(page);
    await page.route(/\/scenarios\/|\w\/(#.*)?$/, (route) => route.fulfill({ body: "" }));
    for (const lesson of lessons) {
      await page.goto(lesson);
      await assertAccessible(page);
      const { figures, runs } = await page.evaluate(() => ({
        figures: [...document.images].map(({ naturalWidth }) => naturalWidth),
        runs: [...document.querySelectorAll("iframe")].map(({ src }) => /(\w+)(\.html|\/)(#|$)/.exec(src)?.[1] ?? src),
      }));
      const [slider] = runs.filter((run) => SLIDERS.includes(run));
      assert.ok((slider || figures.length > 0) && !figures.includes(0), `${lesson}: a figure is missing`);
      // Browsers cannot run the programs of this lesson.
      if (lesson.endsWith("/real_cap.html")) continue;
      assert.ok(runs.length > 0 && runs.every((run) => SLIDERS.includes(run) || solved.includes(run)), `${lesson}: runs ${runs}`);
    }
  },
});
