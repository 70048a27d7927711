// The space-time diagram of a short run. `src/core/plot/spacetime` has laid it out, as for a PDF. Steps only reveal its shapes.

import { button, element, fill, shape } from "../view/dom.js";
import { createCountdown } from "./countdown.js";
import { ROW } from "../run/recording.js";
import { captionOf } from "../view/view.js";
/** @import { Menu } from "../controls/menu.js" */
/** @import { Run } from "../run/run.js" */
/** @import { View } from "../view/view.js" */

/**
 * A layout. `lanes` has nodes with their x, and `depths` rows with their y. A shape appears with its row, and a bar has none.
 * @typedef {object} Sheet
 * @property {number[]} box
 * @property {number[][]} lanes
 * @property {number[][]} depths
 * @property {{row: number, label: string, points: string}[]} arrows
 * @property {{row: number | null, tag: string, attributes: Record<string, string>, text: string}[]} shapes
 */

/** @typedef {{narration: {rows: number, text: string}[], timers: number[], footnote: string, sheets: Sheet[]}} Sketch The widest sheet is first. */

/** In pixels for each unit, with normal type. A sheet that would be smaller gives way to the next. */
const SCALES = { min: 0.55, max: 0.72 };

/**
 * Gives a part of a message or of a status the colour of its ballot or term.
 * @param {Run} run
 * @param {SVGElement} part
 * @param {number} row
 */
function tint({ recording, messages, hues }, part, row) {
  const isStatus = recording.kind[row] === ROW.status;
  const hue = isStatus ? hues.byKey.get(String(recording.number[row])) : hues.ofMessage[messages.ofRow[row]];
  if (hue) part.style.cssText = `--arrow: var(--hue-${hue}); --new: var(--wash-${hue})`;
}

/**
 * Returns the function that draws the diagram.
 * @param {HTMLElement} parent
 * @param {HTMLElement} names is above it
 * @param {Menu} menu
 */
export function createSketch(parent, names, menu) {
  /** @type {View} */
  let view;
  let shown = /** @type {ReturnType<typeof build> | null} */ (null);

  /**
   * @param {Sheet} sheet
   * @param {string} footnote
   */
  function build(sheet, footnote) {
    const { recording, messages, states } = view.run;
    const [, , width] = sheet.box;
    const parts = sheet.shapes.map(({ row, tag, attributes, text }) => ({ row, part: shape(tag, attributes, text) }));
    // Without statuses that have keys, hues stand for values, which only the debugger explains.
    if (states.spans.flat().length) {
      for (const { row, part } of parts) tint(view.run, part, Number(part.dataset.sent ?? row));
    }

    const targets = sheet.arrows.map(({ row, label, points }) => {
      const onclick = (/** @type {MouseEvent} */ { x, y }) => menu.message(view, messages.ofRow[row], x, y + 8);
      const part = shape("polyline", { points, class: "target", onclick }, shape("title", {}, label));
      return { row, part };
    });
    const events = [...parts, ...targets];

    // An inner drawing clips the bars at the cursor.
    const bars = shape("svg", {}, ...parts.filter(({ row }) => row === null).map(({ part }) => part));
    const cursor = shape("line", { class: "cursor", x2: width });
    const label = "Diagram of the run. The captions describe it.";
    const all = events.map(({ row, part }) => (row === null ? bars : part));
    const drawing = shape("svg", { viewBox: sheet.box.join(" "), role: "img", "aria-label": label }, ...all, cursor);
    fill(parent, drawing, element("small", {}, footnote));

    const heads = sheet.lanes.map(([node, x]) => {
      const name = button(recording.nodes[node].name, () => menu.node(view, node, name), { class: "name" });
      const state = element("small");
      const countdown = createCountdown(view.run, node);
      const style = `--x: ${(100 * x) / width}%`;
      countdown.part.style.cssText = style;
      return { node, state, countdown, head: element("div", { style }, name, state) };
    });
    fill(names, ...heads.flatMap(({ head, countdown }) => [head, countdown.part]));
    return { sheet, events, bars, cursor, drawing, heads, step: view.step };
  }

  return (/** @type {View} */ next) => {
    view = next;
    const { run, step, zoom, isVeiled } = view;
    const { sketch } = run.json;
    parent.hidden = names.hidden = view.layout !== "sketch";
    if (parent.hidden || !sketch) return;

    const narrow = sketch.sheets[sketch.sheets.length - 1];
    const sheet = sketch.sheets.find(({ box }) => parent.clientWidth / box[2] >= SCALES.min * zoom) ?? narrow;
    if (shown?.sheet !== sheet) shown = build(sheet, sketch.footnote);
    const { events, bars, cursor, drawing, heads } = shown;
    const [, top, width, height] = sheet.box;
    drawing.style.maxWidth = names.style.maxWidth = `${width * SCALES.max * zoom}px`;
    names.classList.toggle("narrow", sheet === narrow);

    const caption = captionOf(view);
    const isOver = caption === run.captions.at(-1);
    const rows = isOver ? Infinity : run.recording.first[step + 1];
    const depth = sheet.depths.findLast(([row]) => row < rows)?.[1] ?? top + 8;
    for (const { row, part } of events) {
      part.classList.toggle("later", row !== null && row >= rows);
      part.classList.toggle("sent", Number(part.dataset.sent) < rows);
    }
    bars.setAttribute("height", String(isVeiled ? depth : top + height));
    cursor.setAttribute("transform", `translate(0 ${depth})`);
    cursor.classList.toggle("over", isOver);

    const { first } = run.recording;
    const told = run.captions.findLast((it) => it.step < step)?.step ?? -1;
    for (const { node, state, countdown } of heads) {
      state.textContent = caption?.states[node] ?? "";
      countdown.draw(first[told + 1], first[step + 1]);
    }

    // On a phone, the run of a slider scrolls within the room that is left below it.
    if (run.json.stop) parent.tabIndex = 0;
    if (shown.step !== step) parent.scrollTop = ((depth - top) * drawing.clientWidth) / width - 0.8 * parent.clientHeight;

    cursor.style.scrollMarginTop = `${(names.parentElement?.offsetHeight ?? 0) + 100}px`;
    const isStepping = shown.step !== step && !run.json.stop && document.hasFocus();
    if (isStepping) cursor.scrollIntoView({ block: "nearest" });
    shown.step = step;
  };
}
