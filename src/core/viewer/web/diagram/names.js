// The names of messages in the close-up, along their arrows and clear of each other.

import { FAINT } from "../view/filter.js";
import { COLUMN } from "./columns.js";
import { messageLabel } from "../run/words.js";
/** @import { Arrow } from "./arrows.js" */
/** @import { Closeup } from "./closeup.js" */
/** @import { Labels } from "../view/pen.js" */

/** The parts of an arrow at which its name may be, best first. */
const PLACES = [0.5, 0.38, 0.62, 0.28, 0.72];

/** With more arrows in view than this, names are not placed. */
const MOST = 120;

/** In pixels. */
const EXAMPLE_NAME = 120;

/**
 * @param {Closeup} closeup
 * @param {Labels} labels
 */
export function drawNames(closeup, labels) {
  const { pen, view, arrows, each } = closeup;
  const { run, shown, colours, message: chosen } = view;
  /** @type {{x: number, y: number, half: number}[]} */
  const names = labels.boxes.map(([x, y, width, height]) => ({ x: x + width / 2, y: y + height / 2, half: width / 2 }));

  // Nothing is written across the line of the violation.
  const { violation } = run;
  if (violation?.hasMoment)
    names.push({ x: pen.width / 2, y: closeup.y(run.recording.first[violation.step]), half: pen.width / 2 });

  /** @type {{x: number, y: number, text: string}[]} */
  const stubs = [];

  const named = new Set();
  if (arrows.length > MOST) return;
  // Short arrows have the fewest places for their names, so they come first.
  const reachOf = (/** @type {Arrow} */ { points }) => {
    const [x0, , x1] = points;
    return Math.abs(x1 - x0);
  };
  for (const arrow of [...arrows].sort((a, b) => reachOf(a) - reachOf(b))) {
    const { message, points } = arrow;
    const [x0, y0, x1, y1] = points;
    if (shown.messages[message] === FAINT) continue;
    const whole = messageLabel(run, message);
    const [kind] = whole.split(" ");
    const loss = run.messages.isLost[message] ? ` lost ${x1 > x0}` : "";
    const sent = `${run.recording.step[run.messages.row[message]]} ${whole}${loss}`;
    // The few arrows of an example leave room for names that are longer than they are.
    const room = Math.max(each, Math.abs(x1 - x0), view.trace?.messages ? EXAMPLE_NAME : 0);
    const text = pen.fitting([whole, kind], room - 2 * COLUMN - 10, 13.5, 600);
    const half = pen.measure(text, 13.5, 600) / 2;
    // A message to several nodes is named once, on its shortest arrow, and once on each side where it is lost.
    if (!text || (named.has(sent) && message !== chosen)) continue;
    named.add(sent);
    const side = Math.sign(x1 - x0) || 1;
    const slope = (y1 - y0) / (x1 - x0 || 1);
    const angle = Math.atan(slope);
    const isStub = Math.abs(x1 - x0) < 2 * half;
    const reach = Math.min(each - 2 * COLUMN, Math.abs(x1 - x0));
    let best = { x: x1 + side * (half + 12), y: y1 + 2, half };
    let least = Infinity;
    for (const share of isStub ? [] : PLACES) {
      for (const above of [-9.5, 10.5]) {
        const x = x0 + side * Math.max(half + 4, Math.min(reach * share, reach - half - 6));
        const y = y0 + (x - x0) * slope + above;
        const cost = Math.abs(share - 0.5) * 6 + (above > 0 ? 1.5 : 0) + crowding(names, arrows, arrow, x, y, half);
        if (cost < least) [least, best] = [cost, { x, y, half }];
      }
    }
    if (least > 160 && !isStub) continue;
    // Messages that are lost at the same place have their names below each other, and equal ones share a name.
    const isAtBest = (/** @type {{x: number, y: number}} */ name) =>
      Math.abs(name.x - best.x) < 40 && Math.abs(name.y - best.y) < 13;
    if (isStub && stubs.some((stub) => stub.text === text && isAtBest(stub))) continue;
    while (isStub && stubs.some(isAtBest)) best.y += 14;
    if (isStub) stubs.push({ ...best, text });
    names.push(best);
    const hue = run.hues.ofMessage[message];
    pen.text(text, best.x, best.y, {
      color: run.messages.isLost[message] && !hue ? colours.fault : colours.hues[hue],
      align: "center",
      angle: isStub ? 0 : angle,
      weight: hue || message === chosen ? 600 : 450,
      size: 13.5,
      halo: colours.ground,
    });
  }
}

/**
 * Returns how much a name would overlap other names and arrows.
 * @param {{x: number, y: number, half: number}[]} names
 * @param {Arrow[]} arrows
 * @param {Arrow} own
 * @param {number} x
 * @param {number} y
 * @param {number} half
 */
function crowding(names, arrows, own, x, y, half) {
  let cost = 0;
  for (const name of names) {
    cost += Math.max(0, half + name.half + 4 - Math.abs(name.x - x)) * Math.max(0, 15 - Math.abs(name.y - y));
  }
  for (const arrow of arrows) {
    const [x0, y0, x1, y1] = arrow.points;
    if (arrow === own || (x0 - x) * (x1 - x) >= 0) continue;
    cost += 2 * Math.max(0, 10 - Math.abs(y0 + ((x - x0) * (y1 - y0)) / (x1 - x0) - y));
  }
  return cost;
}
