// Follows docs/lessons.md as a teacher, and then uses the site as a student: `node published.js NETSPLIT EMPTY_DIRECTORY`.
// The command must have its WebAssembly, as that of a wheel has.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { assertAccessible } from "./axe.js";
import { start } from "./browser.js";
import { serve } from "./server.js";
import { followed, shownFigure } from "./visitor.js";

const [netsplit, directory] = process.argv.slice(2).map((path) => resolve(path));

function publish() {
  const manual = readFileSync(new URL("../../docs/lessons.md", import.meta.url), "utf8");
  for (const [, name, text] of manual.matchAll(/as `([\w.]+)`:\n\n```\w+\n(.*?)^```$/gms)) writeFileSync(join(directory, name), text);
  for (const [, words] of manual.matchAll(/^netsplit (.* --(?:trace|out) .*)$/gm))
    execFileSync(netsplit, words.split(" "), { cwd: directory, env: {} });
}

/**
 * @param {import("playwright-core").Page} page
 * @param {string} address
 */
async function study(page, address) {
  await page.goto(address);
  await assertAccessible(page);
  assert.ok(await page.evaluate(() => document.images[0].naturalWidth), "the figure is missing");

  // Playwright cannot scroll to a menu in the frame, because its position is fixed.
  await page.locator("iframe").first().evaluate((frame) => frame.scrollIntoView());
  const run = page.frameLocator("iframe").first();
  await run.locator("#steps", { hasText: "A proposer asks three acceptors" }).waitFor();
  for (const [node, outcome] of Object.entries({ "acceptor-0": /A was chosen/, "acceptor-1": /no value was chosen/i })) {
    await run.locator("#names .name", { hasText: node }).click();
    await run.getByRole("button", { name: /^Crash it/ }).click();
    await run.locator("#sketch", { hasText: `${node} crashes` }).waitFor();
    await run.locator("#outcome", { hasText: outcome }).waitFor();
    console.log(`${address}, after the crash of ${node}: ${await run.locator("#outcome strong").textContent()}`);
  }
  await run.getByText("✓ Solved with 2 changes").waitFor();

  await page.locator("iframe").last().scrollIntoViewIfNeeded();
  const figure = page.frameLocator("iframe").last();
  await figure.getByRole("slider").press("End");
  await figure.getByText("mean latency: 80 ms").waitFor();
}

publish();
const browser = await start();
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await study(page, pathToFileURL(join(directory, "site/index.html")).href);
  const origin = await serve(directory);
  await study(page, `${origin}site/`);

  await page.getByRole("link", { name: "Change this figure" }).click();
  await followed(page);
  assert.equal(await shownFigure(page), readFileSync(join(directory, "ballot.svg"), "utf8"));
} finally {
  await browser.close();
}
