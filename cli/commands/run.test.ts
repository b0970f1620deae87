// One-off tasks in a simulated swarm. It has no containers to attach to, so `skep run` detaches.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import type { SkepRun } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

const FILE = `
services:
  web:
    image: web
    command: serve
    hostname: site
    ports: ["8080:80"]
    labels: { team: a, traefik.enable: "true" }
    environment: { A: '{{secret "shared"}}', B: "2" }
    healthcheck: { test: "true", interval: 1s }
    volumes: ["data:/data"]
    secrets: [shared]
  cli:
    image: cli
    pull_policy: missing
    profiles: [tools]
    depends_on: [web]
    networks: [default, tools]
    secrets: [shared, own]
networks: { tools: {} }
volumes: { data: { name: "data-{{.Service.ID}}" } }
secrets: { shared: { file: shared }, own: { file: own } }
`;

let swarm: SimulatedSwarm;
let folder: ProjectFolder;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  await swarm.report("n1", { ContainerOptions: {} });
  folder = new ProjectFolder({ "compose.yaml": FILE, shared: "1", own: "1" });
});
afterEach(async () => {
  folder[Symbol.dispose]();
  await swarm[Symbol.asyncDispose]();
});

const skep = (line: string): Promise<SkepRun> =>
  swarm.skep(line, { files: folder.files, env: { COMPOSE_FILE: folder.composeFile } });

async function deploy(flags = ""): Promise<void> {
  expect(await skep(`deploy -d --resolve-image=never ${flags}`)).toMatchObject({ status: 0 });
  await swarm.clock.advance(5_000);
}

test("it has the deployed settings with those of the flags, and nothing that brings traffic", async () => {
  await deploy();
  folder.write("compose.yaml", "services: { web: { image: '${TAG:?}' } }");
  const run = await skep("run -d --rm -e B={{x}} -u 7 -w /srv --entrypoint sh web");
  expect(run).toEqual({
    status: 0,
    stdout: expect.stringMatching(/^myshop_web-run-\w{6}\n$/),
    stderr: "",
  });
  const { Spec } = await swarm.service(run.stdout.trim());
  const { ContainerSpec: container = {}, Networks } = Spec.TaskTemplate ?? {};
  expect(container).toMatchObject({
    ...{ Command: ["sh"], User: "7", Dir: "/srv", Env: ['A={{secret "shared"}}', 'B={{"{{"}}x}}'] },
    ...{ Healthcheck: { Test: ["NONE"] }, Labels: { team: "a" } },
    Mounts: [{ Source: `data-${(await swarm.service("myshop_web")).ID}` }],
    Secrets: [{ SecretName: "myshop_shared" }],
  });
  expect(Networks).toEqual([{ Target: expect.any(String) }]);
  expect(JSON.stringify(Spec)).not.toMatch(/traefik|"site"|"serve"|"Ports"/);
});

test("a deployment leaves it alone, ps shows it, and it goes with its stack", async () => {
  await deploy();
  await skep("run -d --name myshop_once web serve");
  const before = await swarm.service("myshop_once");
  folder.write("shared", "2");
  await deploy("--prune");
  expect(await swarm.service("myshop_once")).toEqual(before);
  expect((await skep("ps web")).stdout).toMatch(/ once\..* Running /);
  expect((await skep("service update -d --force myshop_once")).stderr).toContain(
    "can only be removed",
  );
  expect(await skep("stack rm myshop")).toMatchObject({ status: 0 });
  await swarm.clock.advance(5_000);
  const view = swarm.api.store.committed;
  expect([
    view.services(),
    view.tasks(),
    view.records().filter(({ kind }) => kind === "one-off"),
  ]).toEqual([[], [], []]);
});

test("a service of an inactive profile gets its own objects, and changes no deployed one", async () => {
  expect(await skep("run -d cli")).toMatchObject({
    status: 125,
    stderr: expect.stringContaining("cli depends on web"),
  });
  await deploy();
  const before = await swarm.service("myshop_web");
  for (const name of ["own", "shared"]) folder.write(name, "2");
  const run = await skep("run -d --name once cli");
  expect(run).toMatchObject({ status: 0, stdout: "once\n" });
  expect(run.stderr).toMatch(
    /myshop_shared has changed.*\nCreating network myshop_tools\n\w+ secret myshop_own\n/,
  );
  expect(await swarm.service("myshop_web")).toEqual(before);
});

test("--quiet leaves out the progress, but no warning", async () => {
  await deploy();
  folder.write("shared", "2");
  expect((await skep("run -dq cli")).stderr).toMatch(
    /^COMPOSE_FILE .*\nmyshop_shared has changed.*\n$/,
  );
});

test.each([
  ["image: missing", "web", "missing"],
  [
    "image: web, deploy: { placement: { constraints: [node.hostname==x] } }",
    "web",
    "constraints not satisfied",
  ],
  ["image: web", "wbe", "no service wbe"],
  ["image: web", "-p 80:80 web", "skep port-forward"],
])("with %s, `run %s` fails with the reason and leaves nothing", async (keys, words, reason) => {
  folder.write("compose.yaml", `services: { web: { pull_policy: missing, ${keys} } }`);
  expect(await skep(`run ${words}`)).toEqual({
    status: 125,
    stdout: "",
    stderr: expect.stringContaining(reason),
  });
  expect(swarm.api.store.committed.services()).toEqual([]);
});

describe("the API", () => {
  const PATH = "/skep/v1/one-offs";
  const PLAIN = { ContainerSpec: { Image: "web" } };
  const ON_HOST = {
    ContainerSpec: { Image: "web", Mounts: [{ Type: "bind", Source: "/srv", Target: "/srv" }] },
  };
  const post = async (role: "operator" | "viewer", path: string, body = {}): Promise<number> =>
    (await swarm.api.callAs(role, { method: "POST", path, body })).status;

  test("gives operators no access to a host, and viewers no task", async () => {
    await swarm.api.create("agent", { TaskTemplate: ON_HOST });
    expect(await post("operator", PATH, { Service: "web", TaskTemplate: PLAIN })).toBe(201);
    expect(await post("viewer", PATH, { Service: "web", TaskTemplate: PLAIN })).toBe(403);
    expect(await post("operator", PATH, { Service: "web", TaskTemplate: ON_HOST })).toBe(403);
    expect(await post("operator", PATH, { Service: "agent", TaskTemplate: PLAIN })).toBe(403);
    const { ID } = (await swarm.api.post(PATH, { Service: "agent", TaskTemplate: ON_HOST }))
      .json as { ID: string };
    for (const verb of ["start", "renew"])
      expect(await post("operator", `${PATH}/${ID}/${verb}`)).toBe(403);
  });

  test("keeps the label to itself", async () => {
    const body = { Name: "a", Labels: { "skep.one-off": "db" }, TaskTemplate: PLAIN };
    expect(await post("operator", "/services/create", body)).toBe(400);
  });

  test("creates one task for a repeated request", async () => {
    const send = () =>
      swarm.api.post(PATH, { Service: "web", TaskTemplate: PLAIN }, { "x-skep-request-id": "1" });
    expect((await send()).json).toEqual((await send()).json);
  });
});
