/** The warnings for `swarm leave` without `--force`. */
import type { Manager } from "../../manager/manager.js";

const INTRODUCTION =
  "You are attempting to leave the swarm on a node that is participating as a manager. ";

/** Only the managers know whether the service can spare the task. */
export function minimumWarning(service: string): string {
  return `this node has a task of ${service}, which has a minimum of ready tasks: drain the node first, or use \`--force\``;
}

/** Words the warning for a manager exactly as Docker does. */
export function leaveWarning(manager: Pick<Manager, "managers" | "managerStatus">): string {
  const { managers } = manager;
  const up = managers.filter(
    ({ nodeId }) => manager.managerStatus(nodeId)?.reachability === "reachable",
  );
  const reachable = up.length;
  const unreachable = managers.length - up.length;
  if (managers.length <= 1) {
    return `${INTRODUCTION}Removing the last manager erases all current state of the swarm. Use \`--force\` to ignore this message. `;
  }
  // Docker's condition: the other reachable managers are not a majority of all managers.
  const endangersQuorum = reachable - 2 <= unreachable;
  const loss = endangersQuorum
    ? `Removing this node leaves ${reachable - 1} managers out of ${managers.length}. Without a Raft quorum your swarm will be inaccessible. `
    : "";
  return (
    `${INTRODUCTION}${loss}The only way to restore a swarm that has lost consensus is to reinitialize it with \`--force-new-cluster\`. ` +
    "Use `--force` to suppress this message."
  );
}
