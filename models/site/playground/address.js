// The address of the page holds its input, as `#engine=10&figure=cap.svg&command=…&file:NAME=…`.
// `src/command/results/markdown/playground.rs` writes such links, too.

/**
 * All that determines a result.
 * @typedef {{command: string, files: Map<string, Uint8Array>}} Input
 */

/**
 * An input with the version of the engine that it was for, and the name of the result to show. Each can be empty.
 * @typedef {Input & {engine: string, figure: string}} Link
 */

const FILE = "file:";

/** The max size of all files in an address. Percent-encoding can triple it, and Chromium allows two megabytes. */
const MAX_BYTES = 300_000;

/**
 * @param {string} fragment
 * @returns {Link}
 */
export function readLink(fragment) {
  const fields = new URLSearchParams(fragment.replace(/^#/, ""));
  const files = new Map();
  for (const [key, text] of fields) {
    if (key.startsWith(FILE)) files.set(key.slice(FILE.length), new TextEncoder().encode(text));
  }
  return { command: fields.get("command") ?? "", files, engine: fields.get("engine") ?? "", figure: fields.get("figure") ?? "" };
}

/**
 * Returns the fragment of a link, and the names of the files that it lacks.
 * @param {Link} link
 */
export function writeLink({ engine, figure, command, files }) {
  const fields = new URLSearchParams({ engine, figure, command });
  const lacking = [];
  let room = MAX_BYTES;
  for (const [name, bytes] of files) {
    const text = bytes.length <= room ? textOf(bytes) : null;
    if (text === null) {
      lacking.push(name);
      continue;
    }
    fields.append(FILE + name, text);
    room -= bytes.length;
  }
  return { fragment: `#${fields}`, lacking };
}

/**
 * Returns the text of a file, if it is UTF-8.
 * @param {Uint8Array} bytes
 */
export function textOf(bytes) {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}
