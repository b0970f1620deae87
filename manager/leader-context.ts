/** What a leader offers to its loops. Each loop declares the part of it that it needs. */
import { fileURLToPath } from "node:url";

import type { Measurements } from "../shared/metrics/measurements.js";
import type { NodeId } from "../shared/model/ids.js";
import type { RouterReport } from "../shared/model/route-table.js";
import type { Random } from "../shared/ports/random.js";
import { checkWritesOf } from "./api/access/check-writes.js";
import type { ApiFeature } from "./api/api-feature.js";
import type { Consensus, ConsensusOptions } from "./consensus/consensus.js";
import { createBackup } from "./consensus/force-new-cluster.js";
import type { ManagerList } from "./consensus/membership/manager-list.js";
import type { RaftGroup } from "./consensus/membership/membership-reconciler.js";
import { runCommand } from "./dispatcher/node-access/tunnels/container-commands.js";
import type { Tunnels } from "./dispatcher/node-access/tunnels/tunnels.js";
import type { ImageStore } from "./features/images/image-store.js";
import {
  type DnsOrdersOptions,
  LEGO_COMMAND_LIMIT_MS,
} from "./features/routes/certificates/dns/dns-orders.js";
import type { RouterObservations } from "./features/routes/route-publisher.js";
import type { NodeAsker } from "./features/stacks/deployments/ask-nodes.js";
import { type JobContext, within } from "./features/volumes/backups/job-context.js";
import type { NodeVolumes } from "./features/volumes/operations/transport/node-volumes.js";
import type { LoopContext } from "./leader/loops/loop.js";
import type { CheckWrites } from "./leader/operations/operation-kind.js";
import type { ManagerStatuses } from "./monitoring/problems/rule-input.js";

export interface LeaderContext extends LoopContext {
  readonly features: readonly ApiFeature[];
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
  new URL("../manager/features/routes/certificates/acme-main.js", import.meta.url),
);

export function leaderContext(
  options: Pick<ConsensusOptions, "clock" | "logger" | "measurements" | "random"> &
    Pick<LeaderContext, "features">,
  { log, managers, store }: Consensus,
  manager: LeaderContext["manager"] & Pick<LeaderContext, "images" | "volumes">,
): LeaderContext {
  const { clock, logger, measurements, random } = options;
  const { images, tunnels, volumes } = manager;
  return {
    features: options.features,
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
