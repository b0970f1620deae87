// Compares the flags of all common commands with docker 28.2; deviations are listed with a reason.
// fixtures/docker-28.2-flags.txt was generated from `docker … --help`.
import { readFileSync } from "node:fs";

import { describe, expect, test } from "vitest";

import { SETTINGS as OWN_SETTINGS } from "../shared/settings/core/settings.js";
import type { Command } from "./command.js";
import { COMMAND_TREE, findSubcommand } from "./command-tree.js";
import { CLI_FEATURES } from "./features/features.js";

interface DockerFlag {
  readonly name: string;
  readonly short: string | undefined;
  readonly takesValue: boolean;
}

const ENGINE_ONLY = "a function of the host's engine: use docker";

/** Whole commands, or `command --flag`. */
const ABSENT: Readonly<Record<string, string>> = {
  "network connect": ENGINE_ONLY,
  "network disconnect": ENGINE_ONLY,
  "network prune": ENGINE_ONLY,
};

/** Commands that docker does not have, apart from those of `features/`. */
const ADDED = [
  "add",
  "audit",
  ...["archive", "cancel", "ls", "replace", "restore", "rotate-key", "run", "setup", "verify"].map(
    (verb) => `backup ${verb}`,
  ),
  "client-cert create",
  "client-cert ls",
  "client-cert revoke",
  ...["add", "check", "package", "reboot", "remove", "up", "upgrade"].map(
    (verb) => `cluster ${verb}`,
  ),
  ...["ls", "rm", "use"].map((verb) => `context ${verb}`),
  ...["ls", "push", "rm"].map((verb) => `image ${verb}`),
  "system dial-stdio",
  "network trace",
  "network update",
  "swarm inspect",
  "swarm raft",
  "swarm upgrade",
  "swarm backup",
  "swarm restore",
  "completion",
  "cp",
  "dashboard",
  "docs",
  "drill",
  "deploy",
  "exec",
  "logs",
  "ps",
  "restart",
  "run",
  "scale",
  "port-forward",
  "export",
  "history",
  "import",
  "node drain",
  "operation attach",
  "operation cancel",
  "operation ls",
  ...["inspect", "ls", "silence", "unsilence"].map((verb) => `problem ${verb}`),
  "status",
  "stack logs",
  "secret rotate",
  "config rotate",
  "registry login",
  "registry logout",
  "registry ls",
  "rollback",
  "service abort",
  "service promote",
  ...["route ca", "route ls", "route maintenance", "route retry"],
  ...["router inspect", "router ls", "router update"],
  "service history",
  "service rebalance",
  "service relocate",
  "service run",
  "service stats",
  "top",
  "service plan",
  "service explain",
  "task explain",
  "volume assign",
  "volume backup",
  "volume cancel",
  "volume convert",
  "volume inspect",
  "volume ls",
  "volume move",
  "volume restore",
  "volume revert",
  "volume rm",
  ...["create", "ls", "rm", "test"].map((verb) => `webhook ${verb}`),
];

const SETTINGS = [
  ...["avoid-failures", "avoid-within", "back-off-first", "back-off-free", "back-off-limit"],
  ...["election-tick", "engine-limit", "heartbeat-tick", "log-entries-for-slow-followers"],
  ...["orphan-after", "session-limit", "silence-limit", "stop-patience"],
];

/** The flags of the table of settings, of which `--mount` is Docker's. Those of lists have two forms in an update. */
const OWN_FLAGS = OWN_SETTINGS.filter(
  ({ flag, heading }) => heading.place !== "cluster" && flag !== "mount",
).flatMap(({ flag }) => flag ?? []);

const ADDED_FLAGS = [
  ...[...OWN_FLAGS, "schedule-time-zone"].flatMap((name) => [
    `service create --${name}`,
    ...["", "-add", "-rm"].map((end) => `service update --${name}${end}`),
  ]),
  ...SETTINGS.flatMap((name) => [`swarm init --${name}`, `swarm update --${name}`]),
  "swarm init --placement-strategy",
  "swarm init --rebalance",
  "swarm init --rebalance-cool-down",
  "swarm init --rebalance-parallelism",
  "swarm init --trusted-range",
  "swarm init --untrusted-range",
  "swarm update --trusted-range-add",
  "swarm update --trusted-range-rm",
  "swarm update --untrusted-range-add",
  "swarm update --untrusted-range-rm",
  "swarm update --placement-strategy",
  "swarm update --rebalance",
  "swarm update --rebalance-cool-down",
  "swarm update --rebalance-parallelism",
  ...["create", "update"].flatMap((verb) => [`service ${verb} --plan`, `service ${verb} --format`]),
  "service rollback --allow-outdated-volumes",
  "service rollback --to",
  "service logs --grep",
  "service logs --until",
  "node rm --yes",
  "swarm leave --yes",
  ...["node rm", "service rollback", "service scale", "service update"].map(
    (command) => `${command} --ignore-min-available`,
  ),
  ...["env-file", "profile", "project-directory"].flatMap((name) => [
    `stack config --${name}`,
    `stack deploy --${name}`,
  ]),
  "stack deploy --plan",
  "stack deploy --rollback",
  "stack deploy --show-values",
  "stack deploy --timeout",
  "stack deploy --watch",
];

const docker = dockerFlags();

describe("every docker command has the same flags", () => {
  test.each([...docker.keys()].filter((path) => ABSENT[path] === undefined))("%s", async (path) => {
    const command = await findCommand(path);
    const ours = Object.entries(command?.flags ?? {}).map(([name, flag]) => ({
      name,
      short: flag.short,
      takesValue: flag.valueType !== undefined,
    }));
    const theirs = (docker.get(path) ?? []).filter(
      ({ name }) => ABSENT[`${path} --${name}`] === undefined,
    );
    const common = ours.filter(({ name }) => !ADDED_FLAGS.includes(`${path} --${name}`));
    expect(byName(common)).toEqual(byName(theirs));
  });
});

test("every entry of ABSENT exists in docker and not in skep", async () => {
  for (const absent of Object.keys(ABSENT)) {
    const [path = "", flag] = absent.split(" --");
    const theirs = docker.get(path);
    expect(theirs, absent).toBeDefined();
    const command = await findCommand(path);
    if (flag === undefined) expect(command, absent).toBeUndefined();
    else expect(Object.keys(command?.flags ?? {}), absent).not.toContain(flag);
  }
});

test("every additional command is listed in ADDED", async () => {
  const paths: string[] = [];
  for (const entry of COMMAND_TREE) {
    if (entry.kind === "command") paths.push(entry.name);
    else paths.push(...(await entry.load()).map(({ name }) => `${entry.name} ${name}`));
  }
  const added = [...ADDED, ...(await commandsOfFeatures())];
  expect(paths.filter((path) => !docker.has(path)).toSorted()).toEqual(added.toSorted());
});

async function commandsOfFeatures(): Promise<string[]> {
  const paths: string[] = [];
  for (const { groups = [] } of CLI_FEATURES) {
    for (const group of groups)
      paths.push(...(await group.load()).map(({ name }) => `${group.name} ${name}`));
  }
  return paths;
}

async function findCommand(path: string): Promise<Command | undefined> {
  const [first, verb] = path.split(" ");
  const entry = COMMAND_TREE.find(({ name }) => name === first);
  if (entry?.kind === "command") return entry.load();
  const found = entry === undefined ? undefined : findSubcommand(await entry.load(), verb ?? "");
  return found?.kind === "command" ? found : undefined;
}

/** Parses the fixture: the path of a command, followed by its flags as `  --name -n type`. */
function dockerFlags(): Map<string, DockerFlag[]> {
  const commands = new Map<string, DockerFlag[]>();
  let flags: DockerFlag[] = [];
  const text = readFileSync(new URL("fixtures/docker-28.2-flags.txt", import.meta.url), "utf8");
  for (const line of text.trimEnd().split("\n")) {
    const [, name, short, type] = /^ {2}--([\w-]+)(?: -(\w))?(?: (\S+))?$/.exec(line) ?? [];
    if (name === undefined) {
      flags = [];
      commands.set(line, flags);
    } else {
      flags.push({ name, short, takesValue: type !== undefined });
    }
  }
  return commands;
}

function byName(flags: readonly DockerFlag[]): DockerFlag[] {
  return flags.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
