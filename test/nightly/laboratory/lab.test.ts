// The laboratory's operations, verified through the engines, the kernel and the official docker
// CLI.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { inspectLab } from "../../../deploy/lab/status.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";

const IMAGE = "skep/busybox:1";
const HOSTS = ["host1", "host2", "host3"] as const;
/** As process 1, the image's shell ignores SIGTERM. */
const FAST_STOP = ["--stop-signal", "SIGKILL", "--restart-delay", "100ms"];
const SERVICE = ["--detach", "--no-resolve-image", ...FAST_STOP];

describeWithLab("a laboratory of three hosts", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 1 });
  const docker = (host: string) => cluster.dockerOn(host);
  const engine = (host: string) => cluster.engineOn(host);

  /** Id and name of the running containers, oldest first. */
  async function containersOn(host: string): Promise<string[]> {
    const own = engine(host);
    const listed = await own.output(["ps", "--no-trunc", "--format", "{{.ID}} {{.Names}}"]);
    return listed.split("\n").filter(Boolean).sort();
  }

  async function nodeStates(): Promise<Record<string, string>> {
    const format = "{{.Hostname}} {{.Status}} {{.ManagerStatus}}";
    const listed = await docker("host1").output(["node", "ls", "--format", format]);
    const words = listed.split("\n").map((line) => /^(\S+) (.*?) *$/.exec(line) ?? []);
    return Object.fromEntries(words.map(([, name = "", state = ""]) => [name, state]));
  }

  /** Whether a host can open a TCP connection to the manager on the first host. */
  async function reachesManager(from: string): Promise<boolean> {
    const dial = `const s = require("net").connect(2377, "192.168.77.1").setTimeout(500);
      for (const [event, code] of [["connect", 0], ["error", 1], ["timeout", 1]])
        s.on(event, () => process.exit(code));`;
    return (await cluster.lab.exec(from, [process.execPath, "-e", dial])).status === 0;
  }

  test("three nodes are ready, named after their hosts", async () => {
    expect(await nodeStates()).toEqual({ host1: "Ready Leader", host2: "Ready", host3: "Ready" });
  });

  test("a service with six replicas runs two tasks per host", async () => {
    const sleep = [IMAGE, "sleep", "10000"];
    await docker("host1").output([
      "service",
      "create",
      ...SERVICE,
      "--name",
      "web",
      "--replicas",
      "6",
      ...sleep,
    ]);
    await eventuallyPasses(async () => {
      const counts = await Promise.all(
        HOSTS.map(async (host) => (await containersOn(host)).length),
      );
      expect(counts).toEqual([2, 2, 2]);
    });
  });

  test("exec runs commands as in a login shell", async () => {
    const { status, stdout, stderr } = await cluster.lab.exec("host2", [
      "sh",
      "-c",
      "hostname; pwd; ls /sys/class/net; getent hosts host3; docker ps -q | wc -l; echo no >&2; exit 7",
    ]);
    expect({ status, stderr }).toEqual({ status: 7, stderr: "no\n" });
    const lines = ["host2", process.cwd(), "docker0", "eth0", "lo"];
    for (const line of lines) expect(stdout.split("\n")).toContain(line);
    expect(stdout).toMatch(/^192\.168\.77\.3\s+host3$/m);
    expect(stdout).toMatch(/^2$/m);
    expect(stdout).not.toMatch(/^veth.*veth.*veth/s);
  });

  test("exec: skep finds its host's daemon, which on a worker refuses manager commands", async () => {
    const onManager = await cluster.lab.exec("host1", [
      "skep",
      "node",
      "ls",
      "--format",
      "{{.Hostname}}",
    ]);
    expect(onManager.stdout.trim().split("\n").sort()).toEqual([...HOSTS]);
    const onWorker = await cluster.lab.exec("host2", ["skep", "node", "ls"]);
    expect(onWorker).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/not a swarm manager/),
    });
  });

  test("cut disconnects one host, and mend reconnects it", async () => {
    expect(await reachesManager("host3")).toBe(true);
    await cluster.lab.cut("host3");
    expect((await cluster.lab.exec("host3", ["cat", "/sys/class/net/eth0/carrier"])).stdout).toBe(
      "0\n",
    );
    expect(await reachesManager("host3")).toBe(false);
    expect(await reachesManager("host2")).toBe(true);
    await eventuallyPasses(async () => expect((await nodeStates())["host3"]).toBe("Down"));
    await eventuallyPasses(async () => expect(await containersOn("host2")).toHaveLength(3));

    await cluster.lab.mend("host3");
    // ARP retries unresolved neighbours once a second.
    await eventuallyPasses(async () => expect(await reachesManager("host3")).toBe(true));
    await eventuallyPasses(async () => expect((await nodeStates())["host3"]).toBe("Ready"));
    await eventuallyPasses(async () => expect(await containersOn("host3")).toEqual([]));
  });

  test("cut between two hosts: both still reach the third", async () => {
    await cluster.lab.cut("host1", "host3");
    expect(await reachesManager("host3")).toBe(false);
    expect(await reachesManager("host2")).toBe(true);
    expect((await cluster.lab.exec("host3", ["cat", "/sys/class/net/eth0/carrier"])).stdout).toBe(
      "1\n",
    );
    expect(await cluster.lab.partitions()).toEqual(
      new Map([
        ["host1", ["host3"]],
        ["host3", ["host1"]],
      ]),
    );
    await expect(cluster.lab.cut("host3", "host1")).rejects.toThrow(
      "host3 and host1 are already cut off from each other",
    );
    await cluster.lab.mend("host3", "host1");
    await eventuallyPasses(async () => expect(await reachesManager("host3")).toBe(true));
    expect(await cluster.lab.partitions()).toEqual(new Map());
    await eventuallyPasses(async () => expect((await nodeStates())["host3"]).toBe("Ready"));
  });

  test("killing and starting skepd keeps its containers", async () => {
    const before = await containersOn("host2");
    await cluster.lab.kill("host2", "skepd");
    expect(cluster.lab.daemonsOf("host2").pidOf("skepd")).toBeUndefined();
    expect(await containersOn("host2")).toEqual(before);
    await cluster.lab.start("host2", "skepd");
    await eventuallyPasses(async () => expect((await nodeStates())["host2"]).toBe("Ready"));
    expect(await containersOn("host2")).toEqual(before);
  });

  test("dockerd can be killed and started twice in a row", async () => {
    for (let round = 1; round <= 2; round += 1) {
      await cluster.lab.kill("host2", "dockerd");
      expect(await cluster.lab.daemonsOf("host2").responds("dockerd")).toBe(false);
      await cluster.lab.start("host2", "dockerd");
    }
    const own = engine("host2");
    expect(await own.output(["info", "--format", "{{.Name}}"])).toBe("host2");
    expect(await own.output(["run", "--rm", "--network", "none", IMAGE, "echo", "yes"])).toBe(
      "yes",
    );
    // The containers exited with the old engine, and their tasks are replaced.
    await eventuallyPasses(async () => {
      const counts = await Promise.all(
        HOSTS.map(async (host) => (await containersOn(host)).length),
      );
      expect(counts.reduce((sum, count) => sum + count)).toBe(6);
    });
  });

  test("pause freezes the host with its containers, and resume continues them", async () => {
    const own = engine("host3");
    const count = `i=0; while :; do i=$((i+1)); echo $i > /out/count; done`;
    const mount = ["--volume", `${cluster.lab.host("host3").folder}:/out`, "--network", "none"];
    await own.output(["run", "--detach", "--name", "busy", ...mount, IMAGE, "sh", "-c", count]);
    const path = join(cluster.lab.host("host3").folder, "count");
    const counted = (): number => Number(readFileSync(path, "utf8"));
    await eventually("it counts", () => Promise.resolve(counted() > 0 ? "yes" : undefined));

    await cluster.lab.pause("host3");
    const paused = counted();
    await eventuallyPasses(async () => expect((await nodeStates())["host3"]).toBe("Down"));
    expect(counted()).toBe(paused);
    await expect(cluster.lab.exec("host3", ["true"])).rejects.toThrow(
      "host3 is paused: resume it first",
    );
    await expect(cluster.lab.kill("host3", "skepd")).rejects.toThrow("host3 is paused");

    cluster.lab.resume("host3");
    await eventuallyPasses(async () => expect((await nodeStates())["host3"]).toBe("Ready"));
    await eventually("it continues counting", () =>
      Promise.resolve(counted() > paused ? "yes" : undefined),
    );
    await own.output(["rm", "--force", "busy"]);
  });

  test("off kills everything on the host, and on boots it with its old disk", async () => {
    const own = engine("host3");
    await own.output(["run", "--detach", "--name", "mine", IMAGE, "sleep", "10000"]);
    await cluster.lab.exec("host3", ["touch", "/run/volatile"]);
    await cluster.lab.off("host3");
    expect(await inspectLab(cluster.lab)).toMatchObject([
      {},
      {},
      { link: "off", runs: "no", dockerd: undefined },
    ]);
    expect(await reachesManager("host2")).toBe(true);
    await expect(cluster.lab.exec("host3", ["true"])).rejects.toThrow(
      "host3 is off: switch it on first",
    );

    await cluster.lab.on("host3");
    await expect(cluster.lab.on("host3")).rejects.toThrow("host3 is already on");
    expect(
      await own.output(["ps", "--all", "--filter", "name=mine", "--format", "{{.Status}}"]),
    ).toMatch(/^Exited \(255\)/);
    expect((await cluster.lab.exec("host3", ["ls", "/run/volatile"])).status).not.toBe(0);
    await eventuallyPasses(async () => expect((await nodeStates())["host3"]).toBe("Ready"));
  });

  test("status shows each host according to the kernel, the engines and a manager", async () => {
    await cluster.lab.kill("host2", "dockerd");
    await cluster.lab.cut("host3");
    const [host1, host2, host3] = await inspectLab(cluster.lab);
    expect(host1).toMatchObject({ link: "up", runs: "yes", node: "ready, leader" });
    expect(host1?.dockerd?.version).toMatch(/^\d+\.\d+/);
    expect(host2).toMatchObject({ dockerd: undefined, containers: undefined });
    expect(host3).toMatchObject({
      link: "cut",
      node: expect.stringMatching(/, worker$/),
      address: "192.168.77.3",
    });
    await cluster.lab.start("host2", "dockerd");
    await cluster.lab.mend("host3");
  });
});
