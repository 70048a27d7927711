// What a violation contradicts: another value of the same field at other nodes, or what the node was told before.

import { contradicted } from "./causes.js";
import { differences, inside } from "./debug.js";
import { ROW, upTo } from "./recording.js";
import { valueAt } from "./states.js";
/** @import { Run } from "./run.js" */

/**
 * A fact about a node: a value that it has set, or an event.
 * @typedef {{step: number, path: string, value: string}} Fact
 */

/** Longer values are not compared. */
const LONGEST_VALUE = 40;

/** The most facts that a verdict shows. */
const MOST_FACTS = 3;

/**
 * Returns the values that a step has set, and different values that other nodes have at the same place. If there are
 * none, the facts are the step and the last message that told its node something else.
 * @param {Run} run
 * @param {number} step
 * @returns {Fact[]}
 */
export function factsOf(run, step) {
  const { first, kind, of, text, texts, node } = run.recording;
  for (let row = first[step]; row < first[step + 1]; row++) {
    if (kind[row] !== ROW.field) continue;
    const own = run.states.fields[node[row]].find(({ name }) => name === texts[of[row]]);
    const { was, now } = own ? valueAt(run.recording, own, step) : { was: "", now: texts[text[row]] };
    for (const { path, now: value } of differences(texts[of[row]], was, now)) {
      if (!value || value.length > LONGEST_VALUE) continue;
      const others = othersWith(run, step, path, value);
      if (others.length) return [{ step, path, value }, ...others.slice(0, MOST_FACTS - 1)];
    }
  }
  return [step, ...contradicted(run, step)].map((at) => ({ step: at, path: "", value: "" }));
}

/**
 * Returns the different values that other nodes have at a path.
 * @param {Run} run
 * @param {number} step
 * @param {string} path
 * @param {string} value
 * @returns {Fact[]}
 */
function othersWith({ recording, states }, step, path, value) {
  const [name, ...rest] = path.split(".");
  const own = recording.node[recording.first[step]];
  return states.fields.flatMap((fields, node) => {
    const field = node === own ? undefined : fields.find((other) => other.name === name);
    const other = field && inside(rest.join("."), valueAt(recording, field, step).now);
    if (!field || !other || other === value || other === "–" || other.length > LONGEST_VALUE) return [];
    const since = field.rows[upTo(field.rows, recording.first[step + 1] - 1) - 1];
    return [{ step: recording.step[since], path, value: other }];
  });
}
