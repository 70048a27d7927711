// The panel beside the diagram, with a tab for each subject.

import { button, element, fill, keepingFocus } from "../view/dom.js";
/** @import { View } from "../view/view.js" */

/**
 * A tab. Its content is drawn only while it is open.
 * @typedef {{name: string, draw: (parent: HTMLElement, view: View) => void}} Tab
 */

/** Keeps the tabs and what is in the open one. */
export class Panel {
  /**
   * @param {HTMLElement} parent
   * @param {Tab[]} tabs
   * @param {() => void} redraw
   */
  constructor(parent, tabs, redraw) {
    this.parent = parent;
    this.tabs = tabs;
    this.redraw = redraw;
    this.open = 0;
    this.drawn = /** @type {View | null} */ (null);
    this.buttons = tabs.map(({ name }, place) => button(name, () => this.show(place)));
    this.content = element("div", { id: "tab", tabindex: 0 });
    fill(
      parent,
      element("div", { class: "tabs", role: "toolbar", "aria-label": "Tabs" }, ...this.buttons),
      this.content,
    );
    this.show(0);
  }

  /** @param {number} place */
  show(place) {
    this.open = place;
    this.drawn = null;
    this.buttons.forEach((it, at) => it.setAttribute("aria-pressed", String(at === place)));
    this.content.className = this.tabs[place].name.toLowerCase();
    this.redraw();
  }

  /** @param {View} view */
  draw(view) {
    const names = /** @type {const} */ (["run", "step", "shown", "trace", "hits", "message"]);
    if (this.parent.hidden || (this.drawn && names.every((name) => this.drawn?.[name] === view[name]))) return;
    this.drawn = view;
    keepingFocus(this.content, () => this.tabs[this.open].draw(this.content, view));
  }
}
