// Uses the page of a run as a reader does: `npm test -- PAGE.html... http://127.0.0.1:PORT/SCENARIO/...`. An address is a
// page of `netsplit lab` or of the site, on which runs can be changed. Its ending chooses other tests, from `lessons.js`: `#tasks`
// for a lesson, `#student` for the lesson `election_partition`, `#lessons` for a front page, and `#subjects`,
// `#feedback` and `#labels` for that of a lab.
// The tests that pages export are written to `exported.rs` in the folder of the environment variable `OUT`.

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { ofActions } from "./actions.js";
import { assertAccessible } from "./axe.js";
import { start } from "./browser.js";
import { OF_FEEDBACK } from "./feedback.js";
import { OF_LABELS } from "./labels.js";
import { OF_A_LESSON, OF_STEPS, ofASite, ofAStudent, tabTo } from "./lessons.js";
import { OF_A_STATION } from "./queue.js";
import { OF_THE_SUBJECTS } from "./subjects.js";

/** @import { Browser, Page } from "playwright-core" */

/** @typedef {Record<string, (page: Page) => Promise<void>>} Tests */

/** How many browsers work side by side. */
const BROWSERS = 3;

/** A text that would run if a page took it for HTML. */
const HOSTILE = '</script><img src=x onerror="window.isHacked=1"><b>bold</b>';

/** The tests that pages have exported. @type {string[]} */
const exported = [];

/**
 * Waits until changes are on the page.
 * @param {Page} page
 */
async function drawn(page) {
  await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
}

/**
 * Returns the number of the event at the cursor, and how many there are.
 * @param {Page} page
 */
async function place(page) {
  await drawn(page);
  const title = (await page.locator(".what h3").textContent()) ?? "";
  const [, at, all] = /Event (\d+) of (\d+)/.exec(title) ?? [];
  return { at: Number(at), all: Number(all) };
}

/**
 * Opens the details, if they are not open.
 * @param {Page} page
 */
async function showDetails(page) {
  if (!(await page.locator("#panel").isVisible())) await page.keyboard.press("i");
  await page.locator(".tabs").getByText("Event", { exact: true }).click();
  await page.locator("#stage canvas").focus();
}

/**
 * Moves to a button with the tab key and presses it.
 * @param {Page} page
 * @param {string} name
 */
async function pressButton(page, name) {
  await tabTo(page, name);
  await page.keyboard.press("Enter");
}

/**
 * Opens the menu of the first message of the event at the cursor, if it has one.
 * @param {Page} page
 */
async function openMessage(page) {
  await page.keyboard.press("Enter");
  if (await page.getByText("Choose a message").isVisible()) await page.keyboard.press("Enter");
}

/**
 * Shows all events, in the close-up.
 * @param {Page} page
 */
async function showEverything(page) {
  await showDetails(page);
  await page.keyboard.press("Escape");
  if ((await page.getByRole("button", { name: "Close-up" }).getAttribute("aria-pressed")) === "false")
    await page.keyboard.press("c");
}

/** @type {Tests} */
const DRAWN = {
  async "the diagram is drawn in both views"(page) {
    for (const view of ["Timeline", "Close-up"]) {
      await page.getByRole("button", { name: view }).click();
      await drawn(page);
      const colours = await page.locator("#stage canvas").evaluate((canvas) => {
        const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
        return new Set(new Uint32Array(data.buffer)).size;
      });
      assert.ok(colours > 20, `${view} has ${colours} colours`);
    }
  },
};

/** What depends on the model. @type {Tests} */
const OF_A_RUN = {
  ...DRAWN,

  async "arrow keys step through the events"(page) {
    await showEverything(page);
    await page.keyboard.press("Home");
    const { at, all } = await place(page);
    assert.equal(at, 1);
    for (const key of ["ArrowRight", "ArrowRight", "ArrowLeft"]) await page.keyboard.press(key);
    assert.equal((await place(page)).at, 2);
    await page.keyboard.press("End");
    assert.equal((await place(page)).at, all);
  },

  async "a kind of messages can be folded"(page) {
    await showEverything(page);
    const { all } = await place(page);
    // Some kinds are folded from the beginning.
    const name = await page.locator(".kinds button[aria-pressed=true]").last().textContent();
    const chip = page.locator(".kinds").getByRole("button", { name: name ?? "", exact: true });
    await chip.click();
    assert.ok((await place(page)).all <= all);
    await chip.click();
    assert.equal((await place(page)).all, all);
  },

  async "text is found"(page) {
    await showEverything(page);
    const kind = await page.locator(".kinds button").last().textContent();
    await page.keyboard.press("/");
    await page.keyboard.type(kind ?? "");
    for (let hit = 0; hit < 3; hit++) {
      await page.keyboard.press("Enter");
      await drawn(page);
      assert.match((await page.locator(".found").textContent()) ?? "", /\d event/);
      assert.ok((await page.locator("#panel").textContent())?.includes(kind ?? ""), `no ${kind} in the event`);
    }
  },

  async "causes are followed back to the beginning"(page) {
    await showEverything(page);
    await page.keyboard.press("Home");
    for (let presses = 0; presses < 20; presses++) await page.keyboard.press("ArrowRight");
    await drawn(page);
    while (await page.locator(".path > button").count()) {
      const before = (await place(page)).at;
      await page.locator(".path > button").first().click();
      assert.ok((await place(page)).at < before, "a cause is earlier");
    }
  },
};

/** What depends on the model, if runs can be changed. @type {Tests} */
const OF_A_CHANGE = {
  async "with the keyboard alone, a message is lost, the run becomes a test, and the message comes back"(page) {
    await page.locator("#stage canvas").focus();
    await page.keyboard.press("Escape");
    await page.keyboard.press("Home");
    const menu = page.locator("#menu");
    const lose = menu.getByRole("button", { name: "Drop it" });
    for (let tries = 0; tries < 60 && !(await lose.isVisible()); tries++) {
      await page.keyboard.press("Escape");
      await page.keyboard.press("ArrowRight");
      await openMessage(page);
    }
    await pressButton(page, "Drop it");
    await page.locator("#changes").getByText("is dropped").waitFor();
    await page.locator("#changes").getByText("Copy as test").waitFor();
    await page.keyboard.press("b");
    await page.locator("#other canvas").waitFor();
    await page.keyboard.press("b");
    await pressButton(page, "Copy as test");
    exported.push(await page.evaluate(() => navigator.clipboard.readText()));
    await page.keyboard.press("u");
    await drawn(page);
    assert.equal(await page.locator("#changes").isVisible(), false);
  },
};

/** What all pages have in common. @type {Tests} */
const OF_A_PAGE = {
  async "a failure opens with the rows, nodes and fields of its report, and a row leads to its event"(page) {
    const { cause } = await page.evaluate(() => JSON.parse(document.getElementById("data")?.textContent ?? "").runs[0]);
    assert.equal(await page.locator("#cause").isVisible(), cause !== null);
    if (cause === null) return;
    assert.deepEqual(await page.locator("#cause .name").allInnerTexts(), cause.lanes);
    const text = (await page.locator("#cause").textContent()) ?? "";
    for (const row of cause.rows) assert.ok(text.includes(row.text) && text.includes(row.changes), row.text);
    for (const [, fields] of cause.fields) assert.ok(text.includes(fields), fields);
    await assertAccessible(page);

    await page.locator("#cause .message button").first().click();
    // The next frame may open the details, and a key that is pressed before would close them again.
    await page.locator("#cause").waitFor({ state: "hidden" });
    await showDetails(page);
    const [, receiver] = /^(?:each of )?([\w-]+)/.exec(cause.rows.find(({ kind }) => kind === "message").text) ?? [];
    assert.match((await page.locator(".what").textContent()) ?? "", new RegExp(receiver));
    await page.getByRole("button", { name: "Cause", exact: true }).click();
    await page.locator("#cause").waitFor();
  },

  async "the diagram of a failure has only its causes, and one click shows the rest"(page) {
    await showDetails(page);
    const trace = page.getByRole("button", { name: "Only what led to the violation" });
    if (!(await trace.count())) return;
    const { all } = await place(page);
    await trace.click();
    assert.ok((await place(page)).all > all);
    await page.getByRole("button", { name: "What led to the violation" }).click();
    assert.equal((await place(page)).all, all);
  },

  async "without a lab, menus offer no change, and say how to get a page that does"(page) {
    if (await page.locator(".tabs").getByText("Change").count()) return;
    await showEverything(page);
    await page.keyboard.press("Home");
    for (let tries = 0; tries < 40 && !(await page.locator("#menu").isVisible()); tries++) {
      await page.keyboard.press("ArrowRight");
      await openMessage(page);
    }
    const ofMessage = await page.locator("#menu").innerText();
    await page.keyboard.press("Escape");
    await page.locator(".head .name").first().click();
    for (const text of [ofMessage, await page.locator("#menu").innerText()]) {
      assert.match(text, / lab \S+/);
      assert.doesNotMatch(text, /--out/, "an export cannot change runs of programs");
      assert.doesNotMatch(text, /Drop it|Crash it/);
    }
  },

  async "each tab and the menu are accessible"(page) {
    await showDetails(page);
    await page.locator(".head .name").first().click();
    await assertAccessible(page);
    await page.keyboard.press("Escape");
    for (const tab of (await page.locator(".tabs button").all()).slice(1)) {
      await tab.click();
      await drawn(page);
      await assertAccessible(page);
    }
  },

  async "the events are a table"(page) {
    await page.keyboard.press("Escape");
    await showDetails(page);
    await page.locator(".tabs").getByText("Events").click();
    const row = page.locator("tbody tr").nth(1);
    await row.click();
    await drawn(page);
    assert.equal(await row.getAttribute("aria-current"), "true");
  },

  async "everything is reached with the keyboard"(page) {
    await showDetails(page);
    const names = new Set();
    for (let presses = 0; presses < 80; presses++) {
      await page.keyboard.press("Tab");
      names.add(
        await page.evaluate(() => {
          const at = document.activeElement;
          return at?.getAttribute("aria-label") ?? at?.textContent?.trim() ?? "";
        }),
      );
    }
    for (const name of ["Close-up", "Details", "Play", "Next event", "Event"])
      assert.ok(names.has(name), `no ${name} among ${[...names]}`);
  },

  async "nothing is wider than the page of a phone"(page) {
    await page.setViewportSize({ width: 390, height: 844 });
    await drawn(page);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  },
};

/** What all pages have in common on which runs can be changed. @type {Tests} */
const OF_A_LAB = {
  async "the run of a seed has the digest of the native run"(page) {
    const digest = await page.evaluate(
      () => JSON.parse(document.getElementById("data")?.textContent ?? "").runs[0].digest,
    );
    await showDetails(page);
    await page.locator(".tabs").getByText("Change").click();
    const seed = await page.locator("#seed").inputValue();
    for (const [next, isSame] of /** @type {const} */ ([
      [String(Number(seed) + 1), false],
      [seed, true],
    ])) {
      await page.locator("#seed").fill(next);
      await page.keyboard.press("Enter");
      await page.locator("#verdict", { hasText: new RegExp(`seed ${next}(?!\\d)`) }).waitFor();
      await page.locator(".tabs").getByText("Results").click();
      assert.equal((await page.locator("#panel pre").last().textContent()) === digest, isSame, `seed ${next}`);
      await page.locator(".tabs").getByText("Change").click();
    }
  },

  async "a node crashes, and a wrong setting is explained"(page) {
    await showDetails(page);
    await page.locator(".head .name").first().click();
    await page
      .locator("#menu")
      .getByRole("button", { name: /Crash it|Restart it/ })
      .click();
    await page.locator("#changes").getByText("Changed:").waitFor();
    await page.locator(".tabs").getByText("Change").click();
    await page.locator("input[type=number][id^=parameter-]").first().fill("-1");
    await page.keyboard.press("Enter");
    await page.getByRole("alert").waitFor();
  },
};

/**
 * Writes the page with hostile texts in all messages, and returns its path.
 * @param {string} file
 * @param {string} folder
 */
function hostile(file, folder) {
  const html = readFileSync(file, "utf8");
  const [, json] = /id="data">(.*?)<\/script>/s.exec(html) ?? [];
  const data = JSON.parse(json);
  data.title += HOSTILE;
  for (const run of data.runs) {
    run.recording.texts = run.recording.texts.map((/** @type {string} */ text) =>
      text.includes("{") || text.includes("(") ? text + HOSTILE : text,
    );
    run.outcome = [HOSTILE];
    for (const row of run.cause?.rows ?? []) row.changes = row.text += HOSTILE;
    for (const node of run.recording.nodes) node.name += HOSTILE;
    for (const check of run.checks) check.how = check.name += HOSTILE;
    for (const figure of run.figures)
      figure.svg = figure.svg.replace("</svg>", "<script>parent.isHacked=1</script></svg>");
  }
  const path = join(folder, "hostile.html");
  writeFileSync(
    path,
    html.replace(json, () => JSON.stringify(data).replaceAll("<", "\\u003c")),
  );
  return path;
}

const targets = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), "page-"));
let failures = 0;

const isServed = (/** @type {string} */ target) => /^https?:/.test(target);
const isAddress = (/** @type {string} */ target) => isServed(target) || target.startsWith("file:");

/**
 * Joins tests to one, so that the page is loaded once.
 * @param {Tests} tests
 * @returns {Tests}
 */
const inOnePage = (tests) => ({
  async [Object.keys(tests).join("; ")](/** @type {Page} */ page) {
    for (const test of Object.values(tests)) await test(page);
  },
});

/**
 * Runs tests, each on a fresh page.
 * @param {Browser} browser
 * @param {string} target
 * @param {Tests} tests
 */
async function run(browser, target, tests) {
  const url = isAddress(target) ? target : pathToFileURL(resolve(target)).href;
  const context = await browser.newContext({ viewport: { width: 1280, height: 720 }, reducedMotion: "reduce" });
  // A lab answers one request after the other, and each runs the simulation.
  context.setDefaultTimeout(isAddress(target) ? 90_000 : 20_000);
  if (isServed(target)) await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  if (isServed(target) && Object.keys(tests).length > 1) {
    const body = await (await fetch(url)).text();
    await context.route(url.split("#")[0], (route) => route.fulfill({ body, contentType: "text/html" }));
  }
  const lines = ["", target];
  for (const [name, test] of Object.entries(tests)) {
    const page = await context.newPage();
    const /** @type {string[]} */ errors = [];
    page.on("pageerror", (error) => errors.push(error.stack ?? error.message));
    page.on(
      "console",
      (message) => message.type() === "error" && !/status of 400/.test(message.text()) && errors.push(message.text()),
    );
    try {
      await page.goto(url);
      await test(page);
      assert.deepEqual(errors, [], "errors in the console");
      assert.equal(await page.evaluate("window.isHacked"), undefined, "a text was taken for HTML");
      lines.push(`  ok      ${name}`);
    } catch (error) {
      failures++;
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      const shown = text.split("\n").slice(0, 12);
      lines.push(`  FAILED  ${name}`, ...shown.map((line) => `          ${line.slice(0, 200)}`));
    }
    await page.close();
  }
  await context.close();
  console.log(lines.join("\n"));
}

assert.ok(targets.length, "usage: npm test -- PAGE.html... http://127.0.0.1:PORT/SCENARIO/...");
const file = targets.find((target) => !isAddress(target));
const copy = file && hostile(file, folder);
if (copy) targets.unshift(copy);
const seen = new Set();

const ending = (/** @type {string} */ hash) => targets.filter((target) => target.endsWith(hash));
/** @type {Record<string, Tests>} */
const BY_HASH = {
  "#tasks": OF_A_LESSON,
  "#steps": OF_STEPS,
  "#subjects": OF_THE_SUBJECTS,
  "#feedback": OF_FEEDBACK,
  "#labels": OF_LABELS,
  "#queue": OF_A_STATION,
  "#actions": ofActions(exported),
  "#student": ofAStudent(ending("#student").map((target) => new URL("/", target).href)),
  "#lessons": ofASite([...ending("#tasks"), ...ending("#steps")].map((target) => /(\w+)(\/|\.html)#/.exec(target)?.[1] ?? "")),
};

/**
 * The first file, its hostile copy and the first served page are tested in every way. The others are tested only in what depends on
 * their server and their model.
 * @type {[string, Tests][]}
 */
const jobs = targets.map((target) => {
  if (!isAddress(target)) return [target, target === file || target === copy ? { ...OF_A_RUN, ...OF_A_PAGE } : inOnePage(OF_A_RUN)];
  const { origin, hash } = new URL(target);
  if (hash) return [target, BY_HASH[hash] ?? assert.fail(`${target}: expected ${Object.keys(BY_HASH).join(", ")}`)];
  if (seen.has(origin)) return [target, inOnePage({ ...OF_A_CHANGE, ...DRAWN })];
  const general = seen.size ? {} : { ...OF_A_RUN, ...OF_A_PAGE };
  seen.add(origin);
  return [target, { ...general, ...OF_A_CHANGE, ...OF_A_LAB }];
});

/** Each worker has a browser, and so a clipboard, of its own. */
async function work() {
  const browser = await start();
  for (let job = jobs.shift(); job; job = jobs.shift()) await run(browser, ...job);
  await browser.close();
}

await Promise.all(Array.from({ length: BROWSERS }, work));
rmSync(folder, { recursive: true });
if (process.env.OUT) {
  // The same run can be exported by several pages.
  const modules = exported.map((test, place) => `mod page_${place} {\n${test}}\n`);
  writeFileSync(join(process.env.OUT, "exported.rs"), modules.join("\n"));
}
console.log(failures ? `\n${failures} failed` : "\nall passed");
process.exitCode = failures ? 1 : 0;
