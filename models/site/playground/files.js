// The visitor's files: scenarios, tables and failure files.

import { textOf } from "./address.js";
import { button, byId, element, fill } from "./dom.js";

/** A field with more text reacts slowly. */
const MAX_EDITED = 100_000;

/**
 * Lists the files, with a field for each text. Edits change `files`.
 * @param {Map<string, Uint8Array>} files
 * @param {() => void} onEdit
 */
export function showFiles(files, onEdit) {
  const rows = [...files].map(([name, bytes]) => {
    const text = bytes.length <= MAX_EDITED ? textOf(bytes) : null;
    const field = element("textarea", { "aria-label": name, rows: 12, spellcheck: "false", autocapitalize: "off" }, text);
    field.oninput = () => {
      files.set(name, new TextEncoder().encode(field.value));
      onEdit();
    };

    const remove = () => {
      files.delete(name);
      showFiles(files, onEdit);
      byId("add").focus();
      onEdit();
    };
    return element(
      "div",
      { class: "file" },
      element("code", {}, name),
      button("Download", () => download(name, files.get(name) ?? bytes), { "aria-label": `Download ${name}` }),
      button("Remove", remove, { "aria-label": `Remove ${name}` }),
      text !== null && field,
    );
  });
  fill(byId("files"), ...rows);
}

/**
 * Calls `add` with the files that the visitor drops or chooses.
 * @param {(files: Map<string, Uint8Array>) => void} add
 * @param {(problem: string) => void} onError
 */
export function acceptFiles(add, onError) {
  const read = async (/** @type {File[]} */ chosen) => {
    const files = new Map();
    for (const file of chosen) {
      const bytes = await file.arrayBuffer().catch(() => null);
      if (!bytes) return onError(`${file.name} cannot be read. If it is a directory, drop its files.`);
      files.set(file.name, new Uint8Array(bytes));
    }
    if (files.size > 0) add(files);
  };

  /** @type {HTMLInputElement} */
  const chooser = byId("chooser");
  byId("add").onclick = () => chooser.click();
  chooser.onchange = () => read([...(chooser.files ?? [])]).then(() => (chooser.value = ""));

  for (const type of /** @type {const} */ (["dragover", "drop"])) {
    addEventListener(type, (event) => {
      if (!event.dataTransfer?.types.includes("Files")) return;
      event.preventDefault();
      if (type === "drop") read([...event.dataTransfer.files]);
    });
  }
}

/**
 * Saves a file. Its type keeps a browser from showing it as a page of this site.
 * @param {string} path
 * @param {Uint8Array} bytes
 */
export function download(path, bytes) {
  const href = URL.createObjectURL(new Blob([/** @type {BlobPart} */ (bytes)], { type: "application/octet-stream" }));
  element("a", { href, download: path.split("/").at(-1) }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
