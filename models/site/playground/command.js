// Reads and edits the text of commands, with the quotes of a POSIX shell.

/**
 * A word without its quotes, and its place in the text.
 * @typedef {{text: string, start: number, end: number}} Word
 */

/**
 * A flag that sets or varies a key, and its place in the text.
 * @typedef {{key: string, value: string, start: number, end: number}} Setting
 */

const TOKENS = /(?<end>\n)|[^\S\n]+|\\\n|#.*|(?<word>(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+)|(?<stray>.)/g;
const QUOTED = /\\(.)|'([^']*)'|"((?:[^"\\]|\\.)*)"/g;

/** The starts of commands in the manual and the README. */
const PROGRAMS = [["$"], ["netsplit"], ["cargo", "run", "--release", "--"]];

const LACKING = ["guide", "lab"];

/** Each of these is a flag, and stands for a key. */
const SHORT_KEYS = new Map([
  ["loss", "network.loss_probability"],
  ["delay", "network.delay"],
  ["duration", "duration"],
]);

/**
 * Returns the arguments of each command. Throws an error for the visitor if a quote is not closed.
 * @param {string} text
 * @returns {Word[][]}
 */
function commandsOf(text) {
  /** @type {Word[][]} */
  const commands = [[]];
  for (const { groups, index } of text.matchAll(TOKENS)) {
    if (groups?.stray) throw new Error(`The command has a ${groups.stray} that nothing closes.`);
    if (groups?.end) commands.push([]);
    if (groups?.word) commands.at(-1)?.push({ text: unquoted(groups.word), start: index, end: index + groups.word.length });
  }
  return commands.filter((words) => words.length > 0).map(withoutProgram);
}

/**
 * Returns the arguments of the commands to run. Throws an error for the visitor if the playground cannot run them.
 * @param {string} text
 */
export function argumentsOf(text) {
  const commands = commandsOf(text).map((words) => words.map(({ text }) => text));
  if (commands.length === 0) throw new Error("Type a command, or choose an example.");

  const lacking = commands.find(([name]) => LACKING.includes(name));
  if (lacking) throw new Error(`Only the installed netsplit has the command ${lacking[0]}.`);
  return commands;
}

/** @param {string} word */
function unquoted(word) {
  return word.replace(QUOTED, (_, escaped, single, double) => escaped ?? single ?? double.replace(/\\(["\\$`])/g, "$1"));
}

/** @param {Word[]} words */
function withoutProgram(words) {
  for (const program of PROGRAMS) {
    if (program.every((text, place) => words[place]?.text === text)) words = words.slice(program.length);
  }
  return words;
}

/** @param {string} word */
export function quoted(word) {
  return /^[\w%+,./:=@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/**
 * Returns the arguments of the first command, which are none while a quote is open.
 * @param {string} text
 */
export function firstCommand(text) {
  try {
    return commandsOf(text)[0] ?? [];
  } catch {
    return [];
  }
}

/**
 * Returns the settings of the first command, with the keys as the list of parameters has them.
 * @param {string} text
 * @param {string[]} names those of the parameters
 * @returns {Setting[]}
 */
export function settingsOf(text, names) {
  const words = firstCommand(text);
  return words.flatMap((word, place) => {
    const [, flag, attached] = /^--([a-z]+)(?:=(.*))?$/s.exec(word.text) ?? [];
    const last = attached === undefined ? words[place + 1] : word;
    if (!flag || !last) return [];

    const value = attached ?? last.text;
    const range = { start: word.start, end: last.end };
    const keyOfFlag = SHORT_KEYS.get(flag);
    if (keyOfFlag) return [{ key: keyOfFlag, value, ...range }];

    const [, key, values] = /^([^=]+)=(.*)$/s.exec(value) ?? [];
    if (!key || !["set", "vary"].includes(flag)) return [];
    const listed = [key, key.replace(/^parameters\./, ""), SHORT_KEYS.get(key)].find((it) => it && names.includes(it));
    return [{ key: listed ?? key, value: values, ...range }];
  });
}

/**
 * Returns the text in which the first command sets or varies a key, or leaves it alone if `value` is empty.
 * @param {string} text
 * @param {string[]} names those of the parameters
 * @param {string} key
 * @param {string} value
 */
export function withSetting(text, names, key, value) {
  const words = firstCommand(text);
  const earlier = settingsOf(text, names).find((setting) => setting.key === key);
  const last = words.at(-1)?.end ?? text.length;
  const { start, end } = earlier ?? { start: last, end: last };

  // The flag keeps its place, because the first varied key is on the horizontal axis.
  const flag = value ? ` ${isList(value) ? "--vary" : "--set"} ${quoted(`${key}=${value}`)}` : "";
  const changed = text.slice(0, start).replace(/ +$/, "") + flag + text.slice(end);

  // A single run cannot compare values.
  return isList(value) && words[0]?.text === "run" ? withWord(changed, words[0], "plot") : changed;
}

/**
 * @param {string} text
 * @param {Word} word
 * @param {string} replacement
 */
export function withWord(text, { start, end }, replacement) {
  return text.slice(0, start) + quoted(replacement) + text.slice(end);
}

/**
 * Returns whether a value is a range of numbers, or has a comma outside of strings, lists and tables.
 * @param {string} value
 */
function isList(value) {
  let depth = 0;
  for (const letter of value.replace(/"[^"]*"/g, "")) {
    if ("[{".includes(letter)) depth += 1;
    if ("]}".includes(letter)) depth -= 1;
    if (letter === "," && depth === 0) return true;
  }
  return /^\d+\.\.\d+$/.test(value);
}
