// The part of a node's menu that cuts links and heals them.

import { faultsInForce, sidesIn, withFault, withRepair } from "./case.js";
import { button, element, fill } from "../view/dom.js";
/** @import { Target } from "./actions.js" */

/**
 * Returns the case with a partition between two sides.
 * @param {Target} target
 * @param {number[]} one
 * @param {number[]} other
 */
function withCut({ run, at }, one, other) {
  const side = (/** @type {number[]} */ nodes) => `{${nodes.map((node) => `n${node}`).join(" ")}}`;
  return withFault(run.json.case, `partition ${side(one)} | ${side(other)}`, at);
}

/**
 * Returns the buttons that cut links of a node, and one that heals each partition in force that it is part of.
 * @param {Target} target
 */
export function cutItems(target) {
  const { run, node, at, edit, turnTo, isPlain } = target;
  const others = [...run.recording.nodes.keys()].filter((other) => other !== node);
  const cuts = [...new Set(faultsInForce(run.json.case, at))].flatMap((text) => {
    const sides = sidesIn(text);
    if (!text.startsWith("partition ") || !sides.flat().includes(node)) return [];
    const isolates = text.includes("|") && sides.some((side) => String(side) === String(others));
    return [{ text, isolates, label: isolates ? "Reconnect it" : isPlain ? "Heal the partition" : `Heal: ${run.json.caseSentences[text]}` }];
  });
  const heals = cuts.map(({ text, label }) => edit(label, withRepair(run.json.case, text, at)));
  if (!others.length || cuts.some(({ isolates }) => isolates)) return heals;

  const cutOff = edit("Cut it off", withCut(target, [node], others), "Cut its links to all other nodes");
  const hasChoice = others.length > 1 && !isPlain && !cutOff.hidden;
  return [
    ...heals,
    cutOff,
    hasChoice && button("Cut one link…", () => turnTo(linkChoice(target, others))),
    hasChoice && button("Choose two sides…", () => turnTo(sideChoice(target, others))),
  ];
}

/**
 * @param {Target} target
 * @param {number[]} others
 */
function linkChoice(target, others) {
  const { run, node, edit } = target;
  return element(
    "fieldset",
    { class: "acts" },
    element("legend", {}, "Cut its link, in both directions, to:"),
    ...others.map((other) => edit(run.recording.nodes[other].name, withCut(target, [node], [other]))),
  );
}

/**
 * @param {Target} target
 * @param {number[]} others
 */
function sideChoice(target, others) {
  const { run, node, edit } = target;
  const boxes = others.map(() => element("input", { type: "checkbox" }));
  const far = () => others.filter((_, place) => !boxes[place].checked);
  const near = () => [node, ...others.filter((_, place) => boxes[place].checked)].sort((a, b) => a - b);
  const split = () => Object.assign(edit("Split the network", withCut(target, near(), far())), { disabled: !far().length });
  const last = element("div", {}, split());
  return element(
    "fieldset",
    { class: "acts", onchange: () => fill(last, split()) },
    element("legend", {}, "Choose the nodes on its side. Leave at least one for the other side."),
    ...others.map((other, place) => element("label", {}, boxes[place], run.recording.nodes[other].name)),
    last,
  );
}
