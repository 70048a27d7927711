// Captions that the viewer writes from events and statuses, for a run that its author has not seen.

import { taken } from "./debug.js";
import { capitalized, listed, moment } from "./format.js";
import { nameOf } from "./kinds.js";
import { endingOf, labelOf } from "./operations.js";
import { ROW, upTo } from "./recording.js";
import { spoken, timerInWords, whatHappened, whyLost } from "./words.js";
/** @import { Caption } from "./captions.js" */
/** @import { Run } from "./run.js" */

/** Nobody clicks through more captions than this. The rest of a run is shown without them. */
const MAX_NARRATED = 300;

/**
 * Returns a caption for each time at which something happens.
 * @param {Run} run
 * @param {number} from the first step without a caption
 * @returns {Caption[]}
 */
export function narrated(run, from) {
  const { steps, first, time } = run.recording;
  const captions = [];
  for (let step = from; step < steps && captions.length < MAX_NARRATED; step++) {
    const at = time[first[step]];
    if (time[first[step + 1]] === at) continue;

    const told = sentencesOf(run, from, step);
    const sentences = told.length ? told : [spoken(run, whatHappened(run, step))];
    const text = `At ${moment(at, run.unit)}: ${sentences.join(". ")}.`;
    captions.push({ from, step, text, states: [], question: "", choices: [], isNarrated: true });
    from = step + 1;
  }
  return captions;
}

/**
 * Tells some steps in order, each event before its effects. Equal messages from or to several
 * nodes share a sentence, and so do equal statuses after them.
 * @param {Run} run
 * @param {number} from
 * @param {number} last
 */
function sentencesOf(run, from, last) {
  const { recording } = run;
  const { first, kind, node, nodes, text, texts } = recording;
  /** @type {(string | Transfer)[]} */
  const told = [];
  /** The statuses that are not told yet, by the names of their nodes. @type {Map<string, string>} */
  const statuses = new Map();
  const tellStatuses = () => {
    told.push(...statusSentences(statuses));
    statuses.clear();
  };
  const tell = (/** @type {string | Transfer} */ event) => {
    if (!event || mergeTransfer(told.at(-1), event)) return;
    tellStatuses();
    told.push(event);
  };

  for (let step = from; step <= last; step++) {
    tell(eventOf(run, step));
    for (const { request, ending } of failuresIn(run, step)) tell(`Request ${request} ends: ${ending}`);

    // The status with which a node starts is no news.
    const news = kind[first[step]] === ROW.started ? [] : effectRows(recording, step, ROW.status);
    for (const row of news) statuses.set(nodes[node[row]].name, texts[text[row]]);

    for (const row of effectRows(recording, step, ROW.sent)) rejectionsBy(run, row).forEach(tell);
    for (const row of effectRows(recording, step, ROW.dropped)) {
      // A loss must not join a sentence that precedes the status of its sender.
      tellStatuses();
      tell(transferOf(run, row));
    }
  }

  tellStatuses();
  return told.map((it) => (typeof it === "string" ? it : transferSentence(it)));
}

/**
 * Tells the event that begins a step, except for a sync. An early timer is told by its fault.
 * @param {Run} run
 * @param {number} step
 */
function eventOf(run, step) {
  const { recording } = run;
  const { first, kind, node, nodes, text, texts, minor } = recording;
  const row = first[step];
  if (kind[row] === ROW.synced) return "";
  if (kind[row] === ROW.delivered || kind[row] === ROW.dropped) return transferOf(run, row);
  if (kind[row] !== ROW.fired || minor.has(text[row])) return spoken(run, whatHappened(run, step));
  if (firesEarly(recording, row)) return "";

  const timer = texts[text[row]];
  return `${capitalized(timerInWords(recording, taken(timer)?.name || timer))} of ${nodes[node[row]].name} fires`;
}

/**
 * Returns whether a fault has fired a timer. Its time alone does not tell, since clocks can drift.
 * @param {Run["recording"]} recording
 * @param {number} fired a row
 */
function firesEarly({ faults, time, node, of, number }, fired) {
  return (
    time[fired] < time[of[fired]] + number[of[fired]] &&
    Object.values(faults).some(({ kind, row }) => kind === "fire" && node[row] === node[fired] && time[row] === time[fired])
  );
}

/**
 * Returns the rows of one kind among the effects of a step.
 * @param {Run["recording"]} recording
 * @param {number} step
 * @param {number} wanted
 */
function effectRows({ first, kind }, step, wanted) {
  const rows = [];
  for (let row = first[step] + 1; row < first[step + 1]; row++) if (kind[row] === wanted) rows.push(row);
  return rows;
}

/**
 * Returns the operations that end without success in a step.
 * @param {Run} run
 * @param {number} step
 */
function failuresIn({ recording, operations }, step) {
  const { node, nodes, of } = recording;
  return effectRows(recording, step, ROW.responded).flatMap((row) => {
    const ending = endingOf(recording, row);
    if (!ending || of[row] < 0) return [];
    const name = labelOf(recording, operations, upTo(operations.row, of[row]) - 1);
    return [{ request: `${name} of ${nodes[node[row]].name}`, ending }];
  });
}

/**
 * Tells the requests that a message rejects. Only its arrival shows that it does.
 * @param {Run} run
 * @param {number} sent a row
 */
function rejectionsBy(run, sent) {
  const { answer, kind, step, node, nodes } = run.recording;
  if (kind[answer[sent]] !== ROW.delivered) return [];
  return failuresIn(run, step[answer[sent]])
    .filter(({ ending }) => ending === "rejected")
    .map(({ request }) => `${nodes[node[sent]].name} rejects request ${request}`);
}

/**
 * Messages of one kind, with one sender or one receiver. `loss` is the reason why they are lost, or empty.
 * @typedef {{kind: string, senders: string[], receivers: string[], loss: string}} Transfer
 */

/**
 * @param {Run} run
 * @param {number} row the arrival or the loss of a message
 * @returns {Transfer}
 */
function transferOf(run, row) {
  const { nodes, texts } = run.recording;
  const { ofRow, text, from, to, isLost } = run.messages;
  const message = ofRow[row];
  return {
    kind: nameOf(texts[text[message]]),
    senders: [nodes[from[message]].name],
    receivers: [nodes[to[message]].name],
    loss: isLost[message] ? whyLost(run, message) : "",
  };
}

/**
 * Adds a message to the event before it, if one sentence can tell both. Returns whether it can.
 * @param {string | Transfer | undefined} before
 * @param {string | Transfer} next
 */
function mergeTransfer(before, next) {
  if (typeof before !== "object" || typeof next !== "object") return false;
  if (before.kind !== next.kind || before.loss !== next.loss) return false;

  const [sender] = next.senders;
  const [receiver] = next.receivers;
  const { senders, receivers } = before;
  if (senders.every((name) => name === sender) && !receivers.includes(receiver)) receivers.push(receiver);
  else if (receivers.every((name) => name === receiver) && !senders.includes(sender)) senders.push(sender);
  else return false;
  return true;
}

/** @param {Transfer} transfer */
function transferSentence({ kind, senders, receivers, loss }) {
  if (loss) return `${kind} from ${listed(senders)} to ${listed(receivers)} is lost: ${loss}`;
  return `${listed(receivers)} ${receivers.length > 1 ? "receive" : "receives"} ${kind} from ${listed(senders)}`;
}

/** @param {Map<string, string>} latest statuses, by the names of their nodes */
function statusSentences(latest) {
  return [...new Set(latest.values())].filter(Boolean).map((status) => {
    const names = [...latest.keys()].filter((name) => latest.get(name) === status);
    return `${names.length > 1 ? "Each of " : ""}${listed(names)} ${status}`;
  });
}
