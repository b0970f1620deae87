/**
 * `cluster up` and `cluster add`: check all hosts, show the plan, install, and form the cluster. Until
 * the plan is accepted, hosts get only a temporary folder.
 */
import { isDeepStrictEqual } from "node:util";

import { Limiter } from "../../shared/async/limiter.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import type { Node } from "../../shared/docker-api/node-spec.js";
import type { SwarmInitRequest, SwarmJoinRequest } from "../../shared/docker-api/swarm-spec.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { ENABLE_ESP, encryptionProblem } from "../../shared/model/node.js";
import { TRUST } from "../../shared/model/settings/table/trust.js";
import { CLUSTER_PORT } from "../../shared/rpc/host-port.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { printLine } from "../context.js";
import {
  type Context,
  readContexts,
  requireWritableContexts,
  storeContext,
  useContext,
} from "../daemon/contexts.js";
import { type RangeFlags, withRanges } from "../flags/trusted-ranges.js";
import { managersWarning, nodeProblem } from "./core/cluster-health.js";
import { groupProblems, newHostProblems, systemProblems } from "./core/host-facts.js";
import {
  abandonedNodes,
  countManagers,
  formatProblems,
  HOSTS_LABEL,
  membershipProblems,
  planSetUp,
  type SetUpStep,
} from "./core/plan-set-up.js";
import { type Fleet, get, type Host, refuseFor } from "./fleet.js";
import { GRANT_ACCESS, INSTALL_DOCKER, START_DOCKER } from "./host-scripts.js";
import type { Installer } from "./installer.js";
import { messageOf } from "./progress.js";
import { deleteNode, demoteNode } from "./remove-node.js";
import {
  canBeProbed,
  contextOf,
  findCluster,
  type FoundCluster,
  hasEncryptedNetworks,
  nameOf,
  testPorts,
} from "./running-cluster.js";

const READY_LIMIT_MS = 2 * MINUTE_MS;
/** Each join has a session on a manager, and sshd allows ten for a login. */
const JOINS_AT_ONCE = 4;

/** Each step as the plan shows it, and as the progress does. */
const WORDS: Readonly<Record<SetUpStep, readonly [string, string]>> = {
  "install-docker": ["install Docker", "installing Docker"],
  "start-docker": ["start Docker", "starting Docker"],
  "install-skep": ["install Skep", "installing Skep"],
  "grant-access": ["add the user to the group skep", "adding the user to the group skep"],
  create: ["create the cluster CLUSTER as a manager", "creating the cluster"],
  "join-as-manager": ["join the cluster CLUSTER as a manager", "joining as a manager"],
  "join-as-worker": ["join the cluster CLUSTER as a worker", "joining as a worker"],
};

export interface SetUpOptions {
  readonly installer: Installer;
  /** The context of the cluster, if the user has chosen one. */
  readonly known: Context | undefined;
  readonly name: string | undefined;
  readonly managers: number | undefined;
  readonly advertise: string | undefined;
  readonly ranges: RangeFlags;
  /** Shows the plan. @returns whether to carry it out */
  readonly accept: (plan: readonly string[]) => Promise<boolean>;
}

interface PlannedHost {
  readonly host: Host;
  readonly address: string;
  readonly steps: readonly SetUpStep[];
}

/** @returns the context that is now the current one; undefined if the plan was not accepted */
export async function setUp(fleet: Fleet, options: SetUpOptions): Promise<Context | undefined> {
  const { hosts } = fleet;
  const { installer, known } = options;
  const { env } = fleet.context;
  const exists = known !== undefined || hosts.some(({ managerOf }) => managerOf !== undefined);
  const found = exists ? await findCluster(fleet, known?.clusterId) : undefined;
  const { contexts } = readContexts(env);
  const earlier = contexts.find(({ clusterId }) => clusterId === found?.cluster.id);
  const name = options.name ?? earlier?.name ?? hosts[0]?.facts.hostname ?? "";
  // One host of a known cluster among new ones is more likely a mistake than a wish to extend it.
  const extended =
    known ?? (earlier?.name === name && namesAll(hosts, earlier) ? earlier : undefined);
  const taken = contexts.find((other) => other.name === name && other !== earlier);
  refuseFor([
    ...hosts.flatMap(({ facts }) => systemProblems(facts)),
    ...hosts.filter(({ nodeId }) => !nodeId).flatMap(({ facts }) => newHostProblems(facts)),
    ...groupProblems(hosts.map(({ facts }) => facts)),
    ...membershipProblems(hosts, found?.cluster, extended ? [extended.clusterId] : []),
    ...(hosts.some(({ nodeId }) => !nodeId) ? formatProblems(found?.cluster, STATE_FORMAT) : []),
    // A context is replaced if its machines were set up again, and never for other machines.
    ...(taken === undefined || namesAll(hosts, taken)
      ? []
      : [
          `the context ${name} is that of another cluster: choose another name with --name, or forget it with skep context rm ${name}`,
        ]),
  ]);
  const hasNew = hosts.some(({ nodeId }) => !nodeId);
  const needsEsp = hasNew && found !== undefined && (await hasEncryptedNetworks(fleet, found));
  const plan = await planFor(fleet, found, { ...options, needsEsp });
  const pending = plan.filter(({ steps }) => steps.length > 0);
  const abandoned = abandonedNodes(hosts, found?.cluster).map(({ ID }) => ID);
  const lines = [
    ...abandoned.map((id) => `${id}: remove this node, which an interrupted join has left`),
    ...pending.map((planned) => describe(planned, name)),
    ...rangeLines(found, options.ranges),
    ...warningsOf(plan, found, options.managers),
  ];
  if (!(await options.accept(lines))) return undefined;

  await requireWritableContexts(env);
  await fleet.forEach(pending, (planned) => prepare(fleet, planned, installer));
  if (found !== undefined) await removeAbandoned(fleet, found.managers, abandoned);
  const { managers, nodeIds } = await form(fleet, plan, found);
  await storeRanges(fleet, managers, options.ranges);
  const joined = hosts.map(({ facts, nodeId = "", ssh }) => ({
    name: facts.hostname,
    nodeId: nodeIds.get(ssh.address) ?? nodeId,
    address: ssh.address,
  }));
  const cluster = await fleet.readCluster(managers);
  if (needsEsp) warnOfKernels(fleet, cluster.nodes, [...nodeIds.values()]);
  const context = contextOf(name, cluster, [...(earlier?.hosts ?? []), ...joined]);
  await storeContext(env, name, context);
  if (earlier !== undefined && earlier.name !== name)
    await storeContext(env, earlier.name, undefined);
  if (known !== undefined) return context;
  await useContext(env, name);
  // An earlier command may have stopped waiting for one of these nodes.
  for (const { nodeId, name: label } of joined)
    await untilReady(fleet, managers, { label, nodeId });
  return context;
}

/** Sends the package to the hosts that need it, and tests the ports if a host is new. */
async function planFor(
  fleet: Fleet,
  found: FoundCluster | undefined,
  options: SetUpOptions & { readonly needsEsp: boolean },
): Promise<PlannedHost[]> {
  const { hosts } = fleet;
  const steps = planSetUp(hosts, found?.cluster, options.managers);
  const receivers = hosts.filter((_, at) => steps[at]?.includes("install-skep"));
  await fleet.forEach(receivers, (host) => options.installer.send(host));
  const hasNew = hosts.some(({ nodeId }) => !nodeId);
  const probed = hosts.filter((host) => hasNew && canBeProbed(host, found?.cluster));
  for (const { ssh } of probed) fleet.show(ssh.label, "testing the ports");
  const { addresses, problems } = await testPorts(probed, found?.cluster, options);
  refuseFor(problems);
  for (const { ssh } of probed) fleet.show(ssh.label, "checked");
  return hosts.map((host, at) => ({
    host,
    address: addresses[probed.indexOf(host)] ?? host.nodeAddress ?? "",
    steps: steps[at] ?? [],
  }));
}

function warningsOf(
  plan: readonly PlannedHost[],
  found: FoundCluster | undefined,
  wanted: number | undefined,
): string[] {
  const added = plan.filter(
    ({ steps }) => steps.includes("create") || steps.includes("join-as-manager"),
  ).length;
  const count =
    added +
    countManagers(
      plan.map(({ host }) => host),
      found?.cluster,
    );
  return added === 0 && wanted === undefined ? [] : managersWarning(count, wanted ?? count);
}

/** Only a host's daemon tests its kernel. The scheduler keeps tasks away from it, so the join is harmless. */
function warnOfKernels(fleet: Fleet, nodes: readonly Node[], joinedIds: readonly string[]): void {
  for (const node of nodes.filter(({ ID }) => joinedIds.includes(ID))) {
    const problem = encryptionProblem({ description: node.Description });
    if (problem === undefined) continue;
    printLine(
      fleet.context.stderr,
      `WARNING: ${nameOf(node)} gets no tasks of encrypted networks, because it ${problem}. ${ENABLE_ESP}.`,
    );
  }
}

function rangeLines(found: FoundCluster | undefined, flags: RangeFlags): string[] {
  const present = TRUST.read(found?.cluster.swarm.Spec.Labels);
  const added = (kind: "trusted" | "untrusted"): string[] =>
    (flags[`${kind}-range`] ?? [])
      .filter((range) => !present[kind].includes(range))
      .map((range) => `${range}: mark this range as ${kind}`);
  return [...added("trusted"), ...added("untrusted")];
}

async function storeRanges(
  fleet: Fleet,
  managers: readonly Host[],
  flags: RangeFlags,
): Promise<void> {
  const { Spec, Version } = (await fleet.readCluster(managers)).swarm;
  const labels = withRanges(Spec.Labels ?? {}, flags);
  if (isDeepStrictEqual(labels, Spec.Labels ?? {})) return;
  await managers[0]?.ssh.client.request("POST /swarm/update", {
    query: { version: Version.Index },
    body: { ...Spec, Labels: labels },
  });
}

/** A node that has reported its name since the plan was made was only slow to join, so it stays. */
async function removeAbandoned(
  fleet: Fleet,
  managers: readonly Host[],
  ids: readonly string[],
): Promise<void> {
  for (const nodeId of ids) {
    const still = abandonedNodes(fleet.hosts, await fleet.readCluster(managers));
    if (!still.some(({ ID }) => ID === nodeId)) continue;
    await demoteNode(fleet, managers, { label: nodeId, nodeId });
    await deleteNode(fleet, managers, nodeId);
  }
}

function namesAll(hosts: readonly Host[], context: Context): boolean {
  return context.hosts.every(({ address }) => hosts.some(({ ssh }) => ssh.address === address));
}

function untilReady(
  fleet: Fleet,
  managers: readonly Host[],
  { label, nodeId }: { readonly label: string; readonly nodeId: string },
): Promise<void> {
  return fleet.waitUntil({ label, limitMs: READY_LIMIT_MS }, async () => {
    const node = (await fleet.readCluster(managers)).nodes.find(({ ID }) => ID === nodeId);
    return node === undefined ? "the managers do not know it" : nodeProblem(node);
  });
}

function describe({ address, host: { facts }, steps }: PlannedHost, cluster: string): string {
  const what = steps.map((step) => WORDS[step][0].replace("CLUSTER", cluster)).join(", ");
  return `${facts.label} (${facts.hostname}, ${address}, ${facts.system}, ${facts.architecture ?? ""}): ${what}`;
}

async function prepare(
  fleet: Fleet,
  { host, steps }: PlannedHost,
  installer: Installer,
): Promise<void> {
  const { ssh } = host;
  const actions: Partial<Record<SetUpStep, () => Promise<unknown>>> = {
    "install-docker": () => ssh.run(INSTALL_DOCKER),
    "start-docker": () => ssh.run(START_DOCKER),
    "install-skep": () => installer.install(host, "if-missing"),
    "grant-access": () => ssh.run(GRANT_ACCESS),
  };
  for (const step of steps.filter((step) => step in actions)) {
    fleet.show(ssh.label, WORDS[step][1]);
    await actions[step]?.();
  }
  fleet.show(ssh.label, "prepared");
}

/** Managers enter one after the other, because each changes the quorum. */
async function form(
  fleet: Fleet,
  plan: readonly PlannedHost[],
  found: FoundCluster | undefined,
): Promise<{ managers: readonly Host[]; nodeIds: ReadonlyMap<string, string> }> {
  const managers = [...(found?.managers ?? [])];
  const nodeIds = new Map<string, string>();
  const withStep = (step: SetUpStep): PlannedHost[] =>
    plan.filter(({ steps }) => steps.includes(step));
  const enter = async ({ address, host }: PlannedHost, step: SetUpStep): Promise<void> => {
    const { client, label } = host.ssh;
    fleet.show(label, WORDS[step][1]);
    const own = { ListenAddr: `0.0.0.0:${CLUSTER_PORT}`, AdvertiseAddr: address };
    const fail = (cause: unknown): never => {
      throw new FailedPreconditionError(`${label}: ${messageOf(cause)}`, { cause });
    };
    if (step === "create") {
      const hostnames = plan.map((planned) => planned.host.facts.hostname).join(",");
      const body: SwarmInitRequest = { ...own, Spec: { Labels: { [HOSTS_LABEL]: hostnames } } };
      await client.request("POST /swarm/init", { body }).catch(fail);
      managers.push(host);
    } else {
      const body = { ...own, ...(await joinRequest(fleet, managers, step)) };
      await client.request("POST /swarm/join", { body }).catch(fail);
    }
    const nodeId = (await get(client, "GET /info")).Swarm?.NodeID ?? "";
    nodeIds.set(host.ssh.address, nodeId);
    await untilReady(fleet, managers, { label, nodeId });
    fleet.show(label, step === "join-as-worker" ? "ready as a worker" : "ready as a manager");
  };
  for (const step of ["create", "join-as-manager"] as const)
    for (const planned of withStep(step)) await enter(planned, step);
  const joins = new Limiter(JOINS_AT_ONCE);
  await fleet.forEach(withStep("join-as-worker"), (planned) =>
    joins.run(() => enter(planned, "join-as-worker"), fleet.context.interrupted),
  );
  return { managers, nodeIds };
}

/** The token goes from one daemon's API to the other's, and nowhere else. */
async function joinRequest(
  fleet: Fleet,
  managers: readonly Host[],
  step: SetUpStep,
): Promise<SwarmJoinRequest> {
  const { nodes, swarm } = await fleet.readCluster(managers);
  const { Manager, Worker } = swarm.JoinTokens;
  return {
    JoinToken: step === "join-as-manager" ? Manager : Worker,
    RemoteAddrs: nodes
      .filter(({ ManagerStatus }) => ManagerStatus?.Reachability === "reachable")
      .map(({ ManagerStatus }) => ManagerStatus?.Addr)
      .filter((address) => address !== undefined),
  };
}
