// `skep deploy` in a simulated swarm, with projects in real folders.
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";

import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";

import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import { containerOptions } from "../../shared/model/container-options.js";
import { REVISIONS_KEPT } from "../../shared/model/revision.js";
import { ProjectFolder } from "../../test/project-folder.js";
import { runSkep, type SkepRun } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

let swarm: SimulatedSwarm;
beforeAll(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm.skep("stack rm --detach=false myshop"));
afterAll(() => swarm[Symbol.asyncDispose]());

function web(keys: string): string {
  return `services:\n  web: { image: web, ${keys} }\n`;
}

async function deploy(folder: ProjectFolder, line = "deploy", env = {}): Promise<SkepRun> {
  const words = [...line.split(" "), "--detach", "--resolve-image=never", "-c", folder.composeFile];
  const { api, clock } = swarm;
  const run = await runSkep(words, { socketPath: api.socketPath, clock, env, files: folder.files });
  return { ...run, stderr: run.stderr.replaceAll(`${folder.path}/`, "") };
}

async function templateOf(service = "web"): Promise<TaskSpec> {
  return (await swarm.service(`myshop_${service}`)).Spec.TaskTemplate ?? {};
}

test.each([
  ["deploy", "", {}, "myshop"],
  ["deploy", "name: named\n", {}, "named"],
  ["deploy", "name: named\n", { COMPOSE_PROJECT_NAME: "chosen" }, "chosen"],
  ["deploy given", "", { COMPOSE_PROJECT_NAME: "chosen" }, "given"],
])("`%s` with %j and %j deploys %s", async (line, top, env, name) => {
  const network = 'networks: { default: { name: "${COMPOSE_PROJECT_NAME}-net" } }';
  using folder = new ProjectFolder({ "compose.yaml": `${top}${web("")}${network}` });
  const { stdout } = await deploy(folder, `${line} --plan`, env);
  expect(stdout).toContain(`create network ${name}-net\ncreate service ${name}_web\n`);
});

describe("keys that Swarm lacks", () => {
  const KEYS = `
services:
  base: { image: web, profiles: [none], security_opt: [no-new-privileges:true] }
  web:
    extends: base
    profiles: !reset []
    privileged: true
    devices: [/dev/fuse, { source: /dev/a, target: /dev/b, permissions: r }]
    shm_size: 1m
    tmpfs: /run:exec
    security_opt: [seccomp:./profile.json]
    pid: host
    ipc: shareable
    runtime: runsc
    platform: linux/arm64
    pull_policy: if_not_present
    volumes: ["/srv:/srv:ro,z,rslave"]
    deploy: { resources: { reservations: { devices: [{ driver: nvidia, device_ids: [1] }] } } }
`;

  test("become options", async () => {
    using folder = new ProjectFolder({ "compose.yaml": KEYS, "profile.json": "{ }" });
    expect(await deploy(folder)).toMatchObject({
      status: 0,
      stderr: expect.stringMatching(/^myshop_web cannot start, .*privileged-tasks: allow.*\n$/),
    });
    const { ContainerSpec } = await templateOf();
    expect(containerOptions(ContainerSpec)).toEqual({
      ...{ privileged: "true", "shm-size": "1048576", pid: "host", ipc: "shareable" },
      ...{ runtime: "runsc", platform: "linux/arm64", pull: "missing" },
      devices: ["/dev/fuse", "/dev/a:/dev/b:r", "nvidia.com/gpu=1"],
      "security-opt": ["no-new-privileges=true", "seccomp={}"],
      selinux: ["/srv:z"],
      tmpfs: ["/run:exec"],
    });
    expect(ContainerSpec?.Mounts).toMatchObject([
      { ReadOnly: true, BindOptions: { Propagation: "rslave" } },
    ]);
  });

  test("are ignored by `stack deploy`, whatever their values, which ships no files either", async () => {
    const keys = "privileged: true, pid: service:db, network_mode: host, volumes: [./data:/data:z]";
    using folder = new ProjectFolder({ "compose.yaml": web(keys) });
    const { status, stderr } = await deploy(folder, "stack deploy myshop");
    expect([status, stderr.match(/is ignored: `skep deploy` applies it/g)?.length]).toEqual([0, 4]);
    const { ContainerSpec, Networks } = await templateOf();
    expect(containerOptions(ContainerSpec)).toEqual({});
    expect(ContainerSpec?.Mounts).toMatchObject([{ Source: join(folder.path, "data") }]);
    expect(Networks).toMatchObject([{ Aliases: ["web"] }]);
  });

  test.each([
    ["gpus: all", { gpus: "all" }, undefined],
    [
      "gpus: [{ count: 2 }]",
      { gpus: "reserved" },
      [{ DiscreteResourceSpec: { Kind: "gpu", Value: 2 } }],
    ],
    ["pull_policy: daily, privileged: false", {}, undefined],
  ])("%s", async (keys, options, reserved) => {
    using folder = new ProjectFolder({ "compose.yaml": web(keys) });
    expect(await deploy(folder)).toMatchObject({ status: 0, stderr: "" });
    const { ContainerSpec, Resources } = await templateOf();
    expect(containerOptions(ContainerSpec)).toEqual(options);
    expect(Resources?.Reservations?.GenericResources).toEqual(reserved);
  });

  test("what Compose accepts beyond its specification is accepted", async () => {
    const keys = "volumes: [/a:/a, /b:/a:ro], deploy: { restart_policy: { condition: always } }";
    using folder = new ProjectFolder({ "compose.yaml": web(keys) });
    expect(await deploy(folder)).toMatchObject({ status: 0, stderr: "" });
    expect(await templateOf()).toMatchObject({
      ContainerSpec: { Mounts: [{ Source: "/b" }] },
      RestartPolicy: { Condition: "any" },
    });
  });

  test("names become aliases, a link orders the services, and a bridge spans the hosts", async () => {
    using folder = new ProjectFolder({
      "compose.yaml": `${web("links: [x:database], expose: [80]")}
  x: { image: db, container_name: postgres }
  probe: { image: web, network_mode: host, ports: ["80:80"] }
networks: { default: { driver: bridge } }`,
    });
    const { stdout, stderr } = await deploy(folder);
    expect(stderr).toBe(
      "compose.yaml:5: services.probe.ports is ignored with network_mode: host, as by Compose\n",
    );
    expect(stdout).toMatch(/myshop_x\n.*myshop_web\n/s);
    expect((await templateOf("x")).Networks).toMatchObject([
      { Aliases: ["postgres", "database", "x"] },
    ]);
    expect((await templateOf("probe")).Networks).toMatchObject([{ Target: "host" }]);
  });

  test.each([
    ["network_mode: service:vpn", "network_mode must be host, none, bridge or default"],
    ["network_mode: host, networks: [default]", "network_mode cannot be combined with networks"],
    ["ipc: service:db", "ipc must be host, private, shareable or none"],
    ["devices: [fuse]", "devices must be /dev/NAME"],
    ["links: [db]", "links: db is not a service"],
    ["gpus: [{ count: 1, device_ids: [0] }]", "either count or device_ids"],
    ["security_opt: [seccomp=compose.yaml]", "the seccomp profile compose.yaml is not JSON"],
  ])("%s is refused", async (keys, message) => {
    using folder = new ProjectFolder({ "compose.yaml": web(keys) });
    const { status, stderr } = await deploy(folder);
    expect([status, stderr]).toEqual([1, expect.stringContaining(message)]);
    expect(stderr).toContain("compose.yaml:2: services.web");
  });
});

describe("files beside the Compose file", () => {
  const storedConfigs = (): string[] =>
    swarm.api.store.committed.configs().map(({ data }) => atob(data));

  test("become configs with their modes, or secrets if they look like one", async () => {
    const volumes = "volumes: [./conf:/conf:ro, ./own.conf:/conf/covered.conf]";
    using folder = new ProjectFolder({
      "compose.yaml": web(volumes),
      "own.conf": "own",
      "conf/covered.conf": "hidden",
      "conf/.env": "A=1",
      "conf/tls.pem": "-----BEGIN EC PRIVATE KEY-----",
    });
    folder.write("conf/bin/start", "#!/bin/sh", 0o775);
    folder.write("conf/mine", "private", 0o600);
    mkdirSync(join(folder.path, "conf/none"));
    const { stderr } = await deploy(folder);
    expect(stderr).toBe(
      "compose.yaml:2: services.web.volumes: own.conf is shipped read-only, so a write to /conf/covered.conf fails. Add :ro to confirm that. If a task writes to it, add own.conf to the top-level volumes, which keeps the writes and ties the service to a host.\n",
    );
    const { Configs = [], Secrets = [], Mounts } = (await templateOf()).ContainerSpec ?? {};
    const modes = (files: typeof Secrets) =>
      Object.fromEntries(files.map(({ File }) => [File?.Name ?? "", File?.Mode]));
    expect(modes(Configs)).toEqual({ "/conf/bin/start": 0o555, "/conf/covered.conf": 0o444 });
    expect(modes(Secrets)).toEqual({
      "/conf/.env": 0o444,
      "/conf/tls.pem": 0o444,
      "/conf/mine": 0o400,
    });
    expect(storedConfigs().sort()).toEqual(["#!/bin/sh", "own"]);
    expect(Mounts).toMatchObject([
      { Type: "tmpfs", Target: "/conf", ReadOnly: true },
      { Target: "/conf/none" },
    ]);
  });

  test("update the service when they change, and stay as long as a rollback can reach them", async () => {
    using folder = new ProjectFolder({ "compose.yaml": web("volumes: [./a:/a:ro]") });
    for (const text of ["one", "two", "three", "four"]) {
      folder.write("a", text);
      expect((await deploy(folder)).stdout).toMatch(
        /create service|update service myshop_web\n {4}~ file \/a\n/,
      );
      await swarm.clock.advance(60_000);
    }
    expect((await deploy(folder)).stdout).toMatch(
      /^Plan: nothing has changed\nmyshop is still at release 4\n(The release is watched .*\nTo wait .*\n)?$/,
    );
    expect((await swarm.skep("service rollback --detach --to 1 myshop_web")).status).toBe(0);

    for (let revision = 0; revision <= REVISIONS_KEPT + 8; revision++) {
      await swarm.skep(`service update --detach --env-add A=${revision} myshop_web`);
      await swarm.clock.advance(10_000);
    }
    await swarm.skep("config create --label com.docker.stack.namespace=myshop own -", {
      input: "own",
    });
    folder.write("compose.yaml", web(""));
    await deploy(folder);
    expect(storedConfigs()).toContain("two");
    await swarm.api.callAs("admin", { method: "DELETE", path: "/skep/v1/stacks/myshop/releases" });
    await deploy(folder);
    expect(storedConfigs().sort()).toEqual(["one", "own"]);
  });

  const link = (to: string) => (folder: ProjectFolder) =>
    symlinkSync(to, join(folder.path, "conf/link"));
  const fill = (count: number, bytes: number) => (folder: ProjectFolder) => {
    for (let i = 0; i < count; i++) folder.write(`conf/${i}`, "x".repeat(bytes));
  };

  test.each<[string, string, ((folder: ProjectFolder) => void)?]>([
    [".:/c", "has the project's sources"],
    ["./nginx.conf:/d", "nginx.conf does not exist, and its name is that of a file"],
    ["./none.conf:/c:ro", "none.conf does not exist\n"],
    [
      "./conf:/c:ro",
      "conf/link is a link that leads out of the directory",
      link("../compose.yaml"),
    ],
    ["./conf:/c:ro", "conf/link is a link to a directory that contains it", link(".")],
    ["./conf:/c:ro", "cannot read conf/link", link("none")],
    ["./conf:/c:ro", "conf/0 has 1024000 bytes", fill(1, 1_024_000)],
    ["./conf:/c:ro", "has more than 4194304 bytes", fill(5, 1_000_000)],
    ["./conf:/c:ro", "has more than 100 files", fill(100, 1)],
  ])("%s is refused before anything changes: %j", async (volume, message, prepare) => {
    using folder = new ProjectFolder({
      "compose.yaml": web(`volumes: ["${volume}"]`),
      "conf/a": "a",
    });
    prepare?.(folder);
    expect(await deploy(folder)).toEqual({
      status: 1,
      stdout: "",
      stderr: expect.stringContaining(message) as string,
    });
  });
});
