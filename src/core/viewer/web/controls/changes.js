// Changing a run: each change gives a new case, and its source gives the run that follows from it.

import { button, copyButton, element, fill, keepingFocus } from "../view/dom.js";
import { withCaptions } from "../run/captions.js";
import { effectOfChange } from "../run/effect.js";
import { exact, nanoseconds, rounded } from "../run/format.js";
import { effectOnJobs } from "../run/jobs.js";
import { readRun } from "../run/run.js";
import { withNames } from "../run/words.js";
import { addedLines, isManual, linesOf, rebased, timedFault, withoutEnd } from "./case.js";
/** @import { Request, Source } from "./source.js" */
/** @import { Run } from "../run/run.js" */

/**
 * A run, the settings that it was made with, and the case that its seed has drawn, without changes by the reader.
 * A run that lasts longer than its scenario also has its tasks as they stand at the end of the scenario.
 * @typedef {{run: Run, settings: string[], drawn: string, tasksAtOwnEnd?: Run["json"]["tasks"]}} Version
 */

const EARLY_TIMER =
  "A timer ran out early, as if its clock were wrong. If this protocol relies on time, as leases and failure detectors do, " +
  "the failure need not be a bug.";

/** Keeps the versions of a run, from the one that was opened to the last change. */
export class Changes {
  /**
   * @param {HTMLElement} bar shows what was changed
   * @param {Source | null} source
   * @param {(run: Run, isNew: boolean) => void} show `isNew` is true for a run of a seed, and false for one of a case
   */
  constructor(bar, source, show) {
    this.bar = bar;
    this.source = source;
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
    return addedLines(withoutEnd(this.current.drawn), withoutEnd(this.current.run.json.case)).length > 0;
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
   * Runs a changed case.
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
   * Returns the duration under some settings, in nanoseconds.
   * @param {string[]} settings
   */
  endWith(settings) {
    const own = this.source?.parameters.find(({ name }) => name === "duration")?.value ?? "";
    return nanoseconds(settings.find(isDuration)?.split("=")[1] ?? own);
  }

  /**
   * Moves the end of the run. The case stays, because a nemesis would generate other faults for another duration.
   * @param {string} value such as `"2s"`
   */
  setDuration(value) {
    const settings = this.wanted.filter((setting) => !isDuration(setting));
    if (nanoseconds(value) !== this.endWith([])) settings.push(`duration=${value}`);
    this.wanted = settings;
    return this.ask(() => ({ settings, case: this.current.run.json.case }));
  }

  /**
   * Returns the requests and timers of a node, after all changes so far.
   * @param {number} node
   * @param {number} at in nanoseconds
   */
  async offers(node, at) {
    await this.last;
    const { run, settings } = this.current;
    return this.source?.offers({ settings, case: run.json.case, offers: { node, at } });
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
    // Without a case, the link stands for `--set`, which generates the faults for the new duration.
    const end = text && settings.find(isDuration);
    const others = settings.filter((setting) => setting !== end);
    if (others.length || seed !== json.seed) await this.set(others, seed);
    if (end) await this.setDuration(end.split("=")[1]);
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
        const original = this.versions[0].run;
        const json = await this.source.run({ ...request, sketch: Boolean(original.json.sketch) });
        const run = withCaptions(readRun(json), original);
        if (json.sketch) run.effect = await this.effectOf(run, request.settings);
        const drawn = "seed" in request ? run.json.case : this.current.drawn;
        const tasksAtOwnEnd = await this.tasksAtOwnEnd(run, request.settings);
        this.versions.push({ run, settings: request.settings, drawn, tasksAtOwnEnd });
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

  /**
   * Says what the step from the current run to another has caused.
   * @param {Run} run
   * @param {string[]} settings
   */
  async effectOf(run, settings) {
    const { json } = run;
    const { run: before, settings: old } = this.current;
    if (run.station && before.station) return effectOnJobs(run.station, before.station);

    const added = addedLines(json.case, before.json.case);
    const isOneLine = added.length === 1 && !addedLines(before.json.case, json.case).length && String(settings) === String(old);
    const change = isOneLine ? rounded(json.caseSentences[timedFault(added[0])?.fault ?? added[0]] ?? "") : "";
    const isLonger = (json.outcomeAt ?? 0) > (before.json.outcomeAt ?? 0);
    if (!isLonger || [...settings, ...old].some(isDuration)) return effectOfChange(run, before, before, change);

    // A changed run goes on for longer. What happens in that time anyway is no effect of the change.
    const request = { settings: [...old, `duration=${exact(json.outcomeAt ?? 0)}`], case: before.json.case };
    const equallyLong = await this.source?.run(request).catch(() => undefined);
    return equallyLong && effectOfChange(run, before, readRun(equallyLong), change);
  }

  /**
   * If a run with tasks was made longer, grades it at the duration of its scenario.
   * @param {Run} run
   * @param {string[]} settings
   */
  async tasksAtOwnEnd({ json }, settings) {
    const isLonger = this.endWith(settings) > this.endWith([]);
    if (!isLonger || !json.tasks?.length) return undefined;
    return (await this.source?.run({ settings: settings.filter((setting) => !isDuration(setting)), case: json.case }))?.tasks;
  }

  /** Goes back by a number of versions, or forgets a change that was not run. */
  undo(count = 1) {
    if (this.source && this.waiting) {
      this.last.then(() => this.undo(count));
      return;
    }
    const isRun = !this.pending && !this.error;
    this.restore(this.versions.slice(0, Math.max(1, this.versions.length - (isRun ? count : 0))));
  }

  /** @param {Version[]} versions */
  restore(versions) {
    const before = this.current;
    this.versions = [...versions];
    if (this.current !== before) this.show(this.current.run, false);
    this.wanted = this.current.settings;
    this.pending = this.error = "";
    this.draw();
  }

  /**
   * Says what a line of a case does. One that no version has run yet stays as it is.
   * @param {string} line
   */
  inWords(line) {
    const { run } = this.current;
    const subject = timedFault(line)?.fault ?? line;
    const sentence = this.versions.map((it) => it.run.json.caseSentences[subject]).findLast(Boolean);
    const inUnit = (/** @type {string} */ time) => `${nanoseconds(time) / run.unit.size}\u00a0${run.unit.name}`;
    return sentence ? rounded(sentence) + line.slice(subject.length).replace(/\S+s\b/g, inUnit) : withNames(run, line);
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
    const isLost = (/** @type {string} */ line) => !this.pending && added.includes(line) && isInVain(run, line);
    const chip = (/** @type {string} */ line, /** @type {string} */ next, /** @type {string} */ title) => {
      const label = this.inWords(line) + (isLost(line) ? " (no effect: not possible at that time)" : "");
      const content = element("span", {}, label, element("b", { "aria-hidden": true }, "×"));
      return button(content, () => this.edit(next), { class: "trace", title: `${title}: ${withNames(run, line)}` });
    };
    const isEarly = (/** @type {string} */ line) => line.startsWith("fire ") && !isLost(line);
    const isTimeBent = Boolean(run.violation || this.error) && added.some(isEarly);
    keepingFocus(this.bar, () =>
      fill(
        this.bar,
        isTimeBent && element("strong", { role: "note" }, EARLY_TIMER),
        element("span", {}, isBusy ? "Running…" : "Changed:"),
        ...settings.map((setting) => element("code", { title: setting }, setting.replaceAll('"', ""))),
        ...added.map((line) => chip(line, without(line), "Remove this")),
        ...removed.map((line) => element("s", {}, chip(line, `${text}\n${line}`, "Restore this"))),
        !added.length && !removed.length && !settings.length && `seed ${run.json.seed}`,
        this.error && element("strong", { class: "bad", role: "alert" }, this.error),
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

/** @param {string} setting */
const isDuration = (setting) => setting.startsWith("duration=");

/**
 * Returns whether a line is a request or an early timer that has not happened: a later change can take its node down, for example.
 * @param {Run} run
 * @param {string} line
 */
function isInVain({ recording }, line) {
  const { faults, time, text, texts } = recording;
  const action = timedFault(line);
  if (!action || !isManual(line)) return false;
  return !Object.values(faults).some(({ row }) => time[row] === action.begin && texts[text[row]] === action.fault);
}
