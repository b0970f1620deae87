/** `cluster reboot`: plans, gives each host its turn, and rebalances. It stops at the first failure. */
import { existsSync, readFileSync } from "node:fs";

import type { DrainPlan, RebootProgress } from "../../../shared/docker-api/maintenance.js";
import type { RaftReport } from "../../../shared/docker-api/raft-report.js";
import { printLine } from "../../context.js";
import type { Context } from "../../daemon/contexts.js";
import { compareNaturally } from "../../output/human.js";
import { nodeProblem, serviceProblem } from "../core/cluster-health.js";
import { describeDrain, interruptions } from "../core/describe-drain.js";
import { Drain, type DrainOptions } from "../drain/drain.js";
import { type ClusterState, type Fleet, refuseFor } from "../fleet.js";
import { BOOT_ID_FILE } from "../host-scripts.js";
import { Managers } from "../managers.js";
import { resolveHost, withRejoined } from "../named-hosts.js";
import { findCluster, type FoundCluster, nameOf } from "../running-cluster.js";
import {
  canBeRebalanced,
  progressToContinue,
  quorumRefusal,
  quorumWarning,
  rankOf,
} from "./core/plan-reboot.js";
import { commandDigest, readBootId, takeTurn, type Target, type TurnOptions } from "./host-turn.js";
import { Lease, readIdleReboot } from "./lease.js";

export interface RebootOptions extends DrainOptions, TurnOptions {
  readonly known: Context;
  /** The names of nodes, or the SSH addresses of their hosts. An empty list means all nodes. */
  readonly references: readonly string[];
  readonly startsOver: boolean;
  readonly rebalances: boolean;
  /** Shows the plan. @returns whether to carry it out */
  readonly accept: (plan: readonly string[]) => Promise<boolean>;
}

interface Run extends RebootOptions {
  readonly fleet: Fleet;
  readonly managers: Managers;
  readonly cluster: ClusterState;
}

interface SelectedHost extends Target {
  /** This command runs on the host, and ends with its reboot. */
  readonly isLocal: boolean;
}

interface Planned extends SelectedHost {
  readonly drain: Drain;
  readonly plan: DrainPlan;
}

export async function rebootHosts(fleet: Fleet, options: RebootOptions): Promise<void> {
  const { context } = fleet;
  const found = await findCluster(fleet, options.known.clusterId);
  const managers = new Managers(
    context,
    found.managers.map(({ ssh }) => ssh.client),
  );
  const run = { ...options, fleet, managers, cluster: found.cluster };
  const status = await readIdleReboot(fleet, managers);
  const progress = progressToContinue(status, found.cluster.nodes, options);
  const planned = await planTurns(run, await selectHosts(run, found, progress), progress);
  // While an interrupted turn keeps one host drained, the plans of the other hosts will still
  // change. So only the first plan is certain.
  const certain = progress.Turn === undefined ? planned : planned.slice(0, 1);
  const raft = await managers.request("GET /skep/v1/swarm/raft");
  if (progress.Turn?.BootID === undefined)
    refuseFor(certain.flatMap((host) => refusalsOf(host, raft)));
  const isLocking = found.cluster.swarm.Spec.EncryptionConfig?.AutoLockManagers === true;
  const services = progress.Turn
    ? []
    : await managers.request("GET /services", { query: { status: true } });
  const lines = [
    ...describeFinished(run, progress),
    ...planned.flatMap((host) => [
      describeTurn(run, host, progress),
      ...(certain.includes(host) ? describeDrain(host.plan) : []),
    ]),
    ...(options.rebalances ? ["rebalance the services"] : []),
    ...quorumWarning(
      raft,
      planned.map(({ node }) => node.ID),
      { isLocking },
    ),
    ...services
      .map((service) => serviceProblem([service]))
      .filter((problem) => problem !== undefined)
      .map((problem) => `WARNING: ${problem} already, and the reboot waits for no more than these`),
  ];
  if (!(await options.accept(lines))) return;

  await using lease = new Lease(context, managers, progress);
  await lease.acquire(status.Version);
  try {
    await takeTurns(run, lease, planned, certain);
    if (options.rebalances) await rebalance(run);
    await lease.finish();
  } catch (error) {
    printLine(context.stderr, describeStop(run, lease.progress));
    throw error;
  }
  fleet.print(`Rebooted: ${namesOf(run, lease.progress.Done).join(", ")}`);
}

function refusalsOf({ node, plan }: Planned, raft: RaftReport): string[] {
  return [quorumRefusal(raft, node.ID), ...plan.Obstacles]
    .filter((reason) => reason !== undefined)
    .map((reason) => `${nameOf(node)}: ${reason}`);
}

/**
 * Selects the hosts that are still to be rebooted. The host at which an earlier run has stopped is
 * always among them.
 * @throws ClusterError
 */
async function selectHosts(
  run: Run,
  found: FoundCluster,
  { Done, Turn }: RebootProgress,
): Promise<SelectedHost[]> {
  const { cluster, fleet, references } = run;
  const known = withRejoined(run.known, fleet, found);
  const wanted = references.length > 0 ? references : cluster.nodes.map(({ ID }) => ID);
  const named = [...(Turn ? [Turn.NodeID] : []), ...wanted].map((reference) =>
    resolveHost(reference, fleet, known, found),
  );
  const localBootId = existsSync(BOOT_ID_FILE)
    ? readFileSync(BOOT_ID_FILE, "utf8").trim()
    : undefined;
  const candidates: SelectedHost[] = [];
  const problems: string[] = [];
  const byNodeId = new Map(named.map((host) => [host.nodeId, host]));
  for (const [id, { host, login, name, node, whyNoHost }] of byNodeId) {
    if (Done.includes(id)) continue;
    // After its reboot, a host may be locked, and then cannot say which node it is.
    const isBegun = id === Turn?.NodeID;
    const { ssh } = (isBegun ? login : host) ?? {};
    let problem: string | undefined;
    if (node === undefined) problem = "it is not in the cluster";
    else if (!isBegun) problem = nodeProblem(node);
    if (node !== undefined && ssh !== undefined && problem === undefined) {
      if (node.ManagerStatus !== undefined) run.managers.add(ssh.client);
      candidates.push({ node, ssh, isLocal: (await readBootId(ssh)) === localBootId });
      continue;
    }
    const remedy = isBegun
      ? "The earlier reboot has stopped there. Repeat the command once the host is up, or has been removed."
      : "To leave it out, name the other hosts.";
    problems.push(`${name} cannot be rebooted: ${problem ?? whyNoHost}\n${remedy}`);
  }
  refuseFor(problems);
  return candidates;
}

/**
 * Plans the drain of each host, and returns the hosts in the order of their turns. Volumes go to
 * finished hosts, from which they need not move again.
 */
async function planTurns(
  run: Run,
  hosts: readonly SelectedHost[],
  { Done, Turn }: RebootProgress,
): Promise<Planned[]> {
  const { fleet, managers } = run;
  const planned: Planned[] = [];
  for (const host of hosts) {
    const node = await managers.request("GET /nodes/:id", { id: host.node.ID });
    const drain = new Drain(fleet, managers, [node], { ...run, prefer: Done });
    planned.push({ ...host, node, drain, plan: await drain.plan() });
  }
  planned.sort(
    (a, b) =>
      rankOf(a.node, a.plan) - rankOf(b.node, b.plan) ||
      compareNaturally(nameOf(a.node), nameOf(b.node)),
  );
  // An interrupted turn is finished first. This machine is last, because its reboot ends the command.
  const begun = planned.filter(({ node }) => node.ID === Turn?.NodeID);
  const others = planned.filter((host) => !begun.includes(host));
  return [
    ...begun,
    ...others.filter(({ isLocal }) => !isLocal),
    ...others.filter(({ isLocal }) => isLocal),
  ];
}

/** Tasks and roles move with each turn, so the rest is planned again. */
async function takeTurns(
  run: Run,
  lease: Lease,
  hosts: readonly SelectedHost[],
  shown: readonly Planned[],
): Promise<void> {
  for (;;) {
    const left = hosts.filter(({ node }) => !lease.progress.Done.includes(node.ID));
    const [next] = await planTurns(run, left, lease.progress);
    if (next === undefined) return;
    const known = shown
      .filter(({ node }) => node.ID === next.node.ID)
      .flatMap(({ plan }) => interruptions(plan));
    const announce = (plan: DrainPlan): void => {
      for (const line of interruptions(plan))
        if (!known.includes(line)) run.fleet.print(`${nameOf(next.node)}: ${line}`);
    };
    await takeTurn({ ...run, ...next, lease, announce });
  }
}

async function rebalance({ fleet, limitMs, managers }: Run): Promise<void> {
  const services = await managers.request("GET /services", { query: { status: true } });
  const ids = services.filter(canBeRebalanced).map(({ ID }) => ID);
  for (const id of ids) await managers.request("POST /skep/v1/services/:id/rebalance", { id });
  await fleet.waitUntil({ label: "services", limitMs, step: "rebalancing" }, async () => {
    const busy = (await managers.request("GET /services")).find(
      ({ ID, RebalanceStatus }) => ids.includes(ID) && RebalanceStatus?.State === "rebalancing",
    );
    return busy && `the tasks of ${busy.Spec.Name ?? ""} are still moving`;
  });
  fleet.show("services", "rebalanced");
}

function describeFinished(run: Run, { Commands, Done, Turn }: RebootProgress): string[] {
  const past = Turn?.BootID === undefined ? Done : [...Done, Turn.NodeID];
  const others = past.filter(
    (id) => run.command !== undefined && Commands[id] !== commandDigest(run.command),
  );
  return [
    ...namesOf(run, Done).map(
      (name) => `${name}: rebooted by the earlier run, which this one continues`,
    ),
    ...namesOf(run, others).map(
      (name) => `WARNING: this command has not run on ${name}, and will only with --start-over`,
    ),
  ];
}

function describeTurn(
  { command }: Run,
  { isLocal, node }: Planned,
  { Turn }: RebootProgress,
): string {
  const turn = Turn?.NodeID === node.ID ? Turn : undefined;
  const last = { active: "activate", pause: "pause again", drain: "leave it drained" };
  const steps = [
    ...(turn?.BootID === undefined
      ? ["drain", command && "run the command", "reboot"]
      : ["finish its reboot"]),
    isLocal && turn?.BootID === undefined
      ? "which ends this command, because it runs there: repeat it afterwards"
      : last[(turn ?? node.Spec).Availability || "active"],
  ];
  return `${nameOf(node)}: ${steps.filter(Boolean).join(", ")}`;
}

function describeStop(run: Run, { Turn }: RebootProgress): string {
  const [name] = namesOf(run, Turn ? [Turn.NodeID] : []);
  const place = name === undefined ? "" : ` at ${name}, which may still be drained`;
  return `The reboot has stopped${place}. Run the command again to continue.`;
}

function namesOf({ cluster }: Run, ids: readonly string[]): string[] {
  return ids.flatMap((id) => cluster.nodes.filter(({ ID }) => ID === id).map(nameOf));
}
