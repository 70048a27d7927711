// The diagram with what is around it: the heads of its lanes, and the verdict.

import { changed } from "../view/view.js";
import { element, fill } from "../view/dom.js";
import { Pen } from "../view/pen.js";
import { closeupOf, drawCloseup, scrollable } from "./closeup.js";
import { LINE, createHeads, linesOfValues } from "./heads.js";
import { NARROW } from "./plot.js";
import { listenToPointer } from "./pointer.js";
import { Timeline } from "./timeline.js";
import { createVerdict } from "./verdict.js";

/** @import { Change } from "../controls/legend.js" */
/** @import { Menu } from "../controls/menu.js" */
/** @import { Window } from "../view/time.js" */
/** @import { View } from "../view/view.js" */
/** @import { Arrow } from "./arrows.js" */
/** @import { Closeup } from "./closeup.js" */
/** @import { Place } from "./heads.js" */
/** @import { Plot } from "./plot.js" */

/** The height of the name of a node in the close-up. */
const NAME = 40;

/** The max number of lines of a status in the close-up. */
const STATUS_LINES = 3;

/** Draws a view into an element, and lets the pointer change it. */
export class Stage {
  /**
   * @param {HTMLElement} parent
   * @param {Change} change
   * @param {Menu} menu
   */
  constructor(parent, change, menu) {
    this.parent = parent;
    this.change = change;
    this.canvas = element("canvas", {
      tabindex: 0,
      "aria-label": "Diagram. Arrow keys step through the events. The Events tab lists them as a table.",
    });
    this.headBox = element("div", { class: "heads" });
    this.card = element("div", { class: "card", hidden: true });
    this.label = element("div", { class: "which" });
    const tip = element("div", { class: "tip", role: "tooltip", hidden: true });
    fill(parent, this.canvas, this.headBox, this.card, this.label, tip);
    this.pen = new Pen(this.canvas);
    this.timeline = new Timeline(this.pen);
    this.drawHeads = createHeads(this.headBox, (node, beside) => this.view && menu.node(this.view, node, beside));
    this.drawVerdict = createVerdict(this.card);
    /** The name of the run, if there are two. */
    this.name = "";
    /** The stage whose scrolling this one follows. @type {Stage | null} */
    this.leader = null;
    /** What was drawn last. @type {View | null} */
    this.view = null;
    /** @type {Plot | null} */
    this.plot = null;
    /** @type {Closeup | null} */
    this.closeup = null;
    /** @type {Arrow[]} */
    this.arrows = [];
    /** The first pixel that the close-up shows, and whether it is scrolled to the end. */
    this.top = Infinity;
    this.isAtEnd = false;
    /** Room below the last step of the close-up, for the verdict. */
    this.foot = 130;
    listenToPointer(this, menu, tip);
  }

  /** @param {View} view */
  draw(view) {
    const before = this.view;
    this.view = view;
    this.parent.classList.toggle("closeup", view.layout === "closeup");
    this.label.textContent = this.name;
    this.pen.begin(view.zoom);
    if (view.layout === "closeup") this.drawCloseup(view, before);
    else this.drawTimeline(view);
  }

  /** @param {View} view */
  drawTimeline(view) {
    const plot = this.timeline.draw(view);
    const isNarrow = this.pen.width < NARROW;
    [this.plot, this.closeup, this.arrows, this.card.hidden] = [plot, null, this.timeline.arrows, true];
    this.headBox.style.height = "";
    this.drawHeads(view, (node) => {
      const { y, height } = plot.lanes[node] ?? { y: 0, height: 0 };
      return scaled(
        isNarrow
          ? { left: 12, top: y - height * 0.66, width: plot.right - 12, height: height * 0.48 }
          : { left: 24, top: y - height / 2, width: plot.left - 36, height },
        view.zoom,
      );
    });
  }

  /**
   * @param {View} view
   * @param {View | null} before
   */
  drawCloseup(view, before) {
    const { pen } = this;
    const head = headHeight(pen, view);
    if (view.beside) this.foot = 190;
    else if (!view.run.violation) this.foot = 40;
    const top = this.scrolled(closeupOf(pen, view, head, this.foot, 0), before);
    const closeup = closeupOf(pen, view, head, this.foot, top);
    drawCloseup(closeup);
    [this.plot, this.closeup, this.arrows] = [null, closeup, closeup.arrows];
    this.headBox.style.height = `${head * view.zoom}px`;
    this.drawHeads(view, (node) => {
      const { x, each } = closeup;
      const left = x[node] - Math.min(each / 2 - 6, 78);
      return scaled({ left, top: 9, width: Math.min(each - 10, pen.width - left), height: head - 10 }, view.zoom);
    });
    this.drawVerdict(closeup);
    const foot = this.card.hidden || view.beside ? this.foot : Math.max(60, this.card.offsetHeight / view.zoom + 36);
    const isOther = Math.abs(foot - this.foot) > 2;
    this.foot = isOther ? foot : this.foot;
    if (isOther) this.change((now) => changed(now, {}));
  }

  /**
   * Returns how far a close-up is scrolled. The cursor is brought into view when it has moved.
   * @param {Closeup} closeup that is not scrolled
   * @param {View | null} before
   */
  scrolled(closeup, before) {
    const { view, pen, head } = closeup;
    const { run, step } = view;
    const { recording, violation } = run;
    const most = scrollable(closeup, this.foot);
    const cursor = closeup.y(recording.first[step]);
    const names = /** @type {const} */ (["step", "shown", "layout"]);
    const isMoved = names.some((name) => before?.[name] !== view[name]);
    // An example is read from its start.
    if (!before && view.trace?.messages) this.top = 0;
    if (this.leader) this.top = this.leader.top;
    else if (isMoved) {
      const isEnd = step === violation?.step && violation.hasMoment;
      const low = isEnd ? cursor + this.foot + 10 : cursor + 150;
      if (cursor - this.top > pen.height - (isEnd ? this.foot : 90)) this.top = low - pen.height;
      // What comes after the cursor is faint, so most of the room is for what was before.
      if (cursor - this.top < head + 40) this.top = cursor - head - 0.6 * (pen.height - head);
    }
    // At the end, it stays there when the room changes.
    this.top = this.isAtEnd && !isMoved ? most : Math.max(0, Math.min(most, this.top));
    this.isAtEnd = this.top === most;
    return this.top;
  }

  /** @param {number} top */
  scrollTo(top) {
    this.top = top;
    this.isAtEnd = false;
    this.change((view) => changed(view, {}));
  }

  /**
   * Returns the times that are in view.
   * @returns {Window}
   */
  times() {
    return this.closeup?.times ?? this.view?.window ?? [0, 0];
  }
}

/**
 * Returns the height of what is above the lanes of the close-up.
 * @param {Pen} pen
 * @param {View} view
 */
function headHeight(pen, view) {
  const { run, shown, beside } = view;
  const { states, operations, intervals } = run;
  // The longest words of the whole run decide, so that the diagram stays in place from step to step.
  const width = (pen.width - 110) / shown.lanes.length - 20;
  const texts = [...states.longest, ...(beside?.run.states.longest ?? [])];
  const needed = Math.max(1, ...[...new Set(texts)].map((text) => wrappedLines(pen, text, width)));

  const hasStatus =
    operations.count > 0 || intervals.length > 0 || beside !== null || states.longest.some(Boolean);
  const isNarrow = (pen.width - 70) / shown.lanes.length < 88;
  const lines = Math.max(linesOfValues(view, view.zoom), beside ? linesOfValues(beside, view.zoom) : 0);
  return NAME + LINE * ((isNarrow ? 0 : lines) + (hasStatus ? Math.min(STATUS_LINES, needed) : 0));
}

/**
 * Returns the number of lines that a status takes in a head.
 * @param {Pen} pen
 * @param {string} text
 * @param {number} width
 */
function wrappedLines(pen, text, width) {
  let lines = 1;
  let used = 0;
  for (const word of text.split(" ")) {
    const length = pen.measure(`${word} `, 15, 550);
    if (used > 0 && used + length > width) [lines, used] = [lines + 1, 0];
    used += length;
  }
  return lines;
}

/**
 * @param {Place} place
 * @param {number} zoom
 * @returns {Place}
 */
function scaled({ left, top, width, height }, zoom) {
  return { left: left * zoom, top: top * zoom, width: width * zoom, height: height * zoom };
}
