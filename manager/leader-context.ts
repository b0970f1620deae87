/** What a leader offers to its loops. Each loop declares the part of it that it needs. */
import { fileURLToPath } from "node:url";

import type { Measurements } from "../shared/metrics/measurements.js";
import type { NodeId } from "../shared/model/ids.js";
import type { RouterReport } from "../shared/model/route-table.js";
import type { Random } from "../shared/ports/random.js";
import { checkWritesOf } from "./access/check-writes.js";
import { type JobContext, within } from "./backups/job-context.js";
import type { Consensus, ConsensusOptions } from "./consensus/consensus.js";
import { createBackup } from "./consensus/force-new-cluster.js";
import type { ManagerList } from "./consensus/membership/manager-list.js";
import type { RaftGroup } from "./consensus/membership/membership-reconciler.js";
import type { NodeAsker } from "./deployments/ask-nodes.js";
import type { ImageStore } from "./images/image-store.js";
import type { LoopContext } from "./loops/loop.js";
import { runCommand } from "./node-access/tunnels/container-commands.js";
import type { Tunnels } from "./node-access/tunnels/tunnels.js";
import type { CheckWrites } from "./operations/operation-kind.js";
import type { ManagerStatuses } from "./problems/rule-input.js";
import {
  type DnsOrdersOptions,
  LEGO_COMMAND_LIMIT_MS,
} from "./routes/certificates/dns/dns-orders.js";
import type { RouterObservations } from "./routes/route-publisher.js";
import type { NodeVolumes } from "./volume-operations/transport/node-volumes.js";

export interface LeaderContext extends LoopContext {
  /** This source is cryptographically secure. */
  readonly random: Random;
  readonly measurements: Measurements | undefined;
  readonly raft: RaftGroup;
  readonly managers: ManagerList;
  /** Resolves once a quorum has confirmed the leader. It writes nothing. */
  readonly confirmQuorum: (signal: AbortSignal) => Promise<unknown>;
  /** The state of the cluster as a backup, unencrypted. */
  readonly stateBackup: () => AsyncIterable<Uint8Array>;
  readonly checkWrites: CheckWrites;
  /** What dry runs and the rules of problems read of this manager. */
  readonly manager: ManagerStatuses & NodeAsker["manager"];
  readonly tunnels: Pick<Tunnels, "open">;
  readonly volumes: NodeVolumes;
  readonly images: Pick<ImageStore, "read">;
  readonly routers: () => RouterObservations | undefined;
  /** The last report of a node's router. */
  readonly reportOf: (nodeId: NodeId) => RouterReport | undefined;
  readonly acmeProgram: string;
  readonly runInTask: DnsOrdersOptions["runInTask"];
}

/**
 * The relative path holds in the sources and in the bundle, because this file and its chunk are
 * equally deep.
 */
const acmeProgram = fileURLToPath(
  new URL("../manager/routes/certificates/acme-main.js", import.meta.url),
);

export function leaderContext(
  options: Pick<ConsensusOptions, "clock" | "logger" | "measurements" | "random">,
  { log, managers, store }: Consensus,
  manager: LeaderContext["manager"] & Pick<LeaderContext, "images" | "volumes">,
): LeaderContext {
  const { clock, logger, measurements, random } = options;
  const { images, tunnels, volumes } = manager;
  return {
    store,
    clock,
    logger,
    random,
    measurements,
    raft: log,
    managers,
    confirmQuorum: (signal) => log.readIndex(signal),
    stateBackup: () => createBackup(store, log).content,
    checkWrites: checkWritesOf,
    manager,
    tunnels,
    volumes,
    images,
    routers: () => manager.routers,
    reportOf: (nodeId) => manager.routers?.reportOf(nodeId),
    acmeProgram,
    runInTask: legoCommands({ clock, tunnels }),
  };
}

function legoCommands(
  access: Pick<JobContext, "clock" | "tunnels">,
): DnsOrdersOptions["runInTask"] {
  const title = "a command in lego's container";
  return (container, command, signal) =>
    within({ ...access, signal }, LEGO_COMMAND_LIMIT_MS, title, (limited) =>
      runCommand(limited, container, { ...command, title }),
    );
}
