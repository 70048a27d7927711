// Controls for values in the syntax of a scenario: choices, numbers, times, distributions, and tables of them.

import { element, fill, keepingFocus } from "../view/dom.js";
import { exact, nanoseconds } from "../run/format.js";

/**
 * A value: the `text` of a number, string or boolean, or the `parts` of a table or a list. Parts of a table have a `key`.
 * @typedef {{key?: string, text?: string, parts?: Tree[], isList?: boolean}} Tree
 */

/** @typedef {{id: string, label: string, name: string}} Naming `name` is the whole path, for screen readers */

const TIME_UNITS = ["ns", "us", "ms", "s", "min", "h"];

/** A value with more tokens is edited as text. */
const MOST_TOKENS = 200;

/** A table with more parts is folded. */
const MOST_UNFOLDED = 3;

/**
 * Parses an inline value of TOML. Anything else is returned as text.
 * @param {string} text
 * @returns {Tree}
 */
function treeOf(text) {
  const tokens = [...(text.match(/"(?:[^"\\]|\\.)*"|[{}[\],=]|[^\s{}[\],="]+/g) ?? [])];
  /** @returns {Tree} */
  const next = () => {
    const first = tokens.shift() ?? "";
    if (first !== "{" && first !== "[") return { text: first };
    const parts = [];
    while (tokens.length && !"}]".includes(tokens[0])) {
      const key = first === "{" ? tokens.splice(0, 2)[0] : undefined;
      parts.push({ ...next(), key });
      if (tokens[0] === ",") tokens.shift();
    }
    tokens.shift();
    return { parts, isList: first === "[" };
  };
  const tree = tokens.length > MOST_TOKENS ? { text } : next();
  return textOfTree(tree).replace(/\s/g, "") === text.replace(/\s/g, "") ? tree : { text };
}

/**
 * @param {Tree} tree
 * @returns {string}
 */
function textOfTree({ text, parts, isList }) {
  if (!parts) return text ?? "";
  const inside = parts.map((part) => (isList ? "" : `${part.key} = `) + textOfTree(part)).join(", ");
  return isList ? `[${inside}]` : `{ ${inside} }`;
}

/**
 * Returns the kind and the times of a distribution, or `null` if the value is none of the common distributions of times.
 * @param {Tree | undefined} tree
 */
function distributionOf(tree) {
  if (!tree) return null;
  const inner = tree.parts?.length === 1 ? tree.parts[0] : undefined;
  const kind = tree.parts ? (inner?.key ?? "") : "constant";
  const times = inner?.parts ?? [inner ?? tree];
  const isKnown = times.length === TIMES_OF.get(kind)?.length && times.every(({ text }) => nanoseconds(text ?? "") >= 0);
  return isKnown ? { kind, times } : null;
}

/** The names of the times of each distribution. */
const TIMES_OF = new Map([
  ["constant", ["always"]],
  ["uniform", ["from", "to"]],
  ["exponential", ["mean"]],
]);

/**
 * @param {string[]} choices
 * @param {string} chosen
 * @param {Record<string, any>} attributes
 */
function selectOf(choices, chosen, attributes) {
  const option = (/** @type {string} */ value) =>
    element("option", { value, selected: value === chosen }, value.replaceAll('"', ""));
  return element("select", attributes, ...choices.map(option));
}

/**
 * Returns the control of a value without parts: a list of choices, a number with its unit, or a text.
 * @param {Naming} naming
 * @param {string} value
 * @param {string[]} choices
 * @param {(value: string) => void} choose
 */
function controlOf({ id, name }, value, choices, choose) {
  if (choices.length) {
    const known = choices.find((choice) => choice === value || choice === `"${value}"`);
    const onchange = () => choose(select.value);
    const select = selectOf(known ? choices : [value, ...choices], known ?? value, { id, "aria-label": name, onchange });
    return [select];
  }
  const [, span, unit] = /^"?([\d.]+)(ns|us|ms|s|min|h)"?$/.exec(value) ?? [];
  const isText = /^"[^"\\]*"$/.test(value);
  const onchange = () => choose(span ? `"${field.value}${units.value}"` : isText ? JSON.stringify(field.value) : field.value);
  const field = element("input", {
    id,
    "aria-label": name,
    type: span || /^-?[\d.]+$/.test(value) ? "number" : "text",
    step: "any",
    value: span ?? (isText ? value.slice(1, -1) : value),
    onchange,
  });
  const units = selectOf(TIME_UNITS, unit ?? "", { "aria-label": `Unit of ${name}`, onchange });
  return span ? [field, units] : [field];
}

/**
 * @param {Naming} naming
 * @param {HTMLElement[]} controls
 */
function settingRow({ id, label }, controls) {
  // A name is broken only after its underscores and dots.
  const words = label.split(/(?<=[_.])/).flatMap((part) => [part, element("wbr")]);
  return element("div", { class: "setting" }, element("label", { for: id }, ...words), element("span", {}, ...controls));
}

/**
 * Returns the rows with the controls of a value. The controls change `tree`, and then call `onChange`.
 * @param {Naming} naming
 * @param {Tree} tree
 * @param {Tree | undefined} original the value in the scenario, which tells a constant distribution from a plain time
 * @param {() => void} onChange
 * @param {string[]} [choices]
 * @returns {HTMLElement[]}
 */
function rowsOfTree(naming, tree, original, onChange, choices = []) {
  const { id, label, name } = naming;
  const ofPart = (/** @type {string} */ key) => ({ id: `${id}.${key}`, label: key, name: `${name}, ${key}` });
  const distribution = original?.parts && distributionOf(original) && distributionOf(tree);
  if (distribution) {
    const times = element("div", { class: "parts" });
    const drawTimes = () => {
      const { kind, times: all } = distributionOf(tree) ?? distribution;
      const labels = TIMES_OF.get(kind) ?? [];
      fill(times, ...all.flatMap((time, place) => rowsOfTree(ofPart(labels[place]), time, undefined, onChange)));
    };
    const chooseKind = (/** @type {string} */ kind) => {
      const all = (distributionOf(tree) ?? distribution).times.map(({ text }) => nanoseconds(text ?? ""));
      const mean = Math.round(all.reduce((a, b) => a + b) / all.length);
      const time = (/** @type {number} */ share) => `"${exact(Math.round(mean * share))}"`;
      const inside = kind === "uniform" ? `[${time(0.5)}, ${time(1.5)}]` : time(1);
      const { text, parts } = treeOf(kind === "constant" ? inside : `{ ${kind} = ${inside} }`);
      Object.assign(tree, { text, parts });
      drawTimes();
      onChange();
    };
    drawTimes();
    return [settingRow(naming, controlOf(naming, distribution.kind, [...TIMES_OF.keys()], chooseKind)), times];
  }
  if (!tree.parts?.length || choices.length) {
    const choose = (/** @type {string} */ text) => {
      Object.assign(tree, { text, parts: undefined });
      onChange();
    };
    const value = textOfTree(tree);
    const all = !choices.length && /^(true|false)$/.test(value) ? ["true", "false"] : choices;
    return [settingRow(naming, controlOf(naming, value, all, choose))];
  }
  const rows = tree.parts.flatMap((part, place) =>
    rowsOfTree(ofPart(part.key ?? String(place + 1)), part, original?.parts?.[place], onChange),
  );
  const open = tree.parts.length <= MOST_UNFOLDED;
  return [element("details", { open }, element("summary", {}, label), element("div", { class: "parts" }, ...rows))];
}

/**
 * Creates the controls of a parameter, and returns the function that shows a value in them. Controls that already show the value stay
 * as they are, so that a run that arrives does not erase what the reader is typing.
 * @param {HTMLElement} parent
 * @param {{name: string, value: string, choices: string[]}} parameter
 * @param {(value: string) => void} choose
 */
export function createControls(parent, { name, value: original, choices }, choose) {
  const label = name.replace(/^parameters\./, "");
  let shown = /** @type {string | null} */ (null);
  return (/** @type {string} */ value) => {
    if (value === shown) return;
    shown = value;
    const tree = treeOf(value);
    const onChange = () => choose((shown = textOfTree(tree)));
    const rows = rowsOfTree({ id: `parameter-${name}`, label, name: label }, tree, treeOf(original), onChange, choices);
    keepingFocus(parent, () => fill(parent, ...rows));
  };
}
