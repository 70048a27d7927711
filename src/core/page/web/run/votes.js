// The logs of Multi-Paxos: the last vote of each replica for each slot. A state that has them all is too long to record, so they
// are read from the messages.

import { ROW } from "./recording.js";
/** @import { Run } from "./run.js" */

/**
 * A vote, with the step in which it is cast.
 * @typedef {{step: number, node: number, slot: number, ballot: string, command: string}} Vote
 */

/**
 * All votes in order, and for each slot the step in which a majority has voted in one ballot, with the command.
 * @typedef {{votes: Vote[], chosen: Map<number, {step: number, command: string}>}} Votes
 */

const ACCEPT = /^Accept \{ slot: (\d+), vote: Vote \{ ballot: (\d+), command: (.*) \} \}$/;
const ACCEPTED = /^Accepted \{ ballot: (\S+), slot: (\d+) \}$/;

/** @type {WeakMap<Run, Votes>} */
const votesByRun = new WeakMap();

/**
 * Returns the votes of a run. A leader votes when it sends `Accept`, and the others when they send `Accepted`.
 * @param {Run} run
 * @returns {Votes}
 */
export function votesOf(run) {
  const known = votesByRun.get(run);
  if (known) return known;
  const { count, kind, node, nodes, step, text, texts } = run.recording;
  const replicas = nodes.filter(({ client }) => !client).length;
  /** @type {Votes} */
  const found = { votes: [], chosen: new Map() };
  /** @type {Map<string, {slot: number, ballot: string, command: string, voters: Set<number>}>} by slot and ballot */
  const proposals = new Map();
  for (let row = 0; row < count; row++) {
    if (kind[row] !== ROW.sent) continue;
    const [, slot, ballot, command] = ACCEPT.exec(texts[text[row]]) ?? [];
    const [, acceptedBallot, acceptedSlot] = ACCEPTED.exec(texts[text[row]]) ?? [];
    const key = `${slot ?? acceptedSlot} ${ballot ?? acceptedBallot}`;
    if (slot && !proposals.has(key)) proposals.set(key, { slot: Number(slot), ballot, command, voters: new Set() });
    const proposal = proposals.get(key);
    if (!proposal || proposal.voters.has(node[row])) continue;
    const { voters, ...vote } = proposal;
    voters.add(node[row]);
    found.votes.push({ ...vote, step: step[row], node: node[row] });
    if (2 * voters.size > replicas && !found.chosen.has(vote.slot))
      found.chosen.set(vote.slot, { step: step[row], command: vote.command });
  }
  votesByRun.set(run, found);
  return found;
}
