import { expect, test, vi } from "vitest";

import type { NodeId, TaskId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { nodeNetworksFor } from "../../test/network/two-hosts.js";
import { DriftRepairer, type Reconcilers } from "./drift-repairer.js";

test.each([
  { version: "iptables v1.8.9 (nf_tables)", checks: 0 },
  { version: "iptables v1.8.9 (legacy)", checks: 2 },
  { version: "iptables v1.6.1", checks: 2 },
])("two rounds poll the firewall of $version $checks times", async ({ checks, version }) => {
  const repairFirewall = vi.fn(() => []);
  const host = {
    kernel: { run: () => ({ status: 0, stdout: version }) },
    ingress: { repairFirewall },
    dnsServer: { repair: () => [] },
    tables: { logDrops: () => undefined },
  };
  const repairer = new DriftRepairer(host as unknown as Reconcilers, silentLogger);
  const context = {
    applied: () => nodeNetworksFor("node" as NodeId, []),
    applyPending: () => Promise.resolve(),
  };
  await repairer.repairUnmonitored(context);
  await repairer.repairUnmonitored(context);
  expect(repairFirewall).toHaveBeenCalledTimes(checks);
});

test("a pending change waits for the check of one task at most", async () => {
  const steps: string[] = [];
  const repair = (_node: unknown, taskId: string) => {
    steps.push(taskId);
    return taskId === "b" ? ["add table"] : [];
  };
  const repairer = new DriftRepairer({ vips: { repair } } as unknown as Reconcilers, silentLogger);
  const repaired = await repairer.repairTasks(["a", "b", "c"] as TaskId[], {
    applied: () => nodeNetworksFor("node" as NodeId, []),
    applyPending: () => Promise.resolve(void steps.push("apply")),
  });
  expect(steps).toEqual(["apply", "a", "apply", "b", "apply", "c"]);
  expect(repaired).toEqual(["b"]);
});
