/** The commands and flags of `skep` and `skepd`, read from their help. */
import { hostname } from "node:os";

import { runSkepd } from "../../e2e/skepd-process.js";
import { runSkep } from "../../setup/run-skep.js";

export interface Arguments {
  /** For messages only: the names of arguments may change. */
  readonly synopsis: string;
  readonly least: number;
  readonly most: number | "any";
}

const FLAG = /^ {2,}(?:-(\w), )?--([\w-]+)(?: ([^ ]+))?(?: {2,}(.*))?$/;

/**
 * The command and all below it, by path. It runs in this process, because there are about a hundred.
 * @param path such as `skep service`
 */
export async function commandsBelow(path: string): Promise<Record<string, object>> {
  const args = [...path.split(" ").slice(1), "--help"];
  const { stdout: help } = await runSkep(args, { socketPath: "/nonexistent" });
  const below = section(help, "Management Commands", "Commands").flatMap(
    (line) => /^ {2}([\w-]+) {2,}/.exec(line)?.[1] ?? [],
  );
  const usage = /^Usage: +(.*)/.exec(help)?.[1] ?? "";
  const aliases = section(help, "Aliases").flatMap((line) => line.trim().split(", "));
  const commands: Record<string, object> = {
    [path]: {
      ...(below.length === 0 && { arguments: argumentsOf(usage.slice(path.length).trim()) }),
      aliases: aliases.filter((alias) => alias !== path),
      flags: flagsOf(section(help, "Options", "Global Options")),
    },
  };
  for (const name of below) Object.assign(commands, await commandsBelow(`${path} ${name}`));
  return commands;
}

export async function daemonFlags(): Promise<object> {
  return flagsOf(section((await runSkepd(["--help"])).stdout, "Options"));
}

/** The lines under these headings. */
function section(help: string, ...headings: readonly string[]): string[] {
  let heading = "";
  return help.split("\n").filter((line) => {
    const next = /^([A-Z][\w ]*):$/.exec(line)?.[1];
    heading = next ?? heading;
    return next === undefined && line !== "" && headings.includes(heading);
  });
}

function argumentsOf(synopsis: string): Arguments {
  const words = synopsis.replace(/^\[OPTIONS\]/, "").match(/\S+/g) ?? [];
  const least = words.filter((word) => !word.startsWith("[")).length;
  return { synopsis, least, most: synopsis.includes("...") ? "any" : words.length };
}

function flagsOf(lines: readonly string[]): object {
  const flags: { name: string; short: string | undefined; takes: string; text: string }[] = [];
  for (const line of lines) {
    const [, short, name, takes = "nothing", text = ""] = FLAG.exec(line) ?? [];
    const last = flags.at(-1);
    if (name !== undefined) flags.push({ name, short: short && `-${short}`, takes, text });
    else if (last !== undefined) last.text += ` ${line.trim()}`;
  }
  return Object.fromEntries(
    flags.map(({ name, text, ...rest }) => [
      `--${name}`,
      { ...rest, default: defaultIn(text.trim()), words: choicesIn(text) },
    ]),
  );
}

/** Reads `(default 5s)`, and commander's `(choices: …, default: "auto")`. */
function defaultIn(text: string): string | undefined {
  const value = /(?:\(|, )default:? (.+)\)$/.exec(text)?.[1];
  if (value === undefined || value === "[]") return undefined;
  const plain = value.replace(/^\{"host":"(.+)","port":(\d+)\}$/, "$1:$2").replaceAll('"', "");
  return plain === hostname() ? "<this host>" : plain;
}

function choicesIn(text: string): string[] | undefined {
  const list = /\((?:choices: )?("[\w-]+"(?:, "[\w-]+"| or "[\w-]+")+)/.exec(text)?.[1];
  return list?.match(/(?<=")[\w-]+(?=")/g) ?? undefined;
}
