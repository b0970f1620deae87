/** Runs the rules of the core and of the features. Nothing else decides what counts as a problem of the cluster. */
import type { CoreFinding, Finding, ProblemFeature, RuleInput } from "./finding.js";
import { findExpiringClients, findExpiringRoot } from "./rules/cluster-certificates.js";
import { findDownNodes, findWeakQuorum } from "./rules/down-nodes.js";
import { findDueReboots } from "./rules/due-reboots.js";
import { findFullDisks } from "./rules/full-disks.js";
import {
  findBlockedEncryption,
  findExposedNetworks,
  findHostsWithoutEncryption,
} from "./rules/network-encryption.js";
import { findMemoryKills } from "./rules/node-memory.js";
import { findNetworkFaults } from "./rules/node-network.js";
import { findFailingServices } from "./rules/services.js";

const CORE_RULES: readonly ((input: RuleInput) => readonly CoreFinding[])[] = [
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
  findExpiringClients,
  findExpiringRoot,
];

export function findProblems(input: RuleInput, features: readonly ProblemFeature[]): Finding[] {
  const ofFeatures = features.flatMap(({ problems = [] }) => problems.map(({ find }) => find));
  return [...CORE_RULES, ...ofFeatures].flatMap((find) => find(input));
}
