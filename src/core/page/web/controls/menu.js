// What one can do with a message or a node, next to where it was clicked.

import { addressOf } from "../run/messages.js";
import { withEdit, withFault, withRepair } from "./case.js";
import { button, element, fill } from "../view/dom.js";
import { duration, moment } from "../run/format.js";
import { changed, atStep, following } from "../view/view.js";
import { messageLabel, whyLost, withNames } from "../run/words.js";
/** @import { Child } from "../view/dom.js" */
/** @import { Change } from "./legend.js" */
/** @import { View } from "../view/view.js" */

/**
 * Opens menus.
 * @typedef {object} Menu
 * @property {(view: View, message: number, x: number, y: number) => void} message
 * @property {(view: View, node: number, beside: HTMLElement) => void} node
 */

/**
 * @param {HTMLElement} parent an element with the attribute `popover`
 * @param {Change} change
 * @param {(text: string) => void} edit called with a changed case
 * @returns {Menu}
 */
export function createMenu(parent, change, edit) {
  /**
   * @param {number} x
   * @param {number} y
   * @param {Child[]} children
   */
  const open = (x, y, ...children) => {
    fill(parent, ...children);
    parent.showPopover();
    const { offsetWidth, offsetHeight } = parent;
    parent.style.left = `${Math.max(8, Math.min(x, innerWidth - offsetWidth - 8))}px`;
    parent.style.top = `${y + offsetHeight + 8 > innerHeight ? Math.max(8, y - offsetHeight - 24) : y}px`;
    parent.querySelector("button")?.focus({ preventScroll: true });
  };
  /**
   * @param {string} label
   * @param {string} title
   * @param {() => void} act
   */
  const item = (label, title, act) =>
    button(
      label,
      () => {
        parent.hidePopover();
        act();
      },
      { title },
    );
  return {
    message(view, message, x, y) {
      const { run } = view;
      const { messages, recording, kinds, json } = run;
      const { sent, arrived, isLost, end, from, to } = messages;
      const names = [from, to].map((side) => recording.nodes[side[message]].name);
      const took = arrived[message] - sent[message];
      const address = addressOf(recording, messages, message);
      const kind = kinds.all[kinds.ofMessage[message]].name;
      const alter = (/** @type {string} */ word, /** @type {number} */ delay) => () =>
        edit(withEdit(json.case, word, address, kind, word === "drop" ? undefined : delay));
      const fate = isLost[message]
        ? `is lost: ${whyLost(run, message)}`
        : end[message] < 0
          ? "is still in flight at the end"
          : `arrives after ${duration(took)}`;
      const step = end[message] < 0 ? -1 : recording.step[end[message]];
      const route = `${names[0]} → ${names[1]}, ${withNames(run, address)}`;
      open(
        x,
        y,
        element("h3", {}, messageLabel(run, message), element("small", {}, route)),
        element("code", {}, recording.texts[messages.text[message]]),
        element("p", {}, `Sent at ${moment(sent[message], run.unit)}, ${fate}.`),
        element(
          "div",
          { class: "acts" },
          item("Follow", "Show its causes and effects", () =>
            change((now) => following(now, message)),
          ),
          item("Go to send", "", () => change((now) => atStep(now, recording.step[messages.row[message]]))),
          step >= 0 &&
            item(isLost[message] ? "Go to loss" : "Go to arrival", "", () => change((now) => atStep(now, step))),
        ),
        element(
          "div",
          { class: "acts edits" },
          element("span", {}, "Change the run:"),
          !isLost[message] && item("Drop it", "The network drops the message", alter("drop", 0)),
          item("Delay it", "It takes three times as long", alter("delay", Math.max(1e6, took * 3))),
          item("Duplicate it", "A second copy arrives later", alter("duplicate", Math.max(1e6, took * 2))),
          item("Hold it", "It does not arrive before the end", alter("delay", recording.end - sent[message] + 1e9)),
        ),
      );
    },
    node(view, node, beside) {
      const { run } = view;
      const { recording, json, spells } = run;
      // Between two events, a fault gets the time that the cursor shows, without the digits that it hides.
      const last = recording.time[recording.first[view.step]];
      const next = recording.time[recording.first[view.step + 1]] ?? Infinity;
      const round = Math.round(view.now / run.unit.grain) * run.unit.grain;
      const now = view.now > last && round > last && round < next ? round : Math.round(view.now);
      const { nodes } = recording;
      const name = `n${node}`;
      const box = beside.getBoundingClientRect();
      const others = nodes
        .map((_, index) => `n${index}`)
        .filter((other) => other !== name)
        .join(" ");
      const open_ = (/** @type {string} */ fault) =>
        spells.some(({ text, begin, end }) => text === fault && begin <= now && end > now);
      const act = (/** @type {string} */ fault, /** @type {string} */ label, /** @type {string} */ repair) =>
        open_(fault)
          ? item(repair, "", () => edit(withRepair(json.case, fault, now)))
          : item(label, "", () => edit(withFault(json.case, fault, now)));
      const [down] = ["crash", "kill"].map((word) => `${word} ${name}`).filter(open_);
      const hide = (/** @type {Set<number>} */ hidden) => change((it) => changed(it, { hidden }));
      open(
        box.left,
        box.bottom + 4,
        element("h3", {}, nodes[node].name, !json.hidesIds && element("small", {}, name)),
        element(
          "div",
          { class: "acts" },
          item("Hide it", "Hide its lane and messages", () => hide(new Set([...view.hidden, node]))),
          item("Only its peers", "Hide nodes that it exchanges no messages with", () =>
            hide(strangersOf(view, node)),
          ),
        ),
        element(
          "div",
          { class: "acts edits" },
          element("span", {}, `Change the run at ${moment(now, run.unit)}:`),
          ...(down
            ? [item("Restart it", "", () => edit(withRepair(json.case, down, now)))]
            : [
                item("Crash it", "Its machine loses power", () => edit(withFault(json.case, `crash ${name}`, now))),
                item("Kill it", "Only its process ends", () => edit(withFault(json.case, `kill ${name}`, now))),
              ]),
          act(`pause ${name}`, "Pause it", "Resume it"),
          act(`partition {${name}} | {${others}}`, "Cut it off", "Reconnect it"),
        ),
      );
    },
  };
}

/**
 * Returns the nodes that exchange no messages with a node.
 * @param {View} view
 * @param {number} node
 */
function strangersOf({ run }, node) {
  const { recording, messages } = run;
  const { nodes } = recording;
  const { count, from, to } = messages;
  const strangers = new Set(nodes.keys());
  strangers.delete(node);
  for (let message = 0; message < count; message++) {
    if (from[message] === node) strangers.delete(to[message]);
    if (to[message] === node) strangers.delete(from[message]);
  }
  return strangers;
}
