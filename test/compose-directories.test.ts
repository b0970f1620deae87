// What `skep deploy` makes of the directories and files that tasks write to.
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, rmSync, utimesSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { containerOptions } from "../shared/model/container-options.js";
import { nodeHostname } from "../shared/model/node.js";
import { ReleasedProject } from "./setup/released-project.js";
import { SimulatedDisks } from "./setup/simulated-disks.js";

const BINARY = "SQLite\0";
const UNCHANGED = "Plan: nothing has changed";

let project: ReleasedProject;
let disks: SimulatedDisks;

beforeEach(async () => {
  disks = new SimulatedDisks();
  project = await ReleasedProject.start({ volumes: disks });
  disks.swarm = project.swarm;
  for (const host of ["manager1", "n1", "n2"])
    await project.swarm.report(host, { ContainerOptions: {} });
});
afterEach(() => project[Symbol.asyncDispose]());

/** @param services the mounts of each service */
function file(services: Record<string, string[]>, top = ""): string {
  const lines = Object.entries(services).map(
    ([name, mounts]) => `  ${name}: { image: ${name}, volumes: ${JSON.stringify(mounts)} }\n`,
  );
  return `services:\n${lines.join("")}${top}`;
}

/** @returns all output */
async function deploy(compose: string): Promise<string> {
  const { status, stderr, stdout } = await project.deploy(compose, "-d", {
    env: { PATH: process.env["PATH"]! },
  });
  expect(status, stderr).toBe(0);
  await project.swarm.clock.advance(20_000);
  return stdout + stderr;
}

async function refusal(compose: string): Promise<string> {
  const { status, stderr } = await project.deploy(compose, "-d");
  expect(status).toBe(1);
  return stderr;
}

async function containerOf(name: string) {
  return (await project.service(name)).Spec.TaskTemplate!.ContainerSpec!;
}

/** `SOURCE[/SUBPATH]:TARGET[:ro]`, without the stack's name. */
async function mounts(name = "web"): Promise<string[]> {
  return (await containerOf(name)).Mounts!.map(
    ({ ReadOnly, Source, Target, Type, VolumeOptions }) => {
      const source = [Source?.replace("myshop_", "") ?? Type, VolumeOptions?.Subpath];
      return `${source.filter(Boolean).join("/")}:${Target}${ReadOnly ? ":ro" : ""}`;
    },
  );
}

async function settings(name = "web") {
  return containerOptions(await containerOf(name)).settings;
}

async function hostOf(name = "web"): Promise<string> {
  const [task] = await project.swarm.tasks(`myshop_${name}`);
  return nodeHostname(project.state.nodes().find(({ id }) => id === task!.NodeID)!);
}

describe("a directory of the project", () => {
  test("that is missing becomes a volume, whose key takes a standby and can be written instead", async () => {
    const both = (source: string, top = "") =>
      file({ web: [`${source}:/d`], reader: [`${source}:/r:ro`] }, top);
    expect(await deploy(both("./db/data"))).toContain(
      "create volume myshop_db-data for ./db/data, with the key db-data\n",
    );
    expect([await mounts(), await mounts("reader")]).toEqual([["db-data:/d"], ["db-data:/r:ro"]]);
    await deploy(both("db-data", "volumes: { db-data: }"));
    expect(await mounts()).toEqual(["db-data:/d"]);
    // Release 0.5.0 has deployed the directory with these very specs.
    expect(await deploy(both("./db/data"))).toContain(UNCHANGED);
    await deploy(both("./db/data", "volumes: { db-data: { x-backup: { schedule: '@daily' } } }"));
    expect(await project.output("backup ls")).toContain("myshop_db-data");
  });

  test("with data seeds its volume once, where the task runs, and later data is not sent", async () => {
    project.folder.write("data/base/1", BINARY, 0o600);
    project.folder.write("data/postgresql.conf", "a = 1");
    const compose = file({ web: ["./data:/data"] });
    expect(await deploy(compose)).toContain("it gets the files once, as data");
    const { content, host } = disks.filled.get("myshop_data")!;
    expect(content).toContain("volume/base/1 600");
    expect([await hostOf(), await settings()]).toEqual([host, undefined]);
    disks.filled.clear();
    const tomorrow = new Date(Math.max(Date.now(), project.swarm.clock.wallMs()) + 86_400_000);
    utimesSync(join(project.folder.path, "data/base/1"), tomorrow, tomorrow);
    expect(await deploy(compose)).toMatch(
      /nothing has changed[^]*does not get the data that .*data has now/,
    );
    rmSync(join(project.folder.path, "data"), { recursive: true });
    expect(await deploy(compose)).toContain(UNCHANGED);
    expect(disks.filled.size).toBe(0);
  });

  test("is seeded beside the volumes of a deployed service, and for a job that starts later", async () => {
    await project.output("node update --availability pause manager1");
    await deploy(file({ web: ["./data:/data"] }));
    await project.output("node update --availability active manager1");
    project.folder.write("more/a", BINARY);
    project.folder.write("jobs/a", BINARY);
    const job = "  job: { image: job, x-schedule: '@daily', volumes: [./jobs:/j, ./data:/data] }";
    await deploy(file({ web: ["./data:/data", "./more:/more"] }, job));
    const hosts = [...disks.filled.values()].map(({ host }) => host);
    expect(hosts).toEqual([await hostOf(), await hostOf()]);
    project.folder.write("alone/a", BINARY);
    await deploy(file({ web: ["./data:/data"] }, job.replace(/\[.*]/, "[./alone:/a]")));
    expect(disks.filled.has("myshop_alone")).toBe(true);
  });

  test("is seeded by `skep run` on a node that suits all of its services", async () => {
    project.folder.write("data/a", BINARY);
    const db =
      "  db: { image: db, volumes: [./data:/d], deploy: { placement: { constraints: [node.hostname==n2] } } }";
    project.folder.write(
      "compose.yaml",
      file({ web: ["./data:/data"] }, db).replace("image: web", "image: web, pull_policy: missing"),
    );
    const { composeFile, files } = project.folder;
    const run = await project.swarm.skep("run -d web true", {
      files,
      env: { COMPOSE_FILE: composeFile },
    });
    expect(disks.filled.get("myshop_data")?.host, run.stderr).toBe("n2");
  });

  test.each(["conf", "conf/app.yml"])(
    "that gets :ro at %s says what becomes of the writes",
    async (path) => {
      project.folder.write("conf/app.yml", "1");
      await deploy(file({ web: [`./${path}:/${path}`] }));
      const output = await deploy(file({ web: [`./${path}:/${path}:ro`] }));
      expect(output).not.toContain("may start without its data");
      expect(output).toMatch(/files of the project at \/conf.*stays in volume "myshop_conf/);
    },
  );

  test("with settings brings their edits, and not what a local run adds later", async () => {
    project.folder.write("conf/app.yml", "1");
    const compose = file({ web: ["./conf:/etc/app"] });
    expect(await deploy(compose)).toMatch(
      /it has settings: your edits arrive.*the file .skep-settings/s,
    );
    expect(await settings()).toEqual(["/etc/app", "/etc/app/app.yml"]);
    expect(await project.output("config ls --quiet")).toBe("");
    expect(disks.filled.get("myshop_conf")?.content).toContain("volume/.skep-settings 644");
    project.folder.write("conf/app.yml", "2");
    project.folder.write("conf/cache", BINARY);
    project.folder.write("conf/state.json", "{}");
    expect(await deploy(compose)).toContain("~ file /etc/app/app.yml");
    expect(await settings()).toEqual(["/etc/app", "/etc/app/app.yml"]);
  });

  test("with both has the settings that Git tracks", async () => {
    project.folder.write("conf/logo.png", BINARY);
    execFileSync("sh", ["-c", "git init -q && git add ."], { cwd: project.folder.path });
    project.folder.write("conf/app.db", BINARY);
    await deploy(file({ web: ["./conf:/c"] }));
    expect(await settings()).toEqual(["/c", "/c/logo.png"]);
  });

  test("gets no untracked files once it exists, and keeps those that it has", async () => {
    project.folder.write("conf/app.yml", "1");
    execFileSync("sh", ["-c", "git init -q && git add ."], { cwd: project.folder.path });
    project.folder.write("conf/local.yml", "1");
    const compose = file({ web: ["./conf:/c", "./data:/d"] });
    await deploy(compose);
    project.folder.write("data/users.json", "{}");
    expect(await deploy(compose)).toContain("does not get the data");
    expect(await settings()).toEqual(["/c", "/c/app.yml", "/c/local.yml:keep"]);
  });

  test("keeps its data when its mount is split, or a clash of names ends", async () => {
    const named = "  db: { image: db, volumes: [data:/d] }\nvolumes: { data: }";
    await deploy(file({ web: ["./data:/data"] }, named));
    const [before = ""] = await mounts();
    await deploy(file({ web: ["./data:/data"] }));
    expect(await mounts()).toEqual([before]);
    await deploy(file({ web: ["./data/files:/files"] }));
    expect(await mounts()).toEqual([`${before.split(":")[0]}/files:/files`]);
  });

  test("that is empty keeps its owner, also for a checkout without it, unless it is only a placeholder", async () => {
    mkdirSync(join(project.folder.path, "made"), { recursive: true });
    project.folder.write("kept/.gitkeep", "");
    const compose = file({ web: ["./made:/m", "./kept:/k"] });
    await deploy(compose);
    const { Mounts } = await containerOf("web");
    expect(Mounts!.map(({ VolumeOptions }) => VolumeOptions?.NoCopy === true)).toEqual([
      true,
      false,
    ]);
    expect([...disks.filled.keys()]).toEqual(["myshop_made"]);
    rmSync(join(project.folder.path, "made"), { recursive: true });
    expect(await deploy(compose)).toContain(UNCHANGED);
  });

  test("inside another one is shared, and keeps its volume when its own mount goes", async () => {
    project.folder.write("data/a", BINARY);
    project.folder.write("data/up/b", BINARY);
    await deploy(file({ web: ["./data:/data"], proxy: ["./data/up:/www:ro"] }));
    expect(await mounts()).toEqual(["data:/data", "data-up:/data/up"]);
    expect(await mounts("proxy")).toEqual(["data-up:/www:ro"]);
    expect([...disks.filled].map(([name, { content }]) => [name, content.slice(1)])).toEqual([
      ["myshop_data-up", ["volume/b 644"]],
      ["myshop_data", ["volume/a 644"]],
    ]);
    expect(await hostOf("proxy")).toBe(await hostOf());
    await deploy(file({ web: ["./data:/data"], other: ["./data/logs:/logs"] }));
    expect(await mounts()).toEqual(["data:/data", "data-up:/data/up"]);
    expect(await mounts("other")).toEqual(["data/logs:/logs"]);
  });

  test("inside a seeded one gets its volume first, also if this machine lacks it", async () => {
    project.folder.write("data/a", BINARY);
    await deploy(file({ web: ["./data:/data"], proxy: ["./data/up:/www"] }));
    expect([...disks.filled.keys()]).toEqual(["myshop_data-up", "myshop_data"]);
  });

  test("never shares a volume by the accident of its name", async () => {
    await deploy(file({ web: ["./data:/a", "./a/b:/b", "./a-b:/c"] }));
    expect(new Set((await mounts()).map((mount) => mount.split(":")[0])).size).toBe(3);
    expect(await refusal(file({ web: ["./data:/a", "data:/d"] }, "volumes: { data: }"))).toContain(
      "has its data in the volume data, and another mount now has that name too",
    );
  });
});

describe("a single file", () => {
  test.each([
    ["app.db", BINARY, "/app.db", "app.db.skep-file/file:/app.db", undefined],
    ["acme.json", "", "/etc/acme.json", "acme.json.skep-file/file:/etc/acme.json", undefined],
    ["app.yml", "a", "/app.yml", "app.yml.skep-file/file:/app.yml", ["/app.yml"]],
    ["a.conf", "a", "/etc/a.conf:rw", "a.conf.skep-file/file:/etc/a.conf", ["/etc/a.conf"]],
  ])("%s keeps the writes of tasks", async (name, text, target, mount, listed) => {
    project.folder.write(name, text, 0o640);
    const compose = file({ web: [`./${name}:${target}`] });
    await deploy(compose);
    expect([await mounts(), await settings()]).toEqual([[mount], listed]);
    const list = listed === undefined ? [] : ["volume/.skep-settings 644"];
    const { content } = [...disks.filled.values()][0]!;
    expect(content).toEqual([...list, "volume/ 755", "volume/file 640"]);
    expect(await deploy(compose)).toContain(UNCHANGED);
  });

  test("that is deployed read-only stays so, until the file declares its volume", async () => {
    project.folder.write("app.yml", "a");
    await deploy(file({ web: ["./app.yml:/app.yml:ro"] }));
    const services = { web: ["./app.yml:/app.yml:rw"] };
    expect(await deploy(file(services))).toMatch(
      /nothing has changed[^]*add app.yml to the top-level/,
    );
    await deploy(file(services, "volumes: { app.yml: }"));
    expect(await mounts()).toEqual(["app.yml.skep-file/file:/app.yml"]);
  });

  test("under /etc is read-only, and the key that its warning names makes it writable", async () => {
    project.folder.write("app/a.conf", "a");
    const services = { web: ["./app/a.conf:/etc/a.conf", "./app-a.conf/:/other:rw"] };
    project.folder.write("app-a.conf/row", BINARY);
    const output = await deploy(file(services));
    expect(output).toContain("so a write to /etc/a.conf fails");
    const [, key = ""] = /add (\S+) to the top-level/.exec(output) ?? [];
    await deploy(file(services, `volumes: { ${key}: }`));
    expect(await mounts()).toContain(`${key}.skep-file/file:/etc/a.conf`);
  });

  test("that was shipped as a secret stays one in a clone, which lacks its mode", async () => {
    const compose = file({ web: ["./app.ini:/app.ini:ro"] });
    project.folder.write("app.ini", "a", 0o600);
    await deploy(compose);
    chmodSync(join(project.folder.path, "app.ini"), 0o644);
    await deploy(compose);
    expect(await project.output("config ls --quiet")).toBe("");
    expect((await containerOf("web")).Secrets).toMatchObject([{ File: { Mode: 0o444 } }]);
  });

  test("is all that an operator's task gets of its volume", async () => {
    const create = async (VolumeOptions: object) => {
      const Mounts = [{ Type: "volume", Source: "a.skep-file", Target: "/a", VolumeOptions }];
      const body = { Name: "a", TaskTemplate: { ContainerSpec: { Image: "a", Mounts } } };
      return await project.swarm.api.callAs("operator", { path: "/services/create", body });
    };
    expect((await create({})).text).toContain("mount more than the file of a.skep-file");
    expect((await create({ Subpath: "file" })).status).toBe(201);
  });
});

describe("an absolute path", () => {
  const APP = file({ web: ["/srv/app:/data"], worker: ["/srv/app/queue:/queue"] });

  test("that no host has becomes a volume, and stays one when a host gets the path", async () => {
    expect(await deploy(APP)).toContain(
      "create volume myshop_srv-app for /srv/app, with the key srv-app",
    );
    expect(await mounts()).toEqual(["srv-app:/data", "srv-app-queue:/data/queue"]);
    disks.paths.add("n1:/srv/app");
    expect(await deploy(APP)).toContain(UNCHANGED);
  });

  test("keeps its volume on a machine with another home directory", async () => {
    await deploy(file({ web: ["/people/a/data:/data"] }));
    await deploy(file({ web: ["/people/b/data:/data"] }));
    expect(await mounts()).toEqual(["people-a-data:/data"]);
  });

  test("takes no volume by its name if a host has it", async () => {
    await deploy(file({ web: ["data:/d"] }, "volumes: { data: }"));
    disks.paths.add(`${await hostOf()}:/data`);
    await deploy(file({ web: ["/data:/d"] }));
    expect(await mounts()).toEqual(["/data:/d"]);
  });

  test("stays a directory while a host cannot be asked", async () => {
    await project.swarm.report("n2", {}, "down");
    expect(await deploy(APP)).toContain("because Skep cannot ask n2 whether it exists");
    expect(await mounts()).toEqual(["/srv/app:/data"]);
  });

  test("must exist if it is a part of a host's directory", async () => {
    disks.paths.add("n2:/srv/app");
    expect(await refusal(APP)).toContain(
      "must be a part of /srv/app, which is mounted too: create it on n2",
    );
  });

  test.each(["n1", "n2"])("that %s has stays its directory", async (host) => {
    disks.paths.add(`${host}:/srv/app`).add(`${host}:/srv/app/queue`);
    await deploy(APP);
    expect([await mounts(), await hostOf(), await hostOf("worker")]).toEqual([
      ["/srv/app:/data"],
      host,
      host,
    ]);
    expect(await deploy(APP)).toContain(UNCHANGED);
  });
});
