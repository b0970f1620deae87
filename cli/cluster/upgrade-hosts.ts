/** `cluster upgrade`: installs this program's release host by host, and stops at the first failure. */
import type { Node } from "../../shared/docker-api/node-spec.js";
import { docsCommand } from "../../shared/model/docs-command.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { SKEP_VERSION } from "../../shared/skep-version.js";
import type { Client } from "../daemon/client.js";
import { PartialFailureError } from "../errors.js";
import { compareNaturally } from "../output/human.js";
import { nodeProblem, serviceProblem } from "./core/cluster-health.js";
import { systemProblems } from "./core/host-facts.js";
import { formatProblems, nodeOf } from "./core/plan-set-up.js";
import { type Fleet, get, type Host, refuseFor } from "./fleet.js";
import type { Installer } from "./installer.js";
import { nonMemberAdvice } from "./named-hosts.js";
import { messageOf } from "./progress.js";
import { findCluster, type FoundCluster, nameOf, warnOfRouters } from "./running-cluster.js";
import { upgradeState } from "./upgrade-state.js";

/** A host that an earlier upgrade has left broken is first. The leader is the last manager. */
const ORDER = ["broken", "follower", "leader", "worker"] as const;

export interface UpgradeOptions {
  readonly installer: Installer;
  readonly clusterId: string | undefined;
  /** The time that the cluster gets to be healthy, before and after each host. */
  readonly limitMs: number;
  /** The upgrade goes on although services lack tasks. */
  readonly force: boolean;
  /** Shows the plan. @returns whether to carry it out */
  readonly accept: (plan: readonly string[]) => Promise<boolean>;
}

/** @returns the names of the nodes that are not among the hosts */
export async function upgradeHosts(fleet: Fleet, options: UpgradeOptions): Promise<string[]> {
  const { installer } = options;
  const found = await findCluster(fleet, options.clusterId);
  const { cluster } = found;
  const outdated = fleet.hosts
    .filter((host) => versionOn(host) !== installer.version || host.trouble !== undefined)
    .toSorted((a, b) => ORDER.indexOf(groupOf(a, found)) - ORDER.indexOf(groupOf(b, found)));
  refuseFor([
    ...fleet.unreachable.values(),
    ...formatProblems(cluster, STATE_FORMAT),
    ...outdated.flatMap((host) => problemsOf(host, found, options.clusterId)),
  ]);
  const plan = outdated.map((host) =>
    versionOn(host) === installer.version
      ? `${host.ssh.label}: install the same release again, because its skepd needs attention: ${host.trouble ?? ""}`
      : `${host.ssh.label}: upgrade from ${versionOn(host)} to ${installer.version}`,
  );
  if (await options.accept(plan)) {
    await fleet.forEach(outdated, async (host) => {
      await installer.send(host);
      fleet.show(host.ssh.label, "waiting for its turn");
    });
    for (const [index, host] of outdated.entries()) {
      const failure = await upgrade(fleet, host, found, options).catch(messageOf);
      if (typeof failure !== "string") continue;
      const later = outdated.slice(index + 1).map(({ ssh }) => ssh.label);
      const rest = later.length === 0 ? "" : `, and has not changed ${later.join(", ")}`;
      throw new PartialFailureError([
        failure,
        `The upgrade has stopped at ${host.ssh.label}${rest}. Run it again to continue.`,
      ]);
    }
  }
  await warnOfRouters(fleet, found);
  return cluster.nodes
    .filter((node) => !fleet.hosts.some((host) => isHostOf(host, node)))
    .map(nameOf);
}

function versionOn({ facts: { skep } }: Host): string {
  return typeof skep === "object" ? skep.version : `a ${skep} installation`;
}

function groupOf(host: Host, { cluster }: FoundCluster): (typeof ORDER)[number] {
  if (isBroken(host)) return "broken";
  const manager = nodeOf(host, cluster)?.ManagerStatus;
  if (manager === undefined) return "worker";
  return manager.Leader === true ? "leader" : "follower";
}

function isBroken({ facts, trouble }: Host): boolean {
  return facts.skep === "partial" || trouble !== undefined;
}

/** A daemon that does not answer cannot say which node it is. */
function isHostOf(host: Host, node: Node): boolean {
  return host.nodeId
    ? host.nodeId === node.ID
    : isBroken(host) && nameOf(node) === host.facts.hostname;
}

function problemsOf(
  host: Host,
  { cluster }: FoundCluster,
  contextClusterId: string | undefined,
): string[] {
  const { facts } = host;
  const release = /^[\d.]+/.exec(versionOn(host))?.[0] ?? "";
  const isKnown = cluster.nodes.some((node) => isHostOf(host, node));
  const problems = [
    !isKnown && `is not in this cluster: ${nonMemberAdvice(host, contextClusterId)}`,
    facts.isManagedByAws &&
      `belongs to a stack on EC2: update the stack instead (${docsCommand("aws")})`,
    compareNaturally(release, SKEP_VERSION) > 0 &&
      `has the release ${release}, which is later than this skep's: upgrade this skep first`,
  ];
  return [
    ...systemProblems(facts),
    ...problems
      .filter((problem) => problem !== false)
      .map((problem) => `${facts.label} ${problem}`),
  ];
}

async function upgrade(
  fleet: Fleet,
  host: Host,
  found: FoundCluster,
  options: UpgradeOptions,
): Promise<void> {
  const { client, label } = host.ssh;
  const limit = { label, limitMs: options.limitMs };
  const managers = [...found.managers.filter((manager) => manager !== host), ...found.managers];
  const reasonToWait = (): Promise<string | undefined> =>
    fleet.onManager(managers, (api) => healthProblem(api, fleet.hosts, options));
  // This check also stops a repeated command, if the previous host's upgrade has done damage.
  fleet.show(label, "checking the cluster");
  if (!isBroken(host)) await fleet.waitUntil(limit, reasonToWait);
  const isLocking = found.cluster.swarm.Spec.EncryptionConfig?.AutoLockManagers === true;
  const body = isLocking
    ? await fleet.onManager(managers, (api) => get(api, "GET /swarm/unlockkey"))
    : {};
  fleet.show(label, "installing Skep");
  await options.installer.install(host, "always");
  fleet.show(label, "waiting for the cluster to be healthy");
  await fleet.waitUntil(limit, async () => {
    const { Swarm: swarm } = await get(client, "GET /info");
    if (swarm?.LocalNodeState === "locked") await client.request("POST /swarm/unlock", { body });
    await client.check("GET /readyz");
    return await reasonToWait();
  });
  fleet.show(label, "upgraded");
}

/** Why no further host may be restarted now. */
async function healthProblem(
  api: Client,
  hosts: readonly Host[],
  { force }: UpgradeOptions,
): Promise<string | undefined> {
  const nodes = await get(api, "GET /nodes");
  const raft = await get(api, "GET /skep/v1/swarm/raft");
  const own = nodes.filter(({ ID }) => hosts.some(({ nodeId }) => nodeId === ID));
  const lacking = force
    ? undefined
    : serviceProblem(await get(api, "GET /services", { query: { status: true } }));
  return (
    upgradeState(nodes, raft, { Version: SKEP_VERSION }).blockers[0] ??
    own.map(nodeProblem).find(Boolean) ??
    (lacking && `${lacking} (--force goes on despite that)`)
  );
}
