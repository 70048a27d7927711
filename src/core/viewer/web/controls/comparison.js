// A second run beside the first. It shows the same times, and its cursor follows.

import { Stage } from "../diagram/stage.js";
import { counterpart, differingSteps, partingOf } from "../run/compare.js";
import { atTime, changed, opened } from "../view/view.js";
/** @import { Run } from "../run/run.js" */
/** @import { Trace } from "../view/filter.js" */
/** @import { View } from "../view/view.js" */
/** @import { Change } from "./legend.js" */
/** @import { Menu } from "./menu.js" */

/** With more steps that differ than this, to emphasize them would hide everything else. */
const MOST_DIFFERENT = 400;

/** Draws the second run and keeps it in step with the first. */
export class Comparison {
  /**
   * @param {HTMLElement} parent
   * @param {Stage} stage of the first run
   * @param {Change} change changes the view of the first run
   * @param {Menu} menu
   */
  constructor(parent, stage, change, menu) {
    this.parent = parent;
    this.first = stage;
    this.change = change;
    /** @type {View | null} */
    this.view = null;
    /** What differs in the second run. @type {Trace | null} */
    this.trace = null;
    // What the reader does here happens to the first run at the same time.
    this.stage = new Stage(
      parent,
      (transition) => {
        if (!this.view) return;
        const before = this.view;
        const { window, now, step } = transition(before);
        change((first) => {
          const moved = changed(first, { window });
          return now === before.now && step === before.step ? moved : atTime(moved, now);
        });
      },
      menu,
    );
    this.stage.leader = stage;
  }

  /**
   * Puts a run beside the one of a view. Returns that view, with what differs emphasized.
   * @param {View} first
   * @param {Run} other
   * @param {[string, string]} names of the two runs
   * @returns {View}
   */
  open(first, other, names) {
    const [mine, theirs] = partingOf(first.run, other) ?? [-1, -1];
    const trace = (/** @type {Run} */ run, /** @type {Run} */ than) => {
      const steps = differingSteps(run, than);
      return steps.size > MOST_DIFFERENT ? null : /** @type {Trace} */ ({ steps, isAlone: false, title: "what differs" });
    };
    this.trace = trace(other, first.run);
    [this.first.name, this.stage.name] = names;
    const here = changed(first, { trace: trace(first.run, other) });
    this.view = changed(opened(other, first), {
      trace: this.trace,
      beside: { run: first.run, shown: here.shown, parting: theirs },
    });
    return changed(here, { beside: { run: other, shown: this.view.shown, parting: mine } });
  }

  /**
   * Draws the second run at the moment of the first.
   * @param {View} first
   */
  draw(first) {
    const { view } = this;
    const { beside } = first;
    this.parent.hidden = !view?.beside || !beside;
    if (!view?.beside || !beside) {
      this.first.name = "";
      return;
    }
    const { layout, window, now, zoom, colours, most, trace, isVeiled } = first;
    const { run } = view;
    const nodesOf = (/** @type {Run} */ { recording }) => recording.nodes.map(({ name }) => name).join();
    const names = first.run.kinds.all.flatMap(({ name }, which) => (first.folded.has(which) ? [name] : []));
    const isSame = run.kinds.all.every(({ name }, which) => names.includes(name) === view.folded.has(which));
    const folded = isSame
      ? view.folded
      : new Set(run.kinds.all.flatMap(({ name }, which) => (names.includes(name) ? [which] : [])));
    this.view = changed(view, {
      layout,
      window,
      now,
      zoom,
      colours,
      most,
      isVeiled,
      folded,
      order: nodesOf(run) === nodesOf(first.run) ? first.shown.lanes : null,
      step: counterpart(first.run, first.step, now, run),
      trace: trace && this.trace,
      beside: view.beside.shown === first.shown ? view.beside : { ...view.beside, shown: first.shown },
    });
    this.stage.draw(this.view);
    const { shown } = this.view;
    if (shown !== beside.shown) this.change((it) => changed(it, { beside: { ...beside, shown } }));
  }
}
