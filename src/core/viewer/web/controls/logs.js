// The logs of a replicated log: each entry in the colour of its term or ballot, what is committed, and where two logs differ.

import { element } from "../view/dom.js";
import { valueAt } from "../run/states.js";
/** @import { View } from "../view/view.js" */

/** The most entries that fit beside each other. */
const MOST_ENTRIES = 7;

/**
 * An entry. Two logs differ where their entries have another `identity`.
 * @typedef {{what: string, term: string, identity: string, isCommitted: boolean}} Entry
 */

/**
 * The log of a node, by index. It can have gaps, and lack its first entries.
 * @typedef {{node: number, entries: Entry[]}} Log
 */

const RAFT = { first: 1, entry: "entry", entries: "entries", term: "term", committed: "committed" };
const PAXOS = { first: 0, entry: "slot", entries: "slots", term: "ballot", committed: "known as chosen" };

/**
 * Returns the logs after the last step, or `null` if there are fewer than two. A long log omits its first entries.
 * @param {View} view
 */
export function logsAt(view) {
  const ofRaft = view.shown.lanes.flatMap((node) => logOf(view, node));
  const [logs, words] = ofRaft.length ? [ofRaft, RAFT] : [view.shown.lanes.flatMap((node) => votesOf(view, node)), PAXOS];
  if (logs.length < 2) return null;
  const { nodes } = view.run.recording;
  const end = Math.max(...logs.map(({ entries }) => entries.length));
  const begin = Math.max(words.first, end - MOST_ENTRIES);
  const indices = Array.from({ length: end - begin }, (_, place) => begin + place);
  const cell = (/** @type {Log} */ log, /** @type {number} */ index) => {
    if (!log.entries[index]) return element("td", {});
    const { what, term, identity, isCommitted } = log.entries[index];
    const hue = view.run.hues.byKey.get(term) ?? 0;
    const differs = logs.some(({ entries }) => (entries[index]?.identity ?? identity) !== identity);
    const classes = [isCommitted ? "committed" : "", differs ? "differs" : ""].join(" ");
    const colours = hue ? `background:var(--wash-${hue});color:var(--hue-${hue})` : undefined;
    const title = `${words.entry} ${index}: ${what}, ${words.term} ${term}`;
    return element("td", { class: classes, style: colours, title }, term);
  };
  const cells = (/** @type {Log} */ log) => {
    const last = log.entries.length - 1;
    const term = log.entries[last]?.term;
    if (last >= begin || !term) return indices.map((index) => cell(log, index));
    const text = `ends at ${words.entry} ${last}, ${words.term} ${term}`;
    return [element("td", { class: "behind", colspan: indices.length }, text)];
  };
  const heading = `Logs: the ${words.term}s of ${words.entries} ${begin} to ${end - 1}`;
  return element(
    "section",
    { class: "logs" },
    element("h3", {}, indices.length > 1 ? heading : `Logs, by ${words.term}`),
    element(
      "table",
      {},
      ...logs.map((log) =>
        element("tr", {}, element("th", {}, nodes[log.node].name), ...cells(log)),
      ),
    ),
    element("p", {}, `Underlined: ${words.committed}. Boxed: two logs diverge.`),
  );
}

/**
 * Reads the log of a Raft server from its state.
 * @param {View} view
 * @param {number} node
 * @returns {Log[]} one log, or none
 */
function logOf(view, node) {
  const now = (/** @type {string} */ name) => fieldOf(view, node, name);
  const [, list] = /^\[([^…]*)\]$/.exec(now("log.entries")) ?? [];
  const [, last] = /^\d+\.\.=(\d+) of term \d+$/.exec(now("log.snapshot")) ?? [];
  if (list === undefined || last === undefined) return [];
  /** @type {Entry[]} */
  const entries = new Array(Number(last) + 1 + (Number(now("log.omitted")) || 0));
  for (const identity of list ? list.split(", ") : []) {
    const [, what, term] = /^(.*) of term (\d+)$/.exec(identity) ?? ["", identity, ""];
    entries.push({ what, term, identity, isCommitted: entries.length <= Number(now("commit_index")) });
  }
  return [{ node, entries }];
}

/**
 * Reads the votes of a replica of Multi-Paxos from its state. Votes for the same command agree, whatever their ballots.
 * @param {View} view
 * @param {number} node
 * @returns {Log[]} one log, or none
 */
function votesOf(view, node) {
  /** @type {Entry[]} */
  const entries = [];
  const votes = fieldOf(view, node, "last_votes").matchAll(/slot (\d+) (\S+) (chosen )?in ballot (\d+)/g);
  for (const [, slot, what, chosen, term] of votes) {
    entries[Number(slot)] = { what, term, identity: what, isCommitted: Boolean(chosen) };
  }
  return entries.length ? [{ node, entries }] : [];
}

/**
 * @param {View} view
 * @param {number} node
 * @param {string} name
 */
function fieldOf({ run, step }, node, name) {
  const field = run.states.fields[node].find((it) => it.name === name);
  return field ? valueAt(run.recording, field, step).now : "";
}
