// Values as Rust prints them with `{:?}`: what is inside of them, and how two of them differ.

/**
 * The outermost part of a value. Items of maps and structs have a key, others an empty one.
 * @typedef {{name: string, open: string, items: [string, string][]}} Value
 */

/** Stands for the middle of a long text, which the recording has left out. */
const CUT = " … ";

/**
 * Splits a value at its outermost commas: `Write { key: 0 }` has the name `Write` and one item. Returns `null` for a
 * text that has no items or that was cut.
 * @param {string} text
 * @returns {Value | null}
 */
export function taken(text) {
  const start = text.search(/[([{]/);
  const last = text.length - 1;
  if (start < 0 || text.includes(CUT) || !")]}".includes(text[last]) || text[0] === '"') return null;
  /** @type {[string, string][]} */
  const items = [];
  let depth = 0;
  let begin = start + 1;
  let colon = -1;
  let quoted = false;
  for (let at = start; at <= last; at++) {
    const character = text[at];
    if (quoted) {
      if (character === "\\") at++;
      else if (character === '"') quoted = false;
    } else if (character === '"') quoted = true;
    else if ("([{".includes(character)) depth++;
    else if (character === ":" && depth === 1 && colon < 0 && text[at + 1] === " ") colon = at;
    else if ((character === "," && depth === 1) || (")]}".includes(character) && --depth === 0)) {
      const isPair = colon >= 0 && text[start] === "{";
      const value = text.slice(isPair ? colon + 1 : begin, at).trim();
      if (value) items.push([isPair ? text.slice(begin, colon).trim() : "", value]);
      begin = at + 1;
      colon = -1;
      if (depth === 0 && at < last) return null;
    }
  }
  return depth === 0 ? { name: text.slice(0, start).trim(), open: text[start], items } : null;
}

/**
 * Removes notation without information: `Some(3)` becomes `3`, `None` becomes `–`, and strings lose their quotes.
 * @param {string} text
 */
export function plain(text) {
  let inside = text;
  while (inside.startsWith("Some(") && inside.endsWith(")")) inside = inside.slice(5, -1);
  if (/^"[^"\\]*"$/.test(inside)) return inside.slice(1, -1);
  return inside === "None" ? "–" : inside;
}

/**
 * Shortens a value to about `length` characters. It keeps names and first items: `Leader(1.n0, …)`.
 * @param {string} text
 * @param {number} length
 */
export function brief(text, length) {
  const whole = plain(text);
  const value = taken(whole);
  // The payload of an enum: `Follower(Some(n0))` is `Follower n0`.
  const isWrapper = value?.name && value.open === "(" && value.items.length === 1;
  const unwrapped = isWrapper ? `${value.name} ${plain(value.items[0][1])}`.replace(/ –$/, "") : whole;
  if (unwrapped.length <= length) return unwrapped;
  if (!value) return `${/^\w+(?=[({ ])/.exec(whole)?.[0] ?? whole.slice(0, length - 2)} …`;
  if (!value.name && value.items.length > 1) return `${value.items.length} items`;
  const first = value.items.length ? scalar(whole) : "";
  const short = first && value.name ? `${value.name} ${first}` : first || value.name;
  return short.length <= length ? short : `${short.slice(0, length - 1)}…`;
}

/**
 * Returns the first value inside of `text` that has no items itself.
 * @param {string} text
 * @returns {string}
 */
export function scalar(text) {
  const value = taken(plain(text));
  if (!value) return plain(text);
  return value.items.length ? scalar(value.items[0][1]) : "";
}

/**
 * Returns the values inside of a struct by their paths, such as `learner.next`. Lists, maps and the payloads of enums are
 * not taken apart.
 * @param {string} path
 * @param {string} text
 * @param {number} depth
 * @returns {[string, string][]}
 */
export function leaves(path, text, depth = 2) {
  const value = depth ? taken(text) : null;
  if (!value?.name || value.open !== "{") return [[path, text]];
  return value.items.flatMap(([key, item]) => leaves(path ? `${path}.${key}` : key, item, depth - 1));
}

/** Long values are reduced to what differs, with this much around it. */
const CONTEXT = 16;

/**
 * Leaves out what two long values have in common: the items of a collection, or else their beginning and end.
 * @param {string} was
 * @param {string} now
 */
export function withoutCommon(was, now) {
  const shorter = Math.min(was.length, now.length);
  if (Math.max(was.length, now.length) < 60) return { was, now };

  const [old, young] = [was, now].map((it) => taken(it)?.items.map((item) => item.filter(Boolean).join(": ")) ?? []);
  const gone = old.filter((item) => !young.includes(item));
  const added = young.filter((item) => !old.includes(item));
  const isComplete = [old, young].every((items) => new Set(items).size === items.length) && gone.length < old.length;
  if (isComplete && /^[[{]/.test(now) && gone.length + added.length) return { was: gone.join(", "), now: added.join(", ") };

  let start = 0;
  let end = 0;
  while (start < shorter && was[start] === now[start]) start++;
  while (end < shorter - start && was[was.length - 1 - end] === now[now.length - 1 - end]) end++;
  const from = Math.max(0, start - CONTEXT);
  const until = Math.max(0, end - CONTEXT);
  const part = (/** @type {string} */ text) =>
    (from ? "…" : "") + text.slice(from, text.length - until) + (until ? "…" : "");
  return { was: part(was), now: part(now) };
}
