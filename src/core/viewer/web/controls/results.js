// The panel about the run as a whole: its checks, figures, and how to repeat it.

import { button, copyButton, element, fill } from "../view/dom.js";
import { duration, latencies, moment, served } from "../run/format.js";
import { atStep, atTime, changed, near } from "../view/view.js";
import { withNames } from "../run/words.js";
/** @import { Change } from "./legend.js" */
/** @import { Anomaly } from "../run/anomalies.js" */
/** @import { Check, Figure } from "../run/run.js" */
/** @import { View } from "../view/view.js" */

/** When a check must hold, in words. */
const WHEN = Object.freeze({
  always: "always",
  eventually: "eventually",
  reachable: "at least once",
  history: "client history",
});

/**
 * @param {HTMLElement} parent
 * @param {View} view
 * @param {Change} change
 * @param {{about: string, figures: Figure[]}} page
 */
export function drawResults(parent, view, change, page) {
  const { run } = view;
  const { json, recording, unit } = run;
  const show = (/** @type {Check} */ check) => moment(check.at, unit);
  const outcome = json.outcome?.join("; ");
  const checks = json.checks.map((check) =>
    element(
      "li",
      { class: !check.holds ? "fails" : check.judged ? "holds" : "unjudged" },
      element("b", {}, check.name),
      element("span", {}, WHEN[/** @type {keyof typeof WHEN} */ (check.when)] ?? check.when),
      !check.judged && element("p", {}, `Inconclusive: ${check.how}`),
      !check.holds &&
        element(
          "p",
          {},
          `${check.how} `,
          button(`Show ${show(check)}`, () => change((now) => atStep(now, now.run.violation?.step ?? 0))),
        ),
      check.drawing && element("pre", { tabindex: 0 }, check.drawing),
    ),
  );
  fill(
    parent,
    page.about && element("section", {}, element("p", {}, page.about)),
    recording.recorded < recording.end &&
      element(
        "section",
        {},
        element("h3", {}, "Incomplete recording"),
        element(
          "p",
          {},
          `The run was too long to record: what happened after ${moment(recording.recorded, unit)} is not on this page. ` +
            "The checks and figures are about the whole run. A shorter duration gives a complete page.",
        ),
      ),
    outcome && element("section", {}, element("h3", {}, "Outcome"), element("p", {}, outcome)),
    checks.length > 0 &&
      element("section", {}, element("h3", {}, "Checks"), element("ul", { class: "checks" }, ...checks)),
    run.anomalies.all.length > 0 &&
      element(
        "section",
        {},
        element("h3", {}, "Allowed anomalies"),
        element("ul", { class: "checks" }, ...run.anomalies.all.map((anomaly) => anomalyOf(anomaly, view, change))),
      ),
    json.recording.measures && measured(json.recording.measures),
    ...page.figures.map(figure),
    ...json.figures.map(figure),
    json.command && copied("Reproduce this run", json.command),
    json.test && copied("The run as a test", json.test),
    json.case && copied("Case", withNames(run, json.case)),
    json.digest && copied("Digest", json.digest),
  );
}

/** @param {import("../run/recording.js").Measures} measures */
function measured(measures) {
  const { invoked, availability, deadline, isEstimated, refused, outage, latency, median } = measures;
  if (availability === null) return false;
  const sentences = [
    isEstimated && "Estimates only: the traffic is not decoded, so an error counts as a success.",
    `${invoked.toLocaleString("en")} invoked${refused ? `, ${refused.toLocaleString("en")} correctly refused` : ""}.`,
    `Availability: ${+(availability * 100).toFixed(1)} % of ${served(measures)} ${deadline}.`,
    outage > 0 && `Longest outage: ${duration(outage)}.`,
    median !== null && `Latency from ${latency}: ${latencies(measures)}.`,
  ];
  const text = sentences.filter(Boolean).join(" ");
  return element("section", { class: "figures" }, element("h3", {}, "Operations"), element("p", {}, text));
}

/**
 * @param {Anomaly} anomaly
 * @param {View} view
 * @param {Change} change
 */
function anomalyOf({ name, how, moments }, { run }, change) {
  const first = moments.reduce((least, [, at]) => Math.min(least, at), Infinity);
  const show = () => change((now) => changed(atTime(now, first), { window: near(now.run, first) }));
  return element(
    "li",
    { class: "anomaly" },
    element("b", {}, name),
    how && element("p", {}, how),
    moments.length > 0 && button(`Show ${moments.length > 1 ? "the first, at " : ""}${moment(first, run.unit)}`, show),
  );
}

/**
 * Returns a figure as an image, in which scripts do not run. A click shows it large.
 * @param {Figure} figure
 */
function figure({ name, svg }) {
  const title = name.replaceAll("-", " ");
  const image = () => element("img", { src: `data:image/svg+xml;charset=utf-8,${encodeURIComponent(svg)}`, alt: title });
  const enlarge = () => {
    const dialog = element(
      "dialog",
      { class: "large", onclick: () => dialog.close(), onclose: () => dialog.remove() },
      image(),
    );
    document.body.append(dialog);
    dialog.showModal();
  };
  return element(
    "section",
    {},
    element("h3", {}, title),
    button(image(), enlarge, { class: "figure", title: "Enlarge" }),
  );
}

/**
 * @param {string} title
 * @param {string} text
 */
function copied(title, text) {
  return element(
    "section",
    {},
    element(
      "h3",
      {},
      title,
      copyButton(() => text),
    ),
    element("pre", { tabindex: 0 }, text),
  );
}
