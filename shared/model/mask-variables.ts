/** Takes the values of a task's variables, and the passwords in its commands, out of what the task has written. */
import type { ContainerSpec } from "../docker-api/container-spec.js";
import { passwordsInCommand } from "./command-passwords.js";
import { unescapeBraces } from "./escaped-braces.js";

/** Shorter values are not masked, because they would match ordinary words and numbers. */
const LENGTH_MIN = 8;
const SECRET_LENGTH_MIN = 4;
const SECRET_NAME = /PASS|PWD|SECRET|TOKEN|KEY/i;
const PASSWORD_IN_URL = /(?<=:\/\/[^\s:/@]{0,255}:)[^\s/]+(?=@)/g;
/** A longer line is masked in pieces, because the size of a regular expression is limited. */
const LINE = /[^\r\n]{1,4096}/g;
const HIDDEN = "(hidden)";

/**
 * The variables of a task, and each password in its commands as a variable without a name.
 * @param commands further commands that run in the task
 */
export function variablesToMask(
  spec: ContainerSpec | undefined,
  ...commands: (readonly string[])[]
): string[] {
  const { Args = [], Command = [], Env = [], Healthcheck } = spec ?? {};
  const all = [[...Command, ...Args], Healthcheck?.Test ?? [], ...commands];
  const inUrls = all.flat().join(" ").match(PASSWORD_IN_URL) ?? [];
  const passwords = [...all.flatMap(passwordsInCommand), ...inUrls];
  // The last entry of a value takes precedence, and a name says more than `(hidden)`.
  return [...passwords.map((password) => `=${password}`), ...Env.map(unescapeBraces)];
}

/**
 * Replaces each value by `${NAME}`, and hides the values without a name and the other passwords of URLs.
 * @param variables each as `NAME=value`
 */
export function maskVariables(text: string, variables: readonly string[]): string {
  return withNames(text, variables).replaceAll(PASSWORD_IN_URL, (password) =>
    /^\$\{\w+\}$/.test(password) ? password : HIDDEN,
  );
}

function withNames(text: string, variables: readonly string[]): string {
  const masks = new Map<string, string>();
  for (const variable of variables) {
    const [, name = "", value = ""] = /^([^=]*)=(.*)$/s.exec(variable) ?? [];
    // A pattern of all values could exceed the size limit of regular expressions.
    const printed = partsToMask(name, value).filter((part) => text.includes(part));
    for (const part of printed) masks.set(part, name === "" ? HIDDEN : `\${${name}}`);
  }
  if (masks.size === 0) return text;
  const longestFirst = [...masks.keys()].sort((a, b) => b.length - a.length);
  return text.replaceAll(
    new RegExp(longestFirst.map(patternOf).join("|"), "g"),
    (part) => masks.get(part) ?? HIDDEN,
  );
}

/** A value such as `postgres` must not spoil the longer word `postgresql`. */
function patternOf(part: string): string {
  if (/^[a-z]+$/.test(part)) return `${part}(?![a-z])`;
  return part.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");
}

/** A log may have only some lines of a key, or only the password of a URL. */
function partsToMask(name: string, value: string): string[] {
  const lengthMin = name === "" || SECRET_NAME.test(name) ? SECRET_LENGTH_MIN : LENGTH_MIN;
  const lines = (value.match(LINE) ?? []).filter((line) => line.length >= lengthMin);
  // The engine and many programs escape the text that they quote.
  const escaped = lines.map((line) => line.replaceAll(/["\\]/g, "\\$&"));
  const passwords = value.match(PASSWORD_IN_URL) ?? [];
  return [
    ...lines,
    ...escaped,
    ...passwords.filter((password) => password.length >= SECRET_LENGTH_MIN),
  ];
}
