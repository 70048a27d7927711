// Events of a run in plain English.

import { brief, scalar, taken } from "./debug.js";
import { cutsOneLink, faultOfCase } from "./faults.js";
import { capitalized, counted, duration, listed, nanoseconds, rounded } from "./format.js";
import { TIMERS, nameOf } from "./kinds.js";
import { OUTCOME } from "./operations.js";
import { ROW } from "./recording.js";
/** @import { Run } from "./run.js" */
/** @import { Fault, Spell } from "./faults.js" */

/**
 * A piece of a sentence. Names of nodes are emphasized, and values are set as code.
 * @typedef {string | {node: number} | {code: string}} Word
 */

/** Why messages are dropped, by the word in the recording. `%` stands for the receiver. */
const REASONS = Object.freeze({
  loss: "the network drops it",
  partition: "a partition blocks it",
  crash: "% is down",
  edit: "an edit drops it",
});

/**
 * Returns a sentence without its end, as plain text.
 * @param {Run} run
 * @param {Word[]} words
 */
export function spoken({ recording }, words) {
  const { nodes } = recording;
  return words
    .map((word) => (typeof word === "string" ? word : "code" in word ? word.code : nodes[word.node].name))
    .join("");
}

/**
 * Returns whether a timer has no name, because its protocol has only one.
 * @param {string} timer
 */
export const isUnnamed = (timer) => timer === "()";

/**
 * Names a timer of a case, with names in place of the ids of nodes.
 * @param {Run["recording"]} recording
 * @param {string} timer
 */
export function timerInWords({ nodes }, timer) {
  return isUnnamed(timer) ? "the timer" : `timer ${timer.replace(/\bn(\d+)\b/g, (id, index) => nodes[index]?.name ?? id)}`;
}

/**
 * Says what happened in a step.
 * @param {Run} run
 * @param {number} step
 * @returns {Word[]}
 */
export function whatHappened(run, step) {
  const { recording, messages } = run;
  const { kind, node, text, texts, first, nodes } = recording;
  const row = first[step];
  const at = { node: node[row] };
  const message = messages.ofRow[row];
  const code = (/** @type {number} */ index) => ({ code: texts[index] });
  switch (kind[row]) {
    case ROW.started: {
      const started = /** @type {number[]} */ ([]);
      for (let at = row; at < first[step + 1]; at++) if (kind[at] === ROW.started) started.push(node[at]);
      return started.length === nodes.length && nodes.length > 1
        ? ["All nodes start"]
        : [listed(started.map((index) => nodes[index].name)), started.length > 1 ? " start" : " starts"];
    }
    case ROW.delivered:
      return [at, " receives ", code(messages.text[message]), " from ", { node: messages.from[message] }];
    case ROW.dropped:
      return [
        code(messages.text[message]),
        " from ",
        { node: messages.from[message] },
        " to ",
        at,
        " is lost: ",
        whyLost(run, message),
      ];
    case ROW.fired:
      if (run.recording.minor.has(text[row])) return [at, " runs"];
      return isUnnamed(texts[text[row]])
        ? ["A timer of ", at, " fires"]
        : ["Timer ", code(text[row]), " of ", at, " fires"];
    case ROW.synced:
      return ["The writes of ", at, " are durable"];
    case ROW.waits:
      return ["An event waits for ", at, ", which is paused"];
    case ROW.fault:
      return [faultSentence(run, recording.faults[row])];
    default:
      return ["The run begins"];
  }
}

/**
 * Says why a message was lost.
 * @param {Run} run
 * @param {number} message
 */
export function whyLost({ recording, messages }, message) {
  const { texts, text, nodes } = recording;
  const { end, to } = messages;
  const reason = texts[text[end[message]]];
  return (REASONS[/** @type {keyof typeof REASONS} */ (reason)] ?? reason).replace("%", nodes[to[message]].name);
}

/**
 * Says what a step did besides changing state. A message to several nodes is one item.
 * @param {Run} run
 * @param {number} step
 * @returns {Word[][]}
 */
export function effectsOf(run, step) {
  const { first, kind, text, texts, number, of, time } = run.recording;
  const sent = receiversOf(run, step);
  const isStart = kind[first[step]] === ROW.started;
  /** @type {Word[][]} */
  const effects = [];
  for (let row = first[step]; row < first[step + 1]; row++) {
    const code = { code: texts[text[row]] };
    const span = duration(number[row]);
    const after = ` after ${duration(time[row] - time[Math.max(0, of[row])])}`;
    switch (kind[row]) {
      case ROW.sent: {
        const receivers = sent.get(text[row]);
        if (receivers) effects.push(["sends ", code, ` to ${receivers}`]);
        sent.delete(text[row]);
        break;
      }
      case ROW.set:
        if (isStart || run.recording.minor.has(text[row])) break;
        effects.push(isUnnamed(code.code) ? [`sets a timer to ${span}`] : ["sets timer ", code, ` to ${span}`]);
        break;
      case ROW.syncing:
        effects.push(["writes, and waits for the sync"]);
        break;
      case ROW.noted:
        effects.push(["notes: ", code]);
        break;
      case ROW.status:
        if (!isStart && code.code) effects.unshift([code.code]);
        break;
      case ROW.invoked:
        effects.push(["invokes ", code]);
        break;
      case ROW.gauge:
        effects.push([`${texts[text[row]]} is ${number[row]}`]);
        break;
      case ROW.responded:
        if (number[row] === OUTCOME.unknown) effects.push([`gives up${after}: the outcome is unknown`]);
        else effects.push([number[row] === OUTCOME.ok ? "gets the answer " : "fails with ", code, after]);
    }
  }
  return effects;
}

/**
 * Lists the receivers of each message that a step sent, by the text of the message.
 * @param {Run} run
 * @param {number} step
 */
function receiversOf({ recording, messages }, step) {
  const { first, kind, text, of, nodes } = recording;
  const { ofRow, end } = messages;
  /** @type {Map<number, {names: string[], lost: number}>} */
  const sent = new Map();
  for (let row = first[step]; row < first[step + 1]; row++) {
    if (kind[row] !== ROW.sent) continue;
    const group = sent.get(text[row]) ?? { names: [], lost: 0 };
    const last = end[ofRow[row]];
    group.names.push(nodes[of[row]].name);
    if (last >= 0 && last < first[step + 1]) group.lost++;
    sent.set(text[row], group);
  }
  const lines = [...sent].map(([key, { names, lost }]) => {
    const receivers = names.length > 4 ? counted(names.length, "node") : listed(names);
    return /** @type {const} */ ([key, receivers + (!lost ? "" : lost === names.length ? ", lost" : `, ${lost} lost`)]);
  });
  return new Map(lines);
}

/**
 * Says what a step was in a few words, without its node.
 * @param {Run} run
 * @param {number} step
 */
export function inShort(run, step) {
  const { recording, messages } = run;
  const { first, kind, text, texts } = recording;
  const { ofRow, from } = messages;
  const row = first[step];
  const message = ofRow[row];
  switch (kind[row]) {
    case ROW.delivered:
      return `${messageLabel(run, message)} from ${recording.nodes[from[message]].name}`;
    case ROW.dropped:
      return `${messageLabel(run, message)} is lost`;
    case ROW.fired:
      if (recording.minor.has(text[row])) return "runs";
      return isUnnamed(texts[text[row]]) ? "a timer" : `timer ${brief(texts[text[row]], 18)}`;
    case ROW.synced:
      return "writes are durable";
    case ROW.started:
      return "starts";
    case ROW.waits:
      return "an event waits";
    case ROW.fault:
      return faultInWords(run, run.recording.faults[row]);
    default:
      return "";
  }
}

/**
 * Says what a fault or a repair does, as a sentence without its end. Names of nodes keep their first letter.
 * @param {Run} run
 * @param {Fault} fault
 */
export function faultSentence(run, fault) {
  const text = faultInWords(run, fault);
  return run.recording.nodes.some(({ name }) => text.startsWith(name)) ? text : capitalized(text);
}

/**
 * Says what a fault or a repair does, without a capital letter.
 * @param {Run} run
 * @param {Fault} fault
 */
export function faultInWords({ recording }, fault) {
  const { nodes } = recording;
  const names = (/** @type {number[]} */ list) => listed(list.map((index) => nodes[index]?.name ?? `n${index}`));
  const { kind, sides, oneWay: isOneWay, amount } = fault;
  const [one, other = []] = sides;
  const small = one.length <= other.length ? one : other;

  // If a fault separates some nodes from all others, only those are named.
  const isRest = one.length + other.length === nodes.length;

  const are = small.length > 1 ? "are" : "is";
  const links = isOneWay
    ? `from ${names(one)} to ${isRest ? "others" : names(other)}`
    : isRest
      ? `to and from ${names(small)}`
      : `between ${names(one)} and ${names(other)}`;
  const among = one.length === nodes.length ? "between all nodes" : `among ${names(one)}`;
  const unreliable = String(one) === String(other) ? among : links;
  switch (kind) {
    case "loss":
      return `${amount} % of the messages ${unreliable} are lost`;
    case "duplication":
      return `${amount} % of the messages ${unreliable} arrive twice`;
    case "healLink":
      return `the ${amount} of messages ${unreliable} ends`;
    case "request":
      return `${names(one)} is asked to ${amount}`;
    case "fire":
      return `${timerInWords(recording, amount)} of ${names(one)} runs out early`;
    case "threads":
      return `threads of ${names(one)} ${amount}`;
    case "wipe":
      return `the disk of ${names(one)} is erased`;
    case "crash":
      return `${names(one)} crashes`;
    case "kill":
      return `${names(one)} is killed`;
    case "terminate":
      return `${names(one)} gets SIGTERM`;
    case "reset":
      return `the connections of ${names(one)} are reset`;
    case "throttle":
      return `links ${links} carry only ${amount} bytes per second`;
    case "restart":
      return `${names(one)} restarts`;
    case "pause":
      return `${names(one)} is paused`;
    case "resume":
      return `${names(one)} resumes`;
    case "partition":
      if (isOneWay) return `a partition blocks messages ${links}`;
      if (cutsOneLink(recording, fault)) return `the link ${links} is cut`;
      return isRest ? `${names(small)} ${are} cut off` : `a partition separates ${names(one)} from ${names(other)}`;
    case "slow":
      return `messages ${links} take ${rounded(amount)} longer`;
    case "setClock":
      return `the clocks of ${names(one)} are correct again`;
    case "drift":
      return `the clocks of ${names(one)} run ${driftInWords(Number(amount))}`;
    case "jump":
      return `the wall clock of ${names(one)} jumps by ${amount}`;
    case "slowDisk":
      return `the disk of ${names(one)} takes ${rounded(amount)} longer to sync`;
    case "writeErrors":
      return `the disk of ${names(one)} fails writes`;
    case "syncErrors":
      return `the disk of ${names(one)} fails syncs`;
    case "fullDisk":
      return `the disk of ${names(one)} is full`;
    case "repairDisk":
      return `the disk of ${names(one)} is repaired`;
    case "missingName":
      return `the name of ${names(one)} does not resolve`;
    case "slowLookups":
      return `lookups of ${names(one)} take ${rounded(amount)} longer`;
    case "unansweredLookups":
      return `lookups of ${names(one)} get no answer`;
    case "repairDns":
      return `lookups of ${names(one)} work again`;
    case "readdress":
      return `${names(one)} gets a new address`;
    case "silence":
      return `the connections of ${names(one)} go silent`;
    case "healDelay":
      return `messages ${links} are no longer delayed`;
    case "heal":
      return "all links work again";
    case "healPartition":
      return isOneWay
        ? `messages ${links} get through again`
        : isRest
          ? `${names(small)} ${are} connected again`
          : `${names(one)} and ${names(other)} are connected again`;
  }
}

/**
 * Turns `crash n0` into `crash server`, if the run hides ids.
 * @param {Run} run
 * @param {string} text
 */
export function withNames({ json, recording }, text) {
  return json.hidesIds ? text.replace(/\bn(\d+)\b/g, (id, index) => recording.nodes[index]?.name ?? id) : text;
}

/**
 * Says what a line of a case does.
 * @param {Run} run
 * @param {string} line such as `drop n3>n1#4 (Accept)` or `crash n2 at 1.2s until 1.5s`
 */
export function lineInWords(run, line) {
  const edit = /^(drop|delay|duplicate) n(\d+)>n(\d+)#\d+ \(([^)]*)\) ?(.*)$/.exec(line);
  const [, what, times] = /^(.*) at (.*)$/.exec(line) ?? [];
  const fault = what && faultOfCase(what);
  const inUnit = (/** @type {string} */ time) => `${nanoseconds(time) / run.unit.size}\u00a0${run.unit.name}`;
  if (fault) return `${faultInWords(run, fault)} at ${times.replace(/\S+s\b/g, inUnit)}`;
  if (!edit) return withNames(run, line);
  const [, word, from, to, kind] = edit;
  const delay = rounded(edit[5]);
  const name = (/** @type {string} */ node) => run.recording.nodes[Number(node)]?.name ?? `n${node}`;
  const fate = word === "drop" ? "is lost" : word === "delay" ? `takes ${delay}` : `is duplicated, after ${delay}`;
  return `${kind} from ${name(from)} to ${name(to)} ${fate}`;
}

/** @param {number} drift in parts per million */
function driftInWords(drift) {
  const percent = Math.abs(drift) / 1e4;
  return `${+percent.toPrecision(2)} % too ${drift < 0 ? "slow" : "fast"}`;
}

/**
 * Names a fault for a bar in the diagram, from long to short.
 * @param {Run} run
 * @param {Spell} spell
 */
export function spellLabels({ recording }, { label: what, nodes: concerned }) {
  const { nodes } = recording;
  const names = listed(concerned.map((node) => nodes[node].name));
  return [`${what}: ${names}`, ...(concerned.length > 1 ? [`${what}: ${concerned.length} nodes`] : []), what, names];
}

/** The max number of characters on an arrow. */
const LONGEST_LABEL = 32;

/**
 * Names a message in the diagram: its kind, and the value that its colour stands for or else a short first value.
 * @param {Run} run
 * @param {number} message
 */
export function messageLabel({ recording, messages, hues, kinds }, message) {
  const { texts } = recording;
  const { text } = messages;
  const whole = texts[text[message]];
  const kind = kinds.all[kinds.ofMessage[message]]?.name ?? nameOf(whole);
  // Processes that mark minor events, as the hosts of programs do, word their messages for people.
  if (recording.minor.size) return whole.length <= LONGEST_LABEL ? whole : `${whole.slice(0, LONGEST_LABEL - 1)}…`;
  const items = taken(whole)?.items ?? [];
  const coloured = hues.ofMessage[message]
    ? items.find(([, value]) => hues.byKey.get(scalar(value)) === hues.ofMessage[message])
    : undefined;
  const value = brief(coloured?.[1] ?? items[0]?.[1] ?? "", 40);
  return value && value.length <= 8 && value !== "–" ? `${kind} ${value}` : kind;
}

/**
 * Describes a kind of event in the legend, with its count.
 * @param {Run} run
 * @param {number} which
 */
export function kindInWords({ kinds }, which) {
  const { name, count, shape } = kinds.all[which];
  if (shape === "message") return counted(count, `${name} message`);
  return which === TIMERS ? `${counted(count, "timer")} fired` : `${counted(count, "sync")} of written data`;
}

/**
 * Says what happened, and then which check this violates. A check without a reason has nothing to say but its name.
 * @param {import("./run.js").Check} check
 */
export function headlineOf({ name, how, hasReason }) {
  const violated = `“${name}” is violated`;
  return hasReason ? [rounded(how.split("\n")[0]), violated] : [`${violated}: ${how}`];
}
