// The jobs of a station over time. The simulator has recorded which are served when, so nothing here knows an order of service.

import { countWhile } from "./recording.js";
/** @import { Messages } from "./messages.js" */
/** @import { RunJson } from "./run.js" */

/**
 * `src/core/viewer/format.md` describes it.
 * @typedef {object} StationJson
 * @property {number} servers
 * @property {[work: number, done: number, arrived: number, ended?: number, outcome?: number][]} jobs
 * @property {[from: number, serving: number[], waiting: number[]][]} phases
 */

/** How a job ends for its client, in the order of `OUTCOME`. */
export const FATES = /** @type {const} */ (["served", "refused", "given up"]);

/**
 * @typedef {object} Job
 * @property {number} work is zero if the job was refused
 * @property {number} arrived
 * @property {number} left when it leaves the station, which is after its end if the client has given up in the meantime
 * @property {number} ended is infinite without a fate
 * @property {typeof FATES[number] | null} fate
 */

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
 * @property {number} since the time of the run from which all other times count
 * @property {number} servers
 * @property {Job[]} jobs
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
export function stationOf({ station, recording, excerpt }, messages) {
  if (!station || station.servers > MAX_SERVERS) return null;
  if (recording.faults.some(({ kind }) => kind !== "request")) return null;
  if (messages.sent.some((time, message) => messages.isLost[message] || messages.arrived[message] > time)) return null;

  const { servers } = station;
  const since = excerpt?.since ?? 0;
  const jobs = station.jobs.map(([work, , arrived, ended, outcome]) => ({
    work,
    arrived: arrived - since,
    left: arrived - since,
    ended: (ended ?? Infinity) - since,
    fate: outcome === undefined ? null : FATES[outcome],
  }));
  const remaining = station.jobs.map(([work, done]) => work - done);
  let seats = Array(servers).fill(-1);

  const phases = station.phases.map(([start, serving, waiting], place) => {
    const from = start - since;
    const to = (station.phases[place + 1]?.[0] ?? Infinity) - since;
    const present = [...serving, ...waiting];
    for (const job of present) jobs[job].left = to;

    const speed = Math.min(1, servers / serving.length);
    const before = new Map(present.map((job) => [job, remaining[job]]));
    for (const job of serving) remaining[job] -= (to - from) * speed;
    seats = seated(seats.slice(0, servers), serving);
    return { from, to, serving, waiting, seats, speed, remaining: before };
  });
  return { since, servers, jobs, phases };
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

/** @param {Job} job */
export const latencyOfJob = ({ arrived, left }) => left - arrived;

/** @param {Station} station */
export const meanLatency = ({ jobs }) => jobs.reduce((sum, job) => sum + latencyOfJob(job), 0) / jobs.length;

/**
 * Returns the mean service time of the jobs that were admitted.
 * @param {Station} station
 */
export function meanWork({ jobs }) {
  const admitted = jobs.filter(({ work }) => work > 0);
  return admitted.reduce((sum, { work }) => sum + work, 0) / admitted.length;
}

/** @param {Job} job */
export const isLost = ({ fate }) => fate === "refused" || fate === "given up";

/**
 * Returns whether a job's client has given up by some time.
 * @param {Job} job
 * @param {number} time
 */
export const isAbandoned = ({ fate, ended }, time) => fate === "given up" && ended <= time;

/**
 * Returns the jobs that have met a fate between the start of the figure and some time.
 * @param {Station} station
 * @param {Job["fate"]} wanted
 */
export function jobsWith({ jobs }, wanted, time = Infinity) {
  return jobs.filter(({ fate, ended }) => fate === wanted && 0 <= ended && ended <= time);
}

/**
 * Returns the counts such as `4 served`.
 * @param {Station} station
 */
export const fatesInWords = (station, time = Infinity) => FATES.map((fate) => `${jobsWith(station, fate, time).length} ${fate}`);
