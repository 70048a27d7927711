// Draws the examples with which the playground opens: `node examples.js NETSPLIT DIRECTORY`. It runs when the site is built.

import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { argumentsOf } from "./playground/command.js";

const EXAMPLES = [
  {
    subject: "Queues",
    question: "How long does a job wait as its server gets busier?",
    command: "netsplit plot mm1 --vary utilization=0.1,0.3,0.5,0.7,0.9 --seeds 10 --out out",
    figure: "latency-against-utilization.svg",
  },
  {
    subject: "Two-phase commit",
    question: "The coordinator crashes. For how long are the participants in doubt?",
    command: "netsplit plot two_phase_commit_blocking --vary faults.0.for=1s,2s,4s,8s --seeds 10 --out out",
    figure: "time-in-doubt.svg",
  },
  {
    subject: "Paxos",
    question: "Proposers defeat each other's ballots. Does a longer backoff help?",
    command: "netsplit plot paxos_duel --vary backoff_high=20ms,50ms,100ms,200ms,400ms --seeds 200 --out out",
    figure: "latency-against-backoff-high.svg",
  },
  {
    subject: "CAP",
    question: "A partition cuts off two of five replicas. Who still gets answers, and are they stale?",
    command: "netsplit plot store_partition --vary model=abd,dynamo,multi-paxos --out out",
    figure: "cap.svg",
  },
];

const [netsplit, directory] = process.argv.slice(2).map((path) => resolve(path));
const target = join(directory, "examples");
mkdirSync(target);

let engine = "";
const examples = EXAMPLES.map((example) => {
  const cwd = mkdtempSync(join(tmpdir(), "netsplit-example-"));
  const words = argumentsOf(example.command)[0];
  const terminal = execFileSync(netsplit, words, { cwd, argv0: "netsplit", encoding: "utf8" });

  copyFileSync(join(cwd, "out", example.figure), join(target, example.figure));
  engine = String(JSON.parse(readFileSync(join(cwd, "out/summary.json"), "utf8")).engine);
  rmSync(cwd, { recursive: true });
  return { ...example, picture: `examples/${example.figure}`, terminal };
});
writeFileSync(join(target, "index.json"), JSON.stringify({ engine, examples }));
