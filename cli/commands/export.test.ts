// Exports services from the real API, with a store in memory.
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { ApiFixture, TASK_TEMPLATE } from "../../test/setup/api-fixture.js";
import { runSkep, type SkepRun } from "../../test/setup/run-skep.js";
import type { ClusterObjects } from "../migration/cluster-objects.js";
import { exportFiles } from "../migration/export/export-files.js";

const STACK = "com.docker.stack.namespace";

let folder: string;
let api: ApiFixture;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "skep-export-"));
  api = await ApiFixture.start();
});

afterEach(async () => {
  await api[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

function runExport(...args: readonly string[]): Promise<SkepRun> {
  return runSkep(["export", "-o", folder, ...args], { socketPath: api.socketPath });
}

function exported(path: string): string {
  return readFileSync(join(folder, path), "utf8");
}

async function createShop(): Promise<void> {
  const labels = { [STACK]: "shop" };
  await api.post("/networks/create", { Name: "shop_back", Driver: "overlay", Labels: labels });
  await api.post("/networks/create", {
    Name: "front",
    Driver: "overlay",
    Attachable: true,
    Options: { encrypted: "" },
    IPAM: { Config: [{ Subnet: "10.99.3.0/24", Gateway: "10.99.3.9" }] },
  });
  const Data = Buffer.from("listen $port\n").toString("base64");
  await api.post("/configs/create", { Name: "shop_site", Labels: labels, Data });
  await api.post("/secrets/create", { Name: "password", Data });
  const [config, secret] = await Promise.all([
    api.inspect("/configs/shop_site"),
    api.inspect("/secrets/password"),
  ]);
  const file = (Name: string): object => ({ Name, UID: "0", GID: "0", Mode: 0o444 });
  await api.create("shop_web", {
    Labels: { ...labels, "com.docker.stack.image": "skep/busybox:1", team: "a" },
    Mode: { Replicated: { Replicas: 3 } },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080 }] },
    TaskTemplate: {
      ContainerSpec: {
        ...TASK_TEMPLATE.ContainerSpec,
        Image: `skep/busybox:1@sha256:${"0".repeat(64)}`,
        Args: ["echo", "$HOME"],
        Configs: [{ File: file("/site"), ConfigID: config.ID, ConfigName: "shop_site" }],
        Secrets: [{ File: file("password"), SecretID: secret.ID, SecretName: "password" }],
      },
      Networks: [{ Target: "shop_back", Aliases: ["web"] }, { Target: "front" }],
    },
  });
}

test("writes a stack with its configs, and a script for what belongs to no stack", async () => {
  await createShop();
  const { status, stdout, stderr } = await runExport();
  expect([status, stderr]).toEqual([0, ""]);
  expect(stdout).toBe(`3 files written to ${folder}. On a manager of a Docker Swarm:

  cd ${folder}
  sh prepare.sh
  docker stack deploy -c shop.yaml shop
`);
  expect(exported("shop.yaml")).toMatchInlineSnapshot(`
    "version: "3.8"
    services:
      web:
        image: skep/busybox:1
        command:
          - echo
          - $$HOME
        secrets:
          - password
        configs:
          - source: site
            target: /site
        networks:
          - front
          - back
        ports:
          - target: 80
            published: 8080
        deploy:
          replicas: 3
          labels:
            team: a
    networks:
      back: {}
      front:
        name: front
        external: true
    secrets:
      password:
        name: password
        external: true
    configs:
      site:
        file: ./configs/shop_site
    "
  `);
  expect(exported("prepare.sh")).toMatchInlineSnapshot(`
    "#!/bin/sh
    # Creates what the stack files of this directory need. Run it in this directory, on a manager of a Docker
    # Swarm, before \`docker stack deploy\`. It leaves alone what exists.
    set -eu

    docker network inspect front > /dev/null 2>&1 || docker network create --driver overlay --attachable --subnet 10.99.3.0/24 --gateway 10.99.3.9 --opt encrypted front

    # Secrets cannot be read: first put the value of each into a file below secrets/.
    docker secret inspect password > /dev/null 2>&1 || docker secret create password secrets/password
    "
  `);
  expect(exported("configs/shop_site")).toBe("listen $port\n");
});

test("services without a stack have a file of their own, which names what it cannot express", async () => {
  await api.create("web", {
    TaskTemplate: {
      ContainerSpec: { ...TASK_TEMPLATE.ContainerSpec, Privileges: { NoNewPrivileges: true } },
    },
  });
  const { stdout, stderr } = await runExport();
  expect(stdout).toContain("docker stack deploy -c no-stack.yaml NAME\n");
  const lost = "web: - TaskTemplate.ContainerSpec.Privileges.NoNewPrivileges: true";
  expect(stderr).toBe(`not exported: ${lost}\n`);
  expect(exported("no-stack.yaml")).toContain(`#   ${lost}\n`);
});

test("container options are named, because Docker Swarm ignores their labels", async () => {
  await api.store.update((tx) => {
    const description = { Release: { StateFormat: STATE_FORMAT } };
    for (const { id: nodeId, status } of tx.view.nodes())
      tx.apply({ kind: "observe-node", nodeId, status, description });
  });
  const ContainerSpec = { ...TASK_TEMPLATE.ContainerSpec, Labels: { "skep.option.pid": "host" } };
  await api.create("web", { TaskTemplate: { ContainerSpec } });
  expect((await runExport()).stderr).toBe("not exported: web: - container option pid\n");
});

test("a second export replaces only its own files", async () => {
  await api.create("web");
  await runExport();
  expect((await runExport()).status).toBe(0);
  writeFileSync(join(folder, "no-stack.yaml"), "mine");
  expect(await runExport()).toMatchObject({
    status: 1,
    stderr: `${folder}/no-stack.yaml exists and differs: choose another directory, or add --force\n`,
  });
  expect(exported("no-stack.yaml")).toBe("mine");
  expect((await runExport("--force")).status).toBe(0);
  expect(exported("no-stack.yaml")).toContain("web:");
});

test("--stack selects stacks, and --digests keeps the image that runs", async () => {
  await createShop();
  await api.create("other");
  expect((await runExport("--stack", "shop", "--digests")).status).toBe(0);
  expect(readdirSync(folder)).toEqual(["configs", "prepare.sh", "shop.yaml"]);
  expect(exported("shop.yaml")).toContain("image: skep/busybox:1@sha256:000");
  const { status, stderr } = await runExport("--stack", "nope");
  expect([status, stderr]).toEqual([1, "no services in stack: nope\n"]);
});

test("an image that only this cluster has is named", () => {
  const spec = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "skep.internal/web:1" } } };
  const services = [{ service: { ID: "s" }, spec }] as unknown as ClusterObjects["services"];
  const cluster = { services, networks: [], secrets: [], configs: [], nodes: [], tasks: [] };
  expect(exportFiles(cluster, { stacks: [], digests: "removed" }).warnings).toEqual([
    expect.stringMatching(/^web: the image skep.internal\/web:1, .*push it to a registry/),
  ]);
});
