// Sentences about the jobs of a station. Its figure shows no messages, so these take the place of the usual ones.

import { counted, duration, listed } from "./format.js";
import { stepAt } from "./recording.js";
import { latencyOfJob, meanLatency } from "./station.js";
/** @import { Recording } from "./recording.js" */
/** @import { Phase, Station } from "./station.js" */

/** Processor sharing rounds at each event, which can move the end of a job by some nanoseconds. */
const MIN_DELAY = 100;

/**
 * Returns a sentence for the beginning of each phase, with the number of rows up to it.
 * @param {Station} station
 * @param {Recording} recording
 */
export function narrationOfJobs({ phases }, recording) {
  return phases.map((phase, place) => {
    const before = phases[place - 1];
    const jobs = new Set([...(before?.remaining.keys() ?? []), ...phase.remaining.keys()]);
    const clauses = [...jobs].map((job) => newsOfJob(job, phase, before)).filter(Boolean);
    return {
      rows: recording.first[stepAt(recording, phase.from) + 1],
      text: `At ${duration(phase.from)}, ${listed(clauses) || "the station is empty"}.`,
    };
  });
}

/**
 * @param {number} job
 * @param {Phase} phase
 * @param {Phase | undefined} before
 */
function newsOfJob(job, phase, before) {
  const name = `job ${job + 1}`;
  const isServed = phase.serving.includes(job);
  if (!phase.remaining.has(job)) return `${name} is done`;
  if (!before?.remaining.has(job)) return `${name} arrives ${isServed ? "and is served at once" : "and waits"}`;
  if (isServed === before.serving.includes(job)) return "";
  return isServed ? `${name} has its turn` : `${name} goes back to the queue`;
}

/**
 * Returns a sentence on what a change has caused.
 * @param {Station} station
 * @param {Station} before
 */
export function effectOnJobs(station, before) {
  const { jobs } = station;
  const [mean, was] = [station, before].map(meanLatency);
  if (!Number.isFinite(mean + was)) return "";
  const ofMean = duration(mean) === duration(was) ? `stays ${duration(was)}` : `goes from ${duration(was)} to ${duration(mean)}`;

  // A new job renumbers the later ones, but their arrivals stay.
  const added = jobs.findIndex(({ arrived }, job) => arrived !== before.jobs[job]?.arrived);
  const others = jobs.filter((_, job) => job !== added);
  if (others.length !== before.jobs.length) return `With this change, the mean latency ${ofMean}.`;

  const delayed = others.filter(({ left }, job) => left >= before.jobs[job].left + MIN_DELAY).length;
  const cause = added < 0 ? "This change" : `Your job ${added + 1} takes ${duration(latencyOfJob(jobs[added]))} and`;
  const noun = added < 0 ? "job" : "other job";
  return `${cause} delays ${delayed ? counted(delayed, noun) : `no ${noun}`}, and the mean latency ${ofMean}.`;
}
