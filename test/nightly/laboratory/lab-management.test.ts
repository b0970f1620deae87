// Programs that manage a cluster through Docker's API: its library for Python, Ansible, Portainer.
import { writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { ANSIBLE_TASKS } from "../../clients/ansible-tasks.js";
import { DOCKER_SDK_PROGRAM } from "../../clients/docker-sdk-program.js";
import { GoDockerClient } from "../../clients/go-docker-client.js";
import {
  fromBrowser,
  PORTAINER_CLIENT,
  portainerPages,
  portainerSnapshot,
} from "../../clients/portainer.js";
import { PythonClients } from "../../clients/python-clients.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";

describeWithLab("programs that manage a cluster", () => {
  const cluster = useOwnLab({ hosts: 1, managers: 1 });
  let python: PythonClients;

  beforeAll(async () => {
    const { skepSocket } = cluster.lab.host("host1");
    python = await PythonClients.provide(skepSocket, join(cluster.lab.dir, "ansible"));
  });

  test("Docker's library for Python", async () => {
    expect(await python.run(DOCKER_SDK_PROGRAM)).toEqual({
      ping: true,
      managers: ["host1"],
      page: "hidden shown\n",
      log: "ready\n",
      "after update": [{ Replicated: { Replicas: 2 } }, ["STAGE=test"], "sdk-secret", 8085, true],
      services: [],
      events: ["create", "update", "remove"],
    });
  });

  test("Portainer's requests", async () => {
    const { skepSocket } = cluster.lab.host("host1");
    const docker = cluster.dockerOn("host1");
    const file = join(cluster.lab.dir, "pages.yml");
    writeFileSync(file, JSON.stringify(STACK)); // JSON is YAML.
    await docker.output(["stack", "deploy", "--resolve-image", "never", "-c", file, "pages"]);
    await eventuallyPasses(async () => {
      const listed = await docker.output(["service", "ls", "--format", "{{.Name}} {{.Replicas}}"]);
      expect(listed).toBe("pages_web 1/1");
      // The containers of services that were removed are gone.
      expect(await cluster.engineOn("host1").output(["ps", "--quiet"])).toMatch(/^\w+$/);
    });
    const format = "{{.Swarm.Cluster.ID}} {{.Swarm.NodeID}}";
    const [clusterId = "", node = ""] = (await docker.output(["info", "-f", format])).split(" ");
    const service = await docker.output(["service", "inspect", "-f", "{{.ID}}", "pages_web"]);

    const client = await GoDockerClient.connect(skepSocket, PORTAINER_CLIENT);
    expect(await portainerSnapshot(client)).toMatchObject({
      ...{ clusterId, nodes: 1, cpus: cpus().length, services: 1, stacks: ["pages"] },
      ...{ containers: { running: 1 }, images: 1 },
      volumes: expect.arrayContaining(["pages_data"]),
      networks: ["bridge", "host", "ingress", "none", "pages_default"],
    });
    const pages = portainerPages({ cluster: clusterId, node, service, stack: "pages" });
    for (const [path, fields] of pages) {
      const { status, json } = await fromBrowser(skepSocket, path);
      expect([path, status, json]).toMatchObject([path, 200, fields]);
    }
  });

  test("Ansible's modules change nothing when they run again", async () => {
    const names = ANSIBLE_TASKS.map(({ name }) => name);
    const all = (result: string): unknown => Object.fromEntries(names.map((one) => [one, result]));
    expect(await python.play(ANSIBLE_TASKS)).toEqual(all("changed"));
    expect(await python.play(ANSIBLE_TASKS)).toEqual(all("ok"));
  });
});

const STACK = {
  version: "3.8",
  services: {
    web: {
      image: "skep/busybox:1",
      command: ["sleep", "10000"],
      stop_signal: "SIGKILL",
      ports: ["8086:80"],
      secrets: ["password"],
      configs: ["settings"],
      volumes: ["data:/data"],
    },
  },
  secrets: { password: { file: "/etc/hostname" } },
  configs: { settings: { file: "/etc/hostname" } },
  volumes: { data: {} },
};
