// Where runs come from. A source turns a case into a run; a page without one shows what it has recorded.

/** @import { RunJson } from "../run/run.js" */

/**
 * The inputs of a run: settings of the scenario such as `replicas=5`, and either a case or a seed, which draws one.
 * With `sketch`, the run has a diagram, and goes on until its requests have ended.
 * @typedef {{settings: string[], sketch?: boolean} & ({case: string} | {seed: string})} Request
 */

/** @typedef {{name: string, value: string, help: string, choices: string[]}} Parameter */

/**
 * The simulator as WebAssembly. The fields name the scenario.
 * @typedef {{url: string, fields: Record<string, string>}} Engine
 */

/** @typedef {{parameters: Parameter[], engine: Engine | null}} Lab */

/** @typedef {Request & {offers: {node: number, at: number}}} OffersRequest */

/**
 * The actions of a node at a moment. It cannot act while it is down, paused or busy.
 * @typedef {{canAct: boolean, requests: string[], timers: {name: string, due: number}[]}} Offers
 */

/**
 * @typedef {object} Source
 * @property {Parameter[]} parameters
 * @property {(request: Request) => Promise<RunJson>} run Throws an error with a message for the reader.
 * @property {(request: OffersRequest) => Promise<Offers>} offers Throws likewise.
 */

/**
 * Returns the source of a page, if it has one.
 * @param {Lab | null} lab
 * @param {string} seed The seed of the run that the page opens with.
 * @returns {Source | null}
 */
export function sourceOf(lab, seed) {
  if (!lab) return null;
  const ask = lab.engine ? runInPage(lab.engine, seed) : runOnServer;
  return { parameters: lab.parameters, run: ask, offers: ask };
}

/**
 * Runs a case on the server that the page came from, which is `netsplit lab`.
 * @param {Request} request
 * @returns {Promise<any>}
 */
async function runOnServer(request) {
  const response = await fetch("run", { method: "POST", body: JSON.stringify(request) }).catch(() => {
    throw new Error("The lab is not responding. Is `netsplit lab` still running?");
  });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/**
 * Returns a function that runs cases in the page.
 * @param {Engine} engine
 * @param {string} seed The run of this seed prepares the simulator while the reader looks at the page.
 * @returns {(request: Request) => Promise<any>}
 */
function runInPage({ url, fields }, seed) {
  const worker = new Worker(URL.createObjectURL(new Blob([`(${answerQuestions})()`])));
  // A worker does not know the address of the page.
  const { href } = new URL(url, location.href);
  const ready = location.protocol === "file:" ? readFromFolder(href) : Promise.resolve(href);
  /** @type {(request: Request) => Promise<string>} */
  const ask = (request) =>
    new Promise((resolve) => {
      worker.onmessage = ({ data }) => resolve(data);
      worker.postMessage({ ...fields, change: JSON.stringify(request) });
    });
  let last = ready.then((engine) => {
    worker.postMessage(engine);
    return ask({ settings: [], seed });
  });
  return async (request) => {
    last = last.then(() => ask(request));
    const { run, error } = JSON.parse(await last);
    if (error) throw new Error(error);
    return run;
  };
}

/**
 * Reads the simulator from the folder of a page that has no server. Browsers let such pages read only scripts, so the site has the
 * simulator as one, too.
 * @param {string} address
 * @returns {Promise<Uint8Array>}
 */
function readFromFolder(address) {
  return new Promise((resolve, reject) => {
    const script = document.createElement("script");
    script.src = `${address}.js`;
    script.onload = () => {
      const { netsplitEngine } = /** @type {{netsplitEngine: string}} */ (/** @type {unknown} */ (globalThis));
      const text = atob(netsplitEngine);
      // `Uint8Array.from` first collects all characters in an array, which crashes the tab for a large engine.
      resolve(new Uint8Array(text.length).map((_, index) => text.charCodeAt(index)));
    };
    script.onerror = () => reject(new Error(`${script.src} is missing: publish the simulator with the pages.`));
    document.head.append(script);
  });
}

/** Answers questions in a worker, which sees only this function. The first message is the simulator, or its address. */
function answerQuestions() {
  /** @type {Promise<WebAssembly.Module>} */
  let module;
  /** @type {Record<string, any> | undefined} */
  let exports;

  /**
   * Creates an instance. A run needs no system, so it gets no files, no variables, and no randomness for hash tables.
   * @param {WebAssembly.Module} module
   */
  async function instance(module) {
    const BAD_FILE = 8;
    /** @type {Record<string, (...addresses: number[]) => number>} */
    const wasi = {
      random_get: () => 0,
      environ_sizes_get: (...sizes) => {
        for (const size of sizes) new DataView(exports?.memory.buffer).setUint32(size, 0);
        return 0;
      },
    };

    /** @type {WebAssembly.Imports} */
    const imports = {};
    for (const { module: from, name } of WebAssembly.Module.imports(module)) {
      imports[from] = { ...imports[from], [name]: wasi[name] ?? (() => BAD_FILE) };
    }
    return (await WebAssembly.instantiate(module, imports)).exports;
  }

  /** @param {Record<string, string>} question */
  async function answer(question) {
    exports ??= await instance(await module);
    const { memory, room, run, answer, length } = exports;
    const text = new TextEncoder().encode(JSON.stringify(question));
    // Making room can replace the buffer.
    const place = room(text.length);
    new Uint8Array(memory.buffer, place, text.length).set(text);
    try {
      run();
    } catch {
      // A model has panicked. This instance cannot go on, but it has the message.
      exports = undefined;
    }
    return new TextDecoder().decode(new Uint8Array(memory.buffer, answer(), length()));
  }

  onmessage = async ({ data }) => {
    // `compileStreaming` refuses the file from servers that do not know its type.
    if (data instanceof Uint8Array) module = WebAssembly.compile(/** @type {BufferSource} */ (data));
    else if (typeof data === "string") module = fetch(data).then(async (file) => WebAssembly.compile(await file.arrayBuffer()));
    else postMessage(await answer(data).catch((error) => JSON.stringify({ error: String(error) })));
  };
}
