/**
 * Deployments and rollbacks as operations of the leader. The API stores what is wanted; this kind of operation
 * checks it in a dry run, makes the changes stage by stage with the role of its user, and stores the release.
 * A change and the record of its progress are one command, so the next leader continues exactly there.
 */
import type { Operation } from "../../../../shared/docker-api/operation.js";
import type { RouteList } from "../../../../shared/docker-api/routes.js";
import { assert } from "../../../../shared/errors/assert.js";
import { newId } from "../../../../shared/model/ids.js";
import { seededLabels } from "../../../../shared/model/volumes/directory-volumes.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { DeploymentState } from "../../../../shared/records/deployment.js";
import { checkWritesOf } from "../../../api/access/check-writes.js";
import type { FeatureRules } from "../../../api/feature-rules.js";
import { findService } from "../../../api/lookup/core/find-object.js";
import { showService } from "../../../api/services/core/show/show-service.js";
import { withProgress } from "../../../leader/operations/core/progress.js";
import {
  changedOperations,
  findOperation,
  runningOperations,
} from "../../../leader/operations/core/read-operations.js";
import type { PlanningInput } from "../../../leader/operations/core/step.js";
import type { OperationKind } from "../../../leader/operations/operation-kind.js";
import { updateOperation } from "../../../leader/operations/operation-records.js";
import type { StoreEvent } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { recordChange } from "../../../store/records/core/read-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { ROUTERS } from "../../routes/memory.js";
import { showRoutes } from "../../routes/show-routes.js";
import { VOLUME_ACCESS } from "../../volumes/memory.js";
import { putPart, readPart } from "../releases/deployment-parts.js";
import { DEPLOYMENT_KINDS } from "../releases/start-deployment.js";
import { type Actor, applyAction } from "./apply-action.js";
import { explainFailure, type NodeAsker, probeUntilAnswered } from "./ask-nodes.js";
import type {
  DeploymentAnswer,
  DeploymentEffect,
  DeploymentStep,
  DeploymentWrites,
  StageObservations,
} from "./core/deployment-step.js";
import { observeStage } from "./core/observe-stage.js";
import { planDeploymentStep } from "./core/planner.js";
import type { StagedPlan } from "./core/stage.js";
import { deriveStages } from "./dry-run.js";
import { endDeploymentOperation } from "./end-deployment.js";
import { dryRunnerOn, type RunDryRun } from "./plan/dry-runner.js";
import { abandonDataWork, writeData } from "./write-data.js";

const KINDS = Object.keys(DEPLOYMENT_KINDS);

export interface DeploymentOptions extends NodeAsker {
  readonly random: Random;
  readonly features: readonly FeatureRules[];
}

export class Deployments implements OperationKind<
  DeploymentWrites,
  DeploymentEffect,
  DeploymentAnswer
> {
  readonly name = "deployments";
  readonly #options: DeploymentOptions;
  readonly #runDry: RunDryRun;
  /** The observations of each running deployment, by the id of its operation. */
  readonly #seen = new Map<string, StageObservations>();

  constructor(options: DeploymentOptions) {
    this.#options = options;
    this.#runDry = dryRunnerOn(options, () => Promise.resolve(options.manager));
  }

  allSubjects(view: StoreView): string[] {
    return runningOperations(view, ...KINDS).map(({ operation }) => operation.ID);
  }

  affectedSubjects(_view: StoreView, event: StoreEvent): string[] {
    const record = recordChange(event)?.before;
    return record?.kind === "deployment" ? [record.facts.id] : changedOperations(event, ...KINDS);
  }

  followsEveryCommit(): boolean {
    return true;
  }

  plan(common: PlanningInput<DeploymentAnswer>, id: string): DeploymentStep | undefined {
    const { atMs, view } = common;
    const facts = findOperation(view, id);
    if (facts?.deployment === undefined || facts.operation.State !== "running") {
      this.#seen.delete(id);
      return undefined;
    }
    const { deployment: state, epoch, operation } = facts;
    const plan = readPart(view, operation.Subject, "stages") as StagedPlan | undefined;
    const routes = (): RouteList =>
      showRoutes(view, this.#options.manager.memory.find(ROUTERS), atMs);
    const input = {
      ...common,
      epoch,
      operation,
      plan,
      routes,
      state,
      newId: () => newId(this.#options.random),
    };
    const seen = observeStage(input, this.#seen.get(id));
    this.#seen.set(id, seen);
    return planDeploymentStep(input, seen);
  }

  write(tx: Transaction, writes: DeploymentWrites, id: string): void {
    const { action, end, plan, rows } = writes;
    const { actor, operation, state: former } = this.#find(tx.view, id);
    const state = { ...former, ...writes.state };
    if (writes.retries === true) {
      delete state.hostFault;
      state.retriedAtMs = tx.atMs;
    }
    const log = [...(writes.log ?? [])];
    if (plan !== undefined) putPart(tx, actor.stack, "stages", plan);
    if (action?.kind === "deploy-service") {
      const { name } = action.service;
      const before = statusOf(tx.view, name);
      log.push(...applyAction(tx, actor, action));
      const deployed = { name, id: findService(tx.view, name).id, ...(before && { before }) };
      state.deployed = [...state.deployed, deployed];
    } else if (action !== undefined) {
      log.push(...applyAction(tx, actor, action));
    }
    if (writes.data !== undefined) log.push(...writeData(tx, actor, writes.data));
    if (end !== undefined) abandonDataWork(tx, operation, state, end);
    updateOperation(tx, id, {
      operation: withProgress(operation, { log, rows }),
      deployment: state,
    });
    if (end !== undefined) endDeploymentOperation(tx, { operation, state }, end, actor.random);
    checkWritesOf(tx, actor.by, actor.features);
  }

  async carryOut(
    effect: DeploymentEffect,
    signal: AbortSignal,
    id: string,
  ): Promise<DeploymentAnswer> {
    const options = this.#options;
    switch (effect.kind) {
      case "dry-run": {
        const view = options.manager.store.committed;
        const { actor, state } = this.#find(view, id);
        return { plan: await deriveStages({ view, runDry: this.#runDry, signal }, actor, state) };
      }
      case "probe": {
        const probes = effect.routers.map((router) =>
          probeUntilAnswered(options, router, effect.url, signal),
        );
        return { probes: await Promise.all(probes) };
      }
      case "import": {
        const { Directory, Path: path, Volume: name } = effect.directory;
        const { stack } = this.#find(options.manager.store.committed, id).actor;
        const volume = { name, slot: "", restoredAt: "", labels: seededLabels(stack, Directory) };
        await options.manager.memory
          .get(VOLUME_ACCESS)
          .carryOut(effect.nodeId, { kind: "import", path, ...volume }, { signal });
        return {};
      }
      case "snapshot":
        await options.manager.memory
          .get(VOLUME_ACCESS)
          .carryOut(effect.nodeId, effect.order, { signal });
        return {};
      case "last-lines":
        return { explained: await explainFailure(options, effect.failure, signal) };
    }
  }

  #find(
    view: StoreView,
    id: string,
  ): { readonly actor: Actor; readonly operation: Operation; readonly state: DeploymentState } {
    const facts = findOperation(view, id);
    assert(facts?.deployment !== undefined, "only a stored deployment has steps");
    const { deployment: state, operation } = facts;
    const { features, random } = this.#options;
    return {
      actor: { stack: operation.Subject, id, by: operation.By, features, random },
      operation,
      state,
    };
  }
}

/** A rollout compares with this status, to distinguish the result of its own update from an earlier result. */
function statusOf(view: StoreView, name: string): DeploymentState["deployed"][number]["before"] {
  const service = view.serviceByName(name);
  if (service === undefined) return undefined;
  const { UpdateStatus: status, Version } = showService(view, service);
  return { Version, ...(status && { UpdateStatus: status }) };
}
