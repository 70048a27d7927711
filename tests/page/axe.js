// Checks the accessibility of pages with axe-core.

import assert from "node:assert/strict";
import axe from "axe-core";

/** @import { Page } from "playwright-core" */

/** WCAG 2.1 at level AA. Of the two further rules, axe calls one experimental and the other a best practice. */
const OPTIONS = {
  runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"],
  rules: { "label-content-name-mismatch": { enabled: true }, "landmark-one-main": { enabled: true } },
  resultTypes: ["violations"],
  iframes: false,
};

/**
 * Asserts that a page as it is now, without its frames, violates no rule in the light and in the dark theme.
 * @param {Page} page
 * @param {("dark" | "light")[]} colorSchemes
 */
export async function assertAccessible(page, colorSchemes = ["dark", "light"]) {
  await page.evaluate(axe.source);
  const found = [];
  for (const colorScheme of colorSchemes) {
    await page.emulateMedia({ colorScheme });
    const { violations } = await page.evaluate((options) => window.axe.run(options), OPTIONS);
    for (const { id, nodes } of violations) found.push(...nodes.map(({ target }) => `${colorScheme}: ${id}: ${target}`));
  }
  assert.ok(!found.length, [`${page.url()} is not accessible`, ...found].join("\n"));
}
