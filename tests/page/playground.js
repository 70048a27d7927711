// Tests the playground of a site against the native command: `node playground.js NETSPLIT SITE [--all]`.
// Without `--all`, the commands are small enough for WebAssembly that is not optimized.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { after, afterEach, beforeEach, test } from "node:test";
import { argumentsOf, withSetting } from "../../models/site/playground/command.js";
import { assertAccessible } from "./axe.js";
import { start } from "./browser.js";
import { serve } from "./server.js";
import { README_COMMAND, download, drop, ended, followed, linkTo, open, run, shownFigure } from "./visitor.js";

const [netsplit, site] = process.argv.slice(2, 4).map((path) => resolve(path));
const onlyAll = { skip: !process.argv.includes("--all") && "needs --all" };

// A site must work below the root of its server.
const origin = await serve(dirname(site));
const playground = `${origin}${basename(site)}/playground/`;
const { engine, examples } = JSON.parse(readFileSync(join(site, "playground/examples/index.json"), "utf8"));

const SMALL = "netsplit plot mm1 --vary utilization=0.3,0.6 --seeds 2 --duration 3s --set warm_up=0s --out out";
const ENDLESS = "netsplit plot paxos --seeds 1000000000";

const browser = await start();
after(() => browser.close());

let page;
let problems;
beforeEach(async () => {
  page = await browser.newPage({ viewport: { width: 1280, height: 720 } });
  page.setDefaultTimeout(120_000);
  problems = [];
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("request", (request) => /^(data|blob):/.test(request.url()) || request.url().startsWith(origin) || problems.push(request.url()));
});
afterEach(() => page.close());

/** Like `test`. The page must also have no error, and ask no other origin. */
function visit(name, options, body) {
  test(name, options, async () => {
    await body();
    assert.deepEqual(problems, []);
  });
}

/** Returns the files that the native command writes, by their paths. */
function natively(command, inputs = {}) {
  const cwd = mkdtempSync(join(tmpdir(), "netsplit-playground-"));
  for (const [name, content] of Object.entries(inputs)) writeFileSync(join(cwd, name), content);
  const words = argumentsOf(command)[0];
  spawnSync(netsplit, words, { cwd, argv0: "netsplit", env: {} });

  const isResult = (path) => !(path in inputs) && !basename(path).startsWith(".") && statSync(join(cwd, path)).isFile();
  const paths = readdirSync(cwd, { recursive: true }).filter(isResult);
  const files = new Map(paths.map((path) => [path, readFileSync(join(cwd, path))]));
  rmSync(cwd, { recursive: true });
  return files;
}

async function assertFilesAreNative(command, inputs) {
  const native = natively(command, inputs);
  assert.ok(native.size > 0, `${command} writes nothing`);
  assert.deepEqual((await page.locator("#downloads a").allTextContents()).sort(), [...native.keys()].sort());
  for (const [path, bytes] of native) assert.ok(bytes.equals(await download(page, path)), `${path} of ${command} differs`);
}

const terminal = () => page.locator("#terminal").textContent();
const command = () => page.getByLabel("Command").inputValue();

test("a field changes only its own flag, which keeps its place", () => {
  const names = ["a", "b", "network.loss_probability"];
  const cases = [
    ["plot m --vary a=1,2 --vary b=3,4", "a", "5,6", "plot m --vary a=5,6 --vary b=3,4"],
    ["plot m --set=parameters.a=1 --seeds 3", "a", "", "plot m --seeds 3"],
    ["plot m --loss 10%", "network.loss_probability", "0%,5%", "plot m --vary network.loss_probability=0%,5%"],
    ["plot m # it's\nmerge out", "b", "{ x = 1, y = 'z' }", "plot m --set 'b={ x = 1, y = '\\''z'\\'' }' # it's\nmerge out"],
    ["netsplit run m", "a", "3..5", "netsplit plot m --vary a=3..5"],
  ];
  for (const [before, key, value, expected] of cases) assert.equal(withSetting(before, names, key, value), expected);
});

visit("each subject shows its figure without the module", {}, async () => {
  await page.route("**/*.wasm", (route) => route.abort());
  await open(page, playground);
  assert.equal(examples.length, 4);
  for (const { subject, figure } of examples) {
    await page.getByRole("link", { name: subject }).click();
    await page.locator(`#view img[src$="${figure}"]`).evaluate((image) => image.decode());
  }
  assert.match(await run(page, SMALL), /could not be loaded/);

  await page.unroute("**/*.wasm");
  assert.match(await run(page, SMALL), /^Done/);
});

for (const example of new Set([README_COMMAND, ...examples.map(({ command }) => command)])) {
  visit(`${example} writes the native files`, onlyAll, async () => {
    await open(page, playground);
    assert.match(await run(page, example), /^Done/);
    await assertFilesAreNative(example);
  });
}

visit("a visitor varies a parameter, opens a point, and shares the figure", {}, async () => {
  await open(page, playground + linkTo(`${SMALL} --set 'description=Zürich in µs'`));
  assert.match(await followed(page), /^Done/);
  await page.getByText("number of servers, which share one queue").waitFor();
  await page.getByLabel("servers", { exact: true }).fill("1,2");
  await page.keyboard.press("Enter");
  assert.match(await ended(page), /^Done/);
  assert.match(await command(), / --vary servers=1,2$/);
  await assertFilesAreNative(await command());
  await assertAccessible(page);

  const [figure, link] = [await shownFigure(page), page.url()];
  await page.getByRole("button", { name: "Explore the runs" }).click();
  const results = page.frameLocator("#view iframe");
  await results.locator("#table td button").first().click();
  await results.frameLocator("iframe").locator("canvas").first().waitFor();

  await open(page, link);
  await followed(page);
  assert.equal(await shownFigure(page), figure);
  assert.equal(await page.locator("#notice").textContent(), "");

  await open(page, link.replace(`engine=${engine}`, "engine=1"));
  assert.match(await page.locator("#notice").textContent(), new RegExp(`version 1 .* version ${engine}`));
});

visit("a link that a release has copied gives its command and its files", {}, async () => {
  const read = (name) => readFileSync(new URL(`../../models/tests/released/a8c397d8/link/${name}`, import.meta.url), "utf8");
  await open(page, playground + read("fragment.txt").trimEnd());
  assert.match(await followed(page), /^Done/, await terminal());

  assert.equal(await command(), "netsplit plot quorum.toml --seeds 2 --vary 'loss=0%,10%' --plot name=loss,y=availability --out out");
  assert.equal(await page.getByRole("textbox", { name: "quorum.toml" }).inputValue(), read("quorum.toml"));
  await assertFilesAreNative(await command(), { "quorum.toml": read("quorum.toml"), "rtt.csv": read("rtt.csv") });
});

visit("Back returns to the run before, and an invalid link still has its fields", {}, async () => {
  await open(page, playground + linkTo(SMALL));
  await followed(page);
  assert.equal(await page.getByLabel("network.delay").inputValue(), "0ms");
  await page.getByLabel("servers", { exact: true }).fill("-1");
  await page.keyboard.press("Enter");
  assert.match(await ended(page), /status 2/);

  await page.reload();
  assert.equal(await page.getByLabel("servers", { exact: true }).inputValue(), "-1");
  await page.goBack();
  await page.locator("#view img").waitFor();
  assert.equal(await command(), SMALL);
});

visit("a built-in scenario can be edited, and use a dropped table", {}, async () => {
  await open(page, playground + linkTo("netsplit run paxos_ballot --out out"));
  await followed(page);
  await page.getByRole("button", { name: "Edit the scenario" }).click();
  const scenario = 'model = "paxos"\nduration = "1s"\n[topology]\nround_trip_times = "rtt.csv"\nplace = { acceptor = ["a", "b"], proposer = ["a"] }\n';
  await page.getByRole("textbox", { name: "paxos_ballot.toml" }).fill(scenario);
  assert.match(await run(page, await command()), /status 2/);
  assert.match(await terminal(), /^error: .*rtt\.csv/);

  const table = Buffer.from("\ufeffregion,a,b\r\na,1,80\r\nb,80,1\r\n");
  await drop(page, "rtt.csv", table);
  assert.match(await run(page, await command()), /^Done/, await terminal());
  await page.reload();
  await page.locator("#files code", { hasText: "rtt.csv" }).waitFor();
  await followed(page);
  await assertFilesAreNative("netsplit run paxos_ballot.toml --out out", { "paxos_ballot.toml": scenario, "rtt.csv": table });
});

visit("a failure replays from its printed line, and from a dropped file", {}, async () => {
  const sweep = "netsplit sweep zoo/commit_presumed --seeds 3..4 --search-states 0 --jobs 2 --out out";
  await open(page, playground);
  assert.match(await run(page, sweep), /status 1/);
  await assertFilesAreNative(sweep);
  const [line, path] = /netsplit replay (out\/\S+\.json)/.exec(await terminal());
  await run(page, line);
  assert.match(await terminal(), /^reproduced$/m);

  await open(page, playground);
  await drop(page, "my failure.json", natively(sweep).get(path));
  assert.match(await ended(page), /^Done/);
  assert.match(await terminal(), /^reproduced$/m);
  await page.frameLocator("#view iframe").getByRole("link", { name: "The whole run" }).click();
  await page.getByRole("button", { name: "Page 2", pressed: true }).waitFor();
  await page.frameLocator("#view iframe").getByRole("link", { name: "Shrunk" }).waitFor();
});

visit("a sweep of a model that reads its clock searches as the command does", {}, async () => {
  const sweep = "netsplit sweep dynamo --seeds 1 --duration 1s --out out";
  await open(page, playground);
  assert.match(await run(page, sweep), /^Done/, await terminal());
  await assertFilesAreNative(sweep);
});

visit("a run shows its progress, and Stop ends its worker", {}, async () => {
  await open(page, playground);
  await page.getByLabel("Command").fill(ENDLESS);
  await page.getByRole("button", { name: "Run", exact: true }).click();
  await page.getByText(/\d+ of 1000000000 runs/).waitFor();
  await page.getByRole("button", { name: "Stop" }).click();
  assert.equal(await ended(page), "Stopped.");
  await Promise.all(page.workers().map((worker) => new Promise((closed) => worker.on("close", closed))));
  assert.equal(await command(), ENDLESS);
});

visit("the long run of a link waits for a click", {}, async () => {
  await page.clock.install();
  await open(page, playground + linkTo(ENDLESS));
  await page.getByRole("button", { name: "Keep running" }).waitFor();
  await page.clock.fastForward(10_000);
  assert.match(await ended(page), /Press Run/);
});

visit("markup in a link stays text, and a page cannot reach the playground", {}, async () => {
  const markup = "</title></script></textarea><img class=injected src=x onerror=top.name=1><script>top.name=1</script>";
  const scenario = `model = "paxos"\ndescription = '${markup}'\nduration = "1s"\n[variables.v]\n'${markup}' = { acceptors = 3 }\nb = { acceptors = 5 }\n`;
  const files = { "a.toml": scenario, [markup]: markup, "b.svg": markup, "b.html": markup };
  const links = [
    linkTo(markup),
    linkTo(`netsplit plot mm1 --set '${markup}=${markup}'`),
    linkTo(`netsplit plot a.toml --seeds 2 --vary v --plot 'y=mean,title=${markup}' --out '<b>'`, files, { engine: markup, figure: markup }),
  ];
  const assertHarmless = async () => {
    for (const frame of page.frames()) assert.equal(await frame.locator(".injected").count(), 0);
    assert.equal(await page.evaluate(() => window.name), "");
  };
  for (const link of links) {
    await open(page, playground + link);
    await followed(page);
    assert.ok((await terminal()).includes("</title></script></textarea><img"), await terminal());
    await assertHarmless();
  }
  assert.ok((await page.locator("#notice").textContent()).includes(markup));
  assert.equal(await page.locator("#views button").count(), 2);

  await page.getByRole("button", { name: "Explore the runs" }).click();
  await page.frameLocator("#view iframe").getByText(markup).first().waitFor();
  await assertHarmless();
  await assert.rejects(page.frames()[1].evaluate(() => parent.document.title), /SecurityError/);
});

visit("real programs are refused with the reason", {}, async () => {
  const files = { "a.toml": 'duration = "1s"\nnodes.a.command = ["true"]\n', "compose.yaml": "services: {}\n" };
  for (const file of Object.keys(files)) {
    await open(page, playground + linkTo(`netsplit run ${file}`, files));
    await followed(page);
    assert.match(await terminal(), /a browser cannot run them/);
  }
});

visit("running out of memory gives a message, and keeps the input", onlyAll, async () => {
  const large = "netsplit run mm1 --set clients=900000 --set rate=10000000/s --duration 100s";
  await open(page, playground + linkTo(SMALL, { "notes.toml": "# mine" }));
  assert.match(await run(page, large), /needs more memory/, await terminal());
  assert.equal(await command(), large);
  assert.equal(await page.getByRole("textbox", { name: "notes.toml" }).inputValue(), "# mine");
  assert.match(await run(page, SMALL), /^Done/);
});

visit("a phone needs no sideways scrolling", {}, async () => {
  await page.setViewportSize({ width: 360, height: 740 });
  await open(page, playground);
  await page.getByLabel("servers", { exact: true }).waitFor();
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
  await assertAccessible(page);
});
