// The keyboard.

/**
 * A key, what it does, and its name in the help.
 * @typedef {{keys: string[], does: string, act: () => void}} Key
 */

/**
 * Calls the actions of keys, unless the reader types text or uses a control that needs the key.
 * @param {Key[]} keys
 */
export function listenToKeys(keys) {
  addEventListener("keydown", (event) => {
    const { target } = event;
    const isTyping = target instanceof Element && target.closest("input, textarea, select, pre, [popover], dialog");
    const isPressable = target instanceof Element && target.matches("button, a, summary");
    if (isTyping || event.altKey || event.metaKey || (event.ctrlKey && event.key !== "z")) return;
    if (isPressable && (event.key === " " || event.key === "Enter")) return;
    const key = keys.find((it) => it.keys.includes(event.key));
    if (!key) return;
    event.preventDefault();
    key.act();
  });
}

/**
 * Returns what is written on a key.
 * @param {string} key
 */
export function nameOfKey(key) {
  return { " ": "space", ArrowRight: "→", ArrowLeft: "←", Escape: "esc" }[key] ?? key;
}
