/**
 * Writes the pages in `docs/reference/` from what the programs use, and the command line's list of
 * repeatable writes. It fails if one differs. After a change: `npm test -- test/reference --update`
 */
import { expect, test } from "vitest";

import { SPEC_FLAGS, withSettings } from "../cli/commands/swarm/spec-flags.js";
import type { Flag } from "../cli/flags/flag.js";
import { commandHelp } from "../cli/help/pages.js";
import type { Shape } from "../cli/stacks/core/shape.js";
import { composeFile } from "../cli/stacks/schema/compose-file.js";
import { apiRoutes } from "../manager/api/api-routes.js";
import type { Route } from "../manager/api/route.js";
import { checkSettings } from "../manager/api/swarm/core/check-settings.js";
import { flagParser } from "../node/config/flags.js";
import { FEATURES } from "../node/features.js";
import {
  COMPOSE_SECTIONS,
  type Group,
  type Setting,
  taughtLabel,
} from "../shared/model/settings/setting.js";
import { splitRoute } from "../shared/route-request.js";
import { GROUPS } from "../shared/settings/core/settings.js";
import { allCommands } from "./setup/command-lines.js";
import { emptyScrape } from "./setup/empty-scrape.js";
import { filesOfRouteTypes } from "./setup/route-types.js";

test.each([
  ["commands", commandsPage],
  ["skepd", skepdPage],
  ["settings", settingsPage],
  ["labels", labelsPage],
  ["compose", composePage],
  ["metrics", metricsPage],
  ["api-routes", routesPage],
])("docs/reference/%s.md is up to date", async (name, page) => {
  const note = "<!-- Written by test/reference.test.ts. Do not edit. -->";
  const text = `${[note, ...(await page())].join("\n\n")}\n`;
  await expect(text).toMatchFileSnapshot(`../docs/reference/${name}.md`);
});

// The command line cannot import the declarations, which are part of the manager.
// The names are plain strings, so that a removed route does not fail the build that this test needs.
test("cli/daemon/repeatable-writes.ts is up to date", async () => {
  const lines = [
    "/** The routes that declare `isRepeatable`. Written by test/reference.test.ts. Do not edit. */",
    "",
    "export const REPEATABLE_WRITES: ReadonlySet<string> = new Set([",
    ...routesByPath()
      .filter(({ isRepeatable }) => isRepeatable)
      .map(({ name }) => `  "${name}",`),
    "]);",
  ];
  await expect(`${lines.join("\n")}\n`).toMatchFileSnapshot("../cli/daemon/repeatable-writes.ts");
});

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll("|", String.raw`\|`)).join(" | ")} |`;
  return [header, header.map(() => "---"), ...rows].map(line).join("\n");
}

const code = (text: string): string => (text === "" ? "" : `\`${text}\``);

async function commandsPage(): Promise<string[]> {
  const commands = await allCommands();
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
    "The long name of a flag is also its key in the [configuration file](../reference/configuration-file.md).",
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

function labelsPage(): string[] {
  const rowOf = (setting: Setting): string[] => {
    const { flag, formerName, harmless, label, role, summary, syntax } = setting;
    return [
      code(taughtLabel(setting)) + (formerName ? `, stored as ${code(label)}` : ""),
      code(flag === undefined ? "" : `--${flag}${syntax.notation === "lines" ? "-add" : ""}`),
      code(setting.hasOwnNotation && setting.heading.compose ? "" : (setting.key ?? "")),
      syntax.expected,
      code(setting.default ?? ""),
      role + (harmless ? `, except ${harmless.map(code).join(", ")}` : ""),
      summary,
    ];
  };
  const header = ["label", "flag", "key", "value of the label", "default", "role", "meaning"];
  const sectionOf = ({ compose, page, place, settings, title, unknown }: Group): string[] => {
    const rows = settings.map(rowOf);
    const filled = (cells: string[]) => cells.filter((_, at) => rows.some((row) => row[at] !== ""));
    const sentences = [
      `These are labels of the ${place}, and [the manual](../${page}) explains them.`,
      compose &&
        `A Compose file has them in \`${COMPOSE_SECTIONS[compose.section]}.${compose.key}\`.`,
      unknown === "refused" && "Other labels with this prefix are refused.",
    ];
    return [
      `## ${title}`,
      sentences.filter(Boolean).join(" "),
      table(filled(header), rows.map(filled)),
    ];
  };
  return [
    "# Skep's own settings",
    "Settings that Docker Swarm lacks are labels, so every Docker client can set them and keeps them. The flags of `skep service` and `skep router update`, and the keys of Compose files, set these labels. `docker stack deploy` skips the keys: write the labels of a service under `deploy.labels`, and those of a container under `labels`.",
    "A label that is unknown, misspelt or on the wrong kind of object gets a warning with the right form. Every client gets the warnings about a service, its containers and its volumes, but `docker stack deploy` prints them only when it updates the service. `skep service explain` and the dashboard repeat them. `docker info` has those about the cluster and its nodes. For networks, secrets and configs, `skep` prints them.",
    "`timezone` may also be written `time-zone` or `time_zone`, in labels, flags and keys. To remove a label with Docker's command line, give the name under which it is stored.",
    ...GROUPS.flatMap(sectionOf),
  ];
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
    "[`skep deploy` and `skep stack`](../reference/deploy-details.md) read these keys, and skip other keys that begin with `x-`. They warn of a key that is ignored or that resembles [one of Skep's own](labels.md), and refuse any other.",
    table(header, top),
    ...sections.map(([key, shape]) => `## ${key}\n\n${table(header, rowsOf(shape, ""))}`),
  ];
}

async function metricsPage(): Promise<string[]> {
  const found = (await emptyScrape()).matchAll(/^# HELP (skep_\w+) (.*)\n# TYPE \w+ (\w+)$/gm);
  const rows = [...found].map(([, name, help, type]) => [code(name!), type!, help!]);
  return [
    "# Metrics",
    "`skepd` [serves](../guides/monitoring.md#collect-metrics-with-prometheus) these, and the usual metrics of a Node.js process.",
    table(["metric", "type", "meaning"], rows.toSorted()),
  ];
}

function routesByPath(): Route[] {
  const keyOf = ({ name }: Route): string => `${splitRoute(name).path} ${name}`;
  return apiRoutes(FEATURES).toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

function routesPage(): string[] {
  const prefix = "/skep/v1";
  const files = filesOfRouteTypes();
  const own = routesByPath().filter(({ name }) => name.includes(prefix));
  const others = routesByPath().filter(({ name }) => !name.includes(prefix));
  const ownTable = (routes: readonly Route[]): string => {
    const rows = routes.map(({ name, role, summary, upload }) => [
      `[${code(name.replace(prefix, ""))}](../../shared/${files.get(name)!})`,
      role,
      (summary ?? expect.fail(`${name} needs a summary`)) + (upload ? ` (${code(upload)})` : ""),
    ]);
    return table(["route", "role", "purpose"], rows);
  };
  return [
    "# Routes of the API",
    "Each route of [the API](cli-and-api.md#the-api) needs at least the [role](roles.md) in its row, and some requests need more. `HEAD` needs the same role as `GET`. A request that is not listed needs `admin`, except below `/v2/`, where `operator` is enough. `task-operator` means `operator` for the container of a task without [access to its host](roles.md#access-to-hosts), and `admin` for any other container.",
    "## Routes for scripts",
    `These paths begin with ${code(prefix)}, and each links to the types of its body and its response. For a stack, a volume or a webhook, \`:id\` is its name, and for a registry its server. For most other objects it is the id or the name.`,
    ownTable(own.filter(({ isInternal }) => !isInternal)),
    "## Routes for Skep's own clients",
    `These are steps of \`skep\` commands and of the dashboard. Their paths begin with ${code(prefix)}, too.`,
    ownTable(own.filter(({ isInternal }) => isInternal)),
    "## Other routes",
    "These are the routes of Docker's API, the registry, the dashboard and the monitoring.",
    table(
      ["route", "role"],
      others.map(({ name, role }) => [code(name), role]),
    ),
  ];
}
