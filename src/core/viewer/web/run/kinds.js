// Kinds of events that can be folded, and which of them are noise.

import { ROW } from "./recording.js";

/** @import { Recording } from "./recording.js" */
/** @import { Messages } from "./messages.js" */

/**
 * A kind of message, or the timers or syncs of all nodes.
 * @typedef {object} Kind
 * @property {string} name
 * @property {"message" | "timer" | "sync"} shape
 * @property {number} count
 * @property {boolean} isNoise whether it is folded until the reader unfolds it
 * @property {boolean} [isMinor] whether its process says so, as of ACKs. Lost messages of the kind are never folded.
 */

/**
 * @typedef {object} Kinds
 * @property {Kind[]} all The first two are timers and syncs.
 * @property {Uint16Array} ofMessage
 */

export const TIMERS = 0;

export const SYNCS = 1;

/** Fewer messages than this are never noise. */
const FEWEST = 20;

/**
 * @param {Recording} recording
 * @param {Messages} messages
 * @returns {Kinds}
 */
export function kindsOf(recording, messages) {
  const { count, kind, texts, minor } = recording;
  /** @type {Kind[]} */
  const all = [
    { name: "timers", shape: "timer", count: 0, isNoise: false },
    { name: "syncs", shape: "sync", count: 0, isNoise: false },
  ];
  for (let row = 0; row < count; row++) {
    if (kind[row] === ROW.synced) all[SYNCS].count++;
    if (kind[row] !== ROW.fired) continue;
    all[TIMERS].count++;
    all[TIMERS].isMinor = all[TIMERS].isMinor !== false && minor.has(recording.text[row]);
  }
  const ofMessage = new Uint16Array(messages.count);
  const ofText = new Int32Array(texts.length).fill(-1);
  /** @type {Map<string, number>} */
  const places = new Map();
  for (let message = 0; message < messages.count; message++) {
    const text = messages.text[message];
    if (ofText[text] < 0) {
      // Unless a label hides it, the kind of a message is its first word.
      const name = recording.labelled[text] ?? /^[\w:]+/.exec(texts[text])?.[0] ?? texts[text].slice(0, 12);
      const place = places.get(name) ?? all.length;
      if (place === all.length) all.push({ name, shape: "message", count: 0, isNoise: false });
      places.set(name, place);
      ofText[text] = place;
      all[place].isMinor = all[place].isMinor !== false && minor.has(text);
    }
    all[ofText[text]].count++;
    ofMessage[message] = ofText[text];
  }
  markNoise(recording, messages, ofMessage, all);
  return { all, ofMessage };
}

/**
 * Messages are noise if timers send nearly all of them and most change nothing, like heartbeats. Minor ones are, too.
 * @param {Recording} recording
 * @param {Messages} messages
 * @param {Uint16Array} ofMessage
 * @param {Kind[]} all
 */
function markNoise({ kind, step, first }, { count, row, end }, ofMessage, all) {
  const byTimer = new Uint32Array(all.length);
  const handled = new Uint32Array(all.length);
  const quiet = new Uint32Array(all.length);
  for (let message = 0; message < count; message++) {
    const which = ofMessage[message];
    const delivery = end[message];
    if (kind[first[step[row[message]]]] === ROW.fired) byTimer[which]++;
    if (delivery < 0 || kind[delivery] !== ROW.delivered) continue;
    handled[which]++;
    let effect = delivery + 1;
    while (effect < first[step[delivery] + 1] && kind[effect] === ROW.set) effect++;
    if (effect === first[step[delivery] + 1]) quiet[which]++;
  }
  all.forEach((it, which) => {
    const isSentByTimers = byTimer[which] > 0.9 * it.count;
    const changesNothing = quiet[which] > 0.7 * handled[which];
    it.isNoise = it.isMinor || (it.count >= FEWEST && isSentByTimers && changesNothing);
  });
}
