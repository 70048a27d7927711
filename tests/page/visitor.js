// Uses the playground as a visitor does.

import { readFileSync } from "node:fs";

/** The first command of the README. */
export const README_COMMAND = `netsplit ${/^cargo run --release -- (.*)/m.exec(readFileSync(new URL("../../README.md", import.meta.url), "utf8"))[1]}`;

/** Returns the fragment of a link. `files` has texts by their names. */
export function linkTo(command, files = {}, others = {}) {
  const fields = Object.entries(files).map(([name, text]) => [`file:${name}`, text]);
  return `#${new URLSearchParams([["command", command], ...fields, ...Object.entries(others)])}`;
}

/** Opens an address anew, also if only its fragment differs. */
export async function open(page, address) {
  await page.goto("about:blank");
  await page.goto(address);
  await page.locator("#examples a").first().waitFor();
}

/** Waits until no command runs, and returns the status. */
export async function ended(page) {
  await page.locator("#stop:disabled").waitFor();
  return page.locator("#status").textContent();
}

/** Lets the command of a link run to its end, and returns the status. */
export async function followed(page) {
  await page.locator("#run:has-text('Keep running'), #stop:disabled").first().waitFor();
  await page.locator("#run").evaluate((button) => button.textContent === "Keep running" && button.click());
  return ended(page);
}

/** Runs a command, and returns the status. */
export async function run(page, command) {
  await page.getByLabel("Command").fill(command);
  await page.getByLabel("Command").press("Enter");
  return ended(page);
}

/** Downloads a result. */
export async function download(page, path) {
  // Chromium drops downloads beyond ten in a second.
  await page.waitForTimeout(150);
  const [file] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: path, exact: true }).click()]);
  return readFileSync(await file.path());
}

/** Returns the SVG that is shown, of a figure that has run. */
export async function shownFigure(page) {
  const address = await page.locator("#view img").getAttribute("src");
  return decodeURIComponent(address.slice(address.indexOf(",") + 1));
}

/** Drops a file on the page. */
export async function drop(page, name, bytes) {
  const dataTransfer = await page.evaluateHandle(
    ([name, bytes]) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([new Uint8Array(bytes)], name));
      return transfer;
    },
    [name, [...bytes]],
  );
  await page.dispatchEvent("main", "drop", { dataTransfer });
  await page.locator("#files code", { hasText: name }).waitFor();
}
