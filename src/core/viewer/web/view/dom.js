// Elements of the page. Text is always set as text, so that nothing from a run is read as HTML.

/** @typedef {Node | string | null | undefined | false} Child */

/**
 * Creates an element. Attributes that begin with `on` are listeners, and those that are `undefined` or `false` are left out.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, any>} [attributes]
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function element(tag, attributes = {}, ...children) {
  return furnished(document.createElement(tag), attributes, children);
}

/**
 * Like `element`, for SVG.
 * @param {string} tag
 * @param {Record<string, any>} attributes
 * @param {...Child} children
 */
export function shape(tag, attributes, ...children) {
  return furnished(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/**
 * @template {Element} Kind
 * @param {Kind} created
 * @param {Record<string, any>} attributes
 * @param {Child[]} children
 */
function furnished(created, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === false) continue;
    if (name.startsWith("on")) created.addEventListener(name.slice(2), value);
    else created.setAttribute(name, value === true ? "" : String(value));
  }
  fill(created, ...children);
  return created;
}

/**
 * Replaces what is inside of an element.
 * @param {Element} parent
 * @param {...Child} children
 */
export function fill(parent, ...children) {
  parent.replaceChildren(...children.filter((child) => child !== null && child !== undefined && child !== false));
}

/**
 * Returns the element with an id, which `index.html` has.
 * @template {HTMLElement} [Kind=HTMLElement]
 * @param {string} id
 * @returns {Kind}
 */
export function byId(id) {
  return /** @type {Kind} */ (document.getElementById(id));
}

/**
 * Creates a button.
 * @param {Child} label
 * @param {() => void} onclick
 * @param {Record<string, any>} [attributes]
 */
export function button(label, onclick, attributes = {}) {
  return element("button", { type: "button", onclick, ...attributes }, label);
}

/** Copies a text and says so on the button for a moment. Without a clipboard, the text is selected instead. */
export function copyButton(/** @type {() => string} */ text, label = "Copy") {
  const created = button(label, async () => {
    try {
      await navigator.clipboard.writeText(text());
    } catch {
      const field = element("textarea", {}, text());
      document.body.append(field);
      field.select();
      document.execCommand("copy");
      field.remove();
      created.focus();
    }
    created.textContent = "Copied";
    setTimeout(() => (created.textContent = label), 1500);
  });
  return created;
}

/**
 * Draws the inside of an element anew and leaves the focus at the same place.
 * @param {HTMLElement} parent
 * @param {() => void} draw
 */
export function keepingFocus(parent, draw) {
  const all = () => [...parent.querySelectorAll(/** @type {"button"} */ ("button, input, select, [tabindex]"))];
  const place = parent.contains(document.activeElement) ? all().findIndex((it) => it === document.activeElement) : -1;
  draw();
  if (place >= 0) all()[place]?.focus({ preventScroll: true });
}

const ICONS = Object.freeze({
  previous: "M3 2h2v12H3zM14 2v12L6 8z",
  next: "M11 2h2v12h-2zM2 2v12l8-6z",
  play: "M4 2v12l10-6z",
  pause: "M3 2h4v12H3zM9 2h4v12H9z",
  full: "M2 2h5v2H4v3H2zM9 2h5v5h-2V4H9zM2 9h2v3h3v2H2zM12 9h2v5H9v-2h3z",
});

/** @param {keyof typeof ICONS} name */
export function icon(name) {
  return shape("svg", { viewBox: "0 0 16 16", "aria-hidden": "true" }, shape("path", { d: ICONS[name] }));
}
