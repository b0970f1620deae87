/**
 * The laboratories of tests. The files of one run take turns in two that they share: a calm one, and
 * one for faults. A file that leaves something behind fails, and the next one gets a new laboratory.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, beforeEach, expect, inject, type ProvidedContext } from "vitest";

import { DAEMONS } from "../../../deploy/lab/daemons.js";
import { formCluster } from "../../../deploy/lab/form-cluster.js";
import { LabError } from "../../../deploy/lab/lab-error.js";
import { type LabOptions, Laboratory } from "../../../deploy/lab/laboratory.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import type {} from "../../matrix/host-sets.js";
import { requestApi } from "../../setup/api-client.js";
import { watchLog } from "../../setup/bug-watch.js";
import type { SharedLab } from "../../setup/provide-labs.js";
import { byTier } from "../../setup/tier.js";
import { eventuallyPasses, WAIT_TIMEOUT_MS } from "../eventually.js";
import { RELAXED } from "../failure-detection.js";
import { labFolder } from "../lab-traces.js";
import {
  clusterInventory,
  hostInventory,
  removeFromCluster,
  removeFromEngines,
  volumeInventory,
} from "./leftovers.js";
import { HOSTS, TestCluster } from "./test-cluster.js";

/** The engine of host2 stops its containers when it ends; the others have live restore. */
export const LIVE_RESTORE = "mixed";

const LOG_TAIL_LINES = 30;

/**
 * Three hosts of which host1 is the manager, in a cluster that outlives the file. Tests may restart
 * `skepd` and drain nodes, but no host fails.
 * @param prefix of the names of all that the file creates, which is removed after its last test
 */
export function useCalmLab(prefix: string): TestCluster {
  const inventory = async (lab: Laboratory): Promise<string[]> => [
    ...(await clusterInventory(lab.host("host1").skepSocket)),
    ...(await hostInventory(lab)),
    ...(await volumeInventory(lab)),
  ];
  const clear = async ({ lab }: TestCluster): Promise<void> => {
    await removeFromEngines(lab, prefix);
    await removeFromCluster(lab.host("host1").skepSocket, prefix);
  };
  return useSharedLab("calm", {
    inventory,
    clear,
    prepare: async (cluster) => {
      if (!(await isInCluster(cluster.lab, "host1"))) await formCalmCluster(cluster);
      await cluster.converged();
    },
  });
}

/**
 * Three hosts that tests may break. Each file gets a new cluster on them.
 * @param size.managers 0: the file forms the cluster itself
 * @param size.hosts so many join the cluster
 */
export function useFaultsLab(size: { managers: number; hosts?: number }): TestCluster {
  return useSharedLab("faults", {
    inventory: async (lab) => [...(await hostInventory(lab)), ...(await volumeInventory(lab))],
    clear: async ({ lab }) => {
      await repair(lab);
      for (const host of HOSTS.toReversed()) {
        const leave = { method: "POST", path: "/swarm/leave?force=1" };
        if (await isInCluster(lab, host)) await requestApi(lab.host(host).skepSocket, leave);
      }
      await removeFromEngines(lab, "");
    },
    start: async (cluster) => {
      if (size.managers > 0) await form(cluster, size);
    },
  });
}

/** A laboratory for the tests of one `describe`. The gate has no time for it. */
export function useOwnLab(options: Omit<LabOptions, "dir">): TestCluster {
  const dir = labFolder();
  const cluster = new TestCluster(dir);
  beforeAll(async () => {
    await upTestLab({ dir, ...options });
  });
  afterAll(async () => {
    await Laboratory.clear(dir);
  });
  printLogsOfFailures(cluster);
  return cluster;
}

export async function upTestLab(options: LabOptions): Promise<Laboratory> {
  const lab = await Laboratory.up({ ...testHostSettings(), ...options });
  for (const { skepLog } of lab.hosts) watchLog(skepLog);
  return lab;
}

/** The kind of hosts for which a project of the matrix runs the test. */
export function testHostSettings(): Partial<LabOptions> {
  const hosts = inject("hosts") as ProvidedContext["hosts"] | undefined;
  return hosts?.kind === "ready" ? hosts.settings : {};
}

interface Sharing {
  /** Before the inventory is taken. */
  readonly prepare?: (cluster: TestCluster) => Promise<void>;
  /** After the inventory is taken. */
  readonly start?: (cluster: TestCluster) => Promise<void>;
  /** Repeated until nothing is left. */
  readonly clear: (cluster: TestCluster) => Promise<void>;
  readonly inventory: (lab: Laboratory) => Promise<string[]>;
}

function useSharedLab(kind: SharedLab, { prepare, start, clear, inventory }: Sharing): TestCluster {
  const dir = join(inject("labs"), kind);
  const cluster = new TestCluster(dir);
  const before = new Set<string>();

  beforeAll(async () => {
    if (!isRunning(dir))
      await upTestLab({ dir, hosts: HOSTS.length, liveRestore: LIVE_RESTORE, lifetime: "kept" });
    else for (const { skepLog } of cluster.lab.hosts) watchLog(skepLog, "now");
    await prepare?.(cluster);
    // A laboratory that a developer keeps may have the remains of an interrupted run.
    await eventuallyPasses(() => clear(cluster));
    for (const line of await inventory(cluster.lab)) before.add(line);
    await start?.(cluster);
  });

  afterAll(async () => {
    try {
      if (before.size === 0) throw new Error("the laboratory could not be prepared");
      await eventuallyPasses(async () => {
        await clear(cluster);
        const added = (await inventory(cluster.lab)).filter((line) => !before.has(line));
        if (added.length > 0) throw new Error(`leftovers: ${added.join("; ")}`);
      });
    } catch (error) {
      // At once: vitest prints errors at its end, and they may explain those of later files.
      console.error(String(error));
      await Laboratory.clear(dir);
      rmSync(dir, { recursive: true, force: true }); // the files of tests
      throw error;
    }
  });

  printLogsOfFailures(cluster);
  return cluster;
}

/** The ingress network is on the hosts from the first published port on, so it is no leftover. */
async function formCalmCluster(cluster: TestCluster): Promise<void> {
  await form(cluster, { managers: 1 });
  await cluster.serve("first", ["--mode=global", "--publish=8080:80", "--stop-signal=SIGKILL"]);
  await cluster.converged();
  await cluster.docker(["service", "rm", "first"]);
  await eventuallyPasses(async () => {
    expect(String(await hostInventory(cluster.lab))).not.toMatch(/first\.|8080/);
  });
}

/** For a file that forms its cluster itself. */
export async function form(cluster: TestCluster, size: { managers: number; hosts?: number }) {
  const { signal } = new AbortController();
  const wait = { clock: systemClock, signal, timeoutMs: WAIT_TIMEOUT_MS };
  const settings = byTier({ gate: RELAXED, release: {} });
  await formCluster(cluster.lab.hosts.slice(0, size.hosts), size.managers, wait, settings);
}

/** Undoes all faults. */
async function repair(lab: Laboratory): Promise<void> {
  for (const host of HOSTS) {
    if (!lab.isOn(host)) await lab.on(host);
    if (lab.isPaused(host)) lab.resume(host);
    if ((await lab.linkStates()).get(host) === "cut") await lab.mend(host);
    for (const other of (await lab.partitions()).get(host) ?? []) await lab.mend(host, other);
    for (const daemon of DAEMONS.toReversed())
      if (lab.daemonsOf(host).pidOf(daemon) === undefined) await lab.start(host, daemon);
  }
}

async function isInCluster(lab: Laboratory, host: string): Promise<boolean> {
  type Info = { Swarm: { LocalNodeState: string } };
  const { Swarm } = await requestApi<Info>(lab.host(host).skepSocket, { path: "/info" });
  return Swarm.LocalNodeState !== "inactive";
}

function isRunning(dir: string): boolean {
  try {
    Laboratory.open(dir);
    return true;
  } catch (error) {
    if (error instanceof LabError) return false;
    throw error;
  }
}

export function printLogsOfFailures(cluster: TestCluster, lines = LOG_TAIL_LINES): void {
  beforeEach(({ onTestFailed }) => {
    onTestFailed(() => {
      for (const { name } of cluster.lab.hosts) {
        const tail = cluster.logOf(name).split("\n").slice(-lines).join("\n");
        console.error(`the log of ${name} ends with\n${tail}`);
      }
    });
  });
}
