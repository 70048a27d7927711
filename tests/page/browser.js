// Opens pages in the Chromium that is installed.

import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";
import { chromium } from "playwright-core";

/** The first has no windows to draw, and so needs less time. */
const NAMES = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome-stable", "google-chrome"];

/** Returns the path of the browser. */
function findChromium() {
  const folders = (process.env.PATH ?? "").split(delimiter);
  for (const path of NAMES.flatMap((name) => folders.map((folder) => join(folder, name)))) {
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {
      // Not there.
    }
  }
  throw new Error(`no browser: install one of ${NAMES.join(", ")}`);
}

/** Starts the browser. */
export function start() {
  return chromium.launch({ executablePath: findChromium(), args: ["--disable-gpu", "--no-sandbox"] });
}
