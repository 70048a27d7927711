// Faults, from their beginning to their repair.

/** @import { Recording } from "./recording.js" */

/** @typedef {"heal" | "healPartition" | "healDelay" | "healLink"} HealKind */
/** @typedef {HealKind | "restart" | "resume" | "setClock" | "repairDisk" | "repairDns"} RepairKind */

/**
 * A fault or a repair.
 * @typedef {object} Fault
 * @property {keyof typeof FAULT_KINDS | RepairKind | "request" | "fire" | "threads"} kind
 * @property {number[][]} sides the two sides of links, or one with the node
 * @property {boolean} oneWay
 * @property {string} amount a duration with its unit, parts per million, bytes per second, a percentage, a request, a timer, or empty
 */

/** @typedef {Fault & {row: number, end: number}} RecordedFault `end` is the row of its repair, or -1 */

/**
 * A fault with its repair.
 * @typedef {object} Spell
 * @property {"crash" | "pause" | "partition" | "slow" | "clock" | "disk" | "reset"} kind a killed or terminated
 *   process counts as crashed, and a throttled, lossy or duplicating link or a fault of DNS as slow
 * @property {string} label of its bar
 * @property {string} text as in a case, such as `crash n2`
 * @property {number} from the step of the fault
 * @property {number} to the step of its repair, or -1
 * @property {number} begin its time
 * @property {number} end the time of its repair, or the end of the run
 * @property {number[]} nodes the nodes that it concerns: of links, those of the smaller side
 * @property {number[][]} sides the two sides of links, or empty
 * @property {boolean} oneWay whether only links from the first side to the second are concerned
 * @property {boolean} isOneLink whether it cuts the link between two nodes, which both reach others
 */

/** The kinds of faults, each with the kind of its spell and the label of its bar. */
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
 * @returns {Spell[]}
 */
export function spellsOf(recording) {
  const { faults, text, texts, step, time } = recording;
  const begun = Object.values(faults).filter(({ kind }) => kind in FAULT_KINDS);
  return begun.map((fault) => {
    const { row, end, sides, oneWay } = fault;
    const [kind, label] = FAULT_KINDS[/** @type {keyof typeof FAULT_KINDS} */ (fault.kind)];
    const isOneLink = cutsOneLink(recording, fault);
    return {
      kind,
      label: isOneLink ? "cut link" : kind === "partition" && oneWay ? "one-way partition" : label,
      text: texts[text[row]],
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
 * @param {Recording} recording
 * @param {Fault} fault
 */
export function cutsOneLink({ nodes }, { kind, sides, oneWay }) {
  return kind === "partition" && !oneWay && sides.flat().length === 2 && nodes.length > 2;
}

/**
 * Joins the crashes, and the pauses, that begin and end together.
 * @param {Spell[]} spells
 * @returns {Spell[]}
 */
export function bandsOf(spells) {
  /** @type {Map<string | number, Spell>} */
  const bands = new Map();
  spells.forEach((spell, place) => {
    const { kind, begin, end, nodes } = spell;
    const key = kind === "crash" || kind === "pause" ? `${kind} ${begin} ${end}` : place;
    bands.set(key, { ...spell, nodes: [...(bands.get(key)?.nodes ?? []), ...nodes] });
  });
  return [...bands.values()];
}

/**
 * The faults in the syntax of a case. The group of a pattern is the amount.
 * @type {[Fault["kind"], RegExp][]}
 */
const FAULT_SYNTAX = [
  ["crash", /^crash /],
  ["kill", /^kill /],
  ["terminate", /^terminate /],
  ["reset", /^reset /],
  ["pause", /^pause /],
  ["partition", /^partition /],
  ["slow", /^slow .* \+(\S+)$/],
  ["throttle", /^throttle .* (\d+)B\/s$/],
  ["loss", /^loss (\S+)% /],
  ["duplication", /^duplication (\S+)% /],
  ["wipe", /^wipe /],
  ["drift", /^clock \S+ (\S+)ppm$/],
  ["jump", /^clock \S+ (\S+)$/],
  ["slowDisk", /^disk \S+ slow \+(\S+)$/],
  ["writeErrors", /^disk \S+ write errors$/],
  ["syncErrors", /^disk \S+ sync errors$/],
  ["fullDisk", /^disk \S+ full$/],
  ["missingName", /^dns \S+ missing$/],
  ["slowLookups", /^dns \S+ slow \+(\S+)$/],
  ["unansweredLookups", /^dns \S+ unanswered$/],
  ["readdress", /^readdress /],
  ["silence", /^silence /],
  ["threads", /^threads of \S+ (.*)$/],
];

/**
 * Reads a fault of a case, which the reader edits before it is run and recorded.
 * @param {string} text such as `crash n2`
 * @returns {Fault | null}
 */
export function faultOfCase(text) {
  // The name of a timer can look like nodes and links.
  const [, action, node, amount] = /^(\w+) n(\d+) \((.*)\)$/.exec(text) ?? [];
  if (action === "request" || action === "fire") return { kind: action, sides: [[Number(node)]], oneWay: false, amount };

  const nodesIn = (/** @type {string} */ side) => [...side.matchAll(/\bn(\d+)\b/g)].map(([, index]) => Number(index));
  for (const [kind, pattern] of FAULT_SYNTAX) {
    const found = pattern.exec(text);
    if (!found) continue;
    return { kind, sides: text.split(/[|>]/).map(nodesIn), oneWay: text.includes(">"), amount: found[1] ?? "" };
  }
  return null;
}
