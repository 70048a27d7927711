// Follows each link "Change this figure" of a site, and compares the figure with the published one: `node figures.js SITE`.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { start } from "./browser.js";
import { serve } from "./server.js";
import { followed, open, shownFigure } from "./visitor.js";

const site = process.argv[2];
const origin = await serve(site);
const browser = await start();
const page = await browser.newPage();
page.setDefaultTimeout(1_200_000);

/** Returns each picture of a page, with the link that follows it. */
function picturesOfPage() {
  return [...document.querySelectorAll("main img, main a[href$='.svg']")].map((picture) => {
    // mdBook wraps an image, and adds a copy for zooming.
    const wrapper = picture.closest("label") ?? picture;
    const next = wrapper.nextElementSibling?.matches("br") ? wrapper.nextElementSibling.nextElementSibling : wrapper.nextElementSibling;
    return [picture.src ?? picture.href, next?.textContent === "Change this figure" ? next.href : null];
  });
}

const pictures = new Map();
for (const path of ["book/gallery.html", ...readdirSync(site).filter((name) => name.endsWith(".html"))]) {
  await page.goto(origin + path);
  for (const [picture, link] of await page.evaluate(picturesOfPage)) pictures.set(picture, link ?? pictures.get(picture));
}

// These come from Rust tests, real servers, benchmarks, and a search for all known bugs.
const WITHOUT_COMMAND = /^(book\/figures\/(a|one)_|real_cap_|growth|zoo\/)/;
const unlinked = [...pictures].filter(([, link]) => !link).map(([picture]) => picture.slice(origin.length));
assert.deepEqual(unlinked.filter((path) => !WITHOUT_COMMAND.test(path)), []);

const differing = [];
let last = "";
for (const [picture, link] of [...pictures].filter(([, link]) => link)) {
  // One command can draw several figures.
  const command = link.slice(link.indexOf("&command="));
  if (command === last && (await page.locator("#view img").count()) > 0) {
    await page.getByRole("button", { name: /([^/]*)\.svg$/.exec(picture)[1].replaceAll("-", " "), exact: true }).click();
  } else {
    await open(page, link);
    console.log(`${picture.slice(origin.length)}: ${await followed(page)}`);
  }
  last = command;

  const published = await (await fetch(picture)).text();
  const isDrawn = (await page.locator("#view img").count()) > 0;
  if (!isDrawn || (await shownFigure(page)) !== published) differing.push(picture);
}
await browser.close();
assert.deepEqual(differing, [], "the playground does not draw these as they are published");
