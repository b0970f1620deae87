// Names on real hosts while tasks start, fail their health checks, are replaced and stop, and while
// daemons and engines restart and the leader changes. They are resolved on each host all the time.
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";

import { afterAll, beforeAll, expect, test } from "vitest";

import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventually, eventuallyPasses } from "../eventually.js";
import { LabConnectivity } from "../lab-connectivity.js";
import { NameWatch } from "../cluster/name-watch.js";
import { type Container, type Host, HOSTS, TestCluster } from "../cluster/test-cluster.js";
import { labFolder } from "../lab-traces.js";
import { skepOn } from "../skep-on.js";
import { upTestLab } from "../cluster/labs.js";

const REPLICAS = 3;
/** The documented limit: names are correct within a second of a change. */
const UPDATE_LIMIT_MS = 1_000;
/** Healthy as long as its page exists. More frequent checks of six tasks would occupy two cores. */
const HEALTH = [
  ...["--health-cmd", "test -e /index.html", "--health-interval", "1s"],
  ...["--health-retries", "1", "--health-timeout", "5s"],
];
const QUIET = ["--detach", "--no-resolve-image"];

describeWithLab("the names of services on three hosts", () => {
  let lab: Laboratory;
  let on: TestCluster;
  let reach: LabConnectivity;
  let clients: Container[];
  const dir = labFolder();

  beforeAll(async () => {
    lab = await upTestLab({ dir, hosts: 3, managers: 3, liveRestore: "on" });
    // A follower, which is available throughout.
    on = new TestCluster(lab, "host2");
    await on.docker(["network", "create", "-d", "overlay", "front"]);
    const timing = ["--update-monitor", "200ms", "--stop-grace-period", "1s"];
    const app = ["--network", "front", "--publish", "8081:80", ...timing];
    await on.serve("app", [...app, "--replicas", String(REPLICAS), ...HEALTH]);
    await on.serve("other", ["--network", "front", "--replicas", String(REPLICAS)]);
    await on.serve("client", ["--network", "front", "--mode", "global"]);
    await on.allRun({ app: REPLICAS, other: REPLICAS, client: 3 });
    const target = { service: "app", port: 8081, network: "front", clientService: "client" };
    reach = await LabConnectivity.create(on, target);
    clients = await on.containersOf("client", "front");
    await eventuallyPasses(async () => expect(await reach.differences()).toEqual([]));
  });

  afterAll(async () => {
    await Laboratory.clear(dir);
  });

  /** Checks these hosts continuously until `what` has ended. */
  async function expectCorrectDuring(
    what: () => Promise<void>,
    hosts: readonly Host[] = HOSTS,
  ): Promise<void> {
    const change = { isDone: false };
    const wrongs = new Set<string>();
    const ask = async (): Promise<void> => {
      for (const wrong of await reach.differences(hosts)) wrongs.add(wrong);
      if (!change.isDone) await ask();
    };
    await Promise.all([what().finally(() => (change.isDone = true)), ask()]);
    await ask();
    expect([...wrongs]).toEqual([]);
  }

  /** Resolved on each host until disposed. */
  async function watch(name: string): Promise<NameWatch> {
    const folder = mkdtempSync(join(dir, "names-"));
    const names = new NameWatch(on, clients, { names: [name], folder });
    await names.resolvedByAllMs(name, Date.now(), (addresses) => addresses.length > 0);
    return names;
  }

  const allRun = (app = REPLICAS, hosts: readonly Host[] = HOSTS): Promise<void> =>
    on.allRun({ app, other: REPLICAS, client: hosts.length });

  const update = (...flags: readonly string[]): Promise<string> =>
    on.docker(["service", "update", ...QUIET, ...flags]);

  test("are correct while tasks start, are killed, updated and stopped", async () => {
    await expectCorrectDuring(async () => {
      await on.docker(["service", "scale", "--detach", "app=4"]);
      await allRun(4);
      const [victim] = await on.containersOf("app", "front");
      await on.run(victim!.host, ["docker", "kill", victim!.id]);
      await eventuallyPasses(async () => {
        const left = await on.containersOf("app", "front");
        expect(left.map(({ id }) => id)).not.toContain(victim!.id);
        expect(left).toHaveLength(4);
      });
      await update("--env-add", "NEW=1", "--update-parallelism", "2", "app");
      await eventuallyPasses(async () => {
        const state = ["--format", "{{with .UpdateStatus}}{{.State}}{{end}}", "app"];
        expect(await on.docker(["service", "inspect", ...state])).toBe("completed");
      });
      await on.docker(["service", "scale", "--detach", `app=${REPLICAS}`]);
      await allRun();
    });
  });

  test("exclude a task as soon as it is unhealthy", async () => {
    const [unhealthy] = await on.containersOf("app", "front");
    await using names = await watch("tasks.app");
    await on.within(unhealthy!, "rm /index.html");
    const health = ["--format", "{{json .State.Health}}", unhealthy!.id];
    const failedMs = await eventually("its health check fails", async () => {
      const output = await on.run(unhealthy!.host, ["docker", "inspect", ...health]);
      const { Status, Log } = JSON.parse(output) as { Status: string; Log: { End: string }[] };
      return Status === "unhealthy" ? Date.parse(Log.at(-1)!.End) : undefined;
    });
    // Empty without an answer, which excludes the healthy tasks too.
    const isExcluded = (addresses: readonly string[]): boolean =>
      addresses.length > 0 && !addresses.includes(unhealthy!.address);
    const goneMs = await names.resolvedByAllMs("tasks.app", failedMs, isExcluded);
    expect(goneMs - failedMs).toBeLessThanOrEqual(UPDATE_LIMIT_MS);
    await expectCorrectDuring(async () => {
      await eventuallyPasses(async () => {
        const left = await on.containersOf("app", "front");
        expect(left.map(({ id }) => id)).not.toContain(unhealthy!.id);
      });
      await allRun();
    });
  });

  test("change between the virtual address and the tasks' addresses within a second", async () => {
    const own = async (): Promise<readonly string[]> => {
      const tasks = await on.containersOf("other", "front");
      return tasks.map(({ address }) => address).sort();
    };
    const before = await own();
    await using names = await watch("other");
    for (const [mode, due] of [
      ["dnsrr", own],
      ["vip", async () => [await on.vipOf("other", "front")]],
    ] as const) {
      const askedMs = Date.now();
      await update("--endpoint-mode", mode, "other");
      const addresses = String(await due());
      const turnedMs = await names.resolvedByAllMs(
        "other",
        askedMs,
        (output) => String(output) === addresses,
      );
      expect(turnedMs - askedMs).toBeLessThanOrEqual(UPDATE_LIMIT_MS);
    }
    expect(await own()).toEqual(before);
  });

  test("stay available and correct while a daemon and an engine restart", async () => {
    await expectCorrectDuring(async () => {
      await lab.kill("host3", "skepd");
      await lab.kill("host3", "dockerd");
      await lab.start("host3", "dockerd");
      await lab.start("host3", "skepd");
      await allRun();
    });
  });

  test("are correct under a new leader, and on the old one after its restart", async () => {
    const left = ["host2", "host3"] as const;
    await skepOn(lab.host("host2")).output(["swarm", "update", "--session-limit", "5s"]);
    await lab.kill("host1", "skepd");
    await expectCorrectDuring(async () => {
      await on.docker(["service", "scale", "--detach", "app=6"]);
      await allRun(6, left);
    }, left);
    await lab.start("host1", "skepd");
    await eventuallyPasses(async () => {
      const states = await on.docker(["node", "ls", "--format", "{{.Status}}"]);
      expect(states.split("\n")).toEqual(HOSTS.map(() => "Ready"));
    });
    await setTimeout(UPDATE_LIMIT_MS);
    expect(await reach.differences()).toEqual([]);
  });
});
