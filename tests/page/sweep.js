// Tests the page of a sweep. The oracle for an example is the trace of its replay line, which a shell runs as it is printed.
//
//   node sweep.js NETSPLIT [PATTERN]

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { inflateSync } from "node:zlib";
import { assertAccessible } from "./axe.js";
import { start } from "./browser.js";

const netsplit = resolve(process.argv[2]);
const directory = mkdtempSync(join(tmpdir(), "netsplit-sweep-"));
const browser = await start();

/** Only client-0 is on the smaller side. */
const SPLIT = `model = "dynamo"
description = "</script><b>split"
duration = "4s"
parameters = { replicas = 3, clients = 3, client = { arrivals = { open = { exponential = "100ms" } }, timeout = "200ms", attempts = 1 } }
network.delay = { uniform = ["5ms", "15ms"] }
faults = [{ at = "1s", for = "2s", partition = [["replica-0", "client-0"], "rest"] }]
`;
writeFileSync(join(directory, "a split.toml"), SPLIT);
const SMALL = "'a split.toml' --seeds 5..8 --search-states 0";
/** With this client, a request fails at its first timeout. */
const ONCE = "--set client.arrivals.closed=10ms --set client.attempts=1";

function shell(line, status = 0) {
  const env = { ...process.env, PATH: dirname(netsplit) + delimiter + process.env.PATH };
  const ended = spawnSync("sh", ["-c", line], { cwd: directory, env, encoding: "utf8" });
  assert.equal(ended.status, status, `${line}\n${ended.stdout}${ended.stderr}`);
  return ended.stderr;
}

const read = (file) => readFileSync(join(directory, file), "utf8");
const dataOf = (out) => JSON.parse(/id="data">(.*?)<\/script>/s.exec(read(`${out}/index.html`))[1]);

const errors = [];

async function open(out, options = {}) {
  const page = await browser.newPage({ viewport: { width: 1366, height: 768 }, ...options });
  page.on("pageerror", (error) => errors.push(error.stack));
  await page.goto(pathToFileURL(join(directory, out, "index.html")).href);
  return page;
}

const traces = new Map();

/** Runs a replay line, and returns its operations. */
function operationsOf(replay) {
  if (traces.has(replay)) return traces.get(replay);
  shell(`${replay} --trace trace.jsonl`);
  const [names, operations] = [new Map(), new Map()];
  for (const line of read("trace.jsonl").trim().split("\n")) {
    const { event, node, name, client, operation, value, outcome, nanoseconds } = JSON.parse(line);
    const id = `${client}/${operation}`;
    if (event === "added") names.set(node, name);
    if (event === "invoked") operations.set(id, { id, client: names.get(client), request: value, from: nanoseconds });
    if (event === "responded")
      operations.set(id, { to: nanoseconds, isOk: /^ok$/i.test(outcome), response: value, ...operations.get(id) });
  }
  traces.set(replay, [...operations.values()]);
  return traces.get(replay);
}

/** Returns the writes that began after the one that a read returns was acknowledged or read, and ended before the read began. */
function missedBy(read, operations) {
  const key = ({ request }) => /key: (\d+)/.exec(request)[1];
  const writes = operations.filter((it) => it.request.startsWith("Write") && key(it) === key(read));
  const valueOf = ({ response }) => /n\d+\/\d+/.exec(response)?.[0];
  const seen = valueOf(read);
  const witnesses = operations.filter((it) => it.isOk && [it.id, valueOf(it)].includes(seen));
  const known = seen ? Math.min(...witnesses.map(({ to }) => to)) : 0;
  return writes.filter(({ isOk, from, to }) => isOk && known <= from && to <= read.from);
}

/** Follows an operation through the retries that the history lists as new operations. */
function lastAttempt(operation, operations) {
  const isRetry = ({ client, from }) => client === operation.client && from === operation.to;
  const retry = operation.isOk ? undefined : operations.find(isRetry);
  return retry ? lastAttempt(retry, operations) : operation;
}

function nanoseconds(text) {
  const [, number, unit] = /^([\d.]+)(\D+)$/.exec(text);
  return Math.round(number * { s: 1e9, ms: 1e6, us: 1e3, µs: 1e3, ns: 1 }[unit]);
}

/** Asserts that the replay has the operation which a text describes, and that it fits the label. Returns the operation. */
function verify({ label, text, replay }, minority = ["client-0"]) {
  const expect = (holds, what) => assert.ok(holds, `${what}\n${label}\n${text}\n${replay}`);
  const [, client, type, at, took] = /^(\S+) invoked (\w+) at (\S+)\. It .* after ([\d.]+[a-zµ]+)/.exec(text) ?? [];
  const operations = operationsOf(replay);
  const operation = operations.find((it) => it.client === client && it.from === nanoseconds(at));
  expect(operation?.request.startsWith(type), "no such operation");

  const [, from, to] = / from (\S+) to ([^:,]+)/.exec(label) ?? [];
  if (from) expect(operation.from < nanoseconds(to) && (operation.to ?? Infinity) >= nanoseconds(from), "another window");
  if (/ side/.test(label)) expect(minority.includes(client) === /smaller|minority/.test(label), "the other side");
  if (/(Read|Write), /.test(label)) expect(label.includes(type), "another type");
  expect(/beyond the end/.test(text) === (operation.to === undefined), "another end");
  if (operation.to === undefined) return operation;

  const value = label.split(": ").at(-1);
  const last = lastAttempt(operation, operations);
  const isNear = (duration, error) => Math.abs((last.to - operation.from) / nanoseconds(duration) - 1) <= error;
  expect(isNear(took, 0.0005), "another duration");
  if (value.startsWith("over ")) expect(!last.isOk, "no timeout");
  else if (/\bp\d/.test(label)) expect(last.isOk && isNear(value, 0.01), "another latency");
  if (/availab|with answers|requests answered/.test(label) && !/missed its deadline/.test(text)) expect(last.isOk === (value === "100.00 %"), "another outcome");
  if (!/stale reads/.test(label)) return operation;

  const [write] = missedBy(operation, operations).sort((a, b) => a.to - b.to);
  expect(Boolean(write) === (value !== "0.00 %"), "another staleness");
  const [, writer, acknowledged] = /a write by (\S+) that was acknowledged at (\S+)\.( |$)/.exec(text) ?? [];
  if (write) expect(writer === write.client && nanoseconds(acknowledged) === write.to, "another write");
  return { ...operation, write };
}

function verifyExcerpt(excerpts, point, { client, from, to }) {
  const { packed } = excerpts.find((excerpt) => excerpt.points.includes(point));
  const { time, kind, kinds, node, nodes, of } = JSON.parse(inflateSync(Buffer.from(packed, "base64"))).recording;
  let now = 0;
  const events = time.map((step, row) => `${nodes[node[row]].name} ${kinds[kind[row]]} ${(now += step)}`);
  assert.ok(events.includes(`${client} invoked ${from}`) && (!to || events.includes(`${client} responded ${to}`)));
  assert.ok(kind.every((it, row) => kinds[it] !== "delivered" || kinds[kind[of[row]]] === "sent"));
}

/** Verifies all points of all figures, and that their excerpts have their operations. */
function verifyFigures({ figures, points, runs, excerpts }) {
  for (const { name, spots } of figures) {
    assert.ok(spots.length, name);
    for (const { point } of spots) {
      const operation = verify({ ...points[point], ...runs[points[point].run] });
      verifyExcerpt(excerpts, point, operation);
      if (operation.write) verifyExcerpt(excerpts, points[point].missed, operation.write);
    }
  }
}

/** Returns what the open dialog says, once its viewer follows the operation, and closes it. */
async function shown(page) {
  await page.frameLocator("iframe").getByRole("heading", { name: "The messages of this operation" }).waitFor();
  const [label, text, replay] = await page.locator("#heading, #example, dialog .replay code").allTextContents();
  await page.keyboard.press("Escape");
  await page.locator("iframe").waitFor({ state: "detached" });
  return { label, text, replay };
}

async function firstCell(page, name) {
  const names = await page.locator("thead th").allTextContents();
  const column = names.indexOf(name);
  assert.ok(column >= 0, `${name} among ${names}`);
  return page.locator("tbody tr > *").nth(column).getByRole("button");
}

/** Returns the position in a figure of a text in its SVG. Ticks of the vertical axis have the anchor "end". */
async function placeOfText(page, out, name, text, anchor = "middle") {
  const svg = read(`${out}/${name}.svg`);
  const [, x, y] = new RegExp(`<text x="(\\d+)" y="(\\d+)" text-anchor="${anchor}"[^>]*>\\s*${text}\\s*<`).exec(svg);
  const scale = (await page.locator(`[data-name=${name}] img`).boundingBox()).width / /viewBox="0 0 (\d+)/.exec(svg)[1];
  return { x: x * scale, y: y * scale };
}

const tests = {
  async "the page of the README is small, and opens on its figures"() {
    const readme = readFileSync(new URL("../../README.md", import.meta.url), "utf8");
    shell(`${netsplit} ${/^cargo run --release -- (plot .*)$/m.exec(readme)[1]}`);
    assert.ok(statSync(join(directory, "out/index.html")).size <= 4e6);
    const page = await open("out");
    // Only the first seeds are repeated, so a few rare examples have no excerpt.
    const { points, excerpts } = dataOf("out");
    assert.ok(excerpts.flatMap((excerpt) => excerpt.points).length > 0.97 * points.length);
    assert.ok((await page.locator("figure").first().boundingBox()).y < 384);
    await assertAccessible(page);

    // The first panel is that of ABD, which is down to 0 % at 30 s.
    const { x } = await placeOfText(page, "out", "cap", "30");
    const { y } = await placeOfText(page, "out", "cap", "0", "end");
    await page.locator("[data-name=cap] img").click({ position: { x: x + 3, y } });
    const dip = await shown(page);
    assert.equal(dip.label, "Model: Wait for a majority (ABD) · available on the minority side from 30s to 31s: 0.00 %");
    verify(dip, ["client-0", "client-1"]);
  },

  async "each point of each kind of figure has a true example"() {
    const plots = [
      "name=sides,x=time,y=[smaller-side,larger-side,stale-reads]",
      "name=tail,x=time,y=p99,lines=operation",
      "name=curve,x=read_quorum,y=[p50,p99]",
      "name=bars,x=read_quorum,y=availability,kind=bars,lines=side",
      "latency-cdf",
      "availability-against-staleness",
    ];
    shell(`${netsplit} sweep ${SMALL} --vary read_quorum=1,2 ${plots.map((it) => `--plot '${it}'`).join(" ")} --out kinds`);
    const data = dataOf("kinds");
    assert.equal(data.figures.length, plots.length);
    assert.ok([/stale value/, /no answer/].every((ending) => data.points.some(({ text }) => ending.test(text))));
    verifyFigures(data);

    const page = await open("kinds");
    await (await firstCell(page, "Stale reads (%)")).click();
    await page.getByRole("button", { name: "Show the missed write" }).click();
    await page.locator("[aria-pressed=true]:focus").waitFor();
    const { runs } = JSON.parse(await page.frameLocator("iframe").locator("#data").textContent());
    assert.equal(runs[0].excerpt.example.to, verify(await shown(page)).write.to);

    shell(`${netsplit} sweep ${SMALL} --vary read_quorum=1,2 --vary write_quorum=1,2 --plot heat-map-latency --out cells`);
    verifyFigures(dataOf("cells"));
  },

  async "an outage of a closed loop leads to the operation that it waits for"() {
    writeFileSync(join(directory, "closed.toml"), SPLIT.replace("open =", "closed =").replace("200ms", "5s"));
    shell(`${netsplit} sweep closed.toml --seeds 2 --search-states 0 --set model=abd --set deadline=500ms --plot availability --out closed`);
    const data = dataOf("closed");
    assert.match(data.points[data.figures[0].spots[2].point].text, /^client-0 invoked \w+ at [01]\..* missed its deadline/);
    verifyFigures(data);
  },

  async "a point says why: the request was lost, its replica lacked a quorum, or it answered without one"() {
    shell(`${netsplit} sweep ${SMALL} --vary model=abd,dynamo --out why`);
    const texts = dataOf("why").points.map(({ text }) => text);
    const reasons = (ending) => new Set(texts.filter((text) => ending.test(text)).map((text) => text.split("Why: ")[1]));
    const failures = reasons(/^client-0 .* no answer/);
    assert.ok([...failures].some((it) => it.startsWith("replica-0 reached 1 of the 2 replicas that it needs; ")), [...failures].join());
    for (const reason of failures) assert.match(reason, /the partition drops .* \(at \S+, a partition blocks /);
    assert.ok(reasons(/missed a write/).has("replica-0 answered a read from 1 of 3 replicas."));
  },

  async "an example opens with its own messages, and has a lane for each node that its reason names"() {
    const many = "--set replicas=9 --set clients=9 --set model=abd";
    shell(`${netsplit} sweep ${SMALL} ${many} --plot name=served,x=time,y=availability --out lanes`);
    const { figures, points } = dataOf("lanes");
    const spot = figures[0].spots.findIndex(({ point }) => /partition drops/.test(points[point].text));
    for (const viewport of [{ width: 1366, height: 768 }, { width: 390, height: 844 }]) {
      const page = await open("lanes", { viewport });
      await page.locator(".marker").focus();
      for (const key of [...Array(spot).fill("ArrowRight"), "Enter"]) await page.keyboard.press(key);
      const viewer = page.frameLocator("iframe");
      await viewer.locator(".example .closeup .head").first().waitFor();

      const named = (await page.locator("#example").textContent()).match(/(client|replica)-\d/g);
      const lanes = await viewer.locator(".head .whole").allTextContents();
      assert.ok(named.length > 2 && named.every((node) => lanes.includes(node)), `${named} among ${lanes}`);
      assert.deepEqual(lanes.filter((node) => node.startsWith("client")), [named[0]]);
      assert.ok(await viewer.locator("#legend").isHidden());
      await viewer.getByRole("button", { name: "Details" }).click();
      await viewer.getByRole("button", { name: "Timeline" }).waitFor();
    }
  },

  async "a point without a reason says so, and one without a moment opens no run"() {
    shell(`${netsplit} sweep raft --seeds 1 --duration 2s --set warm_up=0s ${ONCE} --search-states 0 --plot availability --out start`);
    const { figures, points } = dataOf("start");
    const first = points[figures[0].spots[0].point];
    assert.match(first.text, /no answer after \S+ No reason for that was found\.$/);
    assert.equal(first.operation.messages.length, 1, "only its request, and no vote");
    assert.match(points[figures[0].spots[1].point].text, /succeeded after \S+ Nothing was found that held it up\.$/);

    shell(`${netsplit} sweep ${SMALL} --part 1/1 --out bare`);
    for (const file of readdirSync(join(directory, "bare")).filter((file) => file.endsWith(".jsonl")))
      writeFileSync(join(directory, "bare", file), read(`bare/${file}`).replace(/,"examples":.*/, "}"));
    shell(`${netsplit} merge bare --search-states 0 --plot availability --out lacking`);
    const page = await open("lacking");
    await page.locator("img").click();
    assert.equal(await page.locator("#example").textContent(), "No example of this value is known.");
    assert.equal(await page.locator("iframe").count(), 0);
  },

  async "the role of a server is no reason if it has crashed, or took the role after the request"() {
    const crash = "--fault 'crash @leader at 3s for 3s' --set availability_window=250ms";
    shell(`${netsplit} sweep raft --seeds 6 --search-states 0 ${ONCE} ${crash} --plot availability --out role`);
    const failures = dataOf("role").points.filter(({ text }) => text.includes("no answer"));
    assert.ok(failures.some(({ text }) => /goes down before it answers \(at 3s, replica-\d crashes\)/.test(text)));
    for (const { text } of failures) assert.doesNotMatch(text, /Why: .* leads/);
  },

  async "mouse, touch and keyboard lead to runs"() {
    // A sweep that varies the model has a title of its own, unless a flag gives one.
    const flags = "--vary model=abd,dynamo --set 'description=</script><b>split'";
    shell(`${netsplit} sweep ${SMALL} ${flags} --plot name=bars,y=p99,kind=bars --out bars`);
    const page = await open("bars");
    assert.match(await page.locator("#about").textContent(), /The checks of dynamo allow stale reads/);
    assert.equal(await page.locator("h1").textContent(), "</script><b>split");
    const cell = await firstCell(page, "Latency, p99 (ms)");
    await cell.click();
    await assertAccessible(page);
    const slow = await shown(page);
    assert.equal(slow.label, "Model: ABD · p99: over 200ms");
    assert.equal(await cell.textContent(), "over 200", "the partition makes requests time out");
    verify(slow);

    await page.getByRole("checkbox").check();
    await assertAccessible(page);
    // From the top of the page, the figure is the first stop.
    await page.locator("h1").click();
    for (const key of ["Tab", "ArrowRight", "Enter"]) await page.keyboard.press(key);
    const second = await shown(page);
    assert.match(second.label, /^Model: Dynamo · p99/);
    assert.equal(await page.locator(":focus").getAttribute("aria-label"), second.label);

    await page.getByRole("button", { name: "ABD", exact: true }).click();
    await page.frameLocator("iframe").getByRole("button", { name: "Compare" }).click();
    await page.frameLocator("iframe").locator("#other").waitFor();

    const phone = await open("bars", { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });
    assert.equal(await phone.evaluate(() => document.documentElement.scrollWidth), 390);
    await phone.locator("img").tap({ position: await placeOfText(phone, "bars", "bars", "Dynamo") });
    await phone.getByRole("button", { name: "Previous point" }).tap();
    assert.deepEqual(await shown(phone), slow);
  },

  async "a failure comes first"() {
    shell(`${netsplit} sweep ${SMALL} --set 'checks=["no read is stale"]' --shrink-runs 20 --plot availability --out bad`, 1);
    for (const file of ["index.html", "index-2.html"]) assert.ok(!read(`bad/${file}`).includes(netsplit), "a local path");
    const page = await open("bad");
    await page.frameLocator("iframe").locator("#cause").waitFor();
    await page.getByRole("button", { name: "Close", exact: true }).click();
    assert.match(await page.locator("main").innerText(), /^✕ Violated: no read is stale/);
    await assertAccessible(page);
    shell(await page.locator("#failures code").textContent());
    await page.getByRole("link", { name: /^The whole run/ }).click();
    await page.locator("#verdict.bad").waitFor();

    shell(`${netsplit} sweep store_stale_read --seeds 33..34 --set 'checks=["no read is stale"]' --plot availability --out short`, 1);
    const short = await open("short");
    await short.getByRole("heading", { name: /^Shrunk/ }).waitFor();
    await short.keyboard.press("Escape");
    await short.getByRole("button", { name: /^Shrunk/ }).first().click();
    await short.frameLocator("iframe").locator("#verdict.bad").waitFor();
  },

  async "parts keep their examples, and those without any say so"() {
    shell(`${netsplit} sweep ${SMALL} --plot availability --out whole`);
    for (const part of [1, 2]) shell(`${netsplit} sweep ${SMALL} --part ${part}/2 --out parts`);
    const merge = `${netsplit} merge parts --search-states 0 --plot availability --out merged`;
    shell(merge);
    assert.ok(read("merged/index.html") === read("whole/index.html"));
    assert.match(shell(`${netsplit} merge merged --plot latency-cdf`), /index.html keeps its figures/);

    for (const file of readdirSync(join(directory, "parts")))
      writeFileSync(join(directory, "parts", file), read(`parts/${file}`).replace(/,"examples":.*/, "}"));
    shell(merge);
    const { notes, points } = dataOf("merged");
    assert.match(notes[0], /^3 runs were saved by another version/);
    assert.match(points.at(-1).text, /^No example/);
  },

  async "a full page keeps the excerpts of its table"() {
    const sweep = (out) => shell(`${netsplit} sweep full.toml --seeds 1 --search-states 0 --plot latency-cdf --plot title=x --out ${out} > log`);
    writeFileSync(join(directory, "full.toml"), SPLIT);
    sweep("roomy");
    // A long title fills the page much sooner than runs do.
    const title = "x".repeat(4e6 + 5000 - Buffer.byteLength(read("roomy/index.html")));
    writeFileSync(join(directory, "full.toml"), SPLIT.replace("split", title));
    sweep("full");

    const { table, excerpts } = dataOf("full");
    assert.ok(Buffer.byteLength(read("full/index.html")) <= 4e6 && excerpts.length < dataOf("roomy").excerpts.length);
    const totals = table.flatMap(({ cells }) => cells[0]?.point ?? []);
    assert.ok(totals.every((point) => excerpts.some(({ points }) => points.includes(point))));
  },

  async "only four runs of programs are repeated, and the page says so"() {
    if (process.platform !== "linux") return;
    writeFileSync(join(directory, "true.toml"), 'duration = "1s"\nnodes.one.command = ["true"]');
    shell(`${netsplit} sweep true.toml --seeds 1 --vary duration=1s,2s,3s,4s,5s --out programs`);
    const { excerpts, points } = dataOf("programs");
    assert.equal(new Set(excerpts.map((excerpt) => points[excerpt.points[0]].run)).size, 4);
    assert.match(await (await open("programs")).locator("#notes").textContent(), /a replay line but no excerpt/);
  },

  async "an interrupted sweep has replay lines without excerpts"() {
    const flags = "--seeds 100000000 --search-states 0 --jobs 1 --plot availability --out stopped".split(" ");
    const sweep = spawn(netsplit, ["sweep", "a split.toml", ...flags], { cwd: directory, stdio: "ignore" });
    const ended = once(sweep, "exit");
    while (sweep.exitCode === null && !existsSync(join(directory, "stopped/part.jsonl"))) await sleep(100);
    sweep.kill("SIGINT");
    await ended;

    const page = await open("stopped");
    await page.locator("img").click();
    const [label, text, replay, extent] = await page.locator("#heading, #example, .replay code, #extent").allTextContents();
    assert.match(extent, /no excerpt of it: the sweep was stopped/);
    verify({ label, text, replay });
  },
};

for (const [name, test] of Object.entries(tests).filter(([name]) => name.match(process.argv[3] ?? ""))) {
  try {
    await test();
    assert.deepEqual(errors.splice(0), []);
    console.log(`ok      ${name}`);
  } catch (error) {
    console.error(`FAILED  ${name}\n${error.stack}`);
    process.exitCode = 1;
  }
  await Promise.all(browser.contexts().map((context) => context.close()));
}
await browser.close();
if (process.exitCode) console.error(`the files are in ${directory}`);
else rmSync(directory, { recursive: true });
