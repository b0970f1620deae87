/**
 * A drain with a plan, the moves of volumes, and the wait for its end, for `node drain`, `cluster reboot`
 * and `cluster remove`. Each step can be repeated.
 */
import { NS_PER_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { DrainPlan, DrainPlanRequest } from "../../../shared/docker-api/maintenance.js";
import type { Node, NodeDrainRequest } from "../../../shared/docker-api/node-spec.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { routerSettings } from "../../../shared/model/settings/table/router.js";
import { isTerminal, type ObservedState } from "../../../shared/model/task-state.js";
import { printLine } from "../../context.js";
import { explainMissingRoute } from "../../earlier-releases/missing-routes.js";
import { omitUndefined } from "../../omit-undefined.js";
import { resultOf } from "../../operations/follow-operation.js";
import { unless } from "../../optional-answer.js";
import { missingTasks } from "../core/cluster-health.js";
import type { Managers } from "../managers.js";
import type { Progress, Wait } from "../progress.js";
import { nameOf } from "../running-cluster.js";

/** Each plan is a dry run on a copy of the cluster's state. */
const PLAN_POLL_MS = 2 * SECOND_MS;

export const NO_PLAN: DrainPlan = { Services: [], Moves: [], Members: [], Obstacles: [] };

export interface DrainOptions {
  readonly deadlineNs: number | undefined;
  readonly ignoresMinimum: boolean;
  readonly volumes: DrainPlanRequest["TakeVolumes"];
  /** The limit for each wait. */
  readonly limitMs: number;
  /** The ids of the nodes to which volumes should move if possible. */
  readonly prefer?: string[];
  /**
   * If true, the drain goes on without a plan on managers of release 0.3, which have no plans and
   * no minimums.
   */
  readonly isPlanOptional?: boolean;
}

export function drainRequest({ deadlineNs, ignoresMinimum }: DrainOptions): NodeDrainRequest {
  return omitUndefined({ Within: deadlineNs, IgnoreMinAvailable: ignoresMinimum || undefined });
}

export class Drain {
  readonly #progress: Progress;
  readonly #managers: Managers;
  readonly #nodes: readonly Node[];
  readonly #options: DrainOptions;
  readonly #wait: Wait;

  /** The nodes are drained together, so that nothing moves from one of them to another. */
  constructor(
    progress: Progress,
    managers: Managers,
    nodes: readonly Node[],
    options: DrainOptions,
  ) {
    this.#progress = progress;
    this.#managers = managers;
    this.#nodes = nodes;
    this.#options = options;
    this.#wait = {
      label: nodes.map(nameOf).join(", "),
      limitMs: options.limitMs,
      step: "draining",
    };
  }

  async plan(): Promise<DrainPlan> {
    const { deadlineNs, ignoresMinimum, isPlanOptional, prefer = [], volumes } = this.#options;
    const body = {
      Nodes: this.#nodes.map(({ ID }) => ID),
      HasDeadline: deadlineNs !== undefined,
      IgnoreMinAvailable: ignoresMinimum,
      Prefer: prefer,
      ...(volumes && { TakeVolumes: volumes }),
    };
    const plan = this.#managers.request("POST /skep/v1/drain/plan", { body });
    if (isPlanOptional === true && volumes === undefined)
      return (await unless("unknown-route", plan)) ?? NO_PLAN;
    return await plan.catch(explainMissingRoute("plans of drains"));
  }

  /** Waits until nothing in the plan prevents the drain. */
  async feasiblePlan(): Promise<DrainPlan> {
    let plan = NO_PLAN;
    await this.#progress.waitUntil(
      { ...this.#wait, pollMs: PLAN_POLL_MS, step: "waiting" },
      async () => {
        plan = await this.plan();
        return plan.Obstacles[0];
      },
    );
    return plan;
  }

  /** Resolves once all standbys of the cluster are current, so that the loss of a host during the drain costs seconds. */
  async waitForStandbys(): Promise<void> {
    const wait = { ...this.#wait, pollMs: PLAN_POLL_MS, step: "waiting for the standbys" };
    await this.#progress.waitUntil(wait, async () => {
      const { LateStandbys: [late] = [] } = await this.plan();
      return late && `${late}\n--force goes on despite that.`;
    });
  }

  /** Resolves once the nodes run no task, and their volumes with a standby have moved. */
  async empty({ Moves }: DrainPlan): Promise<void> {
    const body = drainRequest(this.#options);
    if (Moves.length > 0) await this.#drainWithVolumes();
    else
      for (const { ID: id } of this.#nodes)
        await this.#managers.request("POST /skep/v1/nodes/:id/drain", { id, body });
    this.#progress.show(this.#wait.label, "draining");
    const { Spec } = await this.#managers.request("GET /swarm");
    const delayMs = Math.max((body.Within ?? 0) / NS_PER_MS, routerSettings(Spec).drainDelay);
    const limitMs = delayMs + this.#wait.limitMs;
    await this.#progress.waitUntil({ ...this.#wait, limitMs }, () => this.remainder());
  }

  /** Resolves once the tasks that the plan moves are ready on their new nodes. */
  async waitForReplacements({ Services }: DrainPlan): Promise<void> {
    const moved = Services.filter(({ Tasks }) => Tasks.some(({ Outcome }) => Outcome === "moves"));
    const wanted = Object.fromEntries(moved.map(({ After, ID }) => [ID, After]));
    await this.#progress.waitUntil(this.#wait, async () =>
      missingTasks(
        await this.#managers.request("GET /services", { query: { status: true } }),
        wanted,
      ),
    );
  }

  /** Resolves once other nodes have the data of the plan's members, which takes an election after a primary's stop. */
  async waitForOtherMembers({ Members }: DrainPlan): Promise<void> {
    if (Members.length === 0) return;
    const keys = Members.map(({ Key }) => Key);
    await this.#progress.waitUntil({ ...this.#wait, pollMs: PLAN_POLL_MS }, async () => {
      const { UnconfirmedMembers = [] } = await this.plan();
      const member = UnconfirmedMembers.find(({ Key }) => keys.includes(Key));
      return member && `${member.Reason}\nThe hosts are drained, and still in the cluster.`;
    });
  }

  /** Says why the nodes are not drained yet, or returns undefined if they are. */
  async remainder(): Promise<string | undefined> {
    for (const { ID: id } of this.#nodes) {
      const node = await this.#managers.request("GET /nodes/:id", { id });
      if (node.Spec.Availability !== "drain")
        return `another command has ended the drain of ${nameOf(node)}`;
      if (node.Status.State === "down") continue;
      if (node.Status.DrainWaits?.[0] !== undefined) return node.Status.DrainWaits[0];
      const filters = JSON.stringify({ node: [id] });
      const tasks = await this.#managers.request("GET /tasks", { query: { filters } });
      const left = tasks.find(({ Status }) => isOnNode(Status.State as ObservedState));
      if (left === undefined) continue;
      const service = await unless(
        "missing",
        this.#managers.request("GET /services/:id", { id: left.ServiceID ?? "" }),
      );
      const name = service?.Spec.Name ?? "a removed service";
      return left.DesiredState === "running"
        ? `a task of ${name} may not stop yet (see 'skep service explain ${name}')`
        : `a task of ${name} has not ended`;
    }
    return undefined;
  }

  /** The leader moves the volumes and then drains the nodes, also if this command vanishes. */
  async #drainWithVolumes(): Promise<void> {
    const { limitMs, prefer = [], volumes = "single" } = this.#options;
    const body = {
      ...drainRequest(this.#options),
      Nodes: this.#nodes.map(({ ID }) => ID),
      TakeVolumes: volumes,
      Prefer: prefer,
      StepTimeout: Math.ceil(limitMs * NS_PER_MS),
    };
    const { ID } = await this.#managers
      .request("POST /skep/v1/drain", { body })
      .catch(explainMissingRoute("drains with volumes"));
    // The operation's lines are drawn below the lines of the hosts.
    this.#progress.print();
    const ended = await this.#managers.follow(ID);
    if (ended.State === "succeeded") return;
    const { interrupted, stderr } = this.#progress.context;
    if (interrupted.aborted) printLine(stderr, resultOf(ended));
    interrupted.throwIfAborted();
    throw new FailedPreconditionError(resultOf(ended));
  }
}

/**
 * A task that still waits for the node of its volume is listed with that node, but is not on it.
 */
function isOnNode(state: ObservedState): boolean {
  return !isTerminal(state) && state !== "new" && state !== "pending";
}
