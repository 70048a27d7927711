// Times, numbers and lists as text.

/**
 * A unit of time. `size` is in nanoseconds, and `grain` is the usual precision of moments.
 * @typedef {{name: string, size: number, grain: number}} Unit
 */

/** @type {Unit[]} */
const UNITS = [
  { name: "s", size: 1e9, grain: 1e6 },
  { name: "ms", size: 1e6, grain: 1e5 },
  { name: "µs", size: 1e3, grain: 100 },
  { name: "ns", size: 1, grain: 1 },
];

const LONG_UNITS = [
  { name: "d", size: 86400e9, grain: 60e9 },
  { name: "h", size: 3600e9, grain: 1e9 },
  { name: "min", size: 60e9, grain: 1e9 },
];

/**
 * Returns the largest unit in which a time is at least one.
 * @param {number} time in nanoseconds
 * @returns {Unit}
 */
export function unitOf(time) {
  return UNITS.find((unit) => Math.abs(time) >= unit.size) ?? UNITS[3];
}

/**
 * Returns the unit for a length of three minutes or more.
 * @param {number} time in nanoseconds
 * @returns {Unit | undefined}
 */
export function longUnitOf(time) {
  return LONG_UNITS.find(({ size }) => Math.abs(time) >= 3 * size);
}

/**
 * Formats a moment of a run, with as many digits as it takes to tell moments apart that differ by `grain`.
 * @param {number} time in nanoseconds
 * @param {Unit} unit
 * @param {number} [grain] in nanoseconds
 */
export function moment(time, unit, grain = unit.grain) {
  const digits = Math.ceil(Math.log10(unit.size / Math.max(1, grain)) - 1e-9);
  return `${(time / unit.size).toFixed(Math.max(0, Math.min(9, digits)))}\u00a0${unit.name}`;
}

/**
 * Names what availability is a fraction of.
 * @param {import("./recording.js").Measures} measures
 */
export function served({ isOfTime, isOfProcessing }) {
  if (isOfTime) return "the time with answers";
  return isOfProcessing ? "messages processed" : "requests answered";
}

/**
 * Formats the median and the maximum of latency, if any operation has succeeded.
 * @param {import("./recording.js").Measures} measures
 */
export function latencies({ median, max, isMedianOver, isMaxOver }) {
  if (median === null || max === null) return "";
  return `median ${isMedianOver ? "over " : ""}${duration(median)}, max ${isMaxOver ? "over " : ""}${duration(max)}`;
}

/**
 * Formats a length of time with up to three significant digits, such as `6.3 ms`.
 * @param {number} time in nanoseconds
 */
export function duration(time) {
  const unit = longUnitOf(time) ?? unitOf(time);
  const value = time / unit.size;
  return time === 0 ? "0\u00a0s" : `${+value.toPrecision(Math.abs(value) >= 100 ? 4 : 3)}\u00a0${unit.name}`;
}

/**
 * Formats a time exactly, as a case spells it: `1.204s`.
 * @param {number} time in nanoseconds
 */
export function exact(time) {
  const unit = unitOf(time);
  const name = unit.name === "µs" ? "us" : unit.name;
  const digits = Math.round(Math.log10(unit.size));
  const rest = String(Math.round(time) % unit.size)
    .padStart(digits, "0")
    .replace(/0+$/, "");
  return time === 0 ? "0s" : `${Math.floor(time / unit.size)}${rest && "."}${rest}${name}`;
}

/**
 * Reads a time such as `1.204s` or `"5ms"`. Returns NaN for any other text.
 * @param {string} text
 */
export function nanoseconds(text) {
  const [, number, name] = /^"?([\d.]+)(ns|us|ms|s|min|h)"?$/.exec(text) ?? [];
  /** @type {Record<string, number>} */
  const sizes = { ns: 1, us: 1e3, ms: 1e6, s: 1e9, min: 60e9, h: 3600e9 };
  return Math.round(Number(number) * sizes[name]);
}

/**
 * Shortens the exact times in a text to a thousandth of their unit.
 * @param {string} text such as `at 2.014643498s`
 */
export function rounded(text) {
  return text.replace(/\d+\.\d{4,}(?=(s|ms|us)\b)/g, (number) => Number(number).toFixed(3));
}

/**
 * Formats a count with its noun: `1 message`, `2 messages`.
 * @param {number} count
 * @param {string} noun
 */
export function counted(count, noun) {
  return `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
}

/**
 * Joins names: `a, b and c`.
 * @param {string[]} names
 */
export function listed(names) {
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names[names.length - 1]}`;
}

/** @param {string} text */
export function capitalized(text) {
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}
