/** The real keeper of problems and its rules, in a simulated cluster. */
import { findProblems } from "../../../manager/monitoring/problems/core/find-problems.js";
import type { Finding } from "../../../manager/monitoring/problems/core/finding.js";
import { problemKeeper } from "../../../manager/monitoring/problems/problem-keeper.js";
import {
  type ManagerStatuses,
  ruleInput,
} from "../../../manager/monitoring/problems/rule-input.js";
import { FEATURES } from "../../../node/features.js";
import type { SimCluster } from "./sim-cluster.js";

/** Adds the keeper to the loops of each leader. */
export function keepProblems(cluster: SimCluster): void {
  const logs = { lastLines: () => Promise.resolve([]) };
  for (const manager of cluster.managers) {
    const { host, moreLoops } = manager;
    manager.moreLoops = (term) => [
      ...moreLoops(term),
      problemKeeper({
        ...term,
        features: FEATURES,
        manager: { ...statusesSeenBy(cluster, host), logs },
      }),
    ];
  }
}

/** The conditions that hold at this moment. */
export function presentFindings(cluster: SimCluster): Finding[] {
  const { clock, leader, managers, view } = cluster;
  const statuses = statusesSeenBy(cluster, (leader ?? managers[0]!).host);
  return findProblems(ruleInput(view, statuses, clock.wallMs()), FEATURES);
}

function statusesSeenBy(cluster: SimCluster, leader: string): ManagerStatuses {
  return {
    managerStatus(nodeId) {
      const address = cluster.view.node(nodeId)?.manager?.address;
      const manager = cluster.managers.find(({ host }) => host === address);
      if (manager === undefined) return undefined;
      return {
        leader: manager.host === leader,
        address: manager.host,
        reachability: manager.process?.state === "awake" ? "reachable" : "unreachable",
      };
    },
  };
}
