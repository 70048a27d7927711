// A plain page inside a lesson has no scroll bar of its own: `src/command/results/document.html` gives its frame the height that it needs.

/** Tells the lesson the height of the page from now on, or 0 for the usual one. */
export function followFrame() {
  if (parent === window) return;
  const { body } = document;
  const tell = () => parent.postMessage({ height: body.classList.contains("plain") ? body.offsetHeight : 0 }, "*");
  new ResizeObserver(tell).observe(body);
  addEventListener("message", ({ source, data }) => {
    if (source === parent) body.style.setProperty("--covered", `${Math.max(0, data.covered)}px`);
  });
}
