// Shows the files that a command has written. A stranger's link can determine their content.

import { button, byId, element, fill } from "./dom.js";
import { download } from "./files.js";

/**
 * A page keeps its state in its address, which would otherwise be relative to that of the playground.
 * Its links to the other pages of a result have no server to ask, so they send their names.
 */
const HEAD = `<base href="about:srcdoc"><script>
addEventListener("click", (event) => {
  const name = event.target.closest("a[href$='.html']")?.getAttribute("href");
  if (!name) return;
  event.preventDefault();
  parent.postMessage({ open: name }, "*");
});
</script>`;

/**
 * Shows the figures and pages, first the one with the name `wanted`, and offers all files.
 * @param {Map<string, Uint8Array>} written
 * @param {string} wanted
 * @param {(name: string) => void} onChoice
 */
export function showResults(written, wanted, onChoice) {
  const ending = (/** @type {string} */ extension) => [...written].filter(([path]) => path.endsWith(extension));
  const views = [...ending(".svg"), ...ending(".html")].map(([path, bytes]) => {
    const name = path.split("/").at(-1) ?? path;
    const choose = () => {
      show();
      onChoice(name);
    };
    const chooser = button(labelOf(name), choose, { "aria-pressed": "false" });
    const show = () => {
      for (const other of views) other.chooser.ariaPressed = String(other.chooser === chooser);
      fill(byId("view"), viewOf(name, new TextDecoder().decode(bytes)));
    };
    return { name, chooser, show };
  });

  onmessage = ({ source, data }) => {
    if (source !== byId("view").querySelector("iframe")?.contentWindow) return;
    views.find(({ name }) => name === data?.open)?.chooser.click();
  };

  fill(byId("views"), ...views.map(({ chooser }) => chooser));
  fill(byId("view"));
  (views.find(({ name }) => name === wanted.replace(/\.png$/, ".svg")) ?? views[0])?.show();

  byId("written").hidden = written.size === 0;
  fill(byId("downloads"), ...[...written].map(([path, bytes]) => element("li", {}, downloadLink(path, bytes))));
}

/**
 * Shows a figure from the runs so far: the one with the name `wanted`, or else the first.
 * @param {Map<string, string>} previews
 * @param {string} wanted
 */
export function showPreview(previews, wanted) {
  const [name, svg] = [...previews].find(([name]) => name === wanted.replace(/\.png$/, ".svg")) ?? [...previews][0];
  fill(byId("view"), viewOf(name, svg));
}

/** @param {string} name */
function labelOf(name) {
  if (name === "index.html") return "Explore the runs";
  return name.replace(/^index-(\d+)\.html$/, "Page $1").replace(/\.svg$/, "").replaceAll("-", " ");
}

/**
 * An image runs no script. The page has an origin of its own, so its scripts cannot reach the playground.
 * @param {string} name
 * @param {string} text
 */
function viewOf(name, text) {
  if (name.endsWith(".svg")) return figure(`data:image/svg+xml,${encodeURIComponent(text)}`, titleOf(text) ?? labelOf(name));

  const srcdoc = text.replace("<title>", `${HEAD}<title>`);
  return element("iframe", { sandbox: "allow-scripts allow-downloads", title: labelOf(name), srcdoc });
}

/** @param {string} svg */
function titleOf(svg) {
  return new DOMParser().parseFromString(svg, "image/svg+xml").querySelector("title")?.textContent;
}

/**
 * @param {string} src
 * @param {string} alt
 */
export function figure(src, alt) {
  return element("img", { src, alt });
}

/**
 * @param {string} path
 * @param {Uint8Array} bytes
 */
function downloadLink(path, bytes) {
  const save = (/** @type {Event} */ event) => {
    event.preventDefault();
    download(path, bytes);
  };
  return element("a", { href: "#", onclick: save }, path);
}
