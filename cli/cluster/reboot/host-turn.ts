/**
 * The turn of one host in `cluster reboot`. Its node is drained from before the user's command until it
 * is ready again, which also keeps `recover_after` from restoring its volumes elsewhere.
 */
import { createHash } from "node:crypto";

import { SECOND_MS } from "../../../shared/core/time.js";
import type { DrainPlan, RebootTurn } from "../../../shared/docker-api/maintenance.js";
import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { UnlockKeyResponse } from "../../../shared/docker-api/swarm-spec.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { unless } from "../../optional-answer.js";
import { missingTasks, nodeProblem } from "../core/cluster-health.js";
import type { Drain } from "../drain/drain.js";
import { type Fleet, get } from "../fleet.js";
import { COMMAND_LOG, READ_BOOT_ID, reboot, runUserCommand } from "../host-scripts.js";
import type { Managers } from "../managers.js";
import { messageOf } from "../progress.js";
import { nameOf } from "../running-cluster.js";
import type { SshHost } from "../ssh-host.js";
import { laggingManagers } from "../upgrade-state.js";
import { quorumRefusal, readyCounts } from "./core/plan-reboot.js";
import type { Lease } from "./lease.js";

/** `ufw limit` refuses the sixth login in 30 s. */
const LOGIN_POLL_MS = 7 * SECOND_MS;
/** A host that is going down may neither answer nor close the connection. */
const ANSWER_LIMIT_MS = 15 * SECOND_MS;

export interface Target {
  readonly node: Node;
  readonly ssh: SshHost;
}

export interface TurnOptions {
  readonly command: string | undefined;
  /** The reboot goes on although services lack tasks. */
  readonly force: boolean;
  readonly limitMs: number;
}

interface TurnContext extends Target, TurnOptions {
  readonly fleet: Fleet;
  readonly managers: Managers;
  readonly lease: Lease;
  readonly drain: Drain;
  readonly announce: (plan: DrainPlan) => void;
}

/** The cluster does not store the command, which may contain a secret. */
export function commandDigest(command = ""): string {
  return createHash("sha256").update(command).digest("hex");
}

export async function takeTurn(context: TurnContext): Promise<void> {
  const { fleet, lease, managers, node, ssh } = context;
  managers.avoid(ssh.client);
  let turn = lease.progress.Turn;
  if (turn?.BootID === undefined || turn.BootID === (await readBootId(ssh))) {
    await waitForNode(context, await readKey(context));
    turn = await drainHost(context);
    if (turn.BootID === undefined) await runCommand(context);
    await rebootHost(context, turn);
  } else {
    await waitForNode(context, await readKey(context));
  }
  await putBack(context, turn);
  const { Commands, Done } = lease.progress;
  await lease.save({ Commands, Done: [...Done, node.ID] });
  fleet.show(nameOf(node), "rebooted");
}

async function drainHost(context: TurnContext): Promise<RebootTurn> {
  const { announce, drain, force, lease, managers, node } = context;
  await wait(context, "waiting", () => managersProblem(context));
  let plan = await drain.feasiblePlan();
  // In a turn that is continued, the standby that is missing may be this host.
  if (plan.LateStandbys?.length && !force && lease.progress.Turn === undefined) {
    await drain.waitForStandbys();
    plan = await drain.feasiblePlan();
  }
  announce(plan);
  const { Spec } = await managers.request("GET /nodes/:id", { id: node.ID });
  const services = await managers.request("GET /services", { query: { status: true } });
  const turn = lease.progress.Turn ?? {
    NodeID: node.ID,
    Availability: Spec.Availability || "active",
    Ready: readyCounts(services, plan),
  };
  await lease.save({ ...lease.progress, Turn: turn });
  await drain.empty(plan);
  if (!force) await drain.waitForReplacements(plan);
  return turn;
}

async function runCommand(context: TurnContext): Promise<void> {
  const { command, fleet, lease, limitMs, node, ssh } = context;
  if (command !== undefined) {
    const key = await readKey(context);
    await lease.save();
    fleet.show(nameOf(node), `running the command, with its output in ${COMMAND_LOG}`);
    const failure = await ssh
      .runWithin(limitMs, runUserCommand(command))
      .then(() => undefined, messageOf);
    // An upgrade may have restarted skepd, which must not stay locked after a failure either.
    if (failure !== undefined) {
      await unless("failed", unlock(context, key));
      throw new FailedPreconditionError(
        `${failure}\nThe command's output is in ${COMMAND_LOG} on that host.`,
      );
    }
    await waitForNode(context, key);
  }
  const commands = { ...lease.progress.Commands, [node.ID]: commandDigest(command) };
  await lease.save({ ...lease.progress, Commands: commands });
}

async function rebootHost(context: TurnContext, turn: RebootTurn): Promise<void> {
  const { drain, fleet, lease, limitMs, node, ssh } = context;
  const label = nameOf(node);
  // Another host may have failed during the drain or the command.
  await wait(
    context,
    "waiting",
    async () => (await managersProblem(context)) ?? (await drain.remainder()),
  );
  const key = await readKey(context);
  const bootIdBefore = turn.BootID ?? (await readBootId(ssh));
  await lease.save({ ...lease.progress, Turn: { ...turn, BootID: bootIdBefore } });
  fleet.show(label, "rebooting");
  // The connection may end before the answer.
  const refusal = await unless("failed", ssh.runWithin(ANSWER_LIMIT_MS, reboot(bootIdBefore)));
  if (refusal)
    throw new FailedPreconditionError(`${label} has refused to reboot: ${refusal.trim()}`);
  let isLoggedIn = true;
  await fleet.waitUntil({ label, limitMs, pollMs: LOGIN_POLL_MS }, async () => {
    if (!isLoggedIn || !ssh.isLoggedIn) await ssh.logIn();
    isLoggedIn = false;
    const bootId = await readBootId(ssh);
    isLoggedIn = true;
    return bootId === bootIdBefore
      ? "it has not rebooted: its boot id is still the same"
      : undefined;
  });
  await waitForNode(context, key);
}

async function putBack(context: TurnContext, { Availability, Ready }: RebootTurn): Promise<void> {
  const { force, lease, managers } = context;
  const lacking = async (): Promise<string | undefined> => {
    const problem = missingTasks(
      await managers.request("GET /services", { query: { status: true } }),
      Ready,
    );
    return problem && `${problem}\n--force goes on despite that.`;
  };
  await lease.save();
  if (Availability === "drain") return;
  // A paused node takes no tasks, not even its former tasks that can run nowhere else. So it is
  // activated first if tasks are missing.
  if (Availability === "active" || (await lacking()) !== undefined) {
    await setAvailability(context, "active");
    if (!force) await wait(context, "waiting for the services", lacking);
  }
  if (Availability === "pause") await setAvailability(context, "pause");
}

/**
 * The update is retried, because a report of the node may change its version between the requests.
 */
function setAvailability(context: TurnContext, availability: "active" | "pause"): Promise<void> {
  const { managers, node } = context;
  return wait(context, "ending the drain", async () => {
    const { Spec, Version } = await managers.request("GET /nodes/:id", { id: node.ID });
    await managers.request("POST /nodes/:id/update", {
      id: node.ID,
      query: { version: Version.Index },
      body: { ...Spec, Availability: availability },
    });
    return undefined;
  });
}

function waitForNode(context: TurnContext, key: UnlockKeyResponse): Promise<void> {
  const { managers, node, ssh } = context;
  return wait(context, "waiting for skepd", async () => {
    await unlock(context, key);
    const { Swarm: swarm } = await get(ssh.client, "GET /info");
    if (swarm?.NodeID !== node.ID) return `${ssh.label} does not answer as this node`;
    await ssh.client.check("GET /readyz");
    return nodeProblem(await managers.request("GET /nodes/:id", { id: node.ID }));
  });
}

/**
 * The unlock key is read before each step that may lock a manager, because there may be no quorum
 * afterwards.
 */
function readKey({ managers }: TurnContext): Promise<UnlockKeyResponse> {
  return managers.request("GET /swarm/unlockkey");
}

async function unlock({ ssh: { client } }: TurnContext, body: UnlockKeyResponse): Promise<void> {
  const { Swarm: swarm } = await get(client, "GET /info");
  if (swarm?.LocalNodeState === "locked") await get(client, "POST /swarm/unlock", { body });
}

async function managersProblem({ managers, node }: TurnContext): Promise<string | undefined> {
  if (node.ManagerStatus === undefined) return undefined;
  const raft = await managers.request("GET /skep/v1/swarm/raft");
  return quorumRefusal(raft, node.ID) ?? laggingManagers(raft)[0];
}

export async function readBootId(ssh: SshHost): Promise<string> {
  return (await ssh.runWithin(ANSWER_LIMIT_MS, READ_BOOT_ID)).trim();
}

function wait(
  { fleet, limitMs, node }: TurnContext,
  step: string,
  reasonToWait: () => Promise<string | undefined>,
): Promise<void> {
  return fleet.waitUntil({ label: nameOf(node), limitMs, step }, reasonToWait);
}
