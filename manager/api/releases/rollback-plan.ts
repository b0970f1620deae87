/**
 * Makes all changes of a rollback on a copy of the state, with the checks of the real ones. So a rollback
 * that cannot be whole is refused before its first change.
 */
import { mapInSteps, type Steps } from "../../../shared/core/steps.js";
import { findDifferences } from "../../../shared/differences.js";
import type {
  Release,
  ReleaseDependency,
  ReleasedFile,
  RollbackPlan,
  RollbackStep,
} from "../../../shared/docker-api/release.js";
import type { RouteMove } from "../../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { assert } from "../../../shared/errors/assert.js";
import { ClusterError, FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import {
  dataHandOvers,
  gainedSources,
  handOverWarnings,
} from "../../../shared/model/hand-overs.js";
import { newId, type ServiceId } from "../../../shared/model/ids.js";
import { routeMoves } from "../../../shared/model/route-moves.js";
import { isJob, type Service, serviceName } from "../../../shared/model/service.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import type { Random } from "../../../shared/ports/random.js";
import { isServing } from "../../networks/state/core/service-endpoints.js";
import type { ExplainContext } from "../../orchestration/explain/core/explain-service.js";
import { SimulatedState } from "../../orchestration/explain/core/simulated-state.js";
import { hasCompleted } from "../../releases/core/migrations.js";
import {
  OutdatedReleaseError,
  outdatedVolumesOfRelease,
} from "../../releases/core/outdated-release.js";
import { servicesOf, stackContent } from "../../releases/core/stack-content.js";
import { releasedSpecs } from "../../releases/release-records.js";
import { claimedRoutes, stackOf } from "../../routes/core/claimed-routes.js";
import { switchRoutes } from "../../routes/route-owners.js";
import { applyChange } from "../../store/core/apply/change.js";
import type { Change } from "../../store/core/change.js";
import { Draft } from "../../store/core/draft.js";
import { Head } from "../../store/core/head.js";
import type { ApiClient } from "../access/api-client.js";
import { checkServiceChanges } from "../access/check-service-changes.js";
import { findService } from "../core/find-object.js";
import { dryRunChange } from "../explain/core/dry-run-change.js";
import { checkRouterObjects } from "../routes/check-routes.js";
import { usersOf } from "../secrets/core/rotation.js";
import { mountsByService, mountWarnings } from "../services/core/mount-warnings.js";
import { contestedLookups } from "../services/core/name-lookups.js";
import { nameWarnings } from "../services/core/name-warnings.js";
import { policyWarnings } from "../services/core/policy-warnings.js";
import { modeOf, splitSpec } from "../services/core/service-changes.js";
import { checkKeepsLogin } from "../stacks/core/check-login.js";
import { interruptionOf } from "../stacks/core/interruption.js";
import { hasFailedForGood, namedSpec } from "../stacks/core/stack-changes.js";
import { keptCommandWarnings, specsToRestore } from "./core/present-policies.js";
import { kindOf, restoreFile, restoreService } from "./core/restore-changes.js";
import { aroundSwitch, type RollbackOrder, rollbackOrder } from "./core/rollback-order.js";

interface RollbackInput extends ExplainContext {
  readonly target: Release;
  readonly client: ApiClient;
  readonly random: Random;
  readonly allowsOutdatedVolumes: boolean;
}

/** @throws FailedPreconditionError with every object that cannot return */
export function* planRollback(input: RollbackInput): Steps<RollbackPlan> {
  const { allowsOutdatedVolumes, target, time } = input;
  const view = input.copyState();
  const outdated = outdatedVolumesOfRelease(view, target, releasedSpecs(view, target), time.atMs);
  if (outdated.length > 0 && !allowsOutdatedVolumes)
    throw new OutdatedReleaseError(target, outdated);
  // The newer version of a service may need the added services until it is replaced.
  let dryRun = new RollbackDryRun(input);
  let plan = yield* dryRun.run("last-if-safe");
  if (
    plan.Remove.length + plan.RouteMoves.length > 0 &&
    dryRun.problems.size + dryRun.waiting.length > 0
  ) {
    dryRun = new RollbackDryRun(input);
    plan = yield* dryRun.run("first");
  }
  if (dryRun.problems.size === 0) return { ...plan, Warnings: [...outdated, ...plan.Warnings] };
  const { Number, Stack } = target;
  const problems = [...dryRun.problems].map(([object, problem]) => `\n  ${object}: ${problem}`);
  throw new FailedPreconditionError(
    `stack ${Stack} cannot return to release ${Number}, so the rollback has changed nothing:${problems.join("")}`,
  );
}

class RollbackDryRun {
  readonly problems = new Map<string, string>();
  readonly waiting: string[] = [];
  readonly #input: RollbackInput;
  readonly #state: Head;
  readonly #simulation: SimulatedState;
  /** The services of the stack before the rollback, by name. */
  readonly #present: ReadonlyMap<string, Service>;
  readonly #steps = new Map<string, RollbackStep>();
  /** Names of the services that get new tasks. */
  readonly #replaced = new Set<string>();

  constructor(input: RollbackInput) {
    this.#input = input;
    const state = input.copyState();
    assert(state instanceof Head, "a dry run needs a speculative head");
    this.#state = state;
    this.#simulation = new SimulatedState(this.#state, input.time);
    this.#present = new Map(
      servicesOf(this.#state, input.target.Stack).map((one) => [serviceName(one.frame), one]),
    );
  }

  *run(removal: "first" | "last-if-safe"): Steps<RollbackPlan> {
    const { target } = this.#input;
    const before = [...this.#present.values()];
    const mounts = mountsByService(this.#state);
    const specs = releasedSpecs(this.#state, target);
    const { jobs, removed, restored } = rollbackOrder(this.#state, target, specs);
    const lookups = contestedLookups(this.#state, [...restored.keys()]);
    const change = {
      before: stackContent(this.#state, target.Stack).specs,
      after: specs.filter((spec) => restored.has(serviceName(spec))),
    };
    const removedNames = removed.map(({ frame }) => serviceName(frame));
    const RouteMoves = this.#beginMoves(change.after);
    const losing = [...removedNames, ...RouteMoves.map(({ From }) => From)];
    const RemovesFirst =
      removal === "first" ||
      dataHandOvers(change).some(({ from }) => losing.includes(serviceName(from)));
    if (RemovesFirst) this.#remove(removed);
    const Files = (yield* mapInSteps(target.Files, (file) => this.#restoreFile(file))).flat();
    const order = RemovesFirst ? restored : aroundSwitch(restored, RouteMoves);
    const restoredSpecs = specsToRestore(this.#state, target, releasedSpecs);
    yield* this.#restoreAll(order, restoredSpecs);
    if (!RemovesFirst) this.#remove(removed);
    return {
      Target: target,
      Files,
      Services: [...this.#steps.values()],
      Remove: removed.map(({ frame, id }) => ({ ID: id, Name: serviceName(frame) })),
      RemovesFirst,
      RouteMoves,
      GainedSources: gainedSources(change),
      Jobs: jobs,
      Warnings: [
        ...policyWarnings(this.#state, before),
        ...keptCommandWarnings(specs, restoredSpecs),
        ...mountWarnings(this.#state, mounts),
        ...nameWarnings(this.#state, [...restored.keys()], lookups),
        ...handOverWarnings(change, removedNames),
        ...this.#warnings(Files),
        ...jobs.flatMap((name) => this.#migrationWarnings(name)),
      ],
    };
  }

  #beginMoves(after: readonly ServiceSpec[]): RouteMove[] {
    const { target, time } = this.#input;
    const owners = claimedRoutes(this.#state)
      .filter(({ owner, service }) => owner === undefined && stackOf(service) === target.Stack)
      .map(({ address, service }) => [address, serviceName(service.frame)] as const);
    const Moves = routeMoves(new Map(owners), after);
    this.#simulation.update((tx) =>
      switchRoutes({ ...tx, ...time }, target.Stack, { Moves, Serving: "From" }),
    );
    return Moves;
  }

  #remove(services: readonly Service[]): void {
    for (const { frame, id: serviceId } of services) {
      const removal = this.#check(`service ${serviceName(frame)}`, () => [
        { kind: "remove-service", serviceId },
      ]);
      const tasks = this.#state
        .tasksOfService(serviceId)
        .filter(({ desired }) => shouldRun(desired));
      this.#simulation.update(({ apply }) => {
        removal?.forEach(apply);
        for (const { id: taskId } of tasks) apply({ kind: "want-task", taskId, desired: "remove" });
      });
    }
  }

  /** @returns the file if it changes */
  #restoreFile(file: ReleasedFile): ReleasedFile[] {
    const changes = this.#check(`${file.Kind} ${file.Name}`, () =>
      restoreFile(this.#state, this.#input.target, file),
    );
    return this.#simulation.update(({ apply }) => changes?.forEach(apply)) ? [file] : [];
  }

  /** A service whose port a later one still has is tried again after the others. */
  *#restoreAll(order: RollbackOrder["restored"], released: readonly ServiceSpec[]): Steps<void> {
    const specs = new Map(released.map((spec) => [spec.Name, spec]));
    yield* mapInSteps([...order], ([name, needed]) => this.#restore(specs.get(name) ?? {}, needed));
    for (const [name, dependencies] of [...order].reverse()) {
      if (this.#steps.has(name)) continue;
      const earlier = [...this.#steps.keys()].map(
        (Name) => ({ Name, Condition: "service_started", Restarts: false }) as const,
      );
      this.#restore(specs.get(name) ?? {}, [...dependencies, ...earlier]);
      yield;
    }
  }

  #restore(spec: ServiceSpec, dependencies: readonly ReleaseDependency[]): void {
    const { random, target, time } = this.#input;
    const [view, Name] = [this.#state, serviceName(spec)];
    const present = this.#present.get(Name);
    const replaced = present && modeOf(present.frame) !== modeOf(spec) ? present : undefined;
    if (replaced && view.service(replaced.id)) {
      const checked = this.#check(`service ${Name}`, () => {
        checkKeepsLogin(view, spec);
        return [];
      });
      if (checked === undefined) return;
      this.#remove([replaced]);
    }
    const before = view.serviceByName(Name);
    const follows = dependencies.some((one) => one.Restarts && this.#replaced.has(one.Name));
    const forceUpdate =
      before && (follows || hasFailedForGood(view, before))
        ? 1 + (view.revision(before.id, before.revision)?.template.ForceUpdate ?? 0)
        : undefined;
    const restore = { spec, forceUpdate, newId: newId<ServiceId>(random), atMs: time.atMs };
    const changes = this.#check(`service ${Name}`, () => restoreService(view, target, restore));
    if (changes === undefined) return;
    this.#steps.set(Name, {
      Name,
      ...(changes[0] ? this.#simulate(changes[0], spec) : { Do: "keep", Differences: [] }),
      ...(replaced && {
        Do: "replace",
        Interruption: "it is removed and created again, to change its mode",
      }),
      DependsOn: this.#awaited(dependencies),
      ...(forceUpdate !== undefined && { ForceUpdate: forceUpdate }),
    });
  }

  /** A service that does not change holds up no other: it may be broken by the very release that is undone. */
  #awaited(dependencies: readonly ReleaseDependency[]): ReleaseDependency[] {
    const awaited = dependencies.flatMap((one) => {
      const step = this.#steps.get(one.Name);
      if (step === undefined) return [];
      const isUpdating = this.#present.get(one.Name)?.update?.state === "updating";
      return step.Do === "keep" && !isUpdating ? step.DependsOn : one;
    });
    return [...new Set(awaited)];
  }

  #simulate(change: Change, spec: ServiceSpec): Omit<RollbackStep, "DependsOn" | "Name"> {
    const [view, name] = [this.#state, serviceName(spec)];
    const before = view.serviceByName(name);
    const old = before && namedSpec(view, before);
    const serving = before ? view.tasksOfService(before.id).filter(isServing) : [];
    const plan = dryRunChange(this.#input, () => change, this.#simulation);
    for (const { Reason } of plan.Waiting)
      this.waiting.push(`tasks of ${name} would wait: ${Reason}`);
    if (plan.Revision !== before?.revision && (plan.Totals.Created > 0 || serving.length === 0))
      this.#replaced.add(name);
    if (before === undefined) return { Do: "create", Differences: [] };
    const Differences = findDifferences(old, namedSpec(view, findService(view, before.id)));
    const Interruption = interruptionOf(splitSpec(spec), serving, plan);
    return { Do: "update", Differences, ...(Interruption && { Interruption }) };
  }

  /** Tries the changes and takes them back. @returns undefined if they are refused */
  #check(object: string, plan: () => readonly Change[]): readonly Change[] | undefined {
    const { client, time } = this.#input;
    // A head takes back all changes since this mark.
    this.#state.proposed();
    const draft = new Draft(this.#state, { atMs: time.atMs, sequence: this.#state.sequence + 1 });
    try {
      const changes = plan();
      for (const change of changes) applyChange(draft, change);
      checkRouterObjects(this.#state, draft.events(), time.atMs);
      checkServiceChanges(this.#state, draft.events(), client);
      this.problems.delete(object);
      return changes;
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      this.problems.set(object, error.message);
      return undefined;
    } finally {
      draft.rollback();
    }
  }

  /** It may be a server, which the user expects to be rolled back. */
  #migrationWarnings(name: string): string[] {
    const service = this.#present.get(name);
    if (service === undefined || isJob(service.frame) || hasCompleted(this.#state, service))
      return [];
    return [
      `${name} counts as a migration, although it has not completed, and is not rolled back: if it is a server, use \`skep service rollback ${name}\`, and give it restart: always`,
    ];
  }

  #warnings(files: RollbackPlan["Files"]): string[] {
    const warnings = [...this.waiting];
    for (const file of files)
      for (const { frame } of usersOf(kindOf(file), this.#state, file.Name, [...this.#steps.keys()])
        .services)
        warnings.push(
          `service ${serviceName(frame)} is not rolled back, and keeps its version of the ${file.Kind} ${file.Name}`,
        );
    for (const { HasRegistryAuth, Image, Name } of this.#input.target.Services) {
      if (HasRegistryAuth && this.#steps.get(Name)?.Do === "create")
        warnings.push(
          `the registry credential of ${Name} was removed with the service: if ${Image} cannot be pulled, run \`skep registry login REGISTRY\``,
        );
      if (this.#replaced.has(Name) && !Image.includes("@"))
        warnings.push(
          `the release has no digest of the image ${Image}, so ${Name} gets the image that has this name now`,
        );
    }
    return warnings;
  }
}
