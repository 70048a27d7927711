// Captions that the viewer writes from events and statuses, for a run that its author has not seen.

import { listed, moment } from "./format.js";
import { nameOf } from "./kinds.js";
import { ROW } from "./recording.js";
import { spoken, whatHappened, whyLost } from "./words.js";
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

    const told = [...eventSentences(run, from, step), ...statusSentences(run, from, step)];
    const sentences = told.length ? told : [spoken(run, whatHappened(run, step))];
    const text = `At ${moment(at, run.unit)}: ${sentences.join(". ")}.`;
    captions.push({ from, step, text, states: [], question: "", choices: [], isNarrated: true });
    from = step + 1;
  }
  return captions;
}

/**
 * Tells the events of some steps, except for syncs. Equal messages from or to several nodes share a sentence.
 * @param {Run} run
 * @param {number} from
 * @param {number} last
 */
function eventSentences(run, from, last) {
  const { recording, messages } = run;
  const { first, kind, step, node, nodes, texts } = recording;
  /** @type {(string | Transfer)[]} */
  const events = [];
  for (let row = first[from]; row < first[last + 1]; row++) {
    const message = messages.ofRow[row];
    const { name } = nodes[node[row]];
    if (kind[row] === ROW.delivered || kind[row] === ROW.dropped) {
      const transfer = {
        kind: nameOf(texts[messages.text[message]]),
        senders: [nodes[messages.from[message]].name],
        receivers: [name],
        loss: messages.isLost[message] ? whyLost(run, message) : "",
      };
      if (!mergeTransfer(events.at(-1), transfer)) events.push(transfer);
    } else if (kind[row] === ROW.fired) {
      events.push(`A timer of ${name} fires`);
    } else if (row === first[step[row]] && kind[row] !== ROW.synced) {
      events.push(spoken(run, whatHappened(run, step[row])));
    }
  }
  return events.map((event) => (typeof event === "string" ? event : transferSentence(event)));
}

/**
 * Messages of one kind, with one sender or one receiver. `loss` is the reason why they are lost, or empty.
 * @typedef {{kind: string, senders: string[], receivers: string[], loss: string}} Transfer
 */

/**
 * Adds a message to the event before it, if one sentence can tell both. Returns whether it can.
 * @param {string | Transfer | undefined} before
 * @param {Transfer} transfer
 */
function mergeTransfer(before, { kind, senders: [sender], receivers: [receiver], loss }) {
  if (typeof before !== "object" || before.kind !== kind || before.loss !== loss) return false;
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

/**
 * Tells the statuses that nodes have reached in some steps. The status with which a node starts is no news.
 * @param {Run} run
 * @param {number} from
 * @param {number} last
 */
function statusSentences({ recording }, from, last) {
  const { first, kind, step, node, nodes, text, texts } = recording;
  /** @type {Map<string, string>} */
  const latest = new Map();
  for (let row = first[from]; row < first[last + 1]; row++) {
    const isNews = kind[row] === ROW.status && kind[first[step[row]]] !== ROW.started;
    if (isNews) latest.set(nodes[node[row]].name, texts[text[row]]);
  }

  return [...new Set(latest.values())].filter(Boolean).map((status) => {
    const names = [...latest.keys()].filter((name) => latest.get(name) === status);
    return `${names.length > 1 ? "Each of " : ""}${listed(names)} ${status}`;
  });
}
