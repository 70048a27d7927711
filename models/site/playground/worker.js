// Runs the command, with its files in memory. `models/site/src/command.rs` has the functions that it calls.

import { Fd, WASI, wasi } from "./shim/index.js";
import { MemoryDirectory } from "./memory.js";

/**
 * @typedef {object} Call
 * @property {WebAssembly.Module} module
 * @property {"command" | "parameters"} entry
 * @property {string[][]} commands The arguments of each.
 * @property {Map<string, Uint8Array>} files
 */

/**
 * The text since the last report, and the numbers of runs. `all` is 0 if it is unknown. `previews` has the
 * SVG of the figures that were drawn from the runs so far, by the names of their files.
 * @typedef {{text: string, finished: number, all: number, previews: Map<string, string>}} Report
 */

/**
 * @typedef {object} Ending
 * @property {number} status That of the last command.
 * @property {"memory" | "panic" | null} crash
 * @property {string} stdout
 * @property {Map<string, Uint8Array>} written
 */

const BAD_INPUT = 2;
const MILLISECONDS_PER_REPORT = 100;
/** More text would make the page too slow to stop the run. */
const MAX_TEXT = 500_000;

/** @type {Report} */
const report = { text: "", finished: 0, all: 0, previews: new Map() };
let reportedAt = -Infinity;
let printed = 0;

function sendReport() {
  postMessage(report);
  report.text = "";
  report.previews.clear();
  reportedAt = performance.now();
}

/** @param {string} text */
function print(text) {
  if (printed > MAX_TEXT) return;
  printed += text.length;
  report.text += printed > MAX_TEXT ? "\n(The playground leaves out the rest of this long text.)\n" : text;
  if (performance.now() - reportedAt > MILLISECONDS_PER_REPORT) sendReport();
}

/**
 * @param {number} finished
 * @param {number} all
 */
function progress(finished, all) {
  Object.assign(report, { finished, all });
  if (finished === all || report.previews.size > 0 || performance.now() - reportedAt > MILLISECONDS_PER_REPORT) sendReport();
}

/** A standard stream. Unlike that of the shim, it is no terminal, so the text is as in a pipe. */
class Stream extends Fd {
  text = "";
  decoder = new TextDecoder();

  /** @param {Uint8Array} bytes */
  fd_write(bytes) {
    const text = this.decoder.decode(bytes, { stream: true });
    this.text = (this.text + text).slice(-MAX_TEXT);
    print(text);
    return { ret: wasi.ERRNO_SUCCESS, nwritten: bytes.length };
  }

  fd_read() {
    return { ret: wasi.ERRNO_SUCCESS, data: new Uint8Array() };
  }
}

/**
 * @param {Call} call
 * @param {string[]} words
 * @param {MemoryDirectory} directory
 * @returns {Promise<Omit<Ending, "written">>}
 */
async function run({ module, entry }, words, directory) {
  const stdout = new Stream();
  const stderr = new Stream();
  const system = new WASI(["netsplit", ...words], [], [new Stream(), stdout, stderr, directory], { debug: false });
  const imports = { ...system.wasiImport, args_sizes_get: sizesOfArguments(system) };
  const textAt = (/** @type {number} */ start, /** @type {number} */ length) => new TextDecoder().decode(new Uint8Array(memory.buffer, start >>> 0, length));
  /** @type {(name: number, nameLength: number, svg: number, svgLength: number) => void} */
  const preview = (name, nameLength, svg, svgLength) => {
    report.previews.set(`${textAt(name, nameLength)}.svg`, textAt(svg, svgLength));
  };
  const { exports } = await WebAssembly.instantiate(module, { wasi_snapshot_preview1: imports, playground: { progress, preview } });

  /** @type {WebAssembly.Memory} */
  const memory = /** @type {WebAssembly.Memory} */ (exports.memory);
  const main = /** @type {() => number} */ (exports[entry]);
  try {
    let status = 0;
    status = system.start({ exports: { memory, _start: () => (status = main()) } }) || status;
    return { status, crash: null, stdout: stdout.text };
  } catch (error) {
    // Both end in the same trap. A `RangeError` is a file that does not fit, or a full stack.
    const lacksMemory = error instanceof RangeError || /^memory allocation of \d+ bytes failed/m.test(stderr.text);
    return { status: BAD_INPUT, crash: lacksMemory ? "memory" : "panic", stdout: stdout.text };
  }
}

/**
 * Returns `args_sizes_get`. That of the shim counts characters, which is too few bytes for `µs` or `Zürich`.
 * @param {WASI} system
 */
function sizesOfArguments(system) {
  return (/** @type {number} */ count, /** @type {number} */ size) => {
    const memory = new DataView(system.inst.exports.memory.buffer);
    memory.setUint32(count, system.args.length, true);
    memory.setUint32(size, new TextEncoder().encode(`${system.args.join("\0")}\0`).length, true);
    return wasi.ERRNO_SUCCESS;
  };
}

/**
 * @param {Call} call
 * @returns {Promise<Ending>}
 */
async function runAll(call) {
  const directory = new MemoryDirectory(call.files);
  /** @type {Omit<Ending, "written">} */
  let ending = { status: 0, crash: null, stdout: "" };
  for (const words of call.commands) {
    ending = await run(call, words, directory);
    if (ending.status === BAD_INPUT) break;
  }
  return { ...ending, written: ending.crash ? new Map() : directory.written() };
}

onmessage = async ({ data }) => {
  // Outside of the command, only the memory of an instance or of the files can be refused.
  const ending = await runAll(data).catch((error) => {
    print(`${error}\n`);
    return { status: BAD_INPUT, crash: error instanceof RangeError ? "memory" : "panic", stdout: "", written: new Map() };
  });
  sendReport();
  postMessage(ending);
};
