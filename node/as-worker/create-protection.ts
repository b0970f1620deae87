/** Creates the component that keeps tasks from taking what their host needs. */
import { join } from "node:path";

import type { Agent } from "../../worker/agent/agent.js";
import { HostProtection } from "../../worker/protection/host-protection.js";
import { KernelFiles } from "../../worker/protection/kernel-files.js";
import type { WorkerOptions } from "./worker-options.js";

export function createProtection(
  { clock, dataDir, logger, protection = { cgroup: "off" } }: WorkerOptions,
  agent: () => Agent,
): HostProtection {
  return new HostProtection({
    ...protection,
    kernel: new KernelFiles(),
    isRoot: process.getuid?.() === 0,
    // Tasks may have reserved more memory than the node now offers. This file remembers how much.
    promisedMemoryPath: join(dataDir, "worker", "promised-memory.json"),
    tasks: () => agent().tasks,
    onChange: () => agent().hostChanged(),
    clock,
    logger: logger.child({ part: "protection" }),
  });
}
