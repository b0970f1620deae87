// `--join-from` with hosts in this process: they start together and find one cluster.
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { NodeRole } from "../../shared/model/node.js";
import type { Clock } from "../../shared/ports/clock.js";
import { type LogFields, type Logger, silentLogger } from "../../shared/ports/logger.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, temporaryFolder } from "../../test/test-host.js";
import type { NodeLifecycle } from "../lifecycle/node-lifecycle.js";
import { JoinAutomation } from "./automatic-join.js";
import { openJoinSource } from "./sources/open-join-source.js";

/** The back-off grows to 10 s, and a few attempts in a row would use up the test's patience. */
const shortBackOff: Clock = {
  ...patientClock,
  sleep: (delayMs, signal) => patientClock.sleep(delayMs / 10, signal),
};

interface Started {
  readonly host: NodeLifecycle;
  readonly reasons: string[];
}

async function start(folder: string, role: NodeRole, hostname: string): Promise<Started> {
  const dataDir = await temporaryFolder();
  const host = createHost(dataDir, { hostname, replaces: hostname });
  await host.resume();
  const reasons: string[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: ({ reason }: LogFields) => void reasons.push(String(reason)),
  };
  const automation = new JoinAutomation({
    ...{ lifecycle: host, source: openJoinSource(folder), role, dataDir, hostname, logger },
    ...{ clock: shortBackOff, random: systemRandom() },
    onFatal: (error) => {
      throw error;
    },
  });
  onTestFinished(() => automation.close());
  return { host, reasons };
}

function clusterOf({ host }: Started): string | undefined {
  return host.status().state === "active" ? host.node?.identity.node.clusterId : undefined;
}

test("hosts that start together form one cluster", async () => {
  const folder = await temporaryFolder();
  const names = ["m1", "m2", "m3", "w1"] as const;
  const hosts = await Promise.all(
    names.map((name) => start(folder, name === "w1" ? "worker" : "manager", name)),
  );
  // No permission: the folder could be one that is not mounted.
  await waitFor(() => {
    expect(hosts.map(({ reasons }) => reasons.length > 0)).toEqual(names.map(() => true));
  });
  expect(hosts[0]?.reasons[0]).toMatch(/neither a join document .* nor a permission/);
  expect(hosts.map(clusterOf)).toEqual(names.map(() => undefined));

  await writeFile(join(folder, "new-cluster"), "");
  await waitFor(() => {
    const clusters = hosts.map(clusterOf);
    const reasons = hosts.flatMap((one) => (clusterOf(one) === undefined ? one.reasons : []));
    expect(clusters, reasons.join("\n")).not.toContain(undefined);
    expect(new Set(clusters).size).toBe(1);
  });
  expect(hosts.map(({ host }) => host.status().role)).toEqual([
    ...["manager", "manager", "manager"],
    "worker",
  ]);
  // Every manager is published, so that the cluster is found when the first one is gone.
  await waitFor(async () => {
    const published = await readFile(join(folder, "worker.yaml"), "utf8");
    expect(published.match(/127\.0\.0\.1:\d+/g)).toHaveLength(3);
  });
});

test("a host that comes back without its data replaces its old node", async () => {
  const folder = await temporaryFolder();
  await writeFile(join(folder, "new-cluster"), "");
  const manager = await start(folder, "manager", "m1");
  const old = await start(folder, "worker", "w1");
  await waitFor(() => expect(clusterOf(old)).toBeDefined());
  const oldId = old.host.status().nodeId;
  // Down at once, without a time limit; refused while the join completes.
  await waitFor(() => old.host.leave({ forced: true }));
  await start(folder, "worker", "w1");
  await waitFor(() => {
    const nodes = manager.host.node?.manager?.store.committed.nodes() ?? [];
    expect(nodes.map(({ spec }) => spec.Labels)).toEqual([{}, {}]);
    expect(nodes.map(({ id }) => id)).not.toContain(oldId);
  });
});

test("a cluster never replaces the join documents of another one", async () => {
  const folder = await temporaryFolder();
  await writeFile(join(folder, "new-cluster"), "");
  const first = await start(folder, "manager", "a");
  await waitFor(() => expect(clusterOf(first)).toBeDefined());
  const path = join(folder, "manager.yaml");
  const published = await waitFor(() => readFile(path, "utf8"));

  const other = createHost(await temporaryFolder());
  await other.init({});
  const automation = new JoinAutomation({
    ...{ lifecycle: other, source: openJoinSource(folder), role: "manager", hostname: "b" },
    ...{ dataDir: await temporaryFolder(), clock: patientClock, random: systemRandom() },
    logger: { ...silentLogger, warn: ({ reason }) => void first.reasons.push(String(reason)) },
    onFatal: () => undefined,
  });
  onTestFinished(() => automation.close());
  await waitFor(() => {
    expect(first.reasons).toContain(`${folder} belongs to another cluster`);
  });
  expect(await readFile(path, "utf8")).toBe(published);
  await rm(path);
});
