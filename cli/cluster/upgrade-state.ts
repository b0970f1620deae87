/** What an upgrade of the cluster still has to do, and what stands in its way. */
import type { Node, ReleaseDescription } from "../../shared/docker-api/node-spec.js";
import type { RaftMemberReport, RaftReport } from "../../shared/docker-api/raft-report.js";
import { releaseOf } from "../../shared/model/node.js";
import { quorumOf } from "../../shared/model/quorum.js";
import { compareNaturally } from "../output/human.js";

export interface HostState {
  readonly hostname: string;
  readonly role: "manager" | "leader" | "worker";
  readonly status: string;
  readonly release: string;
  readonly progress: "upgraded" | "next" | "later";
}

export interface UpgradeState {
  /** The hosts, in the order in which they are upgraded. */
  readonly hosts: readonly HostState[];
  /** Reasons why no host may be restarted now, each with what to do. */
  readonly blockers: readonly string[];
}

/** A follower that is this many entries behind still needs a while to vote for recent changes. */
const LAG_LIMIT = 1_000;

/**
 * The managers come first. The leader is the last of them, so that the leadership changes only
 * once.
 */
const ROLE_ORDER: readonly HostState["role"][] = ["manager", "leader", "worker"];

/** @param own the release of this program, which is the newest if no host has been upgraded yet */
export function upgradeState(
  nodes: readonly Node[],
  raft: RaftReport,
  own: ReleaseDescription,
): UpgradeState {
  const newest = nodes
    .map(({ Description }) => Description.Release ?? {})
    .reduce((latest, release) => (compareReleases(latest, release) < 0 ? release : latest), own);
  const blockers = [...managerProblems(raft), ...disconnectedNodes(nodes), ...fullDisks(nodes)];
  const sorted = nodes.toSorted(
    (a, b) =>
      ROLE_ORDER.indexOf(roleOf(a)) - ROLE_ORDER.indexOf(roleOf(b)) ||
      compareNaturally(hostnameOf(a), hostnameOf(b)),
  );
  const isOld = ({ Description }: Node): boolean =>
    compareReleases(Description.Release ?? {}, newest) < 0;
  const next = sorted.find((node) => isOld(node) && node.Status.State !== "down");
  const progressOf = (node: Node): HostState["progress"] => {
    if (!isOld(node)) return "upgraded";
    return node === next ? "next" : "later";
  };
  return {
    blockers,
    hosts: sorted.map((node) => ({
      hostname: hostnameOf(node),
      role: roleOf(node),
      status: node.Status.State ?? "unknown",
      release: releaseOf(node.Description),
      progress: progressOf(node),
    })),
  };
}

function managerProblems(raft: RaftReport): string[] {
  const { members } = raft;
  const voters = members.filter(({ role }) => role !== "learner");
  const { margin } = quorumOf(members);
  const unreachable = voters.filter(({ reachability }) => reachability === "unreachable");
  if (!voters.some(({ role }) => role === "leader"))
    return ["the managers have no leader: start those that are stopped"];
  const problems = unreachable.map((member) => {
    const risk =
      margin <= 0
        ? "without one more manager the cluster would accept no changes"
        : "new features wait for it";
    const name = nameOf(member);
    return `manager ${name} is unreachable, and ${risk}: start it, or remove it with \`skep node demote ${name}\` and \`skep node rm --force ${name}\``;
  });
  return [...problems, ...laggingManagers(raft)];
}

export function laggingManagers({ members }: RaftReport): string[] {
  const first = Math.max(...members.map(({ match }) => match ?? 0));
  return members
    .filter(
      ({ match, reachability, role }) =>
        role === "learner" ||
        (reachability !== "unreachable" && first - (match ?? first) > LAG_LIMIT),
    )
    .map((member) => `manager ${nameOf(member)} is still receiving the state: wait until it has`);
}

/**
 * A disconnected node may still be restarting. If it does not return, it is later marked as down,
 * and no longer blocks the upgrade.
 */
function disconnectedNodes(nodes: readonly Node[]): string[] {
  return nodes
    .filter(({ Status }) => Status.State === "disconnected")
    .map((node) => {
      const reason = node.Status.Message ? ` (${node.Status.Message})` : "";
      return `${hostnameOf(node)} is disconnected${reason}: wait until it is ready`;
    });
}

function fullDisks(nodes: readonly Node[]): string[] {
  const problems: string[] = [];
  for (const node of nodes) {
    const full = node.Description.Disk?.Full;
    if (full) problems.push(`${hostnameOf(node)}: ${full}; make room for the new release`);
  }
  return problems;
}

/**
 * The state format breaks ties, because builds from source share the version of the last release.
 */
function compareReleases(release: ReleaseDescription, other: ReleaseDescription): number {
  return (
    compareNaturally(release.Version ?? "", other.Version ?? "") ||
    (release.StateFormat ?? 1) - (other.StateFormat ?? 1)
  );
}

function roleOf({ ManagerStatus }: Node): HostState["role"] {
  if (ManagerStatus === undefined) return "worker";
  return ManagerStatus.Leader === true ? "leader" : "manager";
}

function hostnameOf({ Description, ID }: Node): string {
  return Description.Hostname ?? ID;
}

function nameOf({ hostname, nodeId }: RaftMemberReport): string {
  return hostname || nodeId;
}
