// Sentences about a run as elements of the page.

import { element } from "./dom.js";
/** @import { Child } from "./dom.js" */
/** @import { Run } from "../run/run.js" */
/** @import { Word } from "../run/words.js" */

/**
 * Returns words as elements: names of nodes are bold, and values are code.
 * @param {Run} run
 * @param {Word[]} words
 * @returns {Child[]}
 */
export function inWords({ recording }, words) {
  const { nodes } = recording;
  return words.map((word) =>
    typeof word === "string"
      ? word
      : "code" in word
        ? element("code", {}, word.code)
        : element("b", {}, nodes[word.node].name),
  );
}

/**
 * Returns a text in which no line ends inside a name such as `replica-0`.
 * @param {string} text
 * @returns {Child[]}
 */
export function unbroken(text) {
  return text.split(/(\w+-\d+)/).map((part, place) => (place % 2 ? element("span", { class: "unbroken" }, part) : part));
}
