// Sentences about the jobs of a station. Its figure shows no messages, so these take the place of the usual ones.

import { counted, duration, listed } from "./format.js";
import { stepAt } from "./recording.js";
import { fatesInWords, isLost, jobsWith, latencyOfJob, meanLatency, phaseAt } from "./station.js";
/** @import { Recording } from "./recording.js" */
/** @import { Station } from "./station.js" */

/** Processor sharing rounds at each event, which can move the end of a job by some nanoseconds. */
const MIN_DELAY = 100;

/**
 * Returns a sentence for the beginning of each phase and for each job that is lost, with the number of rows up to it.
 * @param {Station} station
 * @param {Recording} recording
 */
export function narrationOfJobs(station, recording) {
  const { phases, jobs } = station;
  const times = new Set([...phases.map(({ from }) => from), ...jobs.filter(isLost).map(({ ended }) => ended)]);
  const inOrder = [...times].sort((a, b) => a - b);
  return inOrder.map((time) => {
    const clauses = jobs.map((_, job) => newsOfJob(station, job, time)).filter(Boolean);
    return {
      rows: recording.first[stepAt(recording, time) + 1],
      text: `At ${duration(time)}, ${listed(clauses) || "the station is empty"}.`,
    };
  });
}

/**
 * @param {Station} station
 * @param {number} job
 * @param {number} time
 */
function newsOfJob(station, job, time) {
  const { arrived, left, ended, fate } = station.jobs[job];
  const name = `job ${job + 1}`;
  if (time < arrived || time > left) return "";
  if (fate === "refused") return `${name} finds the station full and is refused`;
  if (fate === "given up" && time === ended) return ended < left ? `the client gives up on ${name}` : `${name} is given up and leaves`;

  const isServedAt = (/** @type {number} */ at) => phaseAt(station, at).serving.includes(job);
  const isServed = isServedAt(time);
  if (time === left) return fate === "given up" ? `${name} leaves, too late for its client` : `${name} is done`;
  if (time === arrived) return `${name} arrives ${isServed ? "and is served at once" : "and waits"}`;
  if (isServed === isServedAt(time - 1)) return "";
  return isServed ? `${name} has its turn` : `${name} goes back to the queue`;
}

/**
 * Returns a sentence on what a change has caused.
 * @param {Station} station
 * @param {Station} before
 */
export function effectOnJobs(station, before) {
  const { jobs } = station;
  // The mean latency would reward a change that loses the slow jobs.
  if ([...jobs, ...before.jobs].some(isLost)) {
    const was = jobsWith(before, "served").length;
    return `With this change, there are ${listed(fatesInWords(station))}. Before it, ${was} ${was === 1 ? "was" : "were"} served.`;
  }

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
