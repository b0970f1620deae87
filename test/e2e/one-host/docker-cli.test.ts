/**
 * The official docker CLI against the API without an engine: its output, and its error messages.
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import { ApiFixture } from "../../setup/api-fixture.js";
import { type DockerCommand, dockerCommand } from "../../setup/docker-command.js";
import { describeWithEngine } from "../../setup/requirements.js";
import { runSkep } from "../../setup/run-skep.js";

const IMAGE = "skep/busybox:1";
const HOUR_MS = 3_600_000;
const CREATE = ["service", "create", "-d", "-q", "--no-resolve-image"];

// The engine itself is not used, but a machine with one also has the CLI.
describeWithEngine("the docker CLI on a host without an engine", () => {
  let api: ApiFixture;
  let docker: DockerCommand;
  beforeAll(async () => {
    api = await ApiFixture.start({ role: "none" });
    docker = dockerCommand(api.socketPath)!;
  });
  afterAll(async () => {
    await api[Symbol.asyncDispose]();
  });

  test("before a swarm exists", async () => {
    expect(await docker.output(["info", "--format", "{{.Swarm.LocalNodeState}}"])).toBe("inactive");
    const { code, stderr } = await docker.run(["node", "ls"]);
    expect([code, stderr]).toEqual([
      1,
      'Error response from daemon: This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.\n',
    ]);
  });

  test("swarm init", async () => {
    const made = await docker.output(["swarm", "init", "--advertise-addr", "127.0.0.1"]);
    expect(made).toContain(`Swarm initialized: current node (${api.managerId}) is now a manager.`);
    expect(made).toMatch(/docker swarm join --token SWMTKN-1-\w{50}-\w{25} 127\.0\.0\.1:2377/);
    const again = await docker.run(["swarm", "init"]);
    expect(again.stderr).toContain("This node is already part of a swarm.");
    const token = await docker.output(["swarm", "join-token", "-q", "worker"]);
    const rotated = await docker.output(["swarm", "join-token", "--rotate", "-q", "worker"]);
    expect(rotated).not.toBe(token);
    expect(await docker.output(["swarm", "update", "--task-history-limit", "3"])).toBe(
      "Swarm updated.",
    );
    expect(await docker.output(["info"])).toMatch(
      /Is Manager: true[\s\S]*Task History Retention Limit: 3/,
    );
  });

  test("version", async () => {
    expect(await docker.output(["version"])).toMatch(/Server: Skep\n Skep:\n {2}Version: /);
  });

  test("nodes", async () => {
    const format =
      "{{.ID}} {{.Self}} {{.Hostname}} {{.Status}} {{.Availability}} {{.ManagerStatus}}";
    expect(await docker.output(["node", "ls", "--format", format])).toBe(
      `${api.managerId} true manager1 Ready Active Leader`,
    );
    await docker.output([
      "node",
      "update",
      "--availability",
      "drain",
      "--label-add",
      "a=b",
      "manager1",
    ]);
    const pretty = await docker.output(["node", "inspect", "--pretty", "manager1"]);
    expect(pretty).toMatch(/Labels:\s+- a=b[\s\S]*Availability:\s+Drain[\s\S]*Manager Status:/);
    await docker.output(["node", "update", "--availability", "active", "manager1"]);
    const demoted = await docker.run(["node", "demote", "manager1"]);
    expect(demoted.stderr).toContain("attempting to demote the last manager of the swarm");
  });

  test("the lifecycle of a service", async () => {
    const options = ["--name", "web", "--replicas", "3", "--label", "tier=front", "-e", "A=b"];
    const limits = ["--limit-memory", "64m", "--constraint", "node.role==manager"];
    const changesBefore = api.changeCount;
    const id = await docker.output([...CREATE, ...options, ...limits, IMAGE, "sleep", "1000"]);
    expect(api.changeCount).toBeGreaterThan(changesBefore);
    await api.addTask("web", {
      nodeId: api.managerId,
      status: { state: "running", atMs: Date.now() - 3 * HOUR_MS, message: "started" },
    });
    const error = "no suitable node (insufficient resources on 1 node)";
    await api.addTask("web", {
      slot: 2,
      status: { state: "pending", atMs: Date.now(), message: "pending", error },
    });
    expect(
      await docker.output([
        "service",
        "ls",
        "--format",
        "{{.Name}} {{.Mode}} {{.Replicas}} {{.Image}}",
      ]),
    ).toBe(`web replicated 1/3 ${IMAGE}`);
    const columns = "{{.Name}}|{{.Image}}|{{.Node}}|{{.DesiredState}}|{{.CurrentState}}|{{.Error}}";
    expect(
      await docker.output(["service", "ps", "--no-trunc", "--format", columns, "web"]),
    ).toMatch(
      new RegExp(
        `^web\\.1\\|${IMAGE}\\|manager1\\|Running\\|Running 3 hours ago\\|\nweb\\.2\\|${IMAGE}\\|\\|Running\\|Pending .*\\|"${error.replace(/[()]/g, "\\$&")}"$`,
      ),
    );
    expect(await docker.output(["service", "inspect", "--pretty", "web"])).toMatch(
      new RegExp(
        `ID:\\s+${id}\nName:\\s+web\nLabels:\n tier=front\nService Mode:\\s+Replicated\n Replicas:\\s+3`,
      ),
    );
    expect(await docker.output(["service", "scale", "-d", "web=12"])).toBe("web scaled to 12");
    await docker.output([
      "service",
      "update",
      "-d",
      "-q",
      "--env-add",
      "C=d",
      "--no-resolve-image",
      "web",
    ]);
    const env = [
      "service",
      "inspect",
      "--format",
      "{{json .Spec.TaskTemplate.ContainerSpec.Env}}",
      "web",
    ];
    // The CLI stores them in a Go map, which is unordered.
    expect((JSON.parse(await docker.output(env)) as string[]).sort()).toEqual(["A=b", "C=d"]);
    await docker.output(["service", "rollback", "-d", "-q", "web"]);
    expect(await docker.output(env)).toBe('["A=b"]');
    expect(await docker.output(["inspect", "--format", "{{.ID}}", "web"])).toBe(id);
    expect(await docker.output(["service", "rm", "web"])).toBe("web");
    const gone = await docker.run(["service", "inspect", "web"]);
    expect([gone.code, gone.stderr]).toEqual([1, "Error: no such service: web\n"]);
  });

  test.each<[string, string[], string]>([
    ["a bad name", ["--name", "no good", IMAGE], "name must be valid as a DNS name component"],
    [
      "an unknown operator",
      ["--constraint", "node.role~=x", IMAGE],
      "constraint expected one operator from ==, !=",
    ],
    ["a malformed image", ["a:b:c"], "invalid reference format"],
    [
      "too little memory",
      ["--limit-memory", "1m", IMAGE],
      "invalid memory value 1048576: Must be at least 4MiB",
    ],
    [
      "too little CPU",
      ["--limit-cpu", "0.0001", IMAGE],
      "invalid cpu value 0.0001: Must be at least 0.001",
    ],
    [
      "the same port twice",
      ["-p", "80:80", "-p", "80:81", IMAGE],
      "duplicate published ports provided",
    ],
    ["an unknown network", ["--network", "back", IMAGE], "network back not found"],
    ["an unknown secret", ["--secret", "key", IMAGE], "secret not found: key"],
  ])("%s", async (_what, args, message) => {
    const before = api.changeCount;
    const { code, stdout, stderr } = await docker.run([...CREATE, ...args]);
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toContain(message);
    expect(stderr).not.toContain("{");
    expect(api.changeCount).toBe(before);
  });

  test("a stack is listed by its labels, and removed without the networks of the host", async () => {
    const file = `services: { web: { image: "${IMAGE}", networks: [front] } }\nnetworks: { front: {} }`;
    const deploy = ["stack", "deploy", "-d", "--resolve-image", "never", "-c", "-", "shop"];
    expect(await docker.run(deploy, file)).toMatchObject({ code: 0, stderr: "" });
    await api.addTask("shop_web");
    await api.create("other");
    await api.addTask("other");
    expect(await docker.output(["stack", "ps", "--format", "{{.Name}}", "shop"])).toBe(
      "shop_web.1",
    );
    const list = ["network", "ls", "--format", "{{.Name}}", "-f"];
    expect(await docker.output([...list, "name=^shop_front$"])).toBe("shop_front");
    expect(await docker.output([...list, "name=^front$"])).toBe("");
    const removed = await docker.run(["stack", "rm", "shop"]);
    expect([removed.code, removed.stderr]).toEqual([0, ""]);
    expect(removed.stdout).toContain("network shop_front");
    expect(removed.stdout).not.toMatch(/network (?:host|none|bridge)/);
    await docker.output(["service", "rm", "other"]);
  });

  test("over a stack of `skep deploy`, the same mapping changes nothing, and losses are named", async () => {
    const file = (keys: string): string => `services: { web: { image: "${IMAGE}", ${keys} } }`;
    const deploy = ["deploy", "-d", "--resolve-image=never", "-c"];
    const byBoth = async (keys: string): Promise<string> => {
      const options = { socketPath: api.socketPath, files: { "/app/compose.yaml": file(keys) } };
      expect(await runSkep([...deploy, "/app/compose.yaml"], options)).toMatchObject({ status: 0 });
      const edited = await docker.run(["service", "update", "-d", "--hostname=", "app_web"]);
      expect(edited).toMatchObject({ code: 0, stderr: "" });
      return (await docker.run(["stack", ...deploy, "-", "app"], file(keys))).stderr;
    };
    expect(await byBoth("extra_hosts: { b: 10.0.0.1, a: 10.0.0.3, a1: 10.0.0.2 }")).toBe("");
    expect(api.store.committed.serviceByName("app_web")?.revision).toBe(1);
    expect(await byBoth("hostname: h, x-route: a.test:80, container_name: www")).toContain(
      "app_web loses its routes: a.test\napp_web loses its aliases: www\n",
    );
    await docker.output(["stack", "rm", "app"]);
  });

  test("unused networks are pruned", async () => {
    await docker.output(["network", "create", "-d", "overlay", "unused"]);
    await docker.output(["network", "create", "-d", "overlay", "used"]);
    await docker.output([...CREATE, "--name", "user", "--network", "used", IMAGE]);
    expect(await docker.output(["network", "prune", "-f"])).toBe("Deleted Networks:\nunused");
    await docker.output(["service", "rm", "user"]);
  });

  test("commands that need an engine fail with one line", async () => {
    expect(await docker.output(["ps", "-q"])).toBe("");
    expect(await docker.output(["images", "-q"])).toBe("");
    expect(await docker.output(["volume", "ls", "-q"])).toBe("");
    const run = await docker.run(["run", IMAGE]);
    expect([run.code, run.stderr]).toEqual([
      125,
      expect.stringContaining("this host has no container engine"),
    ]);
    const missing = await docker.run(["inspect", "missing"]);
    expect([missing.code, missing.stderr]).toEqual([1, "Error: No such object: missing\n"]);
  });

  test("swarm leave", async () => {
    const refused = await docker.run(["swarm", "leave"]);
    expect(refused.stderr).toContain("participating as a manager");
    expect(await docker.output(["swarm", "leave", "--force"])).toBe("Node left the swarm.");
  });
});
