// Faults, from their beginning to their repair.

import { ROW } from "./recording.js";
/** @import { Recording } from "./recording.js" */

/**
 * A fault with its repair.
 * @typedef {object} Spell
 * @property {"crash" | "pause" | "partition" | "slow" | "clock" | "disk" | "reset"} kind a killed or terminated
 *   process counts as crashed, and a throttled link as slow
 * @property {string} text as in a case, such as `crash n2`
 * @property {number} from the step of the fault
 * @property {number} to the step of its repair, or -1
 * @property {number} begin its time
 * @property {number} end the time of its repair, or the end of the run
 * @property {number[]} nodes the nodes that it concerns: of links, those of the smaller side
 * @property {number[][]} sides the two sides of links, or empty
 * @property {boolean} oneWay whether only links from the first side to the second are concerned
 */

const REPAIRS = Object.freeze({ restart: "crash", resume: "pause", set: "clock", heal: "links", repair: "disk" });

/**
 * @param {Recording} recording
 * @returns {Spell[]}
 */
export function spellsOf(recording) {
  const { count, kind, text, texts, step, time, end } = recording;
  /** @type {Spell[]} */
  const spells = [];
  /** @type {Spell[]} */
  let open = [];
  for (let row = 0; row < count; row++) {
    if (kind[row] !== ROW.fault) continue;
    const what = texts[text[row]];
    const repaired = repairedBy(what);
    if (!repaired) {
      const spell = spellOf(what, step[row], time[row], end);
      // A crash ends a pause.
      if (spell.kind === "crash")
        open = close(open, step[row], time[row], (other) => other.text === `pause n${spell.nodes[0]}`);
      spells.push(spell);
      if (spell.kind === "reset") close([spell], step[row], time[row], () => true);
      else open.push(spell);
    } else open = close(open, step[row], time[row], repaired);
  }
  return spells;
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
 * @param {Spell[]} open
 * @param {number} step
 * @param {number} time
 * @param {(spell: Spell) => boolean} isRepaired
 */
function close(open, step, time, isRepaired) {
  return open.filter((spell) => {
    if (!isRepaired(spell)) return true;
    spell.to = step;
    spell.end = time;
    return false;
  });
}

/**
 * Returns which faults a repair ends, or `null` if `text` is not a repair.
 * @param {string} text such as `restart n2`, `heal {n0} | {n1}`, `heal` or `set clock n1`
 * @returns {((spell: Spell) => boolean) | null}
 */
function repairedBy(text) {
  const [word, ...rest] = text.split(" ");
  const what = REPAIRS[/** @type {keyof typeof REPAIRS} */ (word)];
  if (!what) return null;
  if (what === "clock") return (spell) => spell.text.startsWith(`clock ${rest[1]} `);
  if (what === "disk") return (spell) => spell.text === rest.join(" ");
  if (what !== "links") return (spell) => spell.kind === what && spell.text.split(" ")[1] === rest[0];
  if (!rest.length) return (spell) => spell.sides.length > 0;
  const links = ["slow", "throttle"].includes(rest[0]) ? rest.join(" ") : `partition ${rest.join(" ")}`;
  return (spell) => spell.text === links;
}

/**
 * @param {string} text
 * @param {number} step
 * @param {number} begin
 * @param {number} end
 * @returns {Spell}
 */
function spellOf(text, step, begin, end) {
  const word = text.split(" ")[0];
  const kind = /** @type {Spell["kind"]} */ (word.replace(/kill|terminate/, "crash").replace("throttle", "slow"));
  const sides = text.includes("{") ? text.split(/[|>]/).map(nodesIn) : [];
  const nodes = sides.length ? sides.reduce((a, b) => (b.length < a.length ? b : a)) : nodesIn(text);
  return { kind, text, from: step, to: -1, begin, end, nodes, sides, oneWay: text.includes(">") };
}

/**
 * Returns the nodes that a text names.
 * @param {string} text
 */
export function nodesIn(text) {
  return [...text.matchAll(/\bn(\d+)\b/g)].map(([, index]) => Number(index));
}
