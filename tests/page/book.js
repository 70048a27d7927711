// Uses the manual as mdBook builds it: `node book.js DIRECTORY_OR_URL`.

import assert from "node:assert/strict";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { assertAccessible } from "./axe.js";
import { start } from "./browser.js";

/** @import { Page } from "playwright-core" */

const LAPTOP = { width: 1280, height: 720 };
const PHONE = { width: 390, height: 844 };

/** Together, these have a figure, wide tables, and code in each language. */
const SAMPLE = ["index", "how-a-run-works", "stories", "measures", "compose", "CONTRIBUTING"];

const place = process.argv[2];
assert.ok(place, "usage: node book.js DIRECTORY_OR_URL");
const root = (place.includes("://") ? place : pathToFileURL(resolve(place)).href).replace(/\/?$/, "/");

/**
 * Returns the addresses of all pages.
 * @param {Page} page
 */
async function useSidebar(page) {
  await page.goto(`${root}index.html`);
  const sidebar = page.getByRole("navigation", { name: "Table of contents" });
  const parts = await sidebar.locator(".part-title").allTextContents();
  assert.deepEqual(parts, ["The three uses", "Guides", "Real programs", "Reference"]);
  const addresses = await sidebar.locator("a[href$='.html']").evaluateAll((links) => links.map((link) => link.href));

  await sidebar.getByRole("link", { name: "How a run works" }).click();
  await page.locator("main h1", { hasText: "How a run works" }).waitFor();
  return addresses;
}

/**
 * @param {Page} page
 * @param {"dark" | "light"} colorScheme
 */
async function searchByKeyboard(page, colorScheme) {
  await page.goto(`${root}index.html`);
  await page.keyboard.press("/");
  await page.locator("#mdbook-searchbar:focus").waitFor();
  await page.keyboard.type("partition");
  await page.locator("#mdbook-searchresults a", { hasText: "A message in flight at a partition" }).waitFor();
  await assertAccessible(page, [colorScheme]);

  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await page.locator("main mark", { hasText: "partition" }).first().waitFor();
  await assertAccessible(page, [colorScheme]);
}

/** @param {Page} page */
async function openSidebarByKeyboard(page) {
  await page.goto(`${root}index.html`);
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "Draw a figure" }).press("Enter");
  await page.locator("main h1", { hasText: "Draw a figure" }).waitFor();
}

/**
 * Asserts that each page fits the window, shows its figures, and links only to pages and headings that exist.
 * @param {Page} page
 * @param {string[]} addresses
 */
async function readAll(page, addresses) {
  const targets = new Set(addresses);
  const links = [];
  for (const address of addresses) {
    await page.goto(address);
    const found = await page.evaluate(() => ({
      ids: Array.from(document.querySelectorAll("main [id]"), (element) => element.id),
      links: Array.from(document.querySelectorAll("main a[href]"), (link) => link.href),
      missingFigures: Array.from(document.images, (image) => (image.naturalWidth ? [] : image.src)).flat(),
      isTooWide: Array.from(document.querySelectorAll("html, .content")).some((it) => it.scrollWidth > it.clientWidth),
    }));
    assert.ok(!found.isTooWide, `${address} is wider than the window`);
    assert.deepEqual(found.missingFigures, [], address);
    assert.equal(await page.locator(".play-button").count(), 0, `${address} offers to run code on another site`);
    assert.equal(await page.locator(".boring").count(), 0, `${address} adds lines to its code`);

    for (const id of found.ids) targets.add(`${address}#${id}`);
    links.push(...found.links.map((link) => ({ address, link })));
  }

  const broken = links.filter(({ link }) => link.startsWith(root) && link.includes(".html") && !targets.has(link));
  assert.deepEqual(broken, []);
}

const browser = await start();
try {
  const page = await browser.newPage({ reducedMotion: "reduce" });
  const problems = [];
  page.on("pageerror", (error) => problems.push(`${page.url()}: ${error}`));
  page.on("request", (request) => {
    if (new URL(request.url()).origin !== new URL(root).origin) problems.push(`${page.url()} loads ${request.url()}`);
  });

  await page.setViewportSize(LAPTOP);
  const addresses = await useSidebar(page);

  // An open page takes a moment to change its theme, so each theme loads the pages again.
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    await searchByKeyboard(page, colorScheme);
    for (const name of SAMPLE) {
      await page.goto(`${root}${name}.html`);
      await assertAccessible(page, [colorScheme]);
    }
  }

  await page.setViewportSize(PHONE);
  await openSidebarByKeyboard(page);
  await readAll(page, addresses);
  await page.goto(`${root}stories.html`);
  await assertAccessible(page, ["light"]);

  assert.deepEqual(problems, []);
  console.log(`${addresses.length} pages of the book work`);
} finally {
  await browser.close();
}
