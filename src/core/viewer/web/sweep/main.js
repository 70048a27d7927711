// The page of a sweep: puts its parts together.

import { button, byId, element, fill } from "../view/dom.js";
import { WHY_NO_EXCERPT, excerpts, sweep } from "./data.js";
import { replayLine, showFailure } from "./dialog.js";
import { linkedFigure } from "./figure.js";
import { createTable } from "./table.js";

/**
 * Only the failures of the first setting are open, so that the figures stay near.
 * @param {import("./data.js").Failures} failures
 * @param {number} index
 */
function failuresOfSetting({ setting, checks, runs }, index) {
  const heading = `✕ Violated${setting && ` with ${setting}`}: ${checks.map(({ name }) => name).join("; ")}`;
  const links = runs.map(({ name, packed, url }) =>
    packed ? button(name, () => showFailure(`${setting} ${name}`.trim(), packed)) : element("a", { href: url }, name),
  );
  return element(
    "details",
    { open: index === 0 },
    element("summary", {}, heading),
    ...checks.flatMap(({ how, replay }) => [element("p", {}, how), replay && replayLine(replay)]),
    links.length > 0 && element("div", { class: "choices" }, "Watch:", ...links),
  );
}

function notesOfSweep() {
  const count = sweep.points.length;
  const lack = `${count - excerpts.size} of ${count} points have a replay line but no excerpt: ${WHY_NO_EXCERPT}.`;
  return excerpts.size < count ? [...sweep.notes, lack] : sweep.notes;
}

byId("title").textContent = document.title = sweep.title;
byId("about").textContent = sweep.about;
byId("about").className = sweep.hasPassed ? "" : "bad";
fill(byId("failures"), ...sweep.failures.map(failuresOfSetting));
createTable(byId("table"));
fill(byId("figures"), ...sweep.figures.map(linkedFigure));
fill(byId("notes"), ...notesOfSweep().map((note) => element("li", {}, note)));

// With several settings, the figures that compare them come first.
const [firstRun] = sweep.failures[0]?.setting === "" ? sweep.failures[0].runs : [];
if (firstRun?.packed) showFailure(firstRun.name, firstRun.packed);
