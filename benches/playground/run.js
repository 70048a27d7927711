// Measures the playground of a site, and fails if a figure is above its limit: `node run.js NETSPLIT SITE`.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { start } from "../../tests/page/browser.js";
import { serve } from "../../tests/page/server.js";
import { README_COMMAND, open, run } from "../../tests/page/visitor.js";

const [netsplit, site] = process.argv.slice(2).map((path) => resolve(path));
const origin = await serve(site);

function report(name, value, limit) {
  console.log(`${name}: ${value.toFixed(2)}, limit ${limit}`);
  if (!(value <= limit)) process.exitCode = 1;
}

function nativeSeconds() {
  const cwd = mkdtempSync(join(tmpdir(), "netsplit-playground-"));
  const script = `TIMEFORMAT='%U %S'; netsplit() { "$0" "$@" --jobs 1 &> /dev/null; }; time ${README_COMMAND}`;
  const { status, stderr } = spawnSync("bash", ["-c", script, netsplit], { cwd, encoding: "utf8" });
  rmSync(cwd, { recursive: true });
  if (status !== 0) throw new Error(`the native command has ended with status ${status}`);

  const [user, system] = stderr.split(" ").map(Number);
  return user + system;
}

/** Returns the CPU time of all processes of a new browser, from the click to the figure. That includes compiling. */
async function browserSeconds() {
  const browser = await start();
  const session = await browser.newBrowserCDPSession();
  const used = async () => (await session.send("SystemInfo.getProcessInfo")).processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0);

  const page = await browser.newPage();
  page.setDefaultTimeout(300_000);
  await open(page, `${origin}playground/`);
  await page.locator("#model").waitFor();

  const before = await used();
  const status = await run(page, README_COMMAND);
  const seconds = (await used()) - before;
  await browser.close();
  if (!status.startsWith("Done")) throw new Error(status);
  return seconds;
}

const files = readdirSync(join(site, "playground"), { recursive: true }).map((path) => join(site, "playground", path));
const sizes = [join(site, "netsplit.wasm"), ...files].filter((path) => statSync(path).isFile()).map((path) => gzipSync(readFileSync(path)).length);
report("megabytes of the download, with gzip", sizes.reduce((sum, size) => sum + size) / 1e6, 6);

// The rounds alternate, so that a busy machine slows both.
let [native, inBrowser] = [Infinity, Infinity];
for (let round = 0; round < 3; round++) {
  native = Math.min(native, nativeSeconds());
  inBrowser = Math.min(inBrowser, await browserSeconds());
}
report(`the README's figure, ${inBrowser.toFixed(1)} over ${native.toFixed(1)} CPU seconds`, inBrowser / native, 3);
