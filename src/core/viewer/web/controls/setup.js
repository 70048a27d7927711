// The panel for changing the inputs of a run: parameters, the seed, faults and edits.

import { button, copyButton, element, fill } from "../view/dom.js";
import { isManual, linesOf, withoutEnd } from "./case.js";
import { exact, nanoseconds } from "../run/format.js";
import { createControls } from "./values.js";
import { withNames } from "../run/words.js";
/** @import { Changes, Version } from "./changes.js" */
/** @import { Parameter, Source } from "./source.js" */

/**
 * Returns the function that draws the panel, with only the `controls` of a task if it gets these.
 * @param {Changes} changes
 * @param {Source} source
 */
export function createSetup(changes, source) {
  const seed = element("input", { id: "seed", inputmode: "numeric", onchange: () => changes.set(changes.wanted, seed.value) });
  const another = () => changes.set(changes.wanted, String(Number(changes.current.run.json.seed) + 1));
  const parameters = source.parameters.map((parameter) => parameterRow(changes, parameter));
  const lines = element("section", { class: "lines" });
  const next = button("Next", another, { title: "Run the next seed" });
  const seedRow = element("section", { class: "setting" }, element("label", { for: "seed" }, "Seed"), seed, next);
  const advice = element("section", {}, "To add a fault, click the name of a node, or a message.");
  const sections = [element("section", {}, ...parameters.map(({ row }) => row)), lines, seedRow, advice];
  let drawn = /** @type {Version | null} */ (null);
  return (/** @type {HTMLElement} */ parent, /** @type {string[] | null} */ controls) => {
    if (lines.parentElement !== parent) fill(parent, ...sections);
    const lacks = (/** @type {string} */ control) => controls?.includes(control) === false;
    [lines.hidden, seedRow.hidden] = [lacks("fault durations"), lacks("seed")];
    advice.hidden = controls?.some((control) => /^(faults of|single|manual|early) /.test(control)) === false;
    for (const { name, row, draw } of parameters) {
      row.hidden = lacks(name.replace(/^parameters\./, ""));
      draw();
    }
    if (drawn === changes.current) return;
    drawn = changes.current;
    seed.value = drawn.run.json.seed;
    drawLines(lines, changes);
  };
}

/**
 * @param {Changes} changes
 * @param {Parameter} parameter
 */
function parameterRow(changes, parameter) {
  const { name, value, help } = parameter;
  const isOwn = (/** @type {string} */ setting) => setting.startsWith(`${name}=`);
  const controls = element("div");
  const show = createControls(controls, parameter, (next) => {
    if (name === "duration") {
      changes.setDuration(next);
      return;
    }
    const others = changes.wanted.filter((setting) => !isOwn(setting));
    changes.set(next === value ? others : [...others, `${name}=${next}`]);
  });
  return {
    name,
    row: element("div", { class: "parameter" }, controls, element("small", {}, help)),
    draw: () => show(changes.wanted.find(isOwn)?.slice(name.length + 1) ?? value),
  };
}

/**
 * Lists the faults and edits of the run, and those that the reader has left out.
 * @param {HTMLElement} parent
 * @param {Changes} changes
 */
function drawLines(parent, changes) {
  const { run, drawn } = changes.current;
  const { json, unit } = run;
  const lines = linesOf(json.case).slice(1);
  const left = linesOf(drawn)
    .slice(1)
    .filter((line) => !lines.some((other) => withoutEnd(other) === withoutEnd(line)));
  const row = (/** @type {string} */ line, /** @type {boolean} */ isOn) => {
    const fault = withoutEnd(line);
    const toggle = () => changes.rewrite((all) => (isOn ? all.filter((other) => other !== line) : [...all, line]));
    const hasEnd = isOn && !isManual(line) && / at \S+$/.test(fault);
    const end = element("input", {
      type: "number",
      step: "any",
      min: 0,
      placeholder: "the end",
      value: fault === line ? "" : nanoseconds(line.split(" until ")[1]) / unit.size,
      onchange: () => {
        const until = end.value ? ` until ${exact(Math.round(Number(end.value) * unit.size))}` : "";
        changes.rewrite((all) => all.map((other) => (withoutEnd(other) === fault ? fault + until : other)));
      },
    });
    return element(
      "div",
      { role: "group", "aria-label": withNames(run, line) },
      element(
        "label",
        { title: withNames(run, line) },
        element("input", { type: "checkbox", checked: isOn, onchange: toggle }),
        element("span", {}, changes.inWords(hasEnd ? fault : line)),
      ),
      hasEnd && element("label", { class: "until" }, "until", end, unit.name),
    );
  };
  fill(
    parent,
    element(
      "h3",
      {},
      "Faults and edits",
      copyButton(() => withNames(run, json.case)),
    ),
    ...lines.map((line) => row(line, true)),
    ...left.map((line) => row(line, false)),
    !lines.length && !left.length && element("p", {}, "None"),
  );
}
