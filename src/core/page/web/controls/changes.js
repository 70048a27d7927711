// Changing a run: each change gives a new case, and its source gives the run that follows from it.

import { button, copyButton, element, fill, keepingFocus } from "../view/dom.js";
import { withCaptions } from "../run/captions.js";
import { moment } from "../run/format.js";
import { readRun } from "../run/run.js";
import { lineInWords, withNames } from "../run/words.js";
import { addedLines, linesOf, rebased } from "./case.js";
/** @import { Request, Source } from "./source.js" */
/** @import { Run } from "../run/run.js" */

/**
 * A run, the settings that it was made with, and the case that its seed has drawn, without changes by the reader.
 * @typedef {{run: Run, settings: string[], drawn: string}} Version
 */

/** Keeps the versions of a run, from the one that was opened to the last change. */
export class Changes {
  /**
   * @param {HTMLElement} bar shows what was changed
   * @param {Source | null} source
   * @param {string} command the command that starts a source
   * @param {(run: Run, isNew: boolean) => void} show `isNew` is true for a run of a seed, and false for one of a case
   */
  constructor(bar, source, command, show) {
    this.bar = bar;
    this.source = source;
    this.command = command;
    this.show = show;
    /** @type {Version[]} */
    this.versions = [];
    /** The settings that the reader has last asked for. They may still be running, or have been refused. @type {string[]} */
    this.wanted = [];
    /** A case that could not be run, or is not yet. */
    this.pending = "";
    this.error = "";
    /** How many changes are not run yet. */
    this.waiting = 0;
    this.last = Promise.resolve();
    /** Called when the current run, or what is known of it, has changed. */
    this.onDraw = () => {};
  }

  get current() {
    return this.versions[this.versions.length - 1];
  }

  /** The number of changes that the reader has made. */
  get count() {
    const { run, settings, drawn } = this.current;
    const { json } = run;
    const lines = Math.max(addedLines(json.case, drawn).length, addedLines(drawn, json.case).length);
    return settings.length + lines + Number(json.seed !== this.versions[0].run.json.seed);
  }

  /** Whether the reader has left out a fault that the run had drawn. A fault that ends at another time is not left out. */
  get lacksFault() {
    const beginnings = (/** @type {string} */ text) => text.replace(/ until \S+/g, "");
    return addedLines(beginnings(this.current.drawn), beginnings(this.current.run.json.case)).length > 0;
  }

  /**
   * Begins with a run as it was recorded.
   * @param {Run} run
   */
  begin(run) {
    this.versions = [{ run, settings: [], drawn: run.json.case }];
    this.wanted = [];
    this.pending = this.error = "";
    this.draw();
  }

  /**
   * Runs a changed case. Without a source, the reader is told how to run it.
   * @param {string} text
   */
  edit(text) {
    const before = this.current.run.json.case;
    this.pending = text;
    return this.ask(() => {
      const { run, settings } = this.current;
      return { settings, case: run.json.case === before ? text : rebased(text, before, run.json.case) };
    });
  }

  /**
   * Changes the lines of the case, as it is after all earlier changes.
   * @param {(lines: string[]) => string[]} change
   */
  rewrite(change) {
    return this.ask(() => {
      const { run, settings } = this.current;
      return { settings, case: change(linesOf(run.json.case)).join("\n") };
    });
  }

  /**
   * Runs other settings, or another seed. Faults are drawn anew unless the reader has changed them.
   * @param {string[]} settings
   * @param {string} [seed]
   */
  set(settings, seed) {
    this.wanted = settings;
    return this.ask(() => {
      const { run, drawn } = this.current;
      const isDrawn = run.json.case === drawn;
      return { settings, ...(seed || isDrawn ? { seed: seed ?? run.json.seed } : { case: run.json.case }) };
    });
  }

  /**
   * Runs settings and a case from elsewhere. The settings come first, so that only what differs from their own case counts as a
   * change of the case.
   * @param {string[]} settings
   * @param {string} text the case, or nothing for that of the settings
   */
  async repeat(settings, text) {
    const { json } = this.current.run;
    const seed = /^seed (\d+)/.exec(text)?.[1] ?? json.seed;
    if (settings.length || seed !== json.seed) await this.set(settings, seed);
    const { case: own } = this.current.run.json;
    if (text && (addedLines(text, own).length || addedLines(own, text).length)) await this.edit(text);
  }

  /**
   * Makes the changes of a solution: settings such as `replicas=5`, and lines of a case.
   * @param {string[]} solution
   */
  async solve(solution) {
    const isSetting = (/** @type {string} */ line) => /^[\w.-]+=/.test(line);
    const lines = solution.filter((line) => !isSetting(line));
    await this.set(solution.filter(isSetting), this.versions[0].run.json.seed);
    if (lines.length) await this.edit([this.current.run.json.case, ...lines].join("\n"));
  }

  /**
   * Runs a change after those that were made before.
   * @param {() => Request} request
   */
  ask(request) {
    this.waiting++;
    this.last = this.last.then(() => this.run(request()));
    this.draw();
    return this.last;
  }

  /** @param {Request} request */
  async run(request) {
    this.error = "";
    if (this.source) {
      try {
        const run = withCaptions(readRun(await this.source.run(request)), this.versions[0].run);
        const drawn = "seed" in request ? run.json.case : this.current.drawn;
        this.versions.push({ run, settings: request.settings, drawn });
        this.pending = "";
        if (this.waiting === 1) this.wanted = request.settings;
        this.show(run, "seed" in request);
      } catch (error) {
        const message = error instanceof Error ? error.message : String(error);
        // The reader has used a control, not a flag.
        this.error = message.replace(/^--set ([\w.-]+)=.*?: /, "$1: ");
      }
    }
    this.waiting--;
    this.draw();
  }

  /** Goes back by a number of versions, or forgets a change that was not run. */
  undo(count = 1) {
    if (this.source && this.waiting) {
      this.last.then(() => this.undo(count));
      return;
    }
    if (this.versions.length > 1 && !this.pending && !this.error) {
      this.versions.splice(Math.max(1, this.versions.length - count));
      this.show(this.current.run, false);
    }
    this.wanted = this.current.settings;
    this.pending = this.error = "";
    this.draw();
  }

  draw() {
    this.onDraw();
    const { run, drawn } = this.current;
    const settings = this.wanted;
    const text = this.pending || run.json.case;
    const added = addedLines(text, drawn);
    const removed = addedLines(drawn, text);
    const isChanged = this.versions.length > 1;
    const isBusy = this.source !== null && this.waiting > 0;
    this.bar.hidden = !added.length && !removed.length && !isChanged && !this.error && !isBusy;
    if (this.bar.hidden) return;
    const without = (/** @type {string} */ line) =>
      linesOf(text)
        .filter((other) => other !== line)
        .join("\n");
    const chip = (/** @type {string} */ line, /** @type {string} */ next, /** @type {string} */ title) =>
      button(
        element("span", {}, lineInWords(run, line), element("b", { "aria-hidden": true }, "×")),
        () => this.edit(next),
        { class: "trace", title: `${title}: ${withNames(run, line)}` },
      );
    const isTold = this.pending && !this.source;
    keepingFocus(this.bar, () =>
      fill(
        this.bar,
        element("span", {}, isBusy ? "Running…" : "Changed:"),
        ...settings.map((setting) => element("code", { title: setting }, setting.replaceAll('"', ""))),
        ...added.map((line) => chip(line, without(line), "Remove this")),
        ...removed.map((line) => element("s", {}, chip(line, `${text}\n${line}`, "Restore this"))),
        !added.length && !removed.length && !settings.length && `seed ${run.json.seed}`,
        this.error && element("strong", { class: "bad", role: "alert" }, this.error),
        isTold &&
          element(
            "span",
            {},
            "To see this run, start ",
            element("code", {}, this.command),
            " and make this change there.",
          ),
        isTold && copyButton(() => withNames(run, this.pending), "Copy the case"),
        !this.pending && !this.error && !isBusy && verdictOf(run),
        element(
          "span",
          { class: "group" },
          !this.pending && run.json.test && copyButton(() => run.json.test, "Copy as test"),
          button("Undo", () => this.undo(), { title: "Undo (u)" }),
          this.versions.length > 2 && button("Start over", () => this.undo(this.versions.length)),
        ),
      ),
    );
  }
}

/** @param {Run} run */
function verdictOf({ violation, unit, prices }) {
  if (violation) return element("span", { class: "bad" }, `Violated, at ${moment(violation.check.at, unit)}`);
  return prices.all.length
    ? element("span", { class: "price" }, "No guarantee is violated")
    : element("span", { class: "good" }, "No violation");
}
