/**
 * The dry run of a stack's changes: makes them on a copy of the state, with the checks of the real
 * writes. A deployment takes its changes from a request, and a rollback from a stored release.
 */
import { mapInSteps, type Steps } from "../../../../../shared/core/steps.js";
import { findDifferences } from "../../../../../shared/differences.js";
import type { PlannedImport } from "../../../../../shared/docker-api/deployment.js";
import type { ServicePlan } from "../../../../../shared/docker-api/plan-and-explain.js";
import type { RouteMove } from "../../../../../shared/docker-api/routes.js";
import type {
  Difference,
  PlannedStandbys,
  VolumeMove,
} from "../../../../../shared/docker-api/stack-plan.js";
import { assert } from "../../../../../shared/errors/assert.js";
import { ClusterError } from "../../../../../shared/errors/cluster-error.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import type { Random } from "../../../../../shared/ports/random.js";
import { checkServiceChanges } from "../../../../api/access/check-service-changes.js";
import type { ApiClient } from "../../../../api/access/core/api-client.js";
import type { FeatureRules } from "../../../../api/feature-rules.js";
import { findService } from "../../../../api/lookup/core/find-object.js";
import { dryRunChange } from "../../../../api/services/core/explain/dry-run-change.js";
import { changedService } from "../../../../api/services/core/service-changes.js";
import {
  mountsByService,
  mountWarnings,
} from "../../../../api/services/core/warnings/mount-warnings.js";
import { contestedLookups } from "../../../../api/services/core/warnings/name-lookups.js";
import { nameWarnings } from "../../../../api/services/core/warnings/name-warnings.js";
import { lostParts } from "../../../../api/services/lost-parts.js";
import { isServing } from "../../../../networks/state/core/service-endpoints.js";
import type { ExplainContext } from "../../../../orchestration/explain/core/explain-service.js";
import { SimulatedState } from "../../../../orchestration/explain/core/simulated-state.js";
import { passVolumesOn } from "../../../../scheduling/volumes/core/inherited-volumes.js";
import { applyChange } from "../../../../store/core/apply/change.js";
import type { Change } from "../../../../store/core/change.js";
import { Draft } from "../../../../store/core/draft.js";
import { Head } from "../../../../store/core/head.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../../../store/core/manager-formats.js";
import type { StoreView } from "../../../../store/core/view.js";
import { checkRouterObjects } from "../../../routes/check-routes.js";
import { switchRoutes } from "../../../routes/route-owners.js";
import { planStandbys } from "../../../volumes/standbys/core/standby-plan.js";
import { policyWarnings } from "../../../volumes/warnings/core/policy-warnings.js";
import { isImported, reportAfterImport } from "./core/directory-import.js";
import { interruptionOf } from "./core/interruption.js";
import { hasFailedForGood, namedSpec } from "./core/stack-changes.js";
import { simulateMove } from "./core/volume-moves.js";
import { type TakenVolumes, takeVolumesAlong } from "./take-volumes-along.js";

export interface DryRunInput extends ExplainContext {
  readonly client: ApiClient;
  readonly features: readonly FeatureRules[];
  readonly random: Random;
}

/** The copy of the state, with all earlier changes. */
export interface PlannedState {
  readonly view: StoreView;
  readonly atMs: number;
}

/** The change of a network, a secret or a config. */
export interface ObjectChange {
  /** The kind and the name of the object, such as `secret shop_key`. */
  readonly object: string;
  /** @throws ClusterError */
  plan(state: PlannedState): readonly Change[];
}

export interface ServiceChange {
  readonly name: string;
  /** The service that has this name and another mode. It is removed just before this change. */
  readonly replaces?: Service | undefined;
  /** If one of these earlier services gets new tasks, this service is restarted. */
  readonly restartsWith: readonly string[];
  /**
   * @returns the change of the service, followed by its further changes; nothing if the service stays as it is
   * @throws ClusterError
   */
  plan(state: PlannedState & { readonly isForced: boolean }): readonly Change[];
}

/** The lists are in the order in which the changes are made. */
export interface StackChanges {
  readonly stack: string;
  readonly removeFirst: readonly Service[];
  readonly moves: readonly RouteMove[];
  readonly objects: readonly ObjectChange[];
  readonly services: readonly ServiceChange[];
  readonly removeLast: readonly Service[];
  /** Volumes follow the services whose constraints exclude their node. */
  readonly takesVolumes: boolean;
  readonly imported?: PlannedImport | undefined;
  /** The ids of the secrets and configs whose data the managers do not have yet. */
  readonly unread?: ReadonlySet<string>;
  /** Whether this effect restarts the services that follow the changed service. */
  restartsFollowers(effect: ServiceEffect): boolean;
  /** Is called for each refused change. It may throw, to end the dry run at the first refusal. */
  onRefusal?(object: string, cause: ClusterError): void;
}

export interface ServiceEffect {
  readonly before: Service | undefined;
  readonly after: Service;
  readonly wasServing: boolean;
  readonly plan: ServicePlan;
  readonly differences: Difference[];
  readonly interruption: string | undefined;
  /** Warnings about backup policies that a later service of the stack may still take over. */
  readonly interimWarnings: readonly string[];
  readonly losses: string[];
}

export interface ServiceOutcome {
  readonly name: string;
  /** The tasks are replaced in any case, because the service has failed for good or follows a restarted service. */
  readonly isForced: boolean;
  /** The change was accepted only after the changes of all other services. */
  readonly isPostponed: boolean;
  /** The effect is undefined if the service stays as it is. */
  readonly effect: ServiceEffect | undefined;
}

export interface StackOutcome {
  /** The state after all accepted changes. */
  readonly view: StoreView;
  /** The services, in the order in which their changes were accepted. */
  readonly services: readonly ServiceOutcome[];
  /** The errors of refused changes, by the kind and the name of their object. */
  readonly refusals: ReadonlyMap<string, ClusterError>;
  readonly volumeMoves: readonly VolumeMove[];
  /** The warnings about the stack as a whole. */
  readonly warnings: readonly string[];
  readonly newStandbys: PlannedStandbys | undefined;
}

export function dryRunStack(input: DryRunInput, changes: StackChanges): Steps<StackOutcome> {
  return new StackDryRun(input, changes).run();
}

class StackDryRun {
  readonly #input: DryRunInput;
  readonly #changes: StackChanges;
  readonly #head: Head;
  readonly #simulation: SimulatedState;
  readonly #outcomes: ServiceOutcome[] = [];
  readonly #refusals = new Map<string, ClusterError>();
  /** The names of the services whose followers are restarted. */
  readonly #restarted = new Set<string>();
  #taken: TakenVolumes = { moves: [], refusals: new Map() };

  constructor(input: DryRunInput, changes: StackChanges) {
    const head = input.copyState();
    assert(head instanceof Head, "a dry run needs a speculative head");
    this.#input = input;
    this.#changes = changes;
    this.#head = head;
    this.#simulation = new SimulatedState(head, input.time, input.features);
  }

  *run(): Steps<StackOutcome> {
    const { imported, objects, removeFirst, removeLast, services } = this.#changes;
    const view = this.#head;
    const before = view.services();
    const mounts = mountsByService(view);
    const names = services.map(({ name }) => name);
    const lookups = contestedLookups(view, names);

    yield* mapInSteps(removeFirst, (service) => this.#remove(service));
    this.#beginMoves();
    yield* mapInSteps(objects, (change) =>
      this.#apply(this.#check(change.object, (state) => change.plan(state)) ?? []),
    );
    if (imported !== undefined) this.#apply([reportAfterImport(view, imported)]);
    if (this.#changes.takesVolumes) this.#takeVolumesAlong();
    yield* mapInSteps(services, (change) => this.#changeService(change, { isPostponed: false }));
    // A service may need a port that a later service has given up meanwhile.
    const refused = services.filter(({ name }) => this.#refusals.has(`service ${name}`)).reverse();
    yield* mapInSteps(refused, (change) => this.#changeService(change, { isPostponed: true }));
    yield* mapInSteps(removeLast, (service) => this.#remove(service));

    const changed = names
      .map((name) => view.serviceByName(name))
      .filter((service) => service !== undefined);
    const standbys = planStandbys(view, { before, changed });
    const warnings = [
      ...mountWarnings(view, mounts, (path) => isImported(path, imported?.Directories ?? [])),
      ...policyWarnings(view, before),
      ...standbys.warnings,
      ...nameWarnings(view, names, lookups),
    ];
    const volumeMoves = this.#taken.moves;
    return {
      view,
      services: this.#outcomes,
      refusals: this.#refusals,
      volumeMoves,
      warnings,
      newStandbys: standbys.gained,
    };
  }

  #takeVolumesAlong(): void {
    const view = this.#head;
    const { atMs } = this.#simulation.time;
    const services = this.#changes.services
      .filter(({ replaces }) => replaces === undefined)
      .map((change) => ({
        name: change.name,
        plan: () => change.plan({ view, atMs, isForced: false }),
      }));
    this.#taken = takeVolumesAlong(view, services, { atMs, client: this.#input.client });
    for (const move of this.#taken.moves)
      this.#simulation.update(({ apply }) => simulateMove(view, apply, move));
  }

  #remove({ frame, id: serviceId }: Service): void {
    const name = serviceName(frame);
    const removal = this.#check(`service ${name}`, () => [{ kind: "remove-service", serviceId }]);
    if (removal === undefined) return;
    const stops = this.#head
      .tasksOfService(serviceId)
      .filter(({ desired }) => shouldRun(desired))
      .map(({ id }): Change => ({ kind: "want-task", taskId: id, desired: "remove" }));
    this.#apply([...removal, ...stops]);
  }

  #beginMoves(): void {
    const { moves, stack } = this.#changes;
    if (moves.length === 0 || !isReadableByManagers(this.#head, RECORDS_FORMAT)) return;
    this.#simulation.update((tx) =>
      switchRoutes({ ...tx, ...this.#simulation.time }, stack, {
        Moves: [...moves],
        Serving: "From",
      }),
    );
  }

  #changeService(wanted: ServiceChange, { isPostponed }: { readonly isPostponed: boolean }): void {
    const { name, replaces, restartsWith } = wanted;
    const view = this.#head;
    if (replaces !== undefined && view.service(replaces.id) !== undefined) this.#remove(replaces);
    const before = view.serviceByName(name);
    const follows = restartsWith.some((other) => this.#restarted.has(other));
    const isForced = before !== undefined && (follows || hasFailedForGood(view, before));
    const accepted = this.#check(`service ${name}`, (state) => {
      const refusal = this.#taken.refusals.get(name);
      if (refusal !== undefined) throw refusal;
      return wanted.plan({ ...state, isForced });
    });
    if (accepted === undefined) return;
    const [change] = accepted;
    const effect = change && this.#simulate(change, before);
    if (effect && this.#changes.restartsFollowers(effect)) this.#restarted.add(name);
    this.#outcomes.push({ name, isForced, isPostponed, effect });
  }

  #simulate(change: Change, before: Service | undefined): ServiceEffect {
    const view = this.#head;
    const id = changedService(change);
    const formerSpec = before && namedSpec(view, before);
    const serving = view.tasksOfService(id).filter(isServing);
    const plan = dryRunChange(this.#input, () => change, this.#simulation);
    const after = findService(view, id);
    const template = view.revision(id, after.revision)?.template ?? {};
    const inheritsVolumes = passVolumesOn(view, after, serving);
    return {
      before,
      after,
      wasServing: serving.length > 0,
      plan,
      differences: before ? findDifferences(formerSpec, namedSpec(view, after)) : [],
      interruption: interruptionOf(
        { frame: after.frame, template, inheritsVolumes },
        serving,
        plan,
      ),
      interimWarnings: before ? policyWarnings(view, [before]) : [],
      losses: before ? lostParts(view, before, after) : [],
    };
  }

  /**
   * Tries the changes, and takes them back.
   * @returns undefined if the changes are refused
   */
  #check(object: string, plan: ObjectChange["plan"]): readonly Change[] | undefined {
    const { unread = new Set<string>() } = this.#changes;
    const { atMs } = this.#simulation.time;
    const view = this.#head;
    // The draft's rollback takes back all changes since the head was last marked as proposed.
    view.proposed();
    const draft = new Draft(view, { atMs, sequence: view.sequence + 1 });
    try {
      const changes = plan({ view, atMs });
      for (const change of changes) applyChange(draft, change);
      // This check reads the files of routes, so it needs their data.
      if (unread.size === 0) checkRouterObjects(view, draft.events(), atMs);
      const { client, features } = this.#input;
      checkServiceChanges(view, draft.events(), { client, features, unread });
      this.#refusals.delete(object);
      return changes;
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      this.#changes.onRefusal?.(object, error);
      this.#refusals.set(object, error);
      return undefined;
    } finally {
      draft.rollback();
    }
  }

  #apply(changes: readonly Change[]): void {
    this.#simulation.update(({ apply }) => changes.forEach(apply));
  }
}
