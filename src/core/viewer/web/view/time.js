// Scales of time: which moments get a label, and how windows move and zoom.

/** @typedef {[number, number]} Window from one time to another, in nanoseconds */

/**
 * Returns round moments in a window, at least `spacing` nanoseconds apart, and their distance.
 * @param {Window} window
 * @param {number} spacing
 * @param {number} unit the nanoseconds of the unit in which they are round
 */
export function ticks([from, to], spacing, unit) {
  const power = Math.round(unit * 10 ** Math.floor(Math.log10(Math.max(1, spacing) / unit) + 1e-9));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= spacing) ?? 10);
  const moments = [];
  for (let at = Math.ceil(from / step) * step; at <= to; at += step) moments.push(at);
  return { step, moments };
}

/** The shortest window that one can zoom to, in nanoseconds. */
const SHORTEST = 1000;

/**
 * Zooms a window around a time, limited to the run.
 * @param {Window} window
 * @param {number} factor
 * @param {number} around the time that stays where it is
 * @param {number} end of the run
 * @returns {Window}
 */
export function zoomed([from, to], factor, around, end) {
  const width = Math.min(end * 1.02, Math.max(SHORTEST, (to - from) * factor));
  const share = (around - from) / (to - from || 1);
  return limited([around - width * share, around + width * (1 - share)], end);
}

/**
 * Moves a window into the run, with a small margin.
 * @param {Window} window
 * @param {number} end of the run
 * @returns {Window}
 */
export function limited([from, to], end) {
  const width = to - from;
  const margin = end * 0.01;
  const begin = Math.max(-margin, Math.min(from, end + margin - width));
  return [begin, begin + width];
}

/**
 * Returns the window that shows the whole run.
 * @param {number} end
 * @returns {Window}
 */
export function whole(end) {
  return [-end * 0.01, end * 1.01];
}

/**
 * Moves a window as little as possible so that it shows a time, with a part of the window before and behind it.
 * @param {Window} window
 * @param {number} time
 * @param {number} end of the run
 * @returns {Window}
 */
export function showing(window, time, end) {
  const [from, to] = window;
  const width = to - from;
  const margin = width * 0.08;
  const isIn = time >= (from <= 0 ? from : from + margin) && time <= (to >= end ? to : to - margin);
  const before = time < from + margin ? 0.25 : 0.75;
  return isIn ? window : limited([time - width * before, time + width * (1 - before)], end);
}

/**
 * Returns a window between two, for animations. Its width changes evenly on a logarithmic scale.
 * @param {Window} a
 * @param {Window} b
 * @param {number} share from 0 to 1
 * @returns {Window}
 */
export function between(a, b, share) {
  const [wide, wider] = [a[1] - a[0], b[1] - b[0]];
  const width = wide * (wider / wide) ** share;
  const moved = Math.abs(wider - wide) < wide * 1e-6 ? share : (width - wide) / (wider - wide);
  const centre = (a[0] + a[1]) / 2 + ((b[0] + b[1]) / 2 - (a[0] + a[1]) / 2) * moved;
  return [centre - width / 2, centre + width / 2];
}
