/** Finds the hosts that are down or unreachable, and a quorum that cannot lose another manager. */
import { MINUTE_MS } from "../../../../../shared/core/time.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import {
  HAS_LEFT,
  isShutDown,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../shared/model/node.js";
import { majorityOf } from "../../../../../shared/model/quorum.js";
import type { StoreView } from "../../../../store/core/view.js";
import { DAMPING_MS } from "../damping.js";
import { type CoreFinding, type Finding, findingKey, type RuleInput } from "../finding.js";
import { nodeArguments } from "./node-arguments.js";

/** A host that has announced its shutdown is usually rebooting. */
const REBOOT_MS = 5 * MINUTE_MS;
/** A user is working on a host that is drained. `skep cluster reboot` also drains its host first. */
const MAINTENANCE_MS = 15 * MINUTE_MS;

export function findDownNodes({ absentManagers, view }: RuleInput): CoreFinding[] {
  const absent = view
    .nodes()
    .filter((node) => node.status.state !== "ready" || absentManagers.has(node.id));
  if (absent.length === 0) return [];
  const argumentOf = nodeArguments(view);
  const managers = view.nodes().filter((node) => node.manager !== undefined);
  return absent.map((node) => ({
    kind: "node.down",
    subject: { Type: "node", Name: argumentOf(node) },
    severity: "warning",
    ...(absentManagers.get(node.id) === "locked"
      ? describeLocked(node)
      : describeAbsent(node, argumentOf(node), managers)),
    opensAfterMs: expectedAbsenceMs(node),
    causedBy: node.status.state === "ready" ? [findingKey("node.network", nodeHostname(node))] : [],
  }));
}

/** A single manager is the user's choice, and no problem. */
export function findWeakQuorum({ absentManagers, view }: RuleInput): CoreFinding[] {
  const managers = view.nodes().filter((node) => node.manager !== undefined);
  const absent = managers.filter(({ id }) => absentManagers.has(id));
  const reachable = managers.length - absent.length;
  if (managers.length < 2 || reachable > majorityOf(managers.length)) return [];
  const count =
    absent.length === 0
      ? `The cluster has only ${managers.length} managers`
      : `Only ${reachable} of ${managers.length} managers are reachable`;
  const worker = view
    .nodes()
    .find((node) => node.manager === undefined && node.status.state === "ready");
  return [
    {
      kind: "cluster.quorum",
      subject: { Type: "cluster", Name: "managers" },
      severity: "warning",
      cause: `${count}, so the loss of one of them would stop all changes and repairs`,
      remedy:
        worker === undefined
          ? "Add a host as a manager: `skep swarm join-token manager` prints the command to run on it."
          : `Add a manager with \`skep node promote ${nodeArguments(view)(worker)}\`.`,
      causedBy: downNodeKeys(view, absent),
    },
  ];
}

/** The keys of the findings that these nodes have while they are down. */
export function downNodeKeys(view: StoreView, nodes: readonly Node[]): string[] {
  if (nodes.length === 0) return [];
  return nodes.map(nodeArguments(view)).map((name) => findingKey("node.down", name));
}

function expectedAbsenceMs(node: Node): number {
  if (nodeAvailability(node) === "drain") return MAINTENANCE_MS;
  return isShutDown(node) ? REBOOT_MS : DAMPING_MS;
}

function describeLocked(node: Node): Pick<Finding, "cause" | "remedy"> {
  return {
    cause: `Manager ${nodeHostname(node)} is locked`,
    remedy: `Run \`skep swarm unlock\` on ${nodeHostname(node)}.`,
  };
}

function describeAbsent(
  node: Node,
  argument: string,
  managers: readonly Node[],
): Pick<Finding, "cause" | "remedy"> {
  const name = nodeHostname(node);
  const { message, state } = node.status;
  if (state === "ready")
    return {
      cause: `The other managers do not reach manager ${name}`,
      remedy: `Let them connect to ${node.manager?.address || name}. On ${name}, \`journalctl -u skepd\` shows its side.`,
    };
  const removal = describeRemoval(node, argument);
  if (message === HAS_LEFT)
    return {
      cause: `Host ${name} has left the cluster`,
      remedy: `If that was intended, ${removal}.`,
    };
  return {
    cause: `Host ${name} is ${state === "down" ? state : "not ready"}: ${message || "it has not connected"}`,
    remedy: `Start the host if it is off. Otherwise check \`systemctl status skepd docker\` there, and its network.${adviseManagerAddress(node, managers)} If it is gone for good, ${removal}.`,
  };
}

/** A worker learns a manager's new address only from another manager. */
function adviseManagerAddress(node: Node, managers: readonly Node[]): string {
  const address = managers[0]?.manager?.address;
  if (managers.length > 1 || node.manager !== undefined || !address) return "";
  return ` If the manager's address ${address} is new, follow ${docsCommand("host-details a-host-has-a-new-address")}.`;
}

/**
 * After a removal, the services of the host's volumes may start empty. So the user must decide
 * first.
 */
function describeRemoval(node: Node, argument: string): string {
  if (Object.keys(node.description?.Volumes ?? {}).length > 0)
    return `follow ${docsCommand("lost-host remove-the-host")}, because it has volumes`;
  const removal = `\`skep node rm --force ${argument}\``;
  return node.manager === undefined
    ? `run ${removal}`
    : `run \`skep node demote ${argument}\` and ${removal}`;
}
