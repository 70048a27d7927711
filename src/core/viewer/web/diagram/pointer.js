// What the pointer does on the diagram: it moves the cursor, pans, zooms, scrolls, and chooses messages.

import { duration } from "../run/format.js";
import { messageLabel, whyLost } from "../run/words.js";
import { element, fill } from "../view/dom.js";
import { limited, zoomed } from "../view/time.js";
import { atStep, atTime, changed, inWindow } from "../view/view.js";
import { stepNear } from "./closeup.js";
import { AXIS } from "./plot.js";
import { arrowAt } from "./timeline.js";
/** @import { Menu } from "../controls/menu.js" */
/** @import { Window } from "../view/time.js" */
/** @import { Stage } from "./stage.js" */

/** The pointer has to move this far before it drags. */
const DRAG = 4;

/**
 * @param {Stage} stage
 * @param {Menu} menu
 * @param {HTMLElement} tip shows the message that the pointer is at
 */
export function listenToPointer(stage, menu, tip) {
  const { canvas, change } = stage;
  /** The pointers that are down, for two fingers. @type {Map<number, PointerEvent>} */
  const pointers = new Map();
  let start = { x: 0, y: 0, top: 0, window: /** @type {Window} */ ([0, 0]), isCursor: false, isDragged: false };
  canvas.addEventListener("pointerdown", (event) => {
    const { x, y } = placeIn(stage, event);
    const { view, plot } = stage;
    pointers.set(event.pointerId, event);
    canvas.setPointerCapture(event.pointerId);
    const isCursor =
      plot !== null && view !== null && x > plot.left && (y < AXIS || Math.abs(x - plot.x(view.now)) < 6);
    start = { x, y, top: stage.top, window: view?.window ?? [0, 0], isCursor, isDragged: false };
    if (isCursor) change((now) => atTime(now, plot.time(x)));
  });
  canvas.addEventListener("pointermove", (event) => {
    const { x, y } = placeIn(stage, event);
    const { plot } = stage;
    if (!pointers.has(event.pointerId)) return hover(stage, tip, event);
    if (pointers.size === 2 && plot) return pinch(stage, pointers, event);
    pointers.set(event.pointerId, event);
    start.isDragged ||= Math.hypot(x - start.x, y - start.y) > DRAG;
    if (start.isCursor && plot) change((view) => atTime(view, plot.time(x)));
    else if (start.isDragged && plot) {
      const [from, to] = start.window;
      const by = ((x - start.x) * (to - from)) / (plot.right - plot.left);
      change((view) => inWindow(view, limited([from - by, to - by], view.run.recording.end)));
    } else if (start.isDragged) stage.scrollTo(start.top - (y - start.y));
  });
  canvas.addEventListener("pointerup", (event) => pointers.delete(event.pointerId));
  canvas.addEventListener("pointercancel", (event) => pointers.delete(event.pointerId));
  canvas.addEventListener("pointerleave", () => (tip.hidden = true));
  // A menu that opens before the click is over would close again.
  canvas.addEventListener("click", (event) => {
    tip.hidden = true;
    if (!start.isDragged && !start.isCursor) choose(stage, menu, event);
  });
  canvas.addEventListener("wheel", (event) => turn(stage, event), { passive: false });
}

/**
 * Returns where the pointer is in the units of the diagram.
 * @param {Stage} stage
 * @param {MouseEvent} event
 */
function placeIn({ view }, event) {
  const zoom = view?.zoom ?? 1;
  return { x: event.offsetX / zoom, y: event.offsetY / zoom };
}

/**
 * Zooms with two fingers.
 * @param {Stage} stage
 * @param {Map<number, PointerEvent>} pointers
 * @param {PointerEvent} event
 */
function pinch({ plot, change }, pointers, event) {
  const distance = () => {
    const [one, other] = pointers.values();
    return Math.max(1, Math.abs(one.offsetX - other.offsetX));
  };
  const before = distance();
  pointers.set(event.pointerId, event);
  const factor = before / distance();
  const around = plot?.time(event.offsetX) ?? 0;
  change((view) => inWindow(view, zoomed(view.window, factor, around, view.run.recording.end)));
}

/**
 * Opens the menu of a message, or moves the cursor.
 * @param {Stage} stage
 * @param {Menu} menu
 * @param {MouseEvent} event
 */
function choose(stage, menu, event) {
  const { view, plot, closeup, change } = stage;
  const { x, y } = placeIn(stage, event);
  const message = arrowAt(stage.arrows, x, y);
  if (view && message >= 0) {
    change((now) => changed(now, { message }));
    menu.message(view, message, event.clientX + 12, event.clientY + 12);
  } else if (closeup) change((now) => atStep(now, stepNear(closeup, y)));
  else if (plot && x > plot.left) change((now) => atTime(changed(now, { message: -1 }), plot.time(x)));
}

/**
 * The wheel scrolls the close-up, and zooms or pans the timeline.
 * @param {Stage} stage
 * @param {WheelEvent} event
 */
function turn(stage, event) {
  // Beside a slider, the wheel scrolls the lesson.
  if (document.body.classList.contains("plain")) return;
  event.preventDefault();
  const { plot } = stage;
  const { x } = placeIn(stage, event);
  const unit = event.deltaMode ? 30 : 1;
  if (!plot) return stage.scrollTo(stage.top + event.deltaY * unit);
  const isSideways = event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY);
  stage.change((view) => {
    const [from, to] = view.window;
    const { end } = view.run.recording;
    if (!isSideways)
      return inWindow(view, zoomed(view.window, Math.exp(event.deltaY * unit * 0.002), plot.time(x), end));
    const by = ((event.deltaX || event.deltaY) * unit * (to - from)) / (plot.right - plot.left);
    return inWindow(view, limited([from + by, to + by], end));
  });
}

/**
 * Shows the message that the pointer is at.
 * @param {Stage} stage
 * @param {HTMLElement} tip
 * @param {PointerEvent} event
 */
function hover(stage, tip, event) {
  const { x, y } = placeIn(stage, event);
  const { view, canvas, parent } = stage;
  const message = arrowAt(stage.arrows, x, y);
  canvas.style.cursor = message >= 0 ? "pointer" : "";
  tip.hidden = message < 0 || event.pointerType === "touch";
  if (tip.hidden || !view) return;
  const { messages, recording } = view.run;
  const { from, to, text, sent, arrived, isLost, end } = messages;
  const { nodes, texts } = recording;
  const fate = isLost[message]
    ? `lost: ${whyLost(view.run, message)}`
    : end[message] < 0
      ? "in flight at the end"
      : `arrives after ${duration(arrived[message] - sent[message])}`;
  fill(
    tip,
    element("b", {}, messageLabel(view.run, message)),
    ` ${nodes[from[message]].name} → ${nodes[to[message]].name}`,
    element("code", {}, texts[text[message]]),
    element("span", {}, fate),
  );
  tip.style.left = `${Math.min(event.offsetX + 14, parent.clientWidth - tip.offsetWidth - 8)}px`;
  tip.style.top = `${Math.min(event.offsetY + 18, parent.clientHeight - tip.offsetHeight - 8)}px`;
}
