/**
 * `cluster remove`: drains, demotes and removes nodes, and uninstalls Skep from their hosts. The context
 * forgets the hosts last, so a command that was interrupted is continued by the same one.
 */
import { MINUTE_MS, NS_PER_MS } from "../../shared/core/time.js";
import type { Node } from "../../shared/docker-api/node-spec.js";
import { routerSettings } from "../../shared/model/settings/table/router.js";
import { isTerminal, type ObservedState } from "../../shared/model/task-state.js";
import type { Client } from "../daemon/client.js";
import { type Context, requireWritableContexts, storeContext } from "../daemon/contexts.js";
import { parseSshAddress } from "../daemon/endpoint.js";
import { PartialFailureError, UsageError } from "../errors.js";
import { managersWarning, volumeLosses } from "./core/cluster-health.js";
import { type Fleet, get, type Host, refuseFor } from "./fleet.js";
import { UNINSTALL } from "./host-scripts.js";
import { deleteNode, demoteNode } from "./remove-node.js";
import { findCluster, type FoundCluster, nameOf } from "./running-cluster.js";

/** After the deadline of a drain, tasks still get their grace period. */
const STOP_LIMIT_MS = 2 * MINUTE_MS;

const NO_MANAGER_LEFT =
  "no manager would be left that this command can reach: promote another node first, with skep node promote";

export interface RemoveOptions {
  readonly known: Context;
  /** Each is the name of a node, or the SSH address of its host. */
  readonly references: readonly string[];
  readonly force: boolean;
  readonly discardVolumes: boolean;
  readonly deadlineMs: number;
  /** Shows the plan. @returns whether to carry it out */
  readonly accept: (plan: readonly string[]) => Promise<boolean>;
}

interface Leaving {
  readonly name: string;
  readonly nodeId: string;
  /** Undefined if an earlier command has removed it already. */
  readonly node: Node | undefined;
  /** Undefined if it cannot be reached, or is in another cluster by now. */
  readonly host: Host | undefined;
  /** Why there is no `host`. */
  readonly obstacle: string;
}

/** What is left of the cluster: the managers that stay, or nothing if all its nodes leave. */
type Rest = readonly Host[] | "nothing";

export async function removeHosts(fleet: Fleet, options: RemoveOptions): Promise<void> {
  const hasEnded = fleet.unreachable.size === 0 && fleet.hosts.every(isOutside);
  const found = hasEnded ? undefined : await findCluster(fleet, options.known.clusterId);
  const known = withRejoined(options.known, fleet, found);
  const leaving = options.references
    .map((reference) => resolve(reference, fleet, known, found))
    .filter((one, index, all) => all.findIndex(({ nodeId }) => nodeId === one.nodeId) === index)
    .toSorted((a, b) => Number(isManager(a)) - Number(isManager(b)));
  const ids = leaving.map(({ nodeId }) => nodeId);
  const rest: Rest = found?.cluster.nodes.some(({ ID }) => !ids.includes(ID))
    ? found.managers.filter(({ nodeId = "" }) => !ids.includes(nodeId))
    : "nothing";
  const checkVolumes = async (): Promise<string[]> =>
    found === undefined || options.discardVolumes ? [] : await volumeProblems(fleet, found, ids);
  refuseFor([
    ...(options.force || hasEnded ? [] : needsForce(leaving, rest)),
    ...(rest.length === 0 ? [NO_MANAGER_LEFT] : []),
    ...(await checkVolumes()),
  ]);
  const before = found?.cluster.nodes.filter(({ Spec }) => Spec.Role === "manager").length ?? 0;
  const after = before - leaving.filter(isManager).length;
  const warnings =
    after === before || after === 0 ? [] : managersWarning(after, Math.min(before, 3));
  if (!(await options.accept([...leaving.map((one) => describe(one, rest)), ...warnings]))) return;

  await requireWritableContexts(fleet.context.env);
  if (rest !== "nothing") {
    await drain(fleet, rest, leaving, options.deadlineMs);
    // A task may have created a volume since.
    const problems = await checkVolumes();
    if (problems.length > 0)
      throw new PartialFailureError([
        ...problems,
        "The hosts are drained, and still in the cluster.",
      ]);
  }
  for (const one of leaving) await leave(fleet, rest, one);
  for (const { host, name } of leaving) {
    if (host !== undefined) fleet.show(name, "uninstalling Skep");
    await host?.ssh.run(UNINSTALL);
    fleet.show(name, "removed");
  }
  const hosts = known.hosts.filter(({ nodeId }) => !ids.includes(nodeId));
  await storeContext(
    fleet.context.env,
    known.name,
    hosts.length > 0 ? { ...known, hosts } : undefined,
  );
}

/** A host that has left and joined again by hand has another node than the context says. */
function withRejoined(known: Context, fleet: Fleet, found: FoundCluster | undefined): Context {
  const isNode = (id: string): boolean => found?.cluster.nodes.some(({ ID }) => ID === id) === true;
  const hosts = known.hosts.map((entry) => {
    const { nodeId = "" } = fleet.hosts.find(({ ssh }) => ssh.address === entry.address) ?? {};
    return isNode(nodeId) && !isNode(entry.nodeId) ? { ...entry, nodeId } : entry;
  });
  return { ...known, hosts };
}

/** Whether it is certain that the host is in no cluster. */
function isOutside({ facts, nodeId, trouble }: Host): boolean {
  const isEmpty = nodeId === undefined && !facts.hasState && facts.skep !== "foreign";
  return trouble === undefined && (nodeId === "" || isEmpty);
}

function isManager({ node }: Leaving): boolean {
  return node?.Spec.Role === "manager";
}

/** @throws UsageError */
function resolve(
  reference: string,
  fleet: Fleet,
  known: Context,
  found: FoundCluster | undefined,
): Leaving {
  const nodes = found?.cluster.nodes ?? [];
  const byLogin = known.hosts.find(({ address, name }) =>
    [name, address, address.replace("ssh://", ""), parseSshAddress(address).host].includes(
      reference,
    ),
  );
  const exact = nodes.filter((one) =>
    byLogin === undefined
      ? [nameOf(one), one.Status.Addr].includes(reference)
      : one.ID === byLogin.nodeId,
  );
  const mayBeId = byLogin === undefined && exact.length === 0 && reference !== "";
  const named = mayBeId ? nodes.filter(({ ID }) => ID.startsWith(reference)) : exact;
  const entry = byLogin ?? known.hosts.find(({ nodeId }) => nodeId === named[0]?.ID);
  const [node] = named;
  const nodeId = entry?.nodeId ?? node?.ID;
  if (nodeId === undefined || named.length > 1)
    throw new UsageError(
      `"${reference}" ${nodeId === undefined ? "is no host" : "names several nodes"} of the cluster ${known.name} (see 'skep context ls' and 'skep node ls')`,
    );
  const host = fleet.hosts.find(({ ssh }) => ssh.address === entry?.address);
  const isOwn = host !== undefined && (host.nodeId === nodeId || isOutside(host));
  return {
    name: node === undefined ? (entry?.name ?? "") : nameOf(node),
    nodeId,
    node,
    host: isOwn ? host : undefined,
    obstacle: fleet.unreachable.get(entry?.address ?? "") ?? obstacleOf(host),
  };
}

function obstacleOf(host: Host | undefined): string {
  if (host === undefined) return "the context has no SSH address of it";
  const { ssh, trouble } = host;
  return `${ssh.label} ${trouble === undefined ? "is in another cluster" : `has a skepd that needs attention: ${trouble}`}`;
}

function needsForce(leaving: readonly Leaving[], rest: Rest): string[] {
  if (rest === "nothing")
    return [
      "these are all hosts of the cluster: --force removes them, with all services and secrets",
    ];
  return leaving
    .filter(({ host }) => host === undefined)
    .map(
      ({ name, obstacle }) =>
        `${name} cannot be uninstalled: ${obstacle}\n--force removes its node, and leaves the host as it is`,
    );
}

async function volumeProblems(
  fleet: Fleet,
  { managers }: FoundCluster,
  ids: readonly string[],
): Promise<string[]> {
  const all = await fleet.onManager(managers, (client) => get(client, "GET /skep/v1/volumes"));
  return volumeLosses(ids, all);
}

function describe({ host, name, node }: Leaving, rest: Rest): string {
  const isLast = rest === "nothing";
  const steps = [
    node !== undefined && node.Status.State !== "down" && !isLast && "drain",
    node?.Spec.Role === "manager" && !isLast && "demote",
    node !== undefined && (isLast ? "end its part of the cluster" : "remove the node"),
    host === undefined ? "forget the host" : "uninstall Skep",
  ];
  return `${name}: ${steps.filter(Boolean).join(", ")}`;
}

/** All are drained first, so that no task moves to a host that leaves next. */
async function drain(
  fleet: Fleet,
  managers: readonly Host[],
  leaving: readonly Leaving[],
  deadlineMs: number,
): Promise<void> {
  const running = leaving.filter(({ node }) => node !== undefined && node.Status.State !== "down");
  const body = { Within: deadlineMs * NS_PER_MS };
  for (const { name, nodeId } of running) {
    fleet.show(name, "draining");
    await fleet.onManager(managers, (client) =>
      client.request("POST /skep/v1/nodes/:id/drain", { id: nodeId, body }),
    );
  }
  const { Spec } = await fleet.onManager(managers, (client) => client.request("GET /swarm"));
  const limitMs = Math.max(deadlineMs, routerSettings(Spec).drainDelay) + STOP_LIMIT_MS;
  await fleet.forEach(running, ({ name, nodeId }) =>
    fleet.waitUntil({ label: name, limitMs }, async () => {
      const left = await fleet.onManager(managers, (client) => countTasks(client, nodeId));
      return left === 0 ? undefined : `${left} of its tasks have not ended`;
    }),
  );
}

async function countTasks(client: Client, nodeId: string): Promise<number> {
  const node = await get(client, "GET /nodes/:id", { id: nodeId });
  if (node.Status.State === "down") return 0;
  const filters = JSON.stringify({ node: [nodeId] });
  const tasks = await get(client, "GET /tasks", { query: { filters } });
  return tasks.filter(({ Status }) => !isTerminal(Status.State as ObservedState)).length;
}

async function leave(
  fleet: Fleet,
  managers: Rest,
  { host, name, node, nodeId }: Leaving,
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
