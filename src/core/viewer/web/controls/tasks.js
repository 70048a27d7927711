// Tasks: what the reader can try to reach by changing the run. The simulator says whether a run reaches it.

import { button, copyButton, element, fill, keepingFocus } from "../view/dom.js";
import { addedLines, linesOf, sidesIn, timedFault, withoutEnd } from "./case.js";
import { counted, duration } from "../run/format.js";
/** @import { Changes } from "./changes.js" */

/**
 * A task as the page contains it. `src/core/viewer/format.md` describes it.
 * @typedef {object} Task
 * @property {string} text
 * @property {string[] | null} controls those that a solution may use, or null for all
 * @property {number[]} faultable the nodes whose faults are among them
 * @property {string[]} hints
 * @property {string[]} solution
 * @property {string} explanation why a solution works
 * @property {number | null} most the largest number of changes that solves it
 * @property {boolean} reached
 * @property {string} now what it depends on, in this run
 */

/** Shows one task after the other. */
export class Tasks {
  /**
   * @param {HTMLElement} parent
   * @param {HTMLElement} banner announces a solution beside the caption, since the task can be off the screen
   * @param {Changes} changes
   * @param {() => string} link returns the address of what is shown
   * @param {() => void} showControls is called when the reader starts or leaves the task
   */
  constructor(parent, banner, changes, link, showControls) {
    this.parent = parent;
    this.banner = banner;
    this.changes = changes;
    this.link = link;
    this.showControls = showControls;
    this.place = 0;
    this.hints = 0;
    /** Whether the page offers only the controls of the task. */
    this.isStarted = false;
    /** The prediction in a link that was submitted. */
    this.expected = "";
    /** Whether the page was opened with a solution that somebody has handed in. */
    this.isHandedIn = false;
    /** @type {Set<number>} */
    this.solved = new Set();
  }

  /**
   * Opens the task of a link.
   * @param {{task: string | null, expected: string | null, isHandedIn: boolean}} link
   */
  open({ task, expected, isHandedIn }) {
    this.place = Number(task) || 0;
    this.expected = expected ?? "";
    this.isHandedIn = isHandedIn;
    this.draw();
  }

  /** The controls that the page offers, or `null` for all. */
  get controls() {
    return (this.isStarted && this.changes.current.run.json.tasks?.[this.place]?.controls) || null;
  }

  /** @param {number} place */
  show(place) {
    [this.place, this.hints, this.expected, this.isHandedIn] = [place, 0, "", false];
    if (this.changes.versions.length > 1) this.changes.undo(this.changes.versions.length);
    this.draw();
  }

  /** Returns the part of a link that names the task, and what the reader expects. */
  parts() {
    if (this.parent.hidden) return "";
    const parts = new URLSearchParams({ task: String(this.place) });
    if (this.expected) parts.set("expected", this.expected);
    if (this.isHandedIn) parts.set("solution", "");
    return `&${parts}`;
  }

  /**
   * Returns whether the task, if it is started, allows the step from the current case to another.
   * @param {string} text
   */
  allows(text) {
    const { run, drawn } = this.changes.current;
    const task = run.json.tasks?.[this.place];
    return !task || !this.isStarted || addedLines(text, run.json.case).every((line) => allowsLine(task, line, drawn));
  }

  /**
   * Returns the grade of the open task. Watching for longer is no change, unless the task allows it and needs it.
   * @param {Task} task as it stands at the end of the run
   */
  graded(task) {
    const { changes } = this;
    const early = changes.current.tasksAtOwnEnd?.[this.place];
    const mayLast = task.controls?.includes("duration") ?? true;
    if (!early || (mayLast && !early.reached)) return { task, count: changes.count, scope: "" };
    return { task: early, count: changes.count - 1, scope: `The task counts the first ${duration(changes.endWith([]))}.` };
  }

  draw() {
    const { changes, parent } = this;
    const tasks = changes.source ? (changes.current?.run.json.tasks ?? []) : [];
    parent.hidden = !tasks[this.place];
    fill(this.banner);
    if (parent.hidden) return;

    const { task, count, scope } = this.graded(tasks[this.place]);
    const rules = [this.controls && task.controls && `You may change: ${task.controls.join(", ")}`, scope].filter(Boolean).join(". ");
    const isReached = task.reached && count > 0;
    // A solution only adds to the faults of the scenario, so to leave one out evades the task.
    const isEvaded = task.solution.length > 0 && changes.lacksFault;
    const isSolved = isReached && !isEvaded && (task.most === null || count <= task.most);
    if (isSolved) this.solved.add(this.place);
    if (isSolved && (task.explanation || changes.current.run.json.sketch)) {
      fill(this.banner, element("b", { class: "good" }, "✓ Solved the task. "), task.explanation);
    }

    const next = tasks.findIndex((_, place) => !this.solved.has(place));
    const made = counted(count, "change");
    // A lesson also invites changes that have nothing to do with its task.
    const progress = this.isStarted || this.isHandedIn ? [count && "Not yet", task.now] : [];
    const unsolved = !isReached
      ? progress.filter(Boolean).join(": ")
      : isEvaded
        ? "Reached, but only because a fault was removed. Restore it."
        : `Reached, but with ${made}. Try it with ${task.most}.`;
    const status = isSolved
      ? element("b", { class: "good", role: "status" }, `✓ Solved with ${made}`)
      : element("span", { role: "status" }, unsolved);
    const hint = () => {
      this.hints++;
      this.draw();
    };
    const start = () => {
      this.isStarted = !this.isStarted;
      this.showControls();
      this.draw();
    };
    parent.classList.toggle("started", this.isStarted);
    keepingFocus(parent, () =>
      fill(
        parent,
        element(
          "span",
          { class: "group", role: "group", "aria-label": "Tasks" },
          this.isHandedIn ? "Submission: task" : "Task",
          ...tasks.map((_, place) =>
            tasks.length > 1 && button(this.solved.has(place) ? `${place + 1} ✓` : String(place + 1), () => this.show(place), {
              "aria-pressed": String(place === this.place),
            }),
          ),
        ),
        element("div", {}, element("strong", {}, task.text), " ", status, rules && element("small", {}, rules)),
        this.expected && element("span", {}, "Expected: ", element("q", {}, this.expected)),
        element(
          "span",
          { class: "group" },
          (this.isStarted || !isSolved) && button(this.isStarted ? "Leave the task" : "Start the task", start, { class: !this.isStarted && "go" }),
          !isSolved && this.hints < task.hints.length && button(`Hint ${this.hints + 1} of ${task.hints.length}`, hint),
          !isSolved &&
            this.hints >= task.hints.length &&
            task.solution.length > 0 &&
            button("Show a solution", () => changes.solve(task.solution)),
          isSolved && copyButton(() => `${this.link()}${this.parts()}&solution`, "Copy link to submit"),
          isSolved && next >= 0 && button("Next task", () => this.show(next), { class: "go" }),
        ),
        ...(isSolved ? [] : task.hints.slice(0, this.hints).map((text) => element("p", {}, text))),
      ),
    );
  }
}

/**
 * Returns whether a task allows a new line of a case. This only shortens menus: `src/scenario/page/controls.rs` grades by the same rules.
 * @param {Task} task
 * @param {string} line
 * @param {string} drawn the case without the reader's changes
 */
function allowsLine({ controls, faultable }, line, drawn) {
  if (!controls) return true;
  const timed = timedFault(line);
  if (!timed) return controls.includes("single messages");
  if (linesOf(withoutEnd(drawn)).includes(withoutEnd(line))) return controls.includes("fault durations");

  const [kind] = line.split(" ");
  if (kind === "request") return controls.includes("manual requests");
  if (kind === "fire") return controls.includes("early timers");

  // A cut belongs to its smaller side.
  const sides = sidesIn(timed.fault);
  const fewest = Math.min(...sides.map((side) => side.length));
  return sides.some((side) => side.length === fewest && side.every((node) => faultable.includes(node)));
}
