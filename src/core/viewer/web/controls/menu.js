// The menu of a message or a node, next to where it was clicked.

import { addressOf } from "../run/messages.js";
import { offerItems, processItems, timeOfAction } from "./actions.js";
import { withEdit } from "./case.js";
import { cutItems } from "./cuts.js";
import { button, byId, element, fill } from "../view/dom.js";
import { duration, moment } from "../run/format.js";
import { changed, atStep, following } from "../view/view.js";
import { messageLabel, whyLost, withNames } from "../run/words.js";
/** @import { Target } from "./actions.js" */
/** @import { Changes } from "./changes.js" */
/** @import { Child } from "../view/dom.js" */
/** @import { Change } from "./legend.js" */
/** @import { Tasks } from "./tasks.js" */
/** @import { View } from "../view/view.js" */

/**
 * Opens menus.
 * @typedef {object} Menu
 * @property {(view: View, message: number, x: number, y: number) => void} message
 * @property {(view: View, messages: number[], x: number, y: number) => void} messages lets the reader choose one first
 * @property {(view: View, node: number, beside: HTMLElement) => void} node
 */

/** Returns whether the menu is a sheet at the bottom of the screen, as in `style.css`. */
const isSheet = () => matchMedia("(max-width: 500px)").matches && !document.body.classList.contains("plain");

/** The most actions for a node on a plain page. */
const MAX_PLAIN = 4;

/**
 * @param {HTMLElement} parent an element with the attribute `popover`
 * @param {Change} change
 * @param {Changes} changes
 * @param {Tasks} tasks
 * @param {string} lab the command that serves this scenario
 * @returns {Menu}
 */
export function createMenu(parent, change, changes, tasks, lab) {
  // On a phone, the page scrolls to show the diagram above the menu, and back when it closes.
  let scrolled = 0;
  parent.addEventListener("beforetoggle", ({ newState }) => {
    if (newState === "open") scrolled = scrollY;
    else if (isSheet()) scrollTo(0, scrolled);
  });
  /**
   * @param {number} x
   * @param {number} y
   * @param {Child[]} children
   */
  const open = (x, y, ...children) => {
    fill(parent, ...children, element("p", { id: "forbidden" }, "The task allows no change here."));
    parent.showPopover();
    if (isSheet()) scrollBy(0, byId("stage").getBoundingClientRect().top);

    const { offsetWidth, offsetHeight } = parent;
    parent.style.left = `${Math.max(8, Math.min(x, innerWidth - offsetWidth - 8))}px`;
    parent.style.top = `${y + offsetHeight + 8 > innerHeight ? Math.max(8, y - offsetHeight - 24) : y}px`;
    parent.querySelector(/** @type {"button"} */ ("button:not([hidden]), input"))?.focus({ preventScroll: true });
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
  /** @type {Target["edit"]} */
  const edit = (label, text, title = "") => Object.assign(item(label, title, () => changes.edit(text)), { hidden: !tasks.allows(text) });
  /** @param {() => Child[]} edits */
  const ifChangeable = (edits) =>
    changes.source
      ? edits()
      : [element("p", {}, "This page is a recording. To change the run, start ", element("code", {}, lab))];
  /**
   * Returns the requests and timers of a node, before the `others`. The source takes a moment to find them.
   * @param {Target} target
   * @param {Child[]} others
   */
  const offersOf = (target, others) => {
    const offered = element("div", { class: "acts", "aria-busy": "true" }, element("span", {}, "Looking for actions…"));
    const show = (/** @type {Child[]} */ children) => {
      const all = [...children, ...others].filter((it) => it instanceof HTMLElement && !it.hidden);
      fill(offered, ...all.slice(0, target.isPlain ? MAX_PLAIN : Infinity));
      offered.removeAttribute("aria-busy");
      if (target.isPlain) offered.querySelector("button")?.focus({ preventScroll: true });
      if (offered.isConnected) parent.style.top = `${Math.min(parent.offsetTop, innerHeight - parent.offsetHeight - 8)}px`;
    };
    changes.offers(target.node, target.at).then(
      (offers) => show(offers ? offerItems(target, offers) : []),
      (error) => show([element("span", { role: "alert" }, error.message)]),
    );
    return offered;
  };
  /** @type {Menu} */
  const menu = {
    message(view, message, x, y) {
      const { run } = view;
      const { messages, recording, kinds, json } = run;
      const { sent, arrived, isLost, end, from, to } = messages;
      const names = [from, to].map((side) => recording.nodes[side[message]].name);
      const took = arrived[message] - sent[message];
      const address = addressOf(recording, messages, message);
      const kind = kinds.all[kinds.ofMessage[message]].name;
      const alter = (/** @type {string} */ word, delay = 0) => withEdit(json.case, word, address, kind, delay || undefined);
      const fate = isLost[message]
        ? `is lost: ${whyLost(run, message)}`
        : end[message] < 0
          ? "is still in flight at the end"
          : `arrives after ${duration(took)}`;
      const step = end[message] < 0 ? -1 : recording.step[end[message]];
      const route = `${names[0]} → ${names[1]}`;
      const edits = ifChangeable(() => [
        element(
          "div",
          { class: "acts" },
          !isLost[message] && edit("Drop it", alter("drop"), "The network drops the message"),
          edit("Delay it", alter("delay", Math.max(1e6, took * 3)), "It takes three times as long"),
          edit("Duplicate it", alter("duplicate", Math.max(1e6, took * 2)), "A second copy arrives later"),
        ),
      ]);
      if (view.layout === "sketch") return open(x, y, element("h3", {}, kind, element("small", {}, route)), ...edits);

      open(
        x,
        y,
        element("h3", {}, messageLabel(run, message), element("small", {}, `${route}, ${withNames(run, address)}`)),
        element("code", {}, recording.texts[messages.text[message]]),
        element("p", {}, `Sent at ${moment(sent[message], run.unit)}, ${fate}.`),
        element(
          "div",
          { class: "acts" },
          item("Follow", "Show its causes and effects", () => change((now) => following(now, message))),
          item("Go to send", "", () => change((now) => atStep(now, recording.step[messages.row[message]]))),
          step >= 0 && item(isLost[message] ? "Go to loss" : "Go to arrival", "", () => change((now) => atStep(now, step))),
        ),
        ...edits,
      );
    },
    messages(view, messages, x, y) {
      const { run } = view;
      const choose = (/** @type {number} */ message) => {
        change((now) => changed(now, { message }));
        menu.message(view, message, x, y);
      };
      const choice = (/** @type {number} */ message) => {
        const [from, to] = [run.messages.from, run.messages.to].map((side) => run.recording.nodes[side[message]].name);
        return button(`${run.kinds.all[run.kinds.ofMessage[message]].name} from ${from} to ${to}`, () => choose(message));
      };
      if (messages.length === 1) choose(messages[0]);
      else open(x, y, element("h3", {}, "Choose a message"), element("div", { class: "acts" }, ...messages.map(choice)));
    },
    node(view, node, beside) {
      const { run } = view;
      const at = timeOfAction(run, view.now);
      const { left, bottom } = beside.getBoundingClientRect();
      const isPlain = view.layout === "sketch";
      const id = isPlain || run.json.hidesIds ? "" : `n${node}, `;
      const title = element("h3", {}, run.recording.nodes[node].name, element("small", {}, `${id}at ${moment(at, run.unit)}`));
      const turnTo = (/** @type {Child[]} */ ...children) => open(left, bottom + 4, title, ...children);
      const target = { run, node, at, isPlain, edit, turnTo };
      const [stop, ...others] = processItems(target);
      const faults = () => [stop, ...cutItems(target), ...others];
      if (isPlain) return turnTo(...ifChangeable(() => [offersOf(target, faults())]));

      const hide = () => change((it) => changed(it, { hidden: new Set([...view.hidden, node]) }));
      turnTo(
        element("div", { class: "acts" }, item("Hide it", "Hide its lane and messages", hide)),
        ...ifChangeable(() => [element("div", { class: "acts" }, ...faults()), offersOf(target, [])]),
      );
    },
  };
  return menu;
}
