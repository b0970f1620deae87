// Failures on real hosts, verified through the engines: lost tasks are replaced, others are not
// touched, and hosts that return are used again. Uses the official docker CLI on the manager's
// socket.
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, expect, test } from "vitest";

import { hasLiveRestore } from "../../../deploy/lab/daemons.js";
import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { dropPackets } from "../../../deploy/lab/packet-loss.js";
import type { CommandLine } from "../../setup/command-line.js";
import { dockerCommand } from "../../setup/docker-command.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { labFolder } from "../lab-traces.js";
import { upTestLab } from "../cluster/labs.js";

const IMAGE = "skep/busybox:1";
const HOSTS = ["host1", "host2", "host3"] as const;
type Host = (typeof HOSTS)[number];
/** Ids of the running containers, by host. */
type Containers = Record<Host, readonly string[]>;
/** Time until someone restarts a killed daemon by hand. */
const RESTART_DELAY_MS = 20_000;
/** Longer than any timeout of an agent. */
const MANAGER_AWAY_MS = 15_000;

/** host2's engine stops its containers when it is killed; on the other hosts live-restore is on. */
const LIVE_RESTORE = "mixed";

describeWithLab("three hosts and a service of six", () => {
  let lab: Laboratory;
  const dir = labFolder();

  beforeAll(async () => {
    lab = await upTestLab({ dir, hosts: 3, managers: 1, liveRestore: LIVE_RESTORE });
    const create = "service create --detach --no-resolve-image --name web --replicas 6".split(" ");
    const timing = ["--stop-signal", "SIGKILL", "--restart-delay", "100ms"];
    await docker("host1").output([...create, ...timing, IMAGE, "sleep", "10000"]);
    await eventuallyPasses(async () => expect(counts(await containers())).toEqual([2, 2, 2]));
  });

  afterAll(async () => {
    await Laboratory.clear(dir);
  });

  function docker(host: Host): CommandLine {
    return dockerCommand(lab.host(host).skepSocket)!;
  }

  async function containers(): Promise<Containers> {
    const [host1, host2, host3] = await Promise.all(
      HOSTS.map(async (host) => {
        const engine = dockerCommand(lab.host(host).dockerSocket)!;
        const ids = await engine.output(["ps", "--no-trunc", "--quiet"]);
        return ids.split("\n").filter(Boolean).sort();
      }),
    );
    return { host1: host1!, host2: host2!, host3: host3! };
  }

  async function nodesAreReady(): Promise<void> {
    await eventuallyPasses(async () => {
      const states = await docker("host1").output(["node", "ls", "--format", "{{.Status}}"]);
      expect(states.split("\n")).toEqual(["Ready", "Ready", "Ready"]);
    });
  }

  /** Scales to six tasks, two on each host. */
  async function balance(): Promise<Containers> {
    await nodesAreReady();
    await docker("host1").output(["service", "scale", "--detach", "web=0"]);
    await eventuallyPasses(async () => expect(counts(await containers())).toEqual([0, 0, 0]));
    await docker("host1").output(["service", "scale", "--detach", "web=6"]);
    await eventuallyPasses(async () => expect(counts(await containers())).toEqual([2, 2, 2]));
    await tasksAndContainersAgree();
    return containers();
  }

  test("scaling is even, and remaining tasks are not touched", async () => {
    const before = await containers();
    await docker("host1").output(["service", "scale", "--detach", "web=12"]);
    await eventuallyPasses(async () => expect(counts(await containers())).toEqual([4, 4, 4]));
    const more = await containers();
    for (const host of HOSTS) expect(more[host]).toEqual(expect.arrayContaining([...before[host]]));
    // Tasks that are not yet reported as running would be removed first, on whichever host.
    await eventuallyPasses(async () => {
      const replicas = ["service", "ls", "--format", "{{.Replicas}}"];
      expect(await docker("host1").output(replicas)).toBe("12/12");
    });
    await docker("host1").output(["service", "scale", "--detach", "web=6"]);
    await eventuallyPasses(async () => expect(counts(await containers())).toEqual([2, 2, 2]));
  });

  test("a drained host loses its tasks, and gets new ones once it is active again", async () => {
    const before = await balance();
    await docker("host1").output(["node", "update", "--availability", "drain", "host3"]);
    await eventuallyPasses(async () => expect(counts(await containers())).toEqual([3, 3, 0]));
    const drained = await containers();
    for (const host of ["host1", "host2"] as const) {
      expect(drained[host]).toEqual(expect.arrayContaining([...before[host]]));
    }
    await docker("host1").output(["node", "update", "--availability", "active", "host3"]);
    await docker("host1").output(["service", "scale", "--detach", "web=9"]);
    await eventuallyPasses(async () => expect(counts(await containers())).toEqual([3, 3, 3]));
    await docker("host1").output(["service", "scale", "--detach", "web=6"]);
    await eventuallyPasses(async () => expect((await running()).length).toBe(6));
  });

  test("tasks of a disconnected host are replaced; after reconnecting, only its surplus stops", async () => {
    const before = await balance();
    await lab.cut("host3");
    await eventuallyPasses(async () => expect(counts(await containers())).toEqual([3, 3, 2]));
    const cut = await containers();
    expect(cut.host3).toEqual(before.host3);
    await lab.mend("host3");
    await eventuallyPasses(async () => expect((await containers()).host3).toEqual([]));
    await nodesAreReady();
    expect(await containers()).toEqual({ ...cut, host3: [] });
  });

  test.each([
    [
      "only the way from a worker to the manager is cut",
      { percent: 100, path: ["host3", "host1"] },
      "the node answers probes",
    ],
    ["the manager reaches no worker", { percent: 100 }, "the leader reaches no other node"],
  ] as const)("no task is replaced if %s", async (_what, loss, reason) => {
    const before = await balance();
    {
      await using _loss = await dropPackets(lab, loss);
      const status = [
        "node",
        "inspect",
        "--format",
        "{{.Status.State}} {{.Status.Message}}",
        "host3",
      ];
      await eventuallyPasses(async () => {
        expect(await docker("host1").output(status)).toMatch(
          new RegExp(`^disconnected .*${reason}`),
        );
      });
    }
    await nodesAreReady();
    expect(await containers()).toEqual(before);
  });

  test.each([
    ["at once", 0, "host2"],
    ["at once", 0, "host3"],
    ["after 20 s", RESTART_DELAY_MS, "host2"],
  ])("a skepd that is killed and started %s keeps its containers", async (_when, afterMs, host) => {
    const before = await balance();
    await lab.kill(host, "skepd");
    await sleep(afterMs);
    await lab.start(host, "skepd");
    await nodesAreReady();
    expect(await containers()).toEqual(before);
  });

  test.each([
    ["host2", "host3"],
    ["host3", "host2"],
  ] as const)(
    "the engine of %s restarts: its containers survive with live-restore, and no task runs twice",
    async (host, other) => {
      const before = await balance();
      await lab.kill(host, "dockerd");
      await lab.start(host, "dockerd");
      await nodesAreReady();
      await eventuallyPasses(async () => expect((await running()).length).toBe(6));
      const after = await containers();
      if (hasLiveRestore(lab.host(host), LIVE_RESTORE)) expect(after).toEqual(before);
      else expect(after[host].filter((id) => before[host].includes(id))).toEqual([]);
      for (const untouched of ["host1", other] as const) {
        expect(after[untouched]).toEqual(expect.arrayContaining([...before[untouched]]));
      }
      await tasksAndContainersAgree();
    },
  );

  test("without its only manager the cluster keeps running; tasks that ended meanwhile are replaced afterwards", async () => {
    const before = await balance();
    await lab.kill("host1", "skepd");
    const victim = before.host3[0]!;
    await dockerCommand(lab.host("host3").dockerSocket)!.output(["kill", victim]);
    await sleep(MANAGER_AWAY_MS);
    const alone = { ...before, host3: before.host3.filter((id) => id !== victim) };
    expect(await containers()).toEqual(alone);
    await lab.start("host1", "skepd");
    await eventuallyPasses(async () => expect((await running()).length).toBe(6));
    const survivors = await running();
    for (const host of HOSTS) for (const id of alone[host]) expect(survivors).toContain(id);
    await tasksAndContainersAgree();
  });

  async function running(): Promise<string[]> {
    return Object.values(await containers()).flat();
  }

  /** Each slot runs once, according to the manager and the engines. */
  async function tasksAndContainersAgree(): Promise<void> {
    const filter = ["--filter", "desired-state=running"];
    const format = ["--format", "{{.Name}} {{.CurrentState}}"];
    await eventuallyPasses(async () => {
      const listed = await docker("host1").output(["service", "ps", ...filter, ...format, "web"]);
      const slots = listed.split("\n").filter((line) => / Running /.test(line));
      expect(new Set(slots.map((line) => line.split(" ")[0])).size).toBe(6);
      expect(slots).toHaveLength(6);
    });
    expect(await running()).toHaveLength(6);
  }
});

function counts({ host1, host2, host3 }: Containers): number[] {
  return [host1.length, host2.length, host3.length];
}
