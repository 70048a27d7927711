// Faults, from their beginning to their repair.

/** @import { Recording } from "./recording.js" */

/**
 * A fault or a repair.
 * @typedef {object} RecordedFault
 * @property {number} row
 * @property {number} end the row of its repair, or -1
 * @property {string} kind
 * @property {string} sentence
 * @property {number[][]} sides the two sides of links, or one with the node
 * @property {boolean} oneWay
 */

/**
 * A fault with its repair.
 * @typedef {object} FaultInterval
 * @property {"crash" | "pause" | "partition" | "slow" | "clock" | "disk" | "reset"} kind a killed or terminated
 *   process counts as crashed, and a throttled, lossy or duplicating link or a fault of DNS as slow
 * @property {string} label of its bar
 * @property {number} from the step of the fault
 * @property {number} to the step of its repair, or -1
 * @property {number} begin its time
 * @property {number} end the time of its repair, or the end of the run
 * @property {number[]} nodes the nodes that it concerns: of links, those of the smaller side
 * @property {number[][]} sides the two sides of links, or empty
 * @property {boolean} oneWay whether only links from the first side to the second are concerned
 * @property {boolean} isOneLink whether it cuts the link between two nodes, which both reach others
 */

/** The kinds of faults, each with the kind of its interval and the label of its bar. */
const FAULT_KINDS = /** @type {const} */ ({
  crash: ["crash", "down"],
  kill: ["crash", "down"],
  terminate: ["crash", "down"],
  pause: ["pause", "paused"],
  reset: ["reset", "reset"],
  partition: ["partition", "cut off"],
  slow: ["slow", "slow links"],
  throttle: ["slow", "slow links"],
  loss: ["slow", "message loss"],
  duplication: ["slow", "duplicates"],
  wipe: ["disk", "erased disk"],
  jump: ["clock", "clock jumps"],
  drift: ["clock", "clock drifts"],
  slowDisk: ["disk", "slow disk"],
  writeErrors: ["disk", "disk errors"],
  syncErrors: ["disk", "disk errors"],
  fullDisk: ["disk", "full disk"],
  missingName: ["slow", "no DNS name"],
  slowLookups: ["slow", "slow DNS"],
  unansweredLookups: ["slow", "DNS timeouts"],
  readdress: ["reset", "new address"],
  silence: ["reset", "silenced"],
});

/**
 * @param {Recording} recording
 * @returns {FaultInterval[]}
 */
export function intervalsOf(recording) {
  const { faults, step, time } = recording;
  const begun = Object.values(faults).filter(({ kind }) => kind in FAULT_KINDS);
  return begun.map((fault) => {
    const { row, end, sides, oneWay } = fault;
    const [kind, label] = FAULT_KINDS[/** @type {keyof typeof FAULT_KINDS} */ (fault.kind)];
    const isOneLink = kind === "partition" && !oneWay && sides.flat().length === 2 && recording.nodes.length > 2;
    return {
      kind,
      label: isOneLink ? "cut link" : kind === "partition" && oneWay ? "one-way partition" : label,
      from: step[row],
      to: end < 0 ? -1 : step[end],
      begin: time[row],
      end: end < 0 ? recording.end : time[end],
      nodes: isOneLink ? sides.flat() : sides.reduce((a, b) => (b.length < a.length ? b : a)),
      sides: sides.length > 1 ? sides : [],
      oneWay,
      isOneLink,
    };
  });
}

/**
 * Joins the crashes, and the pauses, that begin and end together.
 * @param {FaultInterval[]} intervals
 * @returns {FaultInterval[]}
 */
export function bandsOf(intervals) {
  /** @type {Map<string | number, FaultInterval>} */
  const bands = new Map();
  intervals.forEach((interval, place) => {
    const { kind, begin, end, nodes } = interval;
    const key = kind === "crash" || kind === "pause" ? `${kind} ${begin} ${end}` : place;
    bands.set(key, { ...interval, nodes: [...(bands.get(key)?.nodes ?? []), ...nodes] });
  });
  return [...bands.values()];
}
