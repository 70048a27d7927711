// The parameters of the chosen scenario. Their fields edit the command.

import { firstCommand, settingsOf, withSetting } from "./command.js";
import { byId, element, fill } from "./dom.js";
import { simulate } from "./simulator.js";
/** @import { Input } from "./address.js" */

/** @typedef {{name: string, value: string, help: string, choices: string[]}} Parameter */

/**
 * As `src/command/browser.rs` prints it.
 * @typedef {{scenario: string, model: string, about: string, parameters: Parameter[]}} Description
 */

/** A scenario from a link could take any time to read. */
const MAX_MILLISECONDS = 30_000;

export class Parameters {
  /** @type {Description | null} */
  description = null;
  /** @type {Map<string, HTMLInputElement>} */
  #fields = new Map();
  #reading = new AbortController();
  #input;
  #onEdit;

  /**
   * @param {Input} input
   * @param {(command: string) => void} onEdit
   */
  constructor(input, onEdit) {
    this.#input = input;
    this.#onEdit = onEdit;
  }

  clear() {
    this.#reading.abort();
    this.description = null;
    this.#fields.clear();
    byId("model").hidden = true;
  }

  /**
   * Reads the scenario again.
   * If a flag is invalid, the list stays or comes from the scenario alone, so that the visitor can mend a value.
   */
  async update() {
    this.#reading.abort();
    this.#reading = new AbortController();
    const signal = AbortSignal.any([this.#reading.signal, AbortSignal.timeout(MAX_MILLISECONDS)]);

    const describe = (/** @type {string[]} */ words) =>
      simulate({ entry: "parameters", commands: [words], files: this.#input.files }, signal).catch(() => null);
    const words = firstCommand(this.#input.command).map(({ text }) => text);
    let ending = await describe(words);
    if (ending?.status !== 0 && !this.description && !signal.aborted) ending = await describe(words.slice(0, 2));
    if (signal.aborted) return;

    if (ending?.status === 0) this.description = JSON.parse(ending.stdout);
    else if (words.length > 0 && !words.includes(this.description?.scenario ?? "")) this.clear();
    if (this.description) this.#show(this.description);
  }

  /** @param {Description} description */
  #show({ model, about, parameters }) {
    byId("model").hidden = false;
    byId("model-name").textContent = `Parameters of ${model}`;
    byId("model-name").title = about;

    const names = parameters.map(({ name }) => name);
    const settings = new Map(settingsOf(this.#input.command, names).map(({ key, value }) => [key, value]));
    const others = [...settings.keys()].filter((name) => !names.includes(name));
    const isOfFault = (/** @type {Parameter} */ { name }) => name.startsWith("faults.");
    const all = [
      ...others.map((name) => ({ name, value: "", help: "", choices: [] })),
      ...parameters.filter(isOfFault),
      ...parameters.filter((parameter) => !isOfFault(parameter)),
    ];

    // New fields would take the focus from a visitor who is typing.
    if (!byId("parameters").contains(document.activeElement)) {
      this.#fields.clear();
      fill(byId("parameters"), ...all.map((parameter, index) => this.#row(parameter, `parameter-${index}`, names)));
    }
    for (const { name, value } of all) {
      const field = this.#fields.get(name);
      field?.classList.toggle("changed", settings.has(name));
      if (field && field !== document.activeElement) field.value = settings.get(name) ?? plain(value);
    }
  }

  /**
   * @param {Parameter} parameter
   * @param {string} id
   * @param {string[]} names
   */
  #row({ name, value, help, choices }, id, names) {
    const field = element("input", { id, list: `${id}-choices`, "aria-describedby": `${id}-help`, placeholder: plain(value) });
    Object.assign(field, { autocapitalize: "off", autocomplete: "off", spellcheck: false });
    this.#fields.set(name, field);

    // Edits apply to the command from before them, so that a flag keeps its place while its field is empty.
    let before = "";
    field.onfocus = () => (before = this.#input.command);
    field.oninput = () => this.#onEdit(withSetting(before, names, name, field.value.trim()));

    return element(
      "div",
      { class: value.startsWith("{") ? "parameter table" : "parameter" },
      element("label", { for: id }, element("code", {}, ...breakable(name))),
      field,
      element("datalist", { id: `${id}-choices` }, ...choices.map((choice) => element("option", { value: plain(choice) }))),
      element("p", { id: `${id}-help` }, help),
    );
  }
}

/**
 * Returns the parts of a key, between which a line can break.
 * @param {string} name
 */
function breakable(name) {
  return name.split(/(?<=\.)/).flatMap((part) => [part, element("wbr")]);
}

/**
 * Returns a value of TOML as one types it in a flag.
 * @param {string} value
 */
function plain(value) {
  return value.replace(/^"([^",]*)"$/, "$1");
}
