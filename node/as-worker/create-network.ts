/** Creates the component that configures the cluster's networks on this host. */
import { join } from "node:path";

import type { Measurements } from "../../shared/metrics/measurements.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { NetworkCapability } from "../../worker/network/core/network-capability.js";
import { DnsServerSupervisor } from "../../worker/network/dns/dns-server-supervisor.js";
import { HostNetwork } from "../../worker/network/host-network.js";
import { hostRoutes } from "../../worker/network/kernel/core/host-routes.js";
import { Kernel } from "../../worker/network/kernel/kernel.js";
import type { EngineKind } from "../data-folder/node-settings.js";
import { DNS_SERVER } from "../helper-programs.js";

export interface NetworkOptions {
  readonly engine: EngineKind;
  readonly capability: NetworkCapability;
  readonly nodeId: NodeId;
  /** See `swarm init --data-path-addr`. */
  readonly dataPath?: string;
  /** These ports, such as `2377/tcp`, are never redirected. */
  readonly ownPorts?: readonly string[];
  readonly dataDir: string;
  readonly kernel: Kernel;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly measurements?: Measurements;
}

/** Undefined where tasks cannot be on cluster networks. */
export function createNetwork(options: NetworkOptions): HostNetwork | undefined {
  const { capability, clock, dataDir, engine, kernel, logger, nodeId } = options;
  if (engine !== "docker" || capability.kind === "unavailable") return undefined;
  const folder = join(dataDir, "network");
  const command = [process.execPath, DNS_SERVER] as const;
  return new HostNetwork({
    nodeId,
    folder,
    kernel,
    ownPorts: options.ownPorts ?? [],
    ...(options.dataPath !== undefined && { dataPath: options.dataPath }),
    dnsServer: new DnsServerSupervisor({ folder: join(folder, "names"), command, logger }),
    clock,
    logger,
    ...(options.measurements && { measurements: options.measurements }),
  });
}

/**
 * Routes of this host, which subnets of cluster networks must not overlap. Empty where the host
 * cannot have such networks.
 */
export async function listHostRoutes({
  network,
  programPath,
}: {
  readonly network: NetworkCapability;
  readonly programPath: string;
}): Promise<readonly string[]> {
  if (network.kind === "unavailable") return [];
  return hostRoutes(await new Kernel({ path: programPath }).routing());
}
