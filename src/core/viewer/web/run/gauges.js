// What nodes count, added up over all nodes: how many lead, or how long a queue is.

import { ROW } from "./recording.js";
/** @import { Recording } from "./recording.js" */

/**
 * A sum over time. `times` has the moments at which it changes, and `values` the new values.
 * @typedef {{times: number[], values: number[], most: number}} Levels
 */

/** @typedef {Levels & {name: string, byNode: Map<number, Levels>}} Gauge `byNode` has the parts of the sum, if they are drawn. */

/**
 * Returns the gauges that change, in the order in which they appear.
 * @param {Recording} recording
 * @param {string} [chosen] the name of a gauge that comes first, and has the levels of its nodes
 * @returns {Gauge[]}
 */
export function gaugesOf({ count, kind, node, number, text, texts, time }, chosen) {
  /** @type {Map<number, Gauge & {now: number, ofNode: Map<number, number>}>} */
  const gauges = new Map();
  for (let row = 0; row < count; row++) {
    if (kind[row] !== ROW.gauge) continue;
    const name = text[row];
    let gauge = gauges.get(name);
    if (!gauge) gauges.set(name, (gauge = { ...noLevels(), name: texts[name], byNode: new Map(), now: 0, ofNode: new Map() }));
    gauge.now += number[row] - (gauge.ofNode.get(node[row]) ?? 0);
    gauge.ofNode.set(node[row], number[row]);
    setLevel(gauge, time[row], gauge.now);
    if (gauge.name !== chosen) continue;
    const own = gauge.byNode.get(node[row]) ?? noLevels();
    gauge.byNode.set(node[row], own);
    setLevel(own, time[row], number[row]);
  }
  for (const levels of [...gauges.values()].flatMap((gauge) => [gauge, ...gauge.byNode.values()]))
    levels.most = levels.values.reduce((a, b) => Math.max(a, b), 0);
  return [...gauges.values()].filter(({ most }) => most > 0).sort((a, b) => b.byNode.size - a.byNode.size);
}

/** @returns {Levels} */
const noLevels = () => ({ times: [], values: [], most: 0 });

/**
 * @param {Levels} levels
 * @param {number} time
 * @param {number} value
 */
function setLevel({ times, values }, time, value) {
  const last = times.length - 1;
  if (times[last] === time) values[last] = value;
  else if ((values[last] ?? 0) !== value) {
    times.push(time);
    values.push(value);
  }
}
