/** The loops that a manager starts in each term in which it leads. */
import { fileURLToPath } from "node:url";

import { checkWritesOf } from "./access/check-writes.js";
import { type JobContext, within } from "./backups/job-context.js";
import { ResticStorage } from "./backups/restic-storage.js";
import type { Consensus, ConsensusOptions } from "./consensus/consensus.js";
import { createBackup } from "./consensus/force-new-cluster.js";
import { MembershipReconciler } from "./consensus/membership/membership-reconciler.js";
import { NodeReplacer } from "./consensus/node-replacement/node-replacer.js";
import type { DeploymentOptions } from "./deployments/deployments.js";
import { releaseLoops } from "./deployments/release-loops.js";
import { drainKeeper } from "./drains/drains.js";
import { RecordMigrator } from "./earlier-releases/record-migrator.js";
import type { ImageStore } from "./images/image-store.js";
import type { LeaderLoop } from "./loops/leader-loops.js";
import { TaskStartMeter } from "./monitoring/metrics/task-start-meter.js";
import { EncryptionSwitcher } from "./networks/encryption/encryption-switcher.js";
import { KeyRotator } from "./networks/keys/key-rotator.js";
import type { NodeAccess } from "./node-access/node-access.js";
import { runCommand } from "./node-access/tunnels/container-commands.js";
import { RoomReader } from "./node-access/tunnels/node-rooms.js";
import { MonitorCaller } from "./outside-monitor/monitor-caller.js";
import { ProblemKeeper, type ProblemKeeperOptions } from "./problems/problem-keeper.js";
import { AddressJobKeeper } from "./routes/address-jobs/address-job-keeper.js";
import { CertificateKeeper } from "./routes/certificates/certificate-keeper.js";
import {
  type DnsOrdersOptions,
  LEGO_COMMAND_LIMIT_MS,
} from "./routes/certificates/dns/dns-orders.js";
import { imageChangeKeeper } from "./routes/image-change/image-change.js";
import { RouterKeeper } from "./routes/router-keeper.js";
import { RootRotator } from "./trust/ca/root-rotator.js";
import type { NodeVolumes } from "./volume-operations/transport/node-volumes.js";
import { volumeOperationKeeper } from "./volume-operations/volume-operations.js";

/**
 * The relative path holds in the sources and in the bundle, because this file and its chunk are
 * equally deep.
 */
const acmeProgram = fileURLToPath(
  new URL("../manager/routes/certificates/acme-main.js", import.meta.url),
);

/** @param shared the loops that other parts of the manager use, too */
export function loopsOfLeader(
  {
    clock,
    logger,
    measurements,
    random,
  }: Pick<ConsensusOptions, "clock" | "logger" | "measurements" | "random">,
  { log, managers, store }: Consensus,
  manager: DeploymentOptions["manager"] &
    ProblemKeeperOptions["manager"] &
    Pick<NodeAccess, "tunnels"> & {
      readonly volumes: NodeVolumes;
      readonly images: ImageStore;
    },
  shared: readonly LeaderLoop[],
): LeaderLoop[] {
  const { images, tunnels, volumes } = manager;
  const forVolumes = { store, clock, logger, rooms: new RoomReader({ tunnels, clock, logger }) };
  const forUsers = { store, clock, logger, checkWrites: checkWritesOf };
  return [
    ...shared,
    new MembershipReconciler({
      store,
      consensus: log,
      isUp: (member) => managers.isReachable(member),
      clock,
      logger,
    }),
    new NodeReplacer({ store, managers, clock, logger }),
    new MonitorCaller({ store, confirmQuorum: (signal) => log.readIndex(signal), clock, logger }),
    new RecordMigrator({ store, clock, logger }),
    ...releaseLoops({ store, manager, clock, random: random.fork("deployments"), logger }),
    new KeyRotator({ store, clock, random: random.fork("network keys"), logger }),
    new EncryptionSwitcher({ store, clock, logger }),
    new RouterKeeper({ store, clock, random: random.fork("router"), logger }),
    imageChangeKeeper(forUsers),
    drainKeeper({ ...forUsers, random: random.fork("drains") }),
    new AddressJobKeeper({
      store,
      reportOf: (nodeId) => manager.routers?.reportOf(nodeId),
      clock,
      random: random.fork("address jobs"),
      logger,
    }),
    new RootRotator({ store, clock, random: random.fork("join tokens"), logger }),
    new CertificateKeeper({
      store,
      clock,
      random: random.fork("certificates"),
      logger,
      acmeProgram,
      runInTask: legoCommands({ clock, tunnels }),
    }),
    volumeOperationKeeper({
      ...forVolumes,
      nodes: volumes,
      storage: new ResticStorage({
        ...forVolumes,
        tunnels,
        images,
        state: () => createBackup(store, log).content,
        random: random.fork("backups"),
      }),
      random: random.fork("volume operations"),
    }),
    new ProblemKeeper({ store, manager, clock, logger }),
    ...(measurements ? [new TaskStartMeter(store, measurements.taskStarts, clock)] : []),
  ];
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
