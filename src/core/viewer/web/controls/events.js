// The events as a table, which serves screen readers and everybody who prefers to read.

import { button, element, fill } from "../view/dom.js";
import { counted, moment } from "../run/format.js";
import { upTo } from "../run/recording.js";
import { inWords } from "../view/sentence.js";
import { atStep } from "../view/view.js";
import { whatHappened } from "../run/words.js";
/** @import { Change } from "./legend.js" */
/** @import { View } from "../view/view.js" */

/** The number of rows on a page of the table. */
const PAGE = 100;

/**
 * @param {HTMLElement} parent
 * @param {View} view
 * @param {Change} change
 */
export function drawEvents(parent, view, change) {
  const { run, shown, step, hits, query } = view;
  const { time, first } = run.recording;
  const steps = query.trim() ? hits : shown.steps;
  const at = Math.max(0, upTo(steps, step) - 1);
  const page = Math.floor(at / PAGE);
  const begin = page * PAGE;
  const end = Math.min(steps.length, begin + PAGE);
  const turn = (/** @type {number} */ place) => () => change((now) => atStep(now, steps[place]));
  const rows = Array.from(steps.subarray(begin, end), (it, place) =>
    element(
      "tr",
      {
        "aria-rowindex": begin + place + 2,
        "aria-current": it === step ? "true" : undefined,
        onclick: () => change((now) => atStep(now, it)),
      },
      element("td", {}, moment(time[first[it]], run.unit)),
      element("td", {}, ...inWords(run, whatHappened(run, it))),
    ),
  );
  fill(
    parent,
    element(
      "div",
      { class: "pages" },
      element(
        "span",
        {},
        query.trim() ? `${counted(steps.length, "event")} with “${query.trim()}”` : counted(steps.length, "event"),
      ),
      begin > 0 && button("Earlier", turn(begin - 1)),
      end < steps.length && button("Later", turn(end)),
    ),
    element(
      "table",
      { "aria-rowcount": steps.length + 1 },
      element(
        "thead",
        {},
        element(
          "tr",
          { "aria-rowindex": 1 },
          element("th", { scope: "col" }, "Time"),
          element("th", { scope: "col" }, "Event"),
        ),
      ),
      element("tbody", {}, ...rows),
    ),
  );
  parent.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" });
}
