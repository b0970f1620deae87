/** What `cluster check` and `cluster remove` conclude from the state of a running cluster. */
import { DAY_MS } from "../../../shared/core/time.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { Service } from "../../../shared/docker-api/service-spec.js";
import type { ClusterVolume } from "../../../shared/docker-api/volume.js";

/** A node renews its certificate by the time a fifth of its life is left. */
const NODE_SHARE_LEFT_MIN = 0.15;
/** A user has to replace these certificates, and needs time for that. */
const NOTICE_MS = { root: 90 * DAY_MS, client: 14 * DAY_MS };
const REMEDIES = {
  node: "it should have been renewed, and journalctl -u skepd on that host says why it was not",
  root: "replace it with skep swarm ca --rotate",
  client:
    "issue a new one with `skep client-cert NAME --role ROLE --output DIRECTORY`, and revoke this one by its ID if it is still valid",
};

export interface Certificate {
  readonly kind: keyof typeof REMEDIES;
  readonly name: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

export function certificateProblems(all: readonly Certificate[], nowMs: number): string[] {
  const problems: string[] = [];
  for (const { fromMs, kind, name, untilMs } of all) {
    const noticeMs = kind === "node" ? (untilMs - fromMs) * NODE_SHARE_LEFT_MIN : NOTICE_MS[kind];
    if (untilMs - nowMs >= noticeMs) continue;
    const verb = untilMs < nowMs ? "has expired" : "expires";
    const date = new Date(untilMs).toISOString().slice(0, "YYYY-MM-DD".length);
    problems.push(`the certificate of ${name} ${verb} on ${date}: ${REMEDIES[kind]}`);
  }
  return problems;
}

/**
 * Warns in a plan of too few managers. Two managers get the warning even if the user wants two,
 * because the loss of either one stops all changes.
 */
export function managersWarning(count: number, wanted: number): string[] {
  if (count >= wanted && count !== 2) return [];
  const risk =
    count > 2
      ? `not ${wanted}`
      : `accept no changes if ${count === 1 ? "it" : "one of them"} fails`;
  return [
    `WARNING: the cluster will have ${count} manager${count === 1 ? "" : "s"}, and ${risk}. \`skep node promote NODE\` and \`skep cluster add HOST\` give it more`,
  ];
}

/** Says why a node does not work as it should, or returns undefined if it does. */
export function nodeProblem({
  Description,
  ID,
  ManagerStatus,
  Spec,
  Status,
}: Node): string | undefined {
  const name = Description.Hostname ?? ID;
  if (Status.State !== "ready")
    return `${name} is ${Status.State ?? "unknown"}${Status.Message ? `: ${Status.Message}` : ""}`;
  if (Spec.Role === "manager" && ManagerStatus?.Reachability !== "reachable")
    return `the manager ${name} is ${ManagerStatus?.Locked === true ? "locked" : "not reachable for the other managers"}`;
  return Description.Disk?.Full ? `${name}: ${Description.Disk.Full}` : undefined;
}

/** What the cluster would lose with these nodes. A kept copy may have writes that no other copy has. */
export function volumeLosses(nodeIds: readonly string[], all: readonly ClusterVolume[]): string[] {
  return all
    .filter(({ NodeID, Role }) => nodeIds.includes(NodeID) && Role !== "scratch")
    .filter(({ IsSnapshot }) => IsSnapshot !== true)
    .map((copy) => {
      const { Hostname: host, Name, Key: key = Name, Role } = copy;
      const what = Role === "kept" ? `a kept copy of the volume ${key}` : `the volume ${Name}`;
      return `${what} exists only on ${host}: ${rescueOf(copy)} give it up with --discard-volumes`;
    });
}

function rescueOf(copy: ClusterVolume): string {
  const { CopyID = "", Hostname: host, Name, Key: key = Name } = copy;
  const isKept = copy.Role === "kept";
  if (copy.Unreachable !== "down")
    return isKept
      ? `save it with \`skep volume backup --copy ${CopyID} ${key} FILE\` if you need it, and`
      : `move it with skep volume move --stop --node ${host} --to NODE ${Name}, or`;
  return isKept || copy.LastBackupAt === undefined
    ? "bring that host back if you need it, or"
    : `restore its backup on another host with skep backup restore ${key}, and then`;
}

/** The first service that runs fewer tasks than it should. Jobs end by themselves, and do not count. */
export function serviceProblem(services: readonly Service[]): string | undefined {
  for (const { JobStatus, ServiceStatus: status, Spec } of services) {
    const { DesiredTasks: desired = 0, RunningTasks: running = 0 } = status ?? {};
    if (JobStatus === undefined && running < desired)
      return `the service ${Spec.Name ?? ""} runs ${running} of ${desired} tasks`;
  }
  return undefined;
}

/**
 * The first service with fewer ready tasks than wanted, unless it was scaled down since.
 * @param wanted the number of ready tasks, by the id of the service
 */
export function missingTasks(
  services: readonly Service[],
  wanted: Readonly<Record<string, number>>,
): string | undefined {
  for (const { ID, ServiceStatus: status, Spec } of services) {
    const count = Math.min(wanted[ID] ?? 0, Spec.Mode?.Replicated?.Replicas ?? Infinity);
    const ready = status?.RunningTasks ?? 0;
    if (ready < count) return `the service ${Spec.Name ?? ""} has ${ready} of ${count} ready tasks`;
  }
  return undefined;
}
