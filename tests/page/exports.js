// Opens a run that was exported for other tools in these tools: `npm run exports -- FOLDER`. The folder has `run.mmd`,
// `run.pcapng`, `run.json` and `run.shiviz` of one run, and Mermaid's `mermaid.min.js`. Wireshark's `tshark` has to be
// installed. Perfetto and ShiViz are web sites, so their files are checked by the rules of their formats.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { start } from "./browser.js";

const [folder] = process.argv.slice(2);
const read = (/** @type {string} */ name) => readFileSync(join(folder, name), "utf8");

/** Draws the diagram, and returns the number of messages in it. */
async function mermaid() {
  const browser = await start();
  const page = await browser.newPage();
  await page.addScriptTag({ path: join(folder, "mermaid.min.js") });
  const drawn = await page.evaluate(async (text) => {
    // @ts-expect-error: a global of the script above
    const { svg } = await globalThis.mermaid.render("drawing", text);
    document.body.innerHTML = svg;
    return document.querySelectorAll(".messageText").length;
  }, read("run.mmd"));
  await browser.close();
  return drawn;
}

/** Reads the capture, and returns the number of packets in it. */
function wireshark() {
  const fields = ["ip.src_host", "syslog.msg", "_ws.malformed", "_ws.expert.severity"].flatMap((name) => ["-e", name]);
  const output = execFileSync("tshark", ["-r", join(folder, "run.pcapng"), "-T", "fields", ...fields], {
    encoding: "utf8",
    stdio: ["ignore", "pipe", "ignore"],
  });
  const packets = output.trim().split("\n");
  for (const packet of packets) {
    const [node, message, malformed] = packet.split("\t");
    assert.ok(node && message && !malformed, packet);
  }
  return packets.length;
}

/**
 * Checks the rules of the Trace Event Format, and returns the number of arrows. Slices of a thread are apart, since
 * Perfetto binds an arrow to the topmost one. Each arrow begins and ends in a slice of its message.
 */
function perfetto() {
  /** @type {{ph: string, name: string, pid: number, tid: number, ts: number, dur: number, id: number}[]} */
  const events = JSON.parse(read("run.json")).traceEvents;
  /** @type {Map<string, [number, number, string][]>} */
  const threads = new Map();
  for (const { ph, name, pid, tid, ts, dur } of events) {
    assert.ok("MXsfC".includes(ph) && typeof name === "string" && pid > 0 && tid >= 0 && ts >= 0, name);
    if (ph !== "X") continue;
    assert.ok(dur >= 0, name);
    const thread = `${pid} ${tid}`;
    // In whole nanoseconds.
    threads.set(thread, [...(threads.get(thread) ?? []), [Math.round(ts * 1e3), Math.round((ts + dur) * 1e3), name]]);
  }
  for (const [thread, slices] of threads) {
    let free = 0;
    for (const [begin, end] of slices.sort(([a, b], [c, d]) => a - c || b - d)) {
      assert.ok(free <= begin, `slices of thread ${thread} overlap at ${begin} ns`);
      free = end;
    }
  }
  const arrows = events.filter(({ ph }) => ph === "s" || ph === "f");
  for (const { ph, pid, tid, ts, name } of arrows) {
    const at = Math.round(ts * 1e3);
    const slice = threads.get(`${pid} ${tid}`)?.find(([begin, end]) => begin <= at && at < end);
    assert.equal(slice?.[2], ph === "s" ? `send ${name}` : name, `the slice of an arrow at ${at} ns`);
  }
  return arrows.length / 2;
}

/** Reads the log as ShiViz does, and returns the number of messages that arrived. */
function shiviz() {
  const [pattern, , ...lines] = read("run.shiviz").split("\n");
  /** @type {Record<string, number>} */
  const last = {};
  let received = 0;
  let events = 0;
  for (const { groups } of lines.join("\n").matchAll(new RegExp(pattern, "g"))) {
    const { host, clock, event } = groups ?? {};
    const times = JSON.parse(clock);
    assert.equal(times[host], (last[host] ?? 0) + 1, `${host} skips a time`);
    for (const [other, time] of Object.entries(times))
      assert.ok(other === host || time <= last[other], `${host} knows the future of ${other}`);
    last[host] = times[host];
    events++;
    if (/^\S+ \S+ gets .* from \S+$/.test(event)) received++;
  }
  assert.equal(events * 2, lines.filter(Boolean).length, "the pattern skips lines");
  return received;
}

const packets = wireshark();
assert.equal(await mermaid(), packets, "Mermaid and Wireshark have all messages that arrived or were lost");
const arrived = perfetto();
assert.equal(shiviz(), arrived, "Perfetto and ShiViz have all messages that arrived");
assert.ok(arrived > 0 && arrived <= packets);
console.log(`${packets} messages, ${arrived} of them arrived: all exports are readable`);
