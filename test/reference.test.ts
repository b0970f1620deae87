/**
 * Writes the pages in `docs/reference/` from what the programs use, and fails if one differs. After a
 * change: `npm test -- test/reference --update`
 */
import { expect, test } from "vitest";

import type { Command, Subcommand } from "../cli/command.js";
import { COMMAND_TREE } from "../cli/command-tree.js";
import { SPEC_FLAGS, withSettings } from "../cli/commands/swarm/spec-flags.js";
import type { Flag } from "../cli/flags/flag.js";
import { commandHelp } from "../cli/help.js";
import type { Shape } from "../cli/stack/core/shape.js";
import { composeFile } from "../cli/stack/schema/compose-file.js";
import { checkSettings } from "../manager/api/swarm/core/check-settings.js";
import { flagParser } from "../node/config/flags.js";
import { emptyScrape } from "./setup/empty-scrape.js";

test.each([
  ["commands", commandsPage],
  ["skepd", skepdPage],
  ["settings", settingsPage],
  ["compose", composePage],
  ["metrics", metricsPage],
])("docs/reference/%s.md is up to date", async (name, page) => {
  const note = "<!-- Written by test/reference.test.ts. Do not edit. -->";
  const text = `${[note, ...(await page())].join("\n\n")}\n`;
  await expect(text).toMatchFileSnapshot(`../docs/reference/${name}.md`);
});

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll("|", String.raw`\|`)).join(" | ")} |`;
  return [header, header.map(() => "---"), ...rows].map(line).join("\n");
}

const code = (text: string): string => (text === "" ? "" : `\`${text}\``);

async function commandsPage(): Promise<string[]> {
  const commands: [path: string, command: Command][] = [];
  const add = async (parent: string, entry: Subcommand): Promise<void> => {
    const path = `${parent} ${entry.name}`;
    if (entry.kind === "command") commands.push([path, entry]);
    else for (const verb of await entry.load()) await add(path, verb);
  };
  for (const entry of COMMAND_TREE)
    await add("skep", entry.kind === "command" ? await entry.load() : entry);
  commands.sort(([a], [b]) => (a < b ? -1 : 1));
  const link = (path: string) => `[${code(path)}](#${path.replaceAll(" ", "-")})`;
  return [
    "# Commands",
    "This page has what `--help` prints for each command of `skep`.",
    table(
      ["command", "purpose"],
      commands.map(([path, { summary }]) => [link(path), summary]),
    ),
    ...commands.map(
      ([path, command]) => `## ${path}\n\n\`\`\`\n${commandHelp(path, command, 80)}\`\`\``,
    ),
  ];
}

function skepdPage(): string[] {
  const rows = flagParser().options.map(({ argChoices, defaultValue, description, flags }) => {
    const value = defaultValue as
      | string
      | number
      | string[]
      | { host: string; port: number }
      | undefined;
    const shown =
      typeof value === "object" && "port" in value
        ? `${value.host}:${value.port}`
        : String(value ?? "");
    return [
      code(flags),
      flags.startsWith("--hostname") ? "the host's own" : code(shown),
      [description, argChoices?.map(code).join(", ")].filter(Boolean).join(": "),
    ];
  });
  return [
    "# Flags of `skepd`",
    "The long name of a flag is also its key in the [configuration file](../operations.md#configuration-file).",
    table(["flag", "default", "meaning"], rows),
  ];
}

function settingsPage(): string[] {
  const rows = Object.entries<Flag<unknown>>(SPEC_FLAGS).map(([name, { summary }]) => {
    const [, meaning = "", initial = ""] =
      /^(.*?)(?: \(ns\|[^)]*\))?(?: \(default "?([^")]*)"?\))?$/.exec(summary) ?? [];
    return [code(`--${name}`), code(initial), rangeOf(name), meaning];
  });
  return [
    "# Settings of a cluster",
    "`skep swarm init` and `skep swarm update` take these flags, and `skep swarm inspect` shows their values. A change applies at once, without a restart.",
    table(["flag", "default", "allowed", "meaning"], rows.toSorted()),
  ];
}

/** The managers name the range when they refuse a value. */
function rangeOf(flag: string): string {
  try {
    checkSettings(withSettings({}, { [flag]: 2 ** 62 }));
    return "";
  } catch (error) {
    return /between (\S+) and (\S+)/
      .exec((error as Error).message)!
      .slice(1)
      .join(" to ");
  }
}

function composePage(): string[] {
  const rowsOf = ({ keys = {} }: Shape<unknown>, prefix: string): string[][] =>
    Object.entries(keys).flatMap(([key, shape]) =>
      shape.ignored === undefined || shape.ignoredIn === "stack"
        ? [
            [
              code(prefix + key),
              shape.expected,
              shape.ignoredIn ? "only `skep deploy` applies it" : "",
            ],
            ...rowsOf(shape, `${prefix}${key}.`),
          ]
        : [[code(prefix + key), "", shape.ignored]],
    );
  const header = ["key", "value", "ignored, because"];
  const sections = Object.entries(composeFile.keys ?? {}).filter(([, { keys }]) => keys);
  const top = rowsOf(composeFile, "").filter(([key]) => !key!.includes("."));
  return [
    "# Keys of a Compose file",
    "[`skep deploy` and `skep stack`](../stacks.md) read these keys, and skip other keys that begin with `x-`. They warn of a key that is ignored, and refuse any other.",
    table(header, top),
    ...sections.map(([key, shape]) => `## ${key}\n\n${table(header, rowsOf(shape, ""))}`),
  ];
}

async function metricsPage(): Promise<string[]> {
  const found = (await emptyScrape()).matchAll(/^# HELP (skep_\w+) (.*)\n# TYPE \w+ (\w+)$/gm);
  const rows = [...found].map(([, name, help, type]) => [code(name!), type!, help!]);
  return [
    "# Metrics",
    "`skepd` [serves](../operations.md#monitoring) these, and the usual metrics of a Node.js process.",
    table(["metric", "type", "meaning"], rows.toSorted()),
  ];
}
