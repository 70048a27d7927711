// The playground: connects the address, the visitor's input, the simulator and the results.

import { readLink, writeLink } from "./address.js";
import { argumentsOf, firstCommand, quoted, withWord } from "./command.js";
import { byId, copyButton, element, fill } from "./dom.js";
import { acceptFiles, showFiles } from "./files.js";
import { Parameters } from "./parameters.js";
import { figure, showPreview, showResults } from "./results.js";
import { loadModule, simulate } from "./simulator.js";
import { say, sayEnding, showProgress, showRunning } from "./status.js";
/** @import { Link } from "./address.js" */

/** @typedef {{subject: string, question: string, command: string, figure: string, picture: string, terminal: string}} Example */

/** A link is a stranger's input, so its command gets only this much time without a click. */
const UNASKED_SECONDS = 10;
/** The parameters and the address follow this long after the last key. */
const TYPING_MILLISECONDS = 300;

/** @type {{engine: string, examples: Example[]}} */
const { engine, examples } = await (await fetch("examples/index.json")).json();

/** @type {HTMLTextAreaElement} */
const commandField = byId("command");
/** @type {Link} */
const input = { command: "", files: new Map(), engine, figure: "" };
const parameters = new Parameters(input, setCommand);

/** @type {Map<string, Uint8Array>} The results of all runs that may be failure files. */
const failures = new Map();
/** Whether the input of this entry in the browser's history has been run or opened, so that an edit begins a new entry. */
let isSettled = true;
let running = new AbortController();
let isRunning = false;
/** The timer that stops the command of a link. */
let limit = 0;
let typing = 0;

/** Shows what the address holds, or else the first example. */
function openAddress() {
  running.abort();
  isSettled = true;
  const link = readLink(location.hash);
  Object.assign(input, link.command ? link : linkOf(examples[0]));
  input.engine ||= engine;

  commandField.value = input.command;
  showFiles(input.files, noteEdit);
  showNotice();
  parameters.clear();
  updateParameters();

  const example = examples.find(({ command }) => command === input.command && input.files.size === 0);
  markExample(example);
  if (example && [example.figure, ""].includes(input.figure)) showExample(example);
  else run(UNASKED_SECONDS);
}

/**
 * @param {Example} example
 * @returns {Link}
 */
function linkOf({ command, figure }) {
  return { command, files: new Map(), engine, figure };
}

/** @param {Example} [example] the one that the input is */
function markExample(example) {
  byId("question").textContent = example?.question ?? "";
  for (const [index, entry] of [...byId("examples").children].entries()) entry.ariaCurrent = String(examples[index] === example);
}

/** @param {Example} example */
function showExample({ picture, question, terminal }) {
  setResults(new Map());
  fill(byId("view"), figure(picture, question));
  byId("terminal").textContent = terminal;
  say("Change a parameter, and press Run. A run also gives the files, and a page with clickable points.");
}

/** @param {Map<string, Uint8Array>} files */
function setResults(files) {
  for (const [path, bytes] of files) {
    if (path.endsWith(".json")) failures.set(path, bytes);
  }
  byId("view").classList.remove("outdated");
  showResults(files, input.figure, (name) => {
    input.figure = name;
    saveAddress();
  });
}

/** Says why a link may give another figure. */
function showNotice() {
  const { lacking } = writeLink(input);
  const sentences = [];
  if (input.engine !== engine) {
    sentences.push(`This link is for version ${input.engine} of the engine. The playground has version ${engine}, so the figure may differ.`);
  }
  if (lacking.length > 0) {
    sentences.push(`A link holds only small files in UTF-8. Send these with it: ${lacking.join(", ")}.`);
  }
  byId("notice").textContent = sentences.join(" ");
}

function saveAddress() {
  history.replaceState(null, "", writeLink(input).fragment);
  showNotice();
  return location.href;
}

/** @param {string} command */
function setCommand(command) {
  input.command = command;
  commandField.value = command;
  noteEdit();
}

function noteEdit() {
  if (isSettled) history.pushState(null, "");
  isSettled = false;
  input.engine = engine;
  markExample();
  if (limit) running.abort();
  if (!isRunning) showOutdated();

  clearTimeout(typing);
  typing = setTimeout(() => {
    saveAddress();
    updateParameters();
  }, TYPING_MILLISECONDS);
}

function showOutdated() {
  byId("view").classList.add("outdated");
  say("Press Run to see the effect of your change.");
}

async function updateParameters() {
  await parameters.update();
  const scenario = parameters.description?.scenario;
  byId("edit").hidden = !scenario || input.files.has(scenario);
}

/**
 * Runs the input, and shows its results.
 * @param {number} maxSeconds
 */
async function run(maxSeconds = Infinity) {
  running.abort();
  running = new AbortController();
  const { signal } = running;
  signal.addEventListener("abort", endRun);
  isSettled = true;

  try {
    const commands = argumentsOf(input.command);
    keepNamedFailures(commands.flat());
    beginRun(maxSeconds);
    await loadModule();
    signal.throwIfAborted();

    const began = performance.now();
    const files = new Map(input.files);
    const command = input.command;
    if (maxSeconds < Infinity) limitRun(maxSeconds);
    say("Running…");
    const ending = await simulate({ entry: "command", commands, files }, signal, (report) => {
      byId("terminal").append(report.text);
      if (report.previews.size > 0) showPreview(report.previews, input.figure);
      say(showProgress(report) + (limit ? ` A link stops after ${maxSeconds} s, unless you keep it running.` : ""));
    });

    endRun();
    setResults(ending.written);
    sayEnding(ending, (performance.now() - began) / 1000);
    const isEdited = command !== input.command || [...input.files].some(([name, bytes]) => files.get(name) !== bytes);
    if (isEdited) showOutdated();
    else byId("result").scrollIntoView();
  } catch (error) {
    if (signal.aborted) return;
    endRun();
    say(error instanceof Error ? error.message : String(error), true);
  }
}

/** @param {number} maxSeconds */
function beginRun(maxSeconds) {
  isRunning = true;
  showRunning(true);
  say("Loading the simulator…");
  fill(byId("terminal"));
  byId("view").classList.add("outdated");
  // The last results are those of another address.
  if (maxSeconds < Infinity) setResults(new Map());
}

/** @param {number} seconds */
function limitRun(seconds) {
  byId("run").textContent = "Keep running";
  limit = setTimeout(() => {
    running.abort();
    say(`This link takes more than ${seconds} s. Press Run to run it to its end.`);
  }, 1000 * seconds);
}

function liftLimit() {
  clearTimeout(limit);
  limit = 0;
  byId("run").textContent = "Run";
}

function endRun() {
  liftLimit();
  isRunning = false;
  showRunning(false);
}

/**
 * Turns the failure files that a command names into files of the visitor, so that a printed `replay` works, also as a link.
 * @param {string[]} words
 */
function keepNamedFailures(words) {
  const named = [...failures].filter(([path]) => words.includes(path));
  if (named.length === 0) return;

  for (const [path, bytes] of named) input.files.set(path, bytes);
  showFiles(input.files, noteEdit);
  saveAddress();
}

/** Copies the built-in scenario of the command into a file, and names that file in its place. */
async function editScenario() {
  const scenario = parameters.description?.scenario ?? "";
  const { status, stdout } = await simulate({ entry: "command", commands: [["template", scenario]], files: new Map() }, new AbortController().signal);
  const word = firstCommand(input.command).find(({ text }) => text === scenario);
  if (status !== 0 || !word) return say(`${scenario} is no built-in scenario.`, true);

  const name = `${scenario.split("/").at(-1)?.replace(/\.toml$/, "")}.toml`;
  if (!input.files.has(name)) input.files.set(name, new TextEncoder().encode(stdout));
  showFiles(input.files, noteEdit);
  setCommand(withWord(input.command, word, name));
  byId("edit").hidden = true;
  [...byId("files").querySelectorAll("textarea")].find((field) => field.ariaLabel === name)?.focus();
}

/**
 * Adds files. A scenario or a failure file that the command does not name yet gets a command of its own.
 * @param {Map<string, Uint8Array>} files
 */
function addFiles(files) {
  // Back restores a file that is replaced, and the command.
  saveAddress();
  isSettled = true;
  for (const [name, bytes] of files) input.files.set(name, bytes);
  showFiles(input.files, noteEdit);
  noteEdit();

  const names = [...files.keys()];
  const runnable = names.find((name) => /\.(json|toml|ya?ml)$/i.test(name));
  if (!runnable) return say(`Added ${names.join(", ")}. A run reads the files that its scenario or its command names.`);

  if (!firstCommand(input.command).some(({ text }) => text === runnable)) {
    setCommand(`netsplit ${/\.json$/i.test(runnable) ? "replay" : "plot"} ${quoted(runnable)} --out out`);
  }
  saveAddress();
  run();
}

byId("input").onsubmit = (event) => {
  event.preventDefault();
  if (limit) return liftLimit();
  input.engine = engine;
  saveAddress();
  run();
};
byId("stop").onclick = () => {
  running.abort();
  say("Stopped.");
};
byId("edit").onclick = editScenario;

commandField.oninput = () => {
  input.command = commandField.value;
  noteEdit();
};
// As in a terminal. Shift and Enter begins another command.
commandField.onkeydown = (event) => {
  if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  byId("run").click();
};

fill(byId("share"), copyButton(saveAddress, "Copy link"));
fill(byId("examples"), ...examples.map((example) => element("a", { href: writeLink(linkOf(example)).fragment }, example.subject)));
// The last keys may not be in the address yet.
byId("examples").addEventListener("click", () => isSettled || saveAddress());
acceptFiles(addFiles, (problem) => say(problem, true));
addEventListener("hashchange", () => {
  clearTimeout(typing);
  openAddress();
});
openAddress();
