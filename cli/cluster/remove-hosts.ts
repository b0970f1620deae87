/**
 * `cluster remove`: drains, demotes and removes nodes, and uninstalls Skep from their hosts. The
 * context forgets the hosts last, so repeating an interrupted command continues it.
 */
import { describeLeftBehind } from "../../shared/docker-api/host-data.js";
import type { DrainPlan } from "../../shared/docker-api/maintenance.js";
import { type Context, requireWritableContexts, storeContext } from "../daemon/contexts.js";
import { PartialFailureError } from "../errors.js";
import { unless } from "../optional-answer.js";
import { managersWarning, volumeLosses } from "./core/cluster-health.js";
import { describeDrain } from "./core/describe-drain.js";
import { Drain, type DrainOptions, NO_PLAN } from "./drain/drain.js";
import { type Fleet, type Host, refuseFor } from "./fleet.js";
import { FIND_POOL_FILE, POOL_FILE, UNINSTALL } from "./host-scripts.js";
import { Managers } from "./managers.js";
import { isOutside, type NamedHost, resolveHost, withRejoined } from "./named-hosts.js";
import { deleteNode, demoteNode } from "./remove-node.js";
import { servicesWithMembers, waitForMembers } from "./replaced-members.js";
import { findCluster } from "./running-cluster.js";

const NO_MANAGER_LEFT =
  "no manager would be left that this command can reach: promote another node first, with skep node promote NODE";

export interface RemoveOptions extends DrainOptions {
  readonly known: Context;
  /** The names of nodes, or the SSH addresses of their hosts. */
  readonly references: readonly string[];
  readonly force: boolean;
  readonly discardVolumes: boolean;
  /** Shows the plan. @returns whether to carry it out */
  readonly accept: (plan: readonly string[]) => Promise<boolean>;
}

/** What is left of the cluster: the managers that stay, or nothing if all its nodes leave. */
type Rest = readonly Host[] | "nothing";

export async function removeHosts(fleet: Fleet, options: RemoveOptions): Promise<void> {
  const hasEnded = fleet.unreachable.size === 0 && fleet.hosts.every(isOutside);
  const found = hasEnded ? undefined : await findCluster(fleet, options.known.clusterId);
  const known = withRejoined(options.known, fleet, found);
  const leaving = inOrderOfRemoval(
    options.references.map((reference) => resolveHost(reference, fleet, known, found)),
  );
  const ids = leaving.map(({ nodeId }) => nodeId);
  const rest: Rest = found?.cluster.nodes.some(({ ID }) => !ids.includes(ID))
    ? found.managers.filter(({ nodeId = "" }) => !ids.includes(nodeId))
    : "nothing";
  const asked = rest !== "nothing" && rest.length > 0 ? rest : (found?.managers ?? []);
  const managers = new Managers(
    fleet.context,
    asked.map(({ ssh }) => ssh.client),
  );
  const nodes =
    rest === "nothing" ? [] : leaving.map(({ node }) => node).filter((node) => node !== undefined);
  const drain = new Drain(fleet, managers, nodes, { ...options, isPlanOptional: true });
  const plan = nodes.length === 0 ? NO_PLAN : await drain.plan();
  const checkVolumes = async (planned: DrainPlan): Promise<string[]> =>
    found === undefined || options.discardVolumes
      ? []
      : await volumeProblems(managers, ids, planned);
  refuseFor([
    ...(options.force || hasEnded ? [] : needsForce(leaving, rest)),
    ...(rest.length === 0 ? [NO_MANAGER_LEFT] : []),
    ...plan.Obstacles,
    ...(await checkVolumes(plan)),
  ]);
  const before = found?.cluster.nodes.filter(({ Spec }) => Spec.Role === "manager").length ?? 0;
  const after = before - leaving.filter(isManager).length;
  const lines = [
    ...leaving.map((host) => describe(host, rest)),
    ...describeDrain(plan),
    ...plan.Members.map(
      ({ Key }) =>
        `WARNING: the volume ${Key} is given up. Its task starts empty on another node, and must get its data from the other replicas`,
    ),
    ...(after === before || after === 0 ? [] : managersWarning(after, Math.min(before, 3))),
  ];
  if (!(await options.accept(lines))) return;

  await requireWritableContexts(fleet.context.env);
  if (nodes.length > 0) {
    await drain.empty(plan);
    if (!options.discardVolumes) await drain.waitForOtherMembers(plan);
    // A task may have created a volume since, or another replica may have failed.
    const problems = await checkVolumes({ ...(await drain.plan()), Moves: [], Switches: [] });
    if (problems.length > 0)
      throw new PartialFailureError([
        ...problems,
        "The hosts are drained, and still in the cluster.",
      ]);
  }
  for (const host of leaving) await leave(fleet, rest, host);
  await uninstall(fleet, leaving);
  // The plan cannot name the members of a node that an interrupted command has removed already.
  const isContinued = rest !== "nothing" && nodes.length < leaving.length && !options.force;
  const serviceIds = [
    ...plan.Members.flatMap(({ ServiceIDs }) => ServiceIDs),
    ...(isContinued ? await servicesWithMembers(managers) : []),
  ];
  await waitForMembers(fleet, managers, serviceIds, options.limitMs);
  await forget(fleet, known, leaving);
}

/** Drops hosts that were named twice, and puts the managers last. */
function inOrderOfRemoval(named: readonly NamedHost[]): NamedHost[] {
  const distinct = named.filter(
    (host) => named.find(({ nodeId }) => nodeId === host.nodeId) === host,
  );
  return [...distinct.filter((host) => !isManager(host)), ...distinct.filter(isManager)];
}

async function uninstall(fleet: Fleet, leaving: readonly NamedHost[]): Promise<void> {
  for (const { host, name } of leaving) {
    if (host !== undefined) fleet.show(name, "uninstalling Skep");
    await host?.ssh.run(UNINSTALL);
    const found = await host?.ssh.run(FIND_POOL_FILE);
    fleet.show(name, "removed");
    if (found?.includes(POOL_FILE) === true)
      fleet.print(`${POOL_FILE} stays on ${name}, and may still have data of volumes.`);
  }
}

async function forget(fleet: Fleet, known: Context, leaving: readonly NamedHost[]): Promise<void> {
  const hosts = known.hosts.filter(({ nodeId }) => leaving.every((host) => host.nodeId !== nodeId));
  await storeContext(
    fleet.context.env,
    known.name,
    hosts.length > 0 ? { ...known, hosts } : undefined,
  );
}

function isManager({ node }: NamedHost): boolean {
  return node?.Spec.Role === "manager";
}

function needsForce(leaving: readonly NamedHost[], rest: Rest): string[] {
  if (rest === "nothing")
    return [
      "these are all hosts of the cluster: --force removes them, with all services and secrets",
    ];
  return leaving
    .filter(({ host }) => host === undefined)
    .map(
      ({ name, whyNoHost }) =>
        `${name} cannot be uninstalled: ${whyNoHost}\n--force removes its node, and leaves the host as it is`,
    );
}

async function volumeProblems(
  managers: Managers,
  ids: readonly string[],
  { Members, Moves, Switches = [], UnconfirmedMembers = [] }: DrainPlan,
): Promise<string[]> {
  const safe = [
    ...Members.map(({ Key }) => Key),
    ...[...Moves, ...Switches].flatMap(({ Keys }) => Keys),
  ];
  const all = await managers.request("GET /skep/v1/volumes");
  const reasons = UnconfirmedMembers.filter(({ Key }) => !safe.includes(Key)).map(
    ({ Key, Reason }) => `the other replicas may lack data of the volume ${Key}: ${Reason}`,
  );
  const others = all.filter(({ Key = "", Role }) => Role !== "current" || !safe.includes(Key));
  const hostData = await unless("unknown-route", managers.request("GET /skep/v1/host-data"));
  const leftBehind = (hostData ?? [])
    .filter(({ NodeID }) => ids.includes(NodeID))
    .map((data) => `${describeLeftBehind(data)}\n--discard-volumes removes the host nevertheless`);
  return [...reasons, ...volumeLosses(ids, others), ...leftBehind];
}

function describe({ host, name, node }: NamedHost, rest: Rest): string {
  const isLast = rest === "nothing";
  const steps = [
    node !== undefined && node.Status.State !== "down" && !isLast && "drain",
    node?.Spec.Role === "manager" && !isLast && "demote",
    node !== undefined && (isLast ? "end its part of the cluster" : "remove the node"),
    host === undefined ? "forget the host" : "uninstall Skep",
  ];
  return `${name}: ${steps.filter(Boolean).join(", ")}`;
}

async function leave(
  fleet: Fleet,
  managers: Rest,
  { host, name, node, nodeId }: NamedHost,
): Promise<void> {
  const isListed = managers !== "nothing" && node !== undefined;
  if (isListed && node.Spec.Role === "manager") fleet.show(name, "demoting");
  if (isListed) await demoteNode(fleet, managers, { label: name, nodeId });
  if (host?.nodeId === nodeId) {
    fleet.show(name, "leaving the cluster");
    await host.ssh.client.request("POST /swarm/leave", { query: { force: true } });
  }
  if (isListed) await deleteNode(fleet, managers, nodeId);
}
