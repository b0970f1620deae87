// Lost packets and killed daemons on real hosts, verified through the engines: tasks that have ended
// are replaced, and others are not touched. Uses the official docker CLI on the manager's socket.
import { setTimeout as sleep } from "node:timers/promises";

import { beforeAll, expect, test } from "vitest";

import { hasLiveRestore } from "../../../deploy/lab/daemons.js";
import { dropPackets } from "../../../deploy/lab/packet-loss.js";
import { LIVE_RESTORE, useFaultsLab } from "../../e2e/cluster/labs.js";
import { type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";

const IMAGE = "skep/busybox:1";
/** Ids of the running containers, by host. */
type Containers = Record<Host, readonly string[]>;
/** Time until someone restarts a killed daemon by hand. */
const RESTART_DELAY_MS = 20_000;
/** Longer than any timeout of an agent. */
const MANAGER_AWAY_MS = 15_000;

describeWithLab("three hosts and a service of six", () => {
  const cluster = useFaultsLab({ managers: 1 });

  beforeAll(async () => {
    const create = "service create --detach --no-resolve-image --name web --replicas 6".split(" ");
    const timing = ["--stop-signal", "SIGKILL", "--restart-delay", "100ms"];
    await cluster.docker([...create, ...timing, IMAGE, "sleep", "10000"]);
    await expectCounts([2, 2, 2]);
  });

  async function containers(): Promise<Containers> {
    const [host1, host2, host3] = await Promise.all(
      HOSTS.map(async (host) => {
        const engine = cluster.engineOn(host);
        const ids = await engine.output(["ps", "--no-trunc", "--quiet"]);
        return ids.split("\n").filter(Boolean).sort();
      }),
    );
    return { host1: host1!, host2: host2!, host3: host3! };
  }

  async function expectCounts(due: readonly number[]): Promise<Containers> {
    await cluster.converged();
    const found = await containers();
    expect(counts(found)).toEqual(due);
    return found;
  }

  async function scale(replicas: number): Promise<void> {
    await cluster.docker(["service", "scale", "--detach", `web=${replicas}`]);
  }

  /** Scales to six tasks, two on each host. */
  async function balance(): Promise<Containers> {
    await cluster.converged();
    const found = await containers();
    if (counts(found).every((count) => count === 2)) return found;
    await scale(0);
    await expectCounts([0, 0, 0]);
    await scale(6);
    return expectCounts([2, 2, 2]);
  }

  test.each([
    [
      "only the way from a worker to the manager is cut",
      { percent: 100, path: ["host3", "host1"] },
      "the node answers probes",
    ],
    ["the manager reaches no worker", { percent: 100 }, "the leader reaches no other node"],
  ] as const)("no task is replaced if %s", async (_what, loss, reason) => {
    const before = await balance();
    await cluster.detectLostHosts();
    {
      await using _loss = await dropPackets(cluster.lab, loss);
      const status = [
        "node",
        "inspect",
        "--format",
        "{{.Status.State}} {{.Status.Message}}",
        "host3",
      ];
      await eventuallyPasses(async () => {
        expect(await cluster.docker(status)).toMatch(new RegExp(`^disconnected .*${reason}`));
      });
      await cluster.relaxFailureDetection();
    }
    await cluster.converged();
    expect(await containers()).toEqual(before);
  });

  test.each([
    ["at once", 0, "host2"],
    ["at once", 0, "host3"],
    ["later", RESTART_DELAY_MS, "host2"],
  ])("a skepd that is killed and started %s keeps its containers", async (_when, afterMs, host) => {
    const before = await balance();
    await cluster.lab.kill(host, "skepd");
    await sleep(afterMs);
    await cluster.lab.start(host, "skepd");
    await cluster.converged();
    expect(await containers()).toEqual(before);
  });

  test.each([
    ["host2", "host3"],
    ["host3", "host2"],
  ] as const)(
    "the engine of %s restarts: its containers survive with live-restore, and no task runs twice",
    async (host, other) => {
      const before = await balance();
      await cluster.lab.kill(host, "dockerd");
      await cluster.lab.start(host, "dockerd");
      await cluster.converged();
      expect(await running()).toHaveLength(6);
      const after = await containers();
      if (hasLiveRestore(cluster.lab.host(host), LIVE_RESTORE)) expect(after).toEqual(before);
      else expect(after[host].filter((id) => before[host].includes(id))).toEqual([]);
      for (const untouched of ["host1", other] as const) {
        expect(after[untouched]).toEqual(expect.arrayContaining([...before[untouched]]));
      }
    },
  );

  test("without its only manager the cluster keeps running; tasks that ended meanwhile are replaced afterwards", async () => {
    const before = await balance();
    await cluster.lab.kill("host1", "skepd");
    const victim = before.host3[0]!;
    await cluster.engineOn("host3").output(["kill", victim]);
    await sleep(MANAGER_AWAY_MS);
    const alone = { ...before, host3: before.host3.filter((id) => id !== victim) };
    expect(await containers()).toEqual(alone);
    await cluster.lab.start("host1", "skepd");
    await cluster.converged();
    const survivors = await running();
    expect(survivors).toHaveLength(6);
    for (const host of HOSTS) for (const id of alone[host]) expect(survivors).toContain(id);
  });

  async function running(): Promise<string[]> {
    return Object.values(await containers()).flat();
  }
});

function counts({ host1, host2, host3 }: Containers): number[] {
  return [host1.length, host2.length, host3.length];
}
