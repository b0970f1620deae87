// Which anonymous volume a new task gets, and what the commands say about it, in a simulated swarm.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { nodeHostname } from "../../../shared/model/node.js";
import { isPlaced, type Task } from "../../../shared/model/task.js";
import { runAdvice } from "../../../test/setup/advice.js";
import { ReleasedProject, web } from "../../../test/setup/released-project.js";

let project: ReleasedProject;
beforeEach(async () => {
  project = await ReleasedProject.start();
});
afterEach(() => project[Symbol.asyncDispose]());

function file(version: number, keys = "", image = "db:1"): string {
  return web(image, `volumes: [/data], environment: { V: ${version} }, ${keys}`);
}

function on(constraint: string, replicas = 1): string {
  return `deploy: { replicas: ${replicas}, placement: { constraints: ["node.hostname${constraint}"] } }`;
}

function settle(): Promise<void> {
  return project.swarm.clock.advance(20_000);
}

/** @returns the warnings */
async function deploy(compose: string): Promise<string> {
  const { stderr } = await project.deployed(compose);
  await settle();
  return stderr;
}

async function run(line: string): Promise<void> {
  await project.output(line);
  await settle();
}

function runningTasks(): Task[] {
  return project.state
    .tasks()
    .filter(({ serviceId }) => project.state.service(serviceId)?.frame.Name?.endsWith("_web"))
    .filter(({ desired, status }) => desired === "running" && status.state === "running")
    .sort((a, b) => a.slot - b.slot || a.nodeId!.localeCompare(b.nodeId!));
}

/** The volume of each running task. */
function volumes(): { name: string; host: string }[] {
  const copies = runningTasks().flatMap(({ id, nodeId }) => {
    const node = project.state.node(nodeId!)!;
    return (node.description?.AnonymousVolumes ?? [])
      .filter(({ Tasks }) => Tasks.includes(id))
      .map(({ Name }) => ({ name: Name, host: nodeHostname(node) }));
  });
  expect(copies).not.toEqual([]);
  return copies;
}

async function crash(): Promise<void> {
  await project.swarm.hosts.end(runningTasks()[0]!.id, 1);
  await project.swarm.clock.advance(70_000);
}

/** Without its volume, the next task would go to a less loaded host. */
function crowd(host: string): Promise<void> {
  return run(
    `service create -d --no-resolve-image --replicas 3 --constraint node.hostname==${host} load`,
  );
}

describe("the volume stays with its slot", () => {
  test("through a deployment, a rollback, a restart, crashes and a scale to 0", async () => {
    await deploy(file(1));
    const first = volumes();
    await crowd(first[0]!.host);
    expect(await deploy(file(2))).not.toContain("anonymous");
    expect(volumes()).toEqual(first);
    await run("rollback -p myshop");
    await run("service update -d --force myshop_web");
    for (let count = 0; count < 6; count++) await crash();
    expect(volumes()).toEqual(first);
    await run("service scale -d myshop_web=0");
    await run("service scale -d myshop_web=1");
    expect(volumes()).toEqual(first);
  });

  test.each([
    ["replicas", "deploy: { replicas: 4 }"],
    ["a global service", "deploy: { mode: global }"],
    ["a task with a port of its host", "ports: [{ target: 80, published: 81, mode: host }]"],
  ])("for %s", async (_what, keys) => {
    await deploy(file(1, keys));
    const first = volumes();
    expect(await deploy(file(2, keys))).not.toContain("starts without");
    expect(volumes()).toEqual(first);
  });

  test("for a route, whose default order gives way, also in a drain that is taken back", async () => {
    const route = `x-route: "shop.test:80", ${on("==n1")}`;
    await project.deployed(file(1, route), "-d");
    await settle();
    const first = volumes();
    const { stdout } = await project.deployed(file(2, route), "--plan");
    expect(stdout).toContain("which takes over its anonymous volumes");
    await project.deployed(file(2, route), "-d");
    await settle();
    expect(runningTasks()).toMatchObject([{ revision: 2 }]);
    await run("node drain n1");
    await run("node update --availability active n1");
    expect(volumes()).toEqual(first);
  });

  test("in a rebalance, and while its node has yet to connect", async () => {
    await deploy(file(1, on("==n1")));
    await run("service scale -d myshop_web=3");
    const first = volumes();
    await run("service update -d --constraint-rm node.hostname==n1 myshop_web");
    await run("service rebalance -d myshop_web");
    await project.swarm.report("n1", {}, "unknown");
    await crash();
    await project.swarm.report("n1", {}, "ready");
    await settle();
    expect(volumes()).toEqual(first);
  });

  test("with a new image, whose files it hides until a label decides", async () => {
    await deploy(file(1));
    const first = volumes();
    expect(await deploy(file(1, "", "db:2"))).toContain(
      "does not get the files that the new image has",
    );
    expect(await deploy(file(1, "labels: [skep.anonymous-volumes=keep]", "db:3"))).not.toContain(
      "anonymous volume",
    );
    expect(volumes()).toEqual(first);
    expect(await deploy(file(1, "labels: [skep.anonymous-volumes=renew]"))).toContain(
      "starts without the data in its anonymous volume at /data, because it now has the label",
    );
    expect(await deploy(file(2, "labels: [skep.anonymous-volumes=renew]"))).not.toContain(
      "anonymous volume",
    );
    expect(runningTasks()[0]!.inheritedVolumes).toBeUndefined();
  });

  test("for the rollback of a release that has mounted something else", async () => {
    await deploy(file(1));
    const first = volumes();
    const named = `${web("db:1", "volumes: [data:/data]")}volumes: { data: }`;
    expect(await deploy(named)).toContain("because something else is mounted there now");
    await run("rollback -p myshop");
    expect(volumes()).toEqual(first);
  });
});

describe("a single task waits for the host of its volume", () => {
  test("while that is down, and starts on the volume after a reboot", async () => {
    await deploy(file(1));
    const first = volumes();
    const { host } = first[0]!;
    await project.swarm.report(host, {}, "down");
    await settle();
    expect(await project.output("service ps --no-trunc myshop_web")).toContain(
      `anonymous volume at /data is on node ${host}, which is down`,
    );
    await project.swarm.report(host, {}, "ready");
    await crash();
    expect(volumes()).toEqual(first);
  });

  test.each([
    ["one replica", ""],
    [
      "replicas with the label keep",
      "deploy: { replicas: 2 }, labels: [skep.anonymous-volumes=keep]",
    ],
    ["replicas that know their slot", 'deploy: { replicas: 2 }, hostname: "db{{.Task.Slot}}"'],
  ])("in a drain of %s, until the user gives the volume up", async (_what, keys) => {
    await deploy(file(1, keys));
    const [first, ...others] = volumes();
    const { stderr } = await project.swarm.skep(`node drain ${first!.host}`);
    await settle();
    expect(runningTasks()).toHaveLength(others.length);
    expect(stderr).not.toContain("will start on another node");
    await runAdvice(stderr, "service relocate", (line) => project.swarm.skep(line), { NODE: "n2" });
    await settle();
    const [second] = volumes();
    expect(second!.host).toBe("n2");
    await run(`node update --availability active ${first!.host}`);
    await crash();
    expect(volumes()).toEqual([second, ...others]);
  });

  test("until its node is removed, which says what is lost", async () => {
    await deploy(file(1, on("!=manager1")));
    const { host } = volumes()[0]!;
    await project.swarm.report(host, {}, "down");
    const { stderr } = await project.swarm.skep(`node rm ${host}`);
    expect(stderr).toContain(`without the content of the anonymous volume at /data on ${host}`);
    await settle();
    expect(volumes()[0]!.host).not.toBe(host);
  });

  test("but not if it has never written to the volume", async () => {
    await deploy(file(1));
    const { host } = volumes()[0]!;
    const { AnonymousVolumes = [] } = project.state.node(project.swarm.nodeId(host))!.description!;
    const untouched = AnonymousVolumes.map((volume) => ({ ...volume, Untouched: true }));
    await project.swarm.report(host, { AnonymousVolumes: untouched }, "down");
    await settle();
    expect(volumes()[0]!.host).not.toBe(host);
  });
});

describe("a drain of a task whose volume was untouched", () => {
  /** @returns the volume before the drain */
  async function drain(untouchedAtTheEnd: boolean): Promise<{ name: string; host: string }> {
    await deploy(file(1));
    const [first] = volumes();
    const { host } = first!;
    const { AnonymousVolumes = [] } = project.state.node(project.swarm.nodeId(host))!.description!;
    const report = (Untouched: boolean): Promise<void> =>
      project.swarm.report(host, {
        AnonymousVolumes: AnonymousVolumes.map((volume) => ({ ...volume, Untouched })),
      });
    await report(true);
    const { id } = runningTasks()[0]!;
    // The host looks at the volume before it reports the end of the task.
    const watch = project.swarm.api.store.watch(() => {
      if (!project.state.tasks().some((task) => task.id !== id && isPlaced(task))) return;
      watch.close();
      expect(project.state.task(id)!.status.state).toBe("running");
      void report(untouchedAtTheEnd);
    });
    await run(`node update --availability drain ${host}`);
    return first!;
  }

  test("moves it", async () => {
    const { host } = await drain(true);
    expect(volumes()[0]!.host).not.toBe(host);
  });

  test("leaves it waiting if its host finds a first write while it stops", async () => {
    const first = await drain(false);
    expect(runningTasks()).toEqual([]);
    expect(await project.output("service ps --no-trunc myshop_web")).toContain(
      `anonymous volume at /data is on node ${first.host}`,
    );
    await run(`node update --availability active ${first.host}`);
    expect(volumes()).toEqual([first]);
  });
});

describe("the volume holds no interchangeable replica", () => {
  const REPLICAS = "deploy: { replicas: 2 }";
  const WARNING = "starts with an empty anonymous volume at /data when its host is lost";

  test("which a deployment says until a label decides", async () => {
    expect(await deploy(file(1, REPLICAS))).toContain(WARNING);
    expect(await deploy(file(2, REPLICAS))).toContain(WARNING);
    const labelled = file(3, `${REPLICAS}, labels: [skep.anonymous-volumes=keep]`);
    expect(await deploy(labelled)).not.toContain("anonymous volume");
  });

  test("which the change says that adds a second replica", async () => {
    expect(await deploy(file(1))).not.toContain("anonymous volume");
    expect(await deploy(file(1, REPLICAS))).toContain(WARNING);
    await run("service scale -d myshop_web=1");
    expect((await project.swarm.skep("service scale -d myshop_web=2")).stderr).toContain(WARNING);
  });

  test("so the drill says that a lost host takes its content along", async () => {
    await deploy(file(1, on("==n1")));
    await run("service scale -d myshop_web=2");
    await run("service update -d --constraint-rm node.hostname==n1 myshop_web");
    for (const { id } of project.state.nodes()) {
      const names = { memberId: id, nodeId: id, hostname: id, address: id };
      project.swarm.api.members.push({ ...names, role: "follower", reachability: "reachable" });
    }
    const { stdout } = await project.swarm.skep("drill");
    expect(stdout.replaceAll(/\s+/g, " ")).toContain(
      "without the content of the anonymous volume at /data",
    );
  });

  test("on a lost host, and its outdated copy is not used again", async () => {
    await deploy(file(1, REPLICAS));
    const [first] = volumes();
    await project.swarm.report(first!.host, {}, "down");
    await settle();
    const second = volumes();
    expect(second[0]!.host).not.toBe(first!.host);
    await project.swarm.report(first!.host, {}, "ready");
    await crash();
    expect(volumes()).toEqual(second);
    expect(await project.output("volume ls")).toMatch(
      new RegExp(`${first!.name} +${first!.host} +myshop_web.1 +kept +anonymous at /data`),
    );
  });

  test("on a drained host, which the drain and its plan say", async () => {
    await deploy(file(1, REPLICAS));
    const { host } = volumes()[0]!;
    expect(await project.output(`node drain --plan ${host}`)).toContain(
      "its anonymous volume at /data stays behind",
    );
    const { stderr } = await project.swarm.skep(`node drain ${host}`);
    expect(stderr).toContain(`without the content of the anonymous volume at /data on ${host}`);
    await settle();
    expect(volumes()[0]!.host).not.toBe(host);
  });

  test("on a host that has room for only one of two returning tasks", async () => {
    await deploy(file(1, on("==n1")));
    await run("service scale -d myshop_web=2");
    await run("service scale -d myshop_web=0");
    await run(
      "service update -d --constraint-rm node.hostname==n1 --replicas-max-per-node 1 myshop_web",
    );
    await run("service scale -d myshop_web=2");
    expect(
      volumes()
        .map(({ host }) => host === "n1")
        .sort(),
    ).toEqual([false, true]);
  });
});

describe("the plan says why the volume does not follow", () => {
  const NAMED = "`volumes: [web-data:/data]`";

  test.each([
    ["the new task runs on another host", on("!=n1", 2), NAMED],
    [
      "the new task starts while the old one runs",
      "deploy: { update_config: { order: start-first } }",
      "`deploy: { update_config: { order: stop-first } }`",
    ],
    ["its mode changes", "deploy: { mode: global }", NAMED],
    [
      "a promoted canary takes the place of a task",
      "deploy: { update_config: { canary: 1 } }",
      NAMED,
    ],
  ])("%s", async (reason, keys, line) => {
    await deploy(file(1, on("==n1")));
    const [first] = volumes();
    expect(await deploy(file(2, keys))).toContain(
      `myshop_web starts without the data in its anonymous volume at /data, because ${reason}. The line ${line} keeps such data. The last copy stays on n1`,
    );
    if (keys.includes("canary")) await run("service promote myshop_web");
    expect(volumes()).not.toContainEqual(first);
  });

  test("also for a rollback", async () => {
    await deploy(file(1, on("==n1", 2)));
    await deploy(file(1, on("==n2", 2)));
    const { stderr } = await project.swarm.skep("rollback -p myshop --plan");
    expect(stderr).toContain("The last copy stays on n2");
  });

  test("`stack deploy` gives a new one, unless the service has the advised label", async () => {
    const { swarm } = project;
    await swarm.deploy(file(1));
    await settle();
    const first = volumes();
    const { stderr } = await swarm.deploy(file(2));
    await settle();
    const second = volumes();
    expect(second).not.toEqual(first);
    await swarm.deploy(file(3, /The line `(.*?)`/.exec(stderr)![1]));
    await settle();
    expect(runningTasks()).toMatchObject([{ revision: 3 }]);
    expect(volumes()).toEqual(second);
  });

  test("a manager of an earlier release could not store the task", async () => {
    await deploy(file(1));
    const first = volumes();
    await project.swarm.report("manager1", { Release: { Version: "0.4.0", StateFormat: 9 } });
    const { managerId: nodeId, store } = project.swarm.api;
    const manager = { memberId: "1.0", address: "" };
    await store.update((tx) => tx.apply({ kind: "set-manager", nodeId, manager }));
    const { stderr } = await project.swarm.skep("service plan update --force myshop_web");
    expect(stderr).toContain("because a manager has an earlier release");
    await crash();
    expect(volumes()).not.toEqual(first);
  });
});
