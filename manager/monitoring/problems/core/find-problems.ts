/** Runs all rules. Nothing else decides what counts as a problem of the cluster. */
import type { CertificateInput } from "./certificate-input.js";
import type { Finding, RuleInput } from "./finding.js";
import { findMissedAnonymousVolumes } from "./rules/anonymous-volumes.js";
import { findArchiveProblems } from "./rules/archives.js";
import { findBackupProblems } from "./rules/backups.js";
import { findExpiringClients, findExpiringRoot } from "./rules/cluster-certificates.js";
import { findSplitDirectories } from "./rules/directory-splits.js";
import { findDownNodes, findWeakQuorum } from "./rules/down-nodes.js";
import { findDueReboots } from "./rules/due-reboots.js";
import { findFailingRoutes } from "./rules/failing-routes.js";
import { findFullDisks } from "./rules/full-disks.js";
import {
  findBlockedEncryption,
  findExposedNetworks,
  findHostsWithoutEncryption,
} from "./rules/network-encryption.js";
import { findMemoryKills } from "./rules/node-memory.js";
import { findNetworkFaults } from "./rules/node-network.js";
import { findFailingCertificates } from "./rules/route-certificates.js";
import { findScalingLimits } from "./rules/scaling-limits.js";
import { findFailingServices } from "./rules/services.js";
import { findUndoneReleases } from "./rules/undone-releases.js";
import { findUnfinishedReleases } from "./rules/unfinished-releases.js";
import { findUndecidedCopies } from "./rules/volume-copies.js";

const RULES: readonly ((input: RuleInput & CertificateInput) => readonly Finding[])[] = [
  findDownNodes,
  findFullDisks,
  findDueReboots,
  findWeakQuorum,
  findMemoryKills,
  findNetworkFaults,
  findBlockedEncryption,
  findHostsWithoutEncryption,
  findExposedNetworks,
  findFailingServices,
  findFailingRoutes,
  findScalingLimits,
  findUndoneReleases,
  findUnfinishedReleases,
  findUndecidedCopies,
  findMissedAnonymousVolumes,
  findSplitDirectories,
  findBackupProblems,
  findArchiveProblems,
  findFailingCertificates,
  findExpiringClients,
  findExpiringRoot,
];

export function findProblems(input: RuleInput & CertificateInput): Finding[] {
  return RULES.flatMap((rule) => rule(input));
}
