// All views of a run state the same facts: `node agreement.js NETSPLIT MODEL...`.
//
// The oracle is the `.jsonl` trace, which has the engine's records without any links. This script pairs them by itself.
// `WEB` names another copy of the viewer's modules.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

const web = process.env.WEB ?? "../../src/core/viewer/web";
const { readRun } = await import(`${web}/run/run.js`);
const { taken } = await import(`${web}/run/debug.js`);
const { changesAt } = await import(`${web}/run/states.js`);
const { spoken, whatHappened } = await import(`${web}/run/words.js`);

const [netsplit, ...models] = process.argv.slice(2);
const directory = mkdtempSync(join(tmpdir(), "agreement-"));
const SEEDS = 6;
/** The viewer shortens values that are longer than this with names. */
const MAX_FIELD = 120;

/** Returns the output of each view. Each has a run of its own. */
function viewsOf(model, seed) {
  const flags = `run ${model} --seed ${seed} --duration 4s --nemesis all --set nemesis.every=150ms --set checks=[]`.split(" ");
  const run = (...more) => {
    const options = { cwd: directory, encoding: "utf8", maxBuffer: Infinity };
    const { status, stdout, stderr } = spawnSync(resolve(netsplit), [...flags, ...more], options);
    assert.ok(status === 0 || status === 3, stderr);
    return stdout;
  };
  const read = (name) => readFileSync(join(directory, name), "utf8");
  const traced = (extension, ...more) => {
    run("--trace", `run.${extension}`, ...more);
    return read(`run.${extension}`);
  };

  const lines = traced("jsonl", "--out", "out");
  const viewer = readRun(JSON.parse(/id="data">(.*?)<\/script>/s.exec(read("out/index.html"))[1]).runs[0]);
  const records = lines.trim().split("\n").map((line) => JSON.parse(line));
  return {
    viewer,
    // Only the lines go on into the cool-down.
    facts: factsOf(records.filter(({ nanoseconds }) => nanoseconds <= viewer.recording.end), viewer.recording.end),
    hasSameLines: traced("jsonl") === lines,
    perfetto: JSON.parse(traced("json")).traceEvents,
    mermaid: traced("mmd").replace(/#(\d+);/g, (_, code) => String.fromCharCode(code)),
    capture: traced("pcapng"),
    shiviz: traced("shiviz"),
    terminal: run("--diagram"),
  };
}

const indexOf = (node) => Number(String(node).replace("n", ""));

function factsOf(records, end) {
  const facts = { messages: [], operations: [], statuses: [], changes: [] };
  const latest = new Map();
  const setStatus = (node, text, at) => {
    const before = latest.get(`status ${node}`) ?? {};
    if (before.text === text) return;
    before.end = at;
    latest.set(`status ${node}`, { node, text, begin: at, end });
    if (text) facts.statuses.push(latest.get(`status ${node}`));
  };

  for (const record of records) {
    const { event, message, nanoseconds: at } = record;
    const node = indexOf(record.node ?? record.client);
    const operation = `operation ${node} ${record.operation}`;
    if (event === "sent") latest.set(message, at);
    if (event === "delivered" || event === "dropped") {
      const [from, to] = message.match(/\d+/g).map(Number);
      facts.messages.push({ address: message, from, to, sent: latest.get(message), end: at, isLost: event === "dropped" });
    }
    if (event === "invoked") facts.operations.push(latest.set(operation, { node, begin: at, end }).get(operation));
    if (event === "responded" && latest.has(operation)) {
      latest.get(operation).end = at;
      latest.delete(operation);
    }
    if (event === "fault" && /^(crash|kill) /.test(record.text)) setStatus(indexOf(record.text.split(" ")[1]), null, at);
    if (event === "state") {
      setStatus(node, record.status, at);
      facts.changes.push(...changesOf(latest.get(node), record.state).map((change) => ({ node, at, ...change })));
      latest.set(node, record.state);
    }
  }
  return facts;
}

/** Returns the top-level fields that differ. A state that is cut off has no fields, and gives one change without a name. */
function changesOf(before, after) {
  if (before === undefined || before === after && taken(after)) return [];
  if (!taken(before) || !taken(after)) return [{ field: "" }];
  const old = new Map(taken(before).items);
  const changed = taken(after).items.filter(([field, value]) => old.get(field) !== value);
  return changed.map(([field, value]) => ({ field, isShort: value.length < MAX_FIELD && after.length < 10 * MAX_FIELD }));
}

/** Compares these keys of two lists, in any order. */
function same(view, actual, expected, ...keys) {
  const lines = (list) => list.map((item) => keys.map((key) => item[key]).join(" ")).sort();
  const [one, other] = [lines(actual), lines(expected)];
  const at = one.findIndex((line, index) => line !== other[index]);
  assert.ok(at < 0 && one.length === other.length, `${view} has ${one.length} of ${other.length}: ${one[at]}; expected ${other[at]}`);
}

function slices(perfetto, isOfThread) {
  const span = ({ pid, name, ts, dur }) => ({ node: pid - 1, text: name, begin: Math.round(ts * 1e3), end: Math.round((ts + dur) * 1e3) });
  return perfetto.filter(({ ph, tid }) => ph === "X" && isOfThread(tid)).map(span);
}

/** Returns the viewer's messages that have a fate, in the order of their ends. */
function messagesIn({ messages, recording }) {
  const all = Array.from(messages.end, (row, index) => ({
    row,
    from: messages.from[index],
    to: messages.to[index],
    sent: messages.sent[index],
    arrived: messages.arrived[index],
    end: recording.time[row],
    isLost: Boolean(messages.isLost[index]),
    text: recording.texts[messages.text[index]],
  }));
  return all.filter(({ row }) => row >= 0).sort((a, b) => a.row - b.row);
}

/** Each check returns the number of facts that it has compared. */
const checks = {
  messages({ facts, viewer, perfetto, mermaid, capture }) {
    const shown = messagesIn(viewer);
    same("the viewer", shown, facts.messages, "from", "to", "sent", "end", "isLost");
    for (const { sent, arrived, end } of shown) assert.ok(sent <= arrived && arrived <= end, `sent at ${sent}, arrived at ${arrived}`);

    const starts = perfetto.filter(({ ph }) => ph === "s");
    const flow = ({ pid, ts }, index) => ({ from: starts[index].pid - 1, to: pid - 1, sent: Math.round(starts[index].ts * 1e3), end: Math.round(ts * 1e3) });
    const flows = perfetto.filter(({ ph }) => ph === "f").map(flow);
    same("Perfetto", flows, facts.messages.filter(({ isLost }) => !isLost), "from", "to", "sent", "end");

    const arrows = [...mermaid.matchAll(/^ +n(\d+)(->>|-x)n(\d+): (.*)$/gm)];
    same("Mermaid", arrows.map(([, from, arrow, to]) => ({ from, to, isLost: arrow === "-x" })), facts.messages, "from", "to", "isLost");
    arrows.forEach((arrow, index) => assert.ok(shown[index].text.startsWith(arrow[4].split(" … ")[0]), arrow[0]));

    const packets = [...capture.matchAll(/(n\d+>n\d+#\d+), sent at [\d.]+s(, lost)?/g)];
    same("the capture", packets.map(([, address, lost]) => ({ address, isLost: Boolean(lost) })), facts.messages, "address", "isLost");
    return shown.length;
  },

  operations({ facts, viewer: { operations }, perfetto }) {
    const shown = Array.from(operations.node, (node, index) => ({ node, begin: operations.begin[index], end: operations.end[index] }));
    same("the viewer", shown, facts.operations, "node", "begin", "end");
    same("Perfetto", slices(perfetto, (thread) => thread >= 4 && thread < 1e6), facts.operations, "node", "begin", "end");
    return shown.length;
  },

  statuses({ facts, viewer, perfetto }) {
    same("the viewer", viewer.states.statuses.flat(), facts.statuses, "node", "begin", "end", "text");
    same("Perfetto", slices(perfetto, (thread) => thread === 2), facts.statuses, "node", "begin", "end", "text");
    return facts.statuses.length;
  },

  changes({ facts, viewer, hasSameLines }) {
    assert.ok(hasSameLines, "the lines of JSON depend on --out");
    const { steps, first, node, time } = viewer.recording;
    const key = ({ node, at, field }) => `${node} ${at} ${field}`;
    const shown = [];
    for (let step = 0; step < steps; step++) {
      const place = { node: node[first[step]], at: time[first[step]] };
      shown.push(...changesAt(viewer, step).map(({ name }) => ({ ...place, field: name.split(".")[0] })));
    }

    const [listed, real] = [shown, facts.changes].map((list) => new Set(list.map(key)));
    for (const change of shown) assert.ok(real.has(key(change)) || real.has(key({ ...change, field: "" })), `no change: ${key(change)}`);
    const short = facts.changes.filter(({ isShort }) => isShort);
    for (const change of short) assert.ok(listed.has(key(change)), `the viewer misses ${key(change)}`);
    return short.length;
  },

  sentences({ viewer, shiviz, terminal }) {
    const { recording } = viewer;
    const sentence = (row) => spoken(viewer, whatHappened(viewer, recording.step[row])).toLowerCase();
    const delivered = messagesIn(viewer).filter(({ isLost }) => !isLost);
    const sentences = [...delivered, ...Object.values(recording.faults)].map(({ row }) => sentence(row));

    const logged = new Set(shiviz.toLowerCase().split("\n").map((line) => line.replace(/^\S+ /, "")));
    for (const text of sentences) assert.ok(logged.has(text), `ShiViz lacks "${text}"`);

    // The terminal cuts long messages, and gives simultaneous ones one row.
    const printed = terminal.toLowerCase();
    const short = delivered.filter(({ text }) => text.length < 100).map(({ text }) => `${text.toLowerCase()} from `);
    for (const text of [...short, ...sentences.slice(delivered.length)]) assert.ok(printed.includes(text), `the terminal lacks "${text}"`);
    return sentences.length;
  },
};

for (const model of models) {
  const runs = Array.from({ length: SEEDS }, (_, seed) => viewsOf(model, seed));
  for (const [name, check] of Object.entries(checks)) {
    try {
      const count = runs.reduce((sum, views) => sum + check(views), 0);
      assert.ok(count > 0, "nothing is compared");
      console.log(`ok: ${model}: ${count} ${name}`);
    } catch (error) {
      console.error(`failed: ${model}: ${name}: ${error.message}`);
      process.exitCode = 1;
    }
  }
}
rmSync(directory, { recursive: true });
