// What a later deployment changes, and what its plan says about that, in a simulated swarm.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import { runAdvice } from "../../test/setup/advice.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep, type SkepRun } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

let swarm: SimulatedSwarm;
let folder: ProjectFolder;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  folder = new ProjectFolder({ site: "1" });
});
afterEach(async () => {
  folder[Symbol.dispose]();
  await swarm[Symbol.asyncDispose]();
});

const VOLUME = "volumes: [data:/data]";

/** Deploys the service `web` with these keys, and lets the cluster settle. */
async function deploy(keys: string, line = "deploy -d", data = ""): Promise<SkepRun> {
  folder.write(
    "compose.yaml",
    `services: { web: { image: web:1, ${keys} } }\nvolumes: { data: { ${data} } }`,
  );
  const { api, clock } = swarm;
  const words = [...line.split(" "), "-c", folder.composeFile];
  const run = await runSkep(words, { socketPath: api.socketPath, clock, files: folder.files });
  await clock.advance(20_000);
  return run;
}

async function taskIds(): Promise<string[]> {
  return (await swarm.tasks("myshop_web")).map(({ ID }) => ID).sort();
}

describe("the same content keeps the tasks", () => {
  const SHIPPED = "volumes: [./site:/site:ro]";
  const CANARY = `${SHIPPED}, deploy: { replicas: 2, update_config: { canary: 1 } }`;

  test.each([
    ["abort", CANARY],
    ["rollback", SHIPPED],
  ])("after `service %s`", async (verb, keys) => {
    await deploy(keys);
    folder.write("site", "2");
    await deploy(keys);
    expect(await swarm.skep(`service ${verb} myshop_web`)).toMatchObject({ status: 0 });
    const before = await taskIds();
    folder.write("site", "1");
    const { status, stdout } = await deploy(keys, "deploy");
    expect([status, await taskIds()]).toEqual([0, before]);
    expect(stdout).not.toContain("update service");
    expect((await deploy(keys)).stdout).toContain("nothing has changed");
  });

  test("and ends the hold of canaries", async () => {
    await deploy(CANARY);
    const before = await taskIds();
    for (const content of ["2", "1"]) {
      folder.write("site", content);
      await deploy(CANARY);
    }
    expect(await taskIds()).toEqual(before);
  });

  test("but not a version that another service uses by its number", async () => {
    await deploy(SHIPPED);
    const name = `${swarm.api.store.committed.configs()[0]?.spec.Name ?? ""}.v1`;
    folder.write("site", "2");
    await deploy(SHIPPED);
    await swarm.skep(`service create -d --name other --config ${name} web`);
    folder.write("site", "1");
    await deploy(SHIPPED);
    expect(await swarm.skep("service scale -d other=2")).toMatchObject({ status: 0 });
  });

  test("in another order", async () => {
    await deploy("extra_hosts: { b: 10.0.0.1, a: 10.0.0.2 }");
    const { stdout } = await deploy("extra_hosts: { a: 10.0.0.2, b: 10.0.0.1 }");
    expect(stdout).toContain("nothing has changed");
  });
});

describe("the plan", () => {
  test.each([
    ["", "update_config.order: start-first avoids that"],
    [VOLUME, "the service writes to myshop_data"],
    ["ports: [{ target: 80, published: 81, mode: host }]", "the same port"],
    ["deploy: { replicas: 2, update_config: { parallelism: 0 } }", "all of its 2 tasks"],
  ])("names the interruption of a service with %j", async (keys, why) => {
    await deploy(keys);
    for (const line of ["deploy --plan", "deploy -d"])
      expect((await deploy(`environment: [A=1], ${keys}`, line)).stdout).toMatch(
        new RegExp(
          `myshop_web will be interrupted: .*${why}.*\n +Cause: a change of its environment\n`,
        ),
      );
  });

  test.each(["replicas: 2", "mode: global", "update_config: { order: start-first }"])(
    "names none with %s",
    async (keys) => {
      await deploy(`deploy: { ${keys} }`);
      const { stdout } = await deploy(`environment: [A=1], deploy: { ${keys} }`);
      expect(stdout).toContain("update service myshop_web");
      expect(stdout).not.toContain("interrupted");
    },
  );

  test("names the lack of room for the second task of a routed service", async () => {
    const placement = "{ constraints: [node.hostname==n1], max_replicas_per_node: 1 }";
    const keys = `ports: [{ target: 1, published: 81, mode: host }], deploy: { placement: ${placement} }`;
    await deploy(`x-route: a.test:80, ${keys}`);
    expect((await deploy(`x-route: a.test:90, ${keys}`, "deploy --plan")).stdout).toContain(
      "no node has room for both\n  Cause: a change of its x-route\n",
    );
  });

  test("names a remedy for a tag that has moved, which restarts nothing itself", async () => {
    let digit = "a";
    await using engine = await FakeDaemon.start({
      "GET /distribution/web:1/json": () => ({
        Descriptor: { digest: `sha256:${digit.repeat(64)}` },
      }),
      "GET /networks": () => [],
      "GET /_ping": () => "OK",
    });
    swarm.api.engineSocket = engine.socketPath;
    await deploy(VOLUME);
    digit = "b";
    expect((await deploy(VOLUME, "deploy --plan")).stdout).toMatch(
      /Cause: the registry has a new image for web:1\n.*This lasts until .*\n.*pull_policy: missing/,
    );
    expect((await deploy(`${VOLUME}, pull_policy: missing`)).stdout).toContain(
      "nothing has changed",
    );
    expect((await deploy(VOLUME)).stdout).toContain("myshop_web will be interrupted");
  });
});

describe("a change of mode", () => {
  test("to global and back keeps the volume and its policy", async () => {
    const policy = "x-backup: { keep: 3 }";
    await deploy(
      `${VOLUME}, deploy: { placement: { constraints: [node.hostname==n2] } }`,
      "deploy",
      policy,
    );
    const there = await deploy(`${VOLUME}, deploy: { mode: global }`, "deploy", policy);
    expect(there).toMatchObject({ status: 0 });
    expect(there.stdout).toContain(
      "recreate service myshop_web\n    ~ deploy.mode: replicated → global\n",
    );
    expect(there.stderr).not.toContain("loses");
    expect(await deploy(VOLUME, "deploy", policy)).toMatchObject({ status: 0 });
    expect(await swarm.tasks("myshop_web")).toMatchObject([{ NodeID: swarm.nodeId("n2") }]);
    const { Labels } = (await swarm.service("myshop_web")).Spec;
    expect(Labels).toMatchObject({ "skep.backup.myshop_data.keep": "3" });
  });

  test("creates nothing while an old task may run", async () => {
    await deploy("deploy: { mode: global }");
    swarm.hosts.disconnect(swarm.nodeId("n2"));
    const { status, stderr } = await deploy("");
    expect([status, stderr]).toEqual([1, expect.stringContaining("myshop_web do not stop")]);
    expect(swarm.api.store.committed.services()).toEqual([]);
  });

  test("removes nothing if the new service would be refused", async () => {
    await deploy("");
    const before = await taskIds();
    const { status } = await deploy("deploy: { mode: global, placement: { constraints: [x] } }");
    expect([status, await taskIds()]).toEqual([1, before]);
  });
});

describe("losses", () => {
  const KEYS = `x-route: a.test:80, container_name: www, shm_size: 1m, tmpfs: /run, mem_limit: 9m,
    environment: [KEY=hidden], volumes: [./site:/site:ro]`;
  const lossesIn = (text: string): string[] => text.match(/(?<=myshop_web loses its ).*/g) ?? [];

  test("are named by `stack deploy`, and not by `deploy`", async () => {
    await deploy(KEYS);
    expect(lossesIn((await deploy("", "deploy --plan")).stderr)).toEqual([]);
    for (const flag of ["--plan", "-d"])
      expect(lossesIn((await deploy(KEYS, `stack deploy ${flag} myshop`)).stderr)).toEqual([
        "shipped files: /site",
        "settings: shm_size",
        "mounts: tmpfs at /run",
        "aliases: www",
        "update order: start-first",
      ]);
  });

  test.each([
    ["deploy", ["variables: A"]],
    ["stack deploy", []],
  ])("of what Docker knows, after `%s`: %j", async (first, losses) => {
    await deploy("environment: [A=1]", `${first} -d myshop`);
    expect(lossesIn((await deploy("", "stack deploy -d myshop")).stderr)).toEqual(losses);
  });

  test("are warnings of an update that replaces the spec, and not of one that edits it", async () => {
    await deploy(`${KEYS}, hostname: h`);
    const edited = await swarm.skep("service update -d --hostname= myshop_web");
    expect(edited).toMatchObject({ status: 0, stderr: "" });
    const { ID, Version } = await swarm.service("myshop_web");
    const TaskTemplate = { ContainerSpec: { Image: "web:1", Env: ["KEY="] } };
    const path = `/services/${ID}/update?version=${Version.Index}`;
    const { text } = await swarm.api.callAs("admin", {
      path,
      body: { Name: "myshop_web", TaskTemplate },
    });
    for (const part of ["routes: a.test", "variables: KEY", "fields: Resources.Limits.MemoryBytes"])
      expect(text).toContain(`myshop_web loses its ${part}"`);
    expect(text).not.toContain("hidden");
    expect(text).toContain("skips x-route");
  });
});

describe("the name of a service in place of the stack's", () => {
  test.each([
    ["deploy", "web"],
    ["deploy", "myshop_web"],
    ["deploy live", "web"],
  ])("after `%s`, %s creates a second stack only with -p", async (first, name) => {
    await deploy("", `${first} -d`);
    const { status, stderr } = await deploy("", `deploy -d ${name}`);
    expect([status, stderr]).toEqual([1, expect.stringContaining(`run: skep ${first}\n`)]);
    expect(swarm.api.store.committed.services()).toHaveLength(1);
    const second = await runAdvice(stderr, "deploy -p", (line) => deploy("", line));
    expect(second.stdout).toContain(`create service ${name}_web`);
    expect(await deploy("", `deploy -d ${name}`)).toMatchObject({ status: 0, stderr: "" });
  });

  test("gets a warning for the first stack of a project", async () => {
    const { status, stderr } = await deploy("", "deploy -d web");
    expect([status, stderr]).toEqual([0, expect.stringContaining("web is a service")]);
  });
});
