// The jobs of a station over time. The simulator has recorded which are served when, so nothing here knows an order of service.

import { countWhile } from "./recording.js";
/** @import { Messages } from "./messages.js" */
/** @import { RunJson } from "./run.js" */

/** @typedef {{servers: number, work: number[], phases: {from: number, serving: number[], waiting: number[]}[]}} StationJson */

/**
 * The jobs from one change to the next.
 * @typedef {object} Phase
 * @property {number} from
 * @property {number} to is infinite in the last phase
 * @property {number[]} waiting the next job first
 * @property {number[]} serving
 * @property {number[]} seats the job of each server, or -1, and then the further jobs that share the servers
 * @property {number} speed the fraction of a server that each job in service has
 * @property {Map<number, number>} remaining the work that each job still needs at `from`
 */

/**
 * @typedef {object} Station
 * @property {number} servers
 * @property {{work: number, arrived: number, left: number}[]} jobs
 * @property {Phase[]} phases
 */

/** More servers do not fit on a phone. */
const MAX_SERVERS = 6;

/**
 * Returns the station of a run, if its jobs tell the whole run. Faults, and messages that are lost or take time, need a diagram.
 * @param {RunJson} json
 * @param {Messages} messages
 * @returns {Station | null}
 */
export function stationOf({ station, recording }, { sent, arrived, isLost }) {
  if (!station || station.servers > MAX_SERVERS) return null;
  if (recording.faults.some(({ kind }) => kind !== "request")) return null;
  if (sent.some((time, message) => isLost[message] || arrived[message] > time)) return null;

  const { servers, work } = station;
  const jobs = work.map((work) => ({ work, arrived: Infinity, left: Infinity }));
  const remaining = [...work];
  let seats = Array(servers).fill(-1);

  const phases = station.phases.map(({ from, serving, waiting }, place) => {
    const to = station.phases[place + 1]?.from ?? Infinity;
    const present = [...serving, ...waiting];
    for (const job of present) {
      jobs[job].arrived = Math.min(jobs[job].arrived, from);
      jobs[job].left = to;
    }

    const speed = Math.min(1, servers / serving.length);
    const before = new Map(present.map((job) => [job, remaining[job]]));
    for (const job of serving) remaining[job] -= (to - from) * speed;
    seats = seated(seats.slice(0, servers), serving);
    return { from, to, serving, waiting, seats, speed, remaining: before };
  });
  return { servers, jobs, phases };
}

/**
 * Servers are interchangeable, so the simulator does not number them. In the picture, a job stays with its server.
 * @param {number[]} before
 * @param {number[]} serving
 */
function seated(before, serving) {
  const others = serving.filter((job) => !before.includes(job));
  const seats = before.map((job) => (serving.includes(job) ? job : (others.shift() ?? -1)));
  return [...seats, ...others];
}

/**
 * @param {Station} station
 * @param {number} time
 */
export function phaseAt({ phases }, time) {
  return phases[Math.max(0, countWhile(phases.length, (place) => phases[place].from <= time) - 1)];
}

/**
 * Returns the work that a job still needs at a time in a phase.
 * @param {Phase} phase
 * @param {number} job
 * @param {number} time
 */
export function workLeft({ from, serving, speed, remaining }, job, time) {
  const done = serving.includes(job) ? (time - from) * speed : 0;
  return Math.max(0, (remaining.get(job) ?? 0) - done);
}

/** @param {Station["jobs"][0]} job */
export const latencyOfJob = ({ arrived, left }) => left - arrived;

/** @param {Station} station */
export const meanLatency = ({ jobs }) => jobs.reduce((sum, job) => sum + latencyOfJob(job), 0) / jobs.length;
