/**
 * A disconnected host has no tasks when it returns, and a rebalance moves some to it. The engines'
 * events prove that the service never had too few running containers.
 */
import { expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import type { CommandLine } from "../../setup/command-line.js";
import { describeWithLab } from "../../setup/requirements.js";

const IMAGE = "skep/busybox:1";
const HOSTS = ["host1", "host2", "host3"] as const;
const REPLICAS = 6;
const CREATE = [
  ...["service", "create", "--detach", "--no-resolve-image", "--name", "web"],
  ...["--replicas", `${REPLICAS}`, "--stop-signal", "SIGKILL", "--restart-delay", "100ms"],
];

describeWithLab("a rebalance on three hosts", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 1 });
  const docker = (host: string) => cluster.dockerOn(host);
  const engine = (host: string) => cluster.engineOn(host);

  function manager(): CommandLine {
    return docker("host1");
  }

  async function running(): Promise<number[]> {
    const listed = await Promise.all(HOSTS.map((host) => engine(host).output(["ps", "-q"])));
    return listed.map((lines) => lines.split("\n").filter(Boolean).length);
  }

  /**
   * Number of running containers after each start and exit, ordered by the engines' timestamps,
   * which come from the same clock.
   */
  async function counts(before: number, since: string): Promise<number[]> {
    const until = `${Date.now() / 1000}`;
    const filters = ["--filter", "event=start", "--filter", "event=die"];
    const format = ["--format", "{{.TimeNano}} {{.Action}}"];
    const command = ["events", "--since", since, "--until", until, ...filters, ...format];
    const output = await Promise.all(HOSTS.map((host) => engine(host).output(command)));
    const events = output.flatMap((lines) => lines.split("\n").filter(Boolean)).sort();
    let count = before;
    return events.map((event) => (count += event.endsWith(" start") ? 1 : -1));
  }

  test("a rebalance restores two tasks per host, with at least six running at all times", async () => {
    await manager().output([...CREATE, IMAGE, "sleep", "10000"]);
    await eventuallyPasses(async () => expect(await running()).toEqual([2, 2, 2]));
    await cluster.lab.cut("host3");
    await eventuallyPasses(async () => expect((await running()).slice(0, 2)).toEqual([3, 3]));
    await cluster.lab.mend("host3");
    await eventuallyPasses(async () => expect(await running()).toEqual([3, 3, 0]));

    const since = `${Date.now() / 1000}`;
    const rebalance = ["skep", "service", "rebalance", "web"] as const;
    const output = await cluster.lab.exec("host1", rebalance);
    expect(output).toMatchObject({ status: 0, stdout: expect.stringContaining("2 tasks moved") });
    await eventuallyPasses(async () => expect(await running()).toEqual([2, 2, 2]));
    const seen = await counts(REPLICAS, since);
    expect(seen).toHaveLength(4);
    expect(Math.min(...seen)).toBe(REPLICAS);

    const again = await cluster.lab.exec("host1", rebalance);
    expect(again.stdout).toContain("nothing to move");
    expect(await running()).toEqual([2, 2, 2]);
  });
});
