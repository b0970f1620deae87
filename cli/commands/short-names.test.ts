// Every command of the tree takes the short names of the project in its directory.
import { afterAll, beforeAll, expect, test } from "vitest";

import type { SkepRun } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";
import type { Command, Subcommand } from "../command.js";
import { COMMAND_TREE, type TopLevelCommand } from "../command-tree.js";
import type { CompletionSource } from "../flags/completion-sources.js";

const FILE = `
name: shop
services:
  web: { image: web, secrets: [key], configs: [page], volumes: [data:/data] }
  worker: { image: web }
  mail: { image: web }
  migrate: { image: once, deploy: { mode: replicated-job, replicas: 2 } }
secrets: { key: { x-generate: true } }
configs: { page: { content: hello } }
volumes: { data: { x-backup: { schedule: "@yearly" } } }
`;
const IN_PROJECT = {
  env: { COMPOSE_FILE: "/app/compose.yaml" },
  files: { "/app/compose.yaml": FILE },
};

let swarm: SimulatedSwarm;
const skep = (line: string): Promise<SkepRun> => swarm.skep(line, IN_PROJECT);
const removeService = (name: string, answer = "y"): Promise<SkepRun> =>
  swarm.skep(`service rm ${name}`, {
    ...IN_PROJECT,
    answers: { [`Do you mean shop_${name} of this project? [y/N] (shown)`]: answer },
  });

beforeAll(async () => {
  swarm = await SimulatedSwarm.start();
  expect(await skep("deploy --resolve-image=never")).toMatchObject({ status: 0 });
});
afterAll(() => swarm[Symbol.asyncDispose]());

async function* commandsOf(
  entries: readonly (Subcommand | TopLevelCommand)[],
  prefix = "",
): AsyncGenerator<[path: string, command: Command]> {
  for (const entry of entries) {
    if (entry.kind === "group") yield* commandsOf(await entry.load(), `${prefix}${entry.name} `);
    else yield [prefix + entry.name, "load" in entry ? await entry.load() : entry];
  }
}

function kindsOf(source: CompletionSource | undefined): string[] {
  if (source?.kind === "positions") return source.sources.flatMap(kindsOf);
  if (source?.kind === "project") return ["service", "task"];
  if (source?.kind !== "names") return [];
  return [source.of === "backup" ? "volume" : source.of, ...(source.orTask ? ["task"] : [])];
}

test("every argument and flag that names an object of a project declares its kind", async () => {
  const kinds = /\b(?<!per-)(?:config|network|secret|service|task|volume)(?=$|[^\w-]|-add|-rm)/g;
  const undeclared: string[] = [];
  const check = (place: string, text: string, source: CompletionSource | undefined): void => {
    if (text.match(kinds)?.some((kind) => !kindsOf(source).includes(kind))) undeclared.push(place);
  };
  for await (const [path, { completion, flags, synopsis }] of commandsOf(COMMAND_TREE)) {
    check(path, synopsis.toLowerCase(), completion);
    for (const [name, flag] of Object.entries(flags))
      if (flag.valueType !== undefined) check(`${path} --${name}`, name, flag.completion);
  }
  // These name a new object, an object of another cluster, a key of the file, or a service of the stack in their first argument.
  expect(undeclared).toEqual([
    "add --service",
    "config create",
    "import --secret",
    "import --service",
    "network create",
    "secret create",
    "stack logs",
  ]);
});

test.each([
  ["service ps web", "shop_web"],
  ["service scale -d worker=2", "shop_worker"],
  ["task explain web.1", "shop_web.1"],
  ["secret inspect key", "shop_key"],
  ["config inspect page", "shop_page"],
  ["network inspect default", "shop_default"],
  ["volume inspect data", "shop_data"],
  ["backup ls data", "shop_data"],
  ["service update --plan --secret-add key shop_worker", "shop_key"],
  ["service update --plan --config-rm page shop_web", "shop_page"],
  ["service plan create --no-resolve-image --network default web", "shop_default"],
])("%s acts on %s, and says so", async (line, full) => {
  const { status, stderr } = await skep(line);
  expect(stderr).toContain(`Using ${full} of this project\n`);
  expect(status, stderr).toBe(0);
});

test("a name keeps the meaning that it has outside the project", async () => {
  await swarm.api.create("mail");
  expect(await skep("service rm mail")).toEqual({
    status: 0,
    stdout: "mail\n",
    stderr: "Using mail, which is not of this project: for shop_mail, write the full name\n",
  });
  expect(await swarm.skep("service rm mail")).toMatchObject({ status: 1 });
  expect(await removeService("mail")).toMatchObject({ status: 0, stdout: "shop_mail\n" });
  expect((await skep("service rm mail")).stderr).toContain("service mail not found");
  expect((await skep("volume restore data /none")).stderr).toContain("Using data, which is not");
});

test("a short name takes precedence over the beginning of another object's id", async () => {
  const name = (await swarm.api.create("other")).slice(0, 4);
  await swarm.api.create(`shop_${name}`);
  expect((await removeService(name)).stdout).toBe(`shop_${name}\n`);
});

test("task explain finds each task by the name that ps shows", async () => {
  const { stdout } = await skep("ps --no-trunc --format {{.Name}},{{.ID}} migrate web");
  const rows = stdout.trim().split("\n");
  expect(rows).toHaveLength(3);
  for (const [name, id] of rows.map((row) => row.split(",")))
    expect((await skep(`task explain --format {{.ID}} ${name}`)).stdout).toBe(`${id}\n`);
});

test.each([
  ["volume rm data", "shop_data"],
  ["volume revert data", "shop_data"],
  ["backup restore data", "shop_data"],
  ["service rm worker", "shop_worker"],
  ["secret rm key", "shop_key"],
  ["secret rotate key -", "shop_key"],
  ["config rm page", "shop_page"],
  ["network rm default", "shop_default"],
])("in a script, %s needs the full name", async (line, full) => {
  expect(await skep(line)).toEqual({
    status: 1,
    stdout: "",
    stderr: expect.stringContaining(`write the full name ${full}`),
  });
});

test("in a terminal, a command that destroys asks once, with the full name", async () => {
  const answers = { "This deletes shop_data with all its content. Continue? [y/N] (shown)": "n" };
  const terminal = { ...IN_PROJECT, answers };
  expect((await swarm.skep("volume rm data", terminal)).stderr).toContain("nothing was removed");
  expect((await swarm.skep("volume rm -y data", terminal)).stderr).toContain("write the full name");
  expect(await removeService("web", "n")).toMatchObject({ status: 1, stdout: "" });
});
