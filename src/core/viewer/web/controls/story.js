// The story above the timeline: a few captions, each of which shows its moment.

import { button, element, fill, keepingFocus } from "../view/dom.js";
import { moment } from "../run/format.js";
import { storyOf } from "../run/story.js";
/** @import { Run } from "../run/run.js" */
/** @import { View } from "../view/view.js" */

/**
 * Returns the function that draws the captions.
 * @param {HTMLElement} parent
 * @param {(step: number, time: number) => void} show
 */
export function createStory(parent, show) {
  let captions = /** @type {ReturnType<typeof storyOf>} */ ([]);
  let of = /** @type {Run | null} */ (null);
  let place = -1;
  return (/** @type {View} */ { run, step, layout }) => {
    if (of !== run) captions = storyOf(run);
    parent.hidden = layout !== "timeline" || !captions.length || Boolean(run.json.account?.length);
    const current = captions.findLastIndex((caption) => caption.step <= step);
    if (of === run && place === current) return;
    [of, place] = [run, current];
    keepingFocus(parent, () =>
      fill(
        parent,
        ...captions.map(({ at, step: there, text, isBad }, index) =>
          element(
            "li",
            {},
            button(element("span", {}, element("time", {}, moment(at, run.unit)), text), () => show(there, at), {
              class: `${isBad ? "bad" : ""}${index < current ? " past" : ""}`,
              "aria-current": index === current ? "step" : undefined,
            }),
          ),
        ),
      ),
    );
  };
}
