/** Creates the fence for the tasks on this host's copies with a standby. */
import { join } from "node:path";

import type { Agent } from "../../worker/agent/agent.js";
import { volumeUserOf } from "../../worker/agent/core/volume-user.js";
import type { Kernel } from "../../worker/network/kernel/kernel.js";
import type { AssignedPool } from "../../worker/volumes/assigned-pool.js";
import { fenceFile } from "../../worker/volumes/fence/fence-file.js";
import { whyNoFence } from "../../worker/volumes/fence/fence-support.js";
import { HostFence } from "../../worker/volumes/fence/host-fence.js";
import { RenewerProcess } from "../../worker/volumes/fence/renewer/renewer-process.js";
import { LEASE_RENEWER } from "../helper-programs.js";
import type { HostEngine } from "./create-engine.js";
import type { WorkerOptions } from "./worker-options.js";

export function createFence(
  { clock, dataDir, hostname, identity, logger: parent, programPath }: WorkerOptions,
  parts: {
    readonly host: HostEngine;
    readonly kernel: Kernel;
    readonly pool: AssignedPool;
    readonly agent: () => Agent;
  },
): HostFence {
  const { agent, host, kernel, pool } = parts;
  const logger = parent.child({ part: "fence" });
  return new HostFence({
    nodeId: identity.node.nodeId,
    hostname,
    pool,
    tasks: () => agent().tasks,
    userOf: (taskId, description) => volumeUserOf(agent().tasks.get(taskId), description),
    managers: () => agent().managers,
    volumes: () => host.volumes?.reported,
    // Only a host with cluster networks can attach containers to them.
    probe: () => whyNoFence(host.attachedContainers && kernel),
    onChange: () => agent().hostChanged(),
    renewer: new RenewerProcess({
      folder: join(dataDir, "fence"),
      command: [process.execPath, LEASE_RENEWER, programPath],
      kernel,
      identity,
      clock,
      logger,
    }),
    storage: fenceFile(join(dataDir, "worker")),
    clock,
    logger,
  });
}
