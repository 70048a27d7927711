// Calls the WebAssembly. Each call has a worker of its own, so stopping it is immediate and frees all of its memory.

/** @import { Call, Ending, Report } from "./worker.js" */

/** @type {Promise<WebAssembly.Module> | undefined} */
let loading;

/** Returns the module, which is downloaded once. After an error, the next call tries again. */
export function loadModule() {
  loading ??= download().catch((error) => {
    loading = undefined;
    throw new Error(`The simulator could not be loaded: ${error.message}`);
  });
  return loading;
}

async function download() {
  const response = await fetch("../netsplit.wasm");
  if (!response.ok) throw new Error(`${response.url} answers with status ${response.status}.`);
  // `compileStreaming` refuses the file from servers that do not know its type.
  return WebAssembly.compile(await response.arrayBuffer());
}

/**
 * Runs commands one after the other. Rejects with the reason of `signal` when that stops them.
 * @param {Omit<Call, "module">} call
 * @param {AbortSignal} signal
 * @param {(report: Report) => void} onReport
 * @returns {Promise<Ending>}
 */
export function simulate(call, signal, onReport = () => {}) {
  const worker = new Worker("worker.js", { type: "module" });
  const ended = new Promise((resolve, reject) => {
    signal.addEventListener("abort", () => reject(signal.reason));
    worker.onerror = () => reject(new Error("The simulator has failed in this browser."));
    worker.onmessage = ({ data }) => ("status" in data ? resolve(data) : signal.aborted || onReport(data));
    loadModule().then((module) => worker.postMessage({ ...call, module }), reject);
  });
  return ended.finally(() => worker.terminate());
}
