/**
 * The changes of a rollback for the dry run of its stack. A rollback that cannot be whole is refused
 * before its first change.
 */
import type { Steps } from "../../../../../shared/core/steps.js";
import type {
  Release,
  ReleaseDependency,
  ReleasedFile,
  RollbackPlan,
  RollbackStep,
} from "../../../../../shared/docker-api/release.js";
import type { RouteMove } from "../../../../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import { FailedPreconditionError } from "../../../../../shared/errors/cluster-error.js";
import {
  dataHandOvers,
  gainedSources,
  handOverWarnings,
  type SpecChange,
} from "../../../../../shared/model/hand-overs.js";
import { newId, type ServiceId } from "../../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import { passwordNames } from "../../../../../shared/model/primary.js";
import { routeMoves } from "../../../../../shared/model/route-moves.js";
import { isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import { stackOf } from "../../../../../shared/model/stack.js";
import { checkService } from "../../../../api/access/check-tasks.js";
import { SECRET } from "../../../../api/lookup/core/file-kind.js";
import { findService } from "../../../../api/lookup/core/find-object.js";
import { hasOtherVersion, usersOf } from "../../../../api/secrets/core/rotation.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { routeOwners } from "../../../routes/core/claimed-routes.js";
import { anonymousVolumeWarnings } from "../../../volumes/warnings/core/anonymous-volume-warnings.js";
import { directoryWarnings } from "../../../volumes/warnings/core/directory-warnings.js";
import {
  hasCompleted,
  isUnstartedMigration,
  migrationsSince,
} from "../../releases/core/migrations.js";
import {
  OutdatedReleaseError,
  outdatedVolumesOfRelease,
} from "../../releases/core/outdated-release.js";
import { filesToRestore, stackContent } from "../../releases/core/stack-content.js";
import { releasedSpecs } from "../../releases/release-records.js";
import { strandedServices } from "../core/lost-hosts.js";
import { checkKeepsLogin } from "../plan/core/check-login.js";
import { serviceToReplace } from "../plan/core/wanted-spec.js";
import {
  type DryRunInput,
  dryRunStack,
  type ObjectChange,
  type ServiceChange,
  type ServiceEffect,
  type ServiceOutcome,
  type StackOutcome,
} from "../plan/stack-dry-run.js";
import { keptVolumeConflicts, lostRouteWarnings } from "./core/kept-services.js";
import { keptCommandWarnings, specsToRestore } from "./core/present-policies.js";
import { kindOf, restoreFile, restoreService } from "./core/restore-changes.js";
import { aroundSwitch, type RollbackOrder, rollbackOrder } from "./core/rollback-order.js";
import { offerSnapshot } from "./offer-snapshot.js";

interface RollbackInput extends DryRunInput {
  readonly target: Release;
  readonly allowsOutdatedVolumes: boolean;
  readonly restoresData?: boolean;
  /** The names of the services that stay exactly as they are. Pass the same to `specsToRestore`. */
  readonly keeps?: readonly string[];
}

interface Rollback extends RollbackInput, RollbackOrder {
  /** The state before the first change. */
  readonly view: StoreView;
  /** The specs of the restored services. */
  readonly specs: readonly ServiceSpec[];
  readonly moves: readonly RouteMove[];
}

/** The dry run with one of the two orders: the removals first, or last. */
interface Attempt extends StackOutcome {
  readonly removesFirst: boolean;
  readonly changedFiles: readonly ReleasedFile[];
}

/** @throws FailedPreconditionError with every object that cannot return */
export function* planRollback(input: RollbackInput): Steps<RollbackPlan> {
  const { keeps = [], target, time } = input;
  const view = input.copyState();
  const { Services: present, specs: before } = stackContent(view, target.Stack);
  const released = releasedSpecs(view, target);
  const isKept = (spec: ServiceSpec): boolean => keeps.includes(serviceName(spec));
  const kept = before.filter(isKept);
  const wanted = [...released.filter((spec) => !isKept(spec)), ...kept];
  const outdated = outdatedVolumesOfRelease(view, target, wanted, time.atMs);
  if (outdated.length > 0 && !input.allowsOutdatedVolumes)
    throw new OutdatedReleaseError(target, outdated);

  const specs = specsToRestore(view, target, releasedSpecs, keeps);
  const moves = routeMoves(routeOwners(view, target.Stack), specs);
  const rollback = {
    ...input,
    ...rollbackOrder(view, target, released, keeps),
    view,
    specs,
    moves,
  };
  const change = { before, after: [...specs, ...kept] };
  const withoutKeeps = { before, after: [...specs, ...released.filter(isKept)] };
  const attempt = yield* bestAttempt(rollback, change);
  refuseFor(target, [
    ...[...attempt.refusals].map(([object, { message }]) => `${object}: ${message}`),
    ...keptVolumeConflicts(withoutKeeps, keeps),
  ]);

  const steps = stepsOf(rollback, attempt.services);
  const passwords = restoredPasswords(rollback, attempt);
  // A refusal after the update of the database would leave all its clients with the wrong password.
  for (const name of passwords.flatMap(({ Others }) => Others))
    checkService(view, findService(view, name), input.client);
  return {
    Target: target,
    Files: attempt.changedFiles,
    Services: [...steps.values()],
    Remove: rollback.removed.map(({ frame, id }) => ({ ID: id, Name: serviceName(frame) })),
    RemovesFirst: attempt.removesFirst,
    RouteMoves: moves,
    GainedSources: gainedSources(change),
    Jobs: rollback.jobs,
    Migrations: migrationsSince(view, target, present),
    Passwords: passwords,
    ...(attempt.volumeMoves.length > 0 && { VolumeMoves: attempt.volumeMoves }),
    ...offerSnapshot(view, input),
    Warnings: [
      ...outdated,
      ...attempt.warnings,
      ...keptCommandWarnings(released, specs),
      ...handOverWarnings(change, removedNames(rollback)),
      ...lostRouteWarnings(withoutKeeps, keeps),
      ...waitingWarnings(attempt),
      ...strandedWarnings(rollback, [...steps.values()]),
      ...volumeWarnings(view, attempt),
      ...fileWarnings(attempt, passwords),
      ...imageWarnings(target, attempt, steps),
      ...migrationWarnings(rollback),
    ],
  };
}

function refuseFor(target: Release, problems: readonly string[]): void {
  if (problems.length === 0) return;
  const heading = `stack ${target.Stack} cannot return to release ${target.Number}, so the rollback has changed nothing:`;
  throw new FailedPreconditionError([heading, ...problems].join("\n  "));
}

function removedNames({ removed }: Rollback): string[] {
  return removed.map(({ frame }) => serviceName(frame));
}

/**
 * Chooses when the services that the target lacks are removed. They go last if that works, because the newer
 * version of another service may need them until it is replaced. A migration that waits could start meanwhile.
 */
function* bestAttempt(rollback: Rollback, change: SpecChange): Steps<Attempt> {
  const losing = [...removedNames(rollback), ...rollback.moves.map(({ From }) => From)];
  const passesData = dataHandOvers(change).some(({ from }) => losing.includes(serviceName(from)));
  const { removed, target, view } = rollback;
  const cancelsMigration = removed.some((service) => isUnstartedMigration(view, service, target));
  if (!passesData && !cancelsMigration) {
    const attempt = yield* tryOrder(rollback, { removesFirst: false });
    const works = attempt.refusals.size === 0 && waitingWarnings(attempt).length === 0;
    if (works || losing.length === 0) return attempt;
  }
  return yield* tryOrder(rollback, { removesFirst: true });
}

function* tryOrder(
  rollback: Rollback,
  { removesFirst }: Pick<Attempt, "removesFirst">,
): Steps<Attempt> {
  const { moves, removed, restored, target } = rollback;
  const changedFiles: ReleasedFile[] = [];
  const fileChange = (file: ReleasedFile): ObjectChange => ({
    object: `${file.Kind} ${file.Name}`,
    plan({ view }) {
      const changes = restoreFile(view, target, file);
      if (changes.length > 0) changedFiles.push(file);
      return changes;
    },
  });
  const specs = new Map(rollback.specs.map((spec) => [spec.Name, spec]));
  const order = removesFirst ? restored : aroundSwitch(restored, moves);
  const outcome = yield* dryRunStack(rollback, {
    stack: target.Stack,
    removeFirst: removesFirst ? removed : [],
    moves,
    objects: filesToRestore(rollback.view, target).map(fileChange),
    services: [...order].map(([name, needed]) =>
      serviceChange(rollback, specs.get(name) ?? {}, needed),
    ),
    removeLast: removesFirst ? [] : removed,
    takesVolumes: true,
    restartsFollowers: getsNewTasks,
  });
  return { ...outcome, removesFirst, changedFiles };
}

function serviceChange(
  rollback: Rollback,
  spec: ServiceSpec,
  dependencies: readonly ReleaseDependency[],
): ServiceChange {
  const { random, target } = rollback;
  const name = serviceName(spec);
  const replaces = serviceToReplace(rollback.view, spec);
  return {
    name,
    replaces,
    restartsWith: dependencies.filter(({ Restarts }) => Restarts).map(({ Name }) => Name),
    plan({ atMs, isForced, view }) {
      if (replaces !== undefined) checkKeepsLogin(rollback.view, spec);
      const forceUpdate = isForced ? nextForceUpdate(rollback.view, name) : undefined;
      return restoreService(view, target, {
        spec,
        forceUpdate,
        newId: newId<ServiceId>(random),
        atMs,
      });
    },
  };
}

function nextForceUpdate(view: StoreView, name: string): number {
  const { id, revision } = findService(view, name);
  return 1 + (view.revision(id, revision)?.template.ForceUpdate ?? 0);
}

function getsNewTasks({ before, plan, wasServing }: ServiceEffect): boolean {
  return plan.Revision !== before?.revision && (plan.Totals.Created > 0 || !wasServing);
}

function stepsOf(
  { restored, view }: Rollback,
  outcomes: readonly ServiceOutcome[],
): Map<string, RollbackStep> {
  const steps = new Map<string, RollbackStep>();
  // A service that does not change holds up no other: it may be broken by the very release that is undone.
  const awaited = (dependency: ReleaseDependency): readonly ReleaseDependency[] => {
    const step = steps.get(dependency.Name);
    if (step === undefined) return [];
    const isUpdating = view.serviceByName(dependency.Name)?.update?.state === "updating";
    return step.Do === "keep" && !isUpdating ? step.DependsOn : [dependency];
  };
  for (const { effect, isForced, isPostponed, name } of outcomes) {
    const dependencies = [...(restored.get(name) ?? [])];
    if (isPostponed)
      for (const earlier of steps.keys())
        dependencies.push({ Name: earlier, Condition: "service_started", Restarts: false });
    steps.set(name, {
      Name: name,
      ...actionOf(view.serviceByName(name), effect),
      Differences: effect?.differences ?? [],
      DependsOn: [...new Set(dependencies.flatMap(awaited))],
      ...(isForced && { ForceUpdate: nextForceUpdate(view, name) }),
    });
  }
  return steps;
}

function actionOf(
  present: Service | undefined,
  effect: ServiceEffect | undefined,
): Pick<RollbackStep, "Do" | "Interruption"> {
  if (effect === undefined) return { Do: "keep" };
  if (present === undefined) return { Do: "create" };
  if (effect.before === undefined)
    return { Do: "replace", Interruption: "it is removed and created again" };
  return { Do: "update", ...(effect.interruption && { Interruption: effect.interruption }) };
}

function waitingWarnings({ services }: Attempt): string[] {
  return services.flatMap(({ effect, name }) =>
    (effect?.plan.Waiting ?? []).map(({ Reason }) => `tasks of ${name} would wait: ${Reason}`),
  );
}

function strandedWarnings({ moves, view }: Rollback, steps: RollbackPlan["Services"]): string[] {
  return [...strandedServices(view, { RouteMoves: moves, Services: steps })].map(
    ([name, host]) =>
      `${name} needs host ${nodeHostname(host)}, which is down: the rollback does not change that service, and does not wait for it`,
  );
}

function volumeWarnings(before: StoreView, { services, view }: Attempt): string[] {
  return services
    .map(({ effect }) => effect)
    .filter((effect) => effect !== undefined)
    .flatMap(({ after }) => [
      ...anonymousVolumeWarnings(before, view, after),
      ...directoryWarnings(before, view, after),
    ]);
}

type Passwords = NonNullable<RollbackPlan["Passwords"]>;

/** A client outside the stack could not log in with the password that its database gives up. */
function restoredPasswords(
  { specs, target }: Rollback,
  { changedFiles, view }: Attempt,
): Passwords {
  const passwords = passwordNames(specs);
  return changedFiles
    .filter(({ Kind, Name }) => Kind === "secret" && passwords.includes(Name))
    .map(({ Name }) => ({
      Name,
      Others: usersOf(SECRET, view, Name, [])
        .services.filter((service) => stackOf(service) !== target.Stack)
        .filter((service) => hasOtherVersion(SECRET, view, service, Name))
        .map(({ frame }) => serviceName(frame)),
    }));
}

function fileWarnings({ changedFiles, services, view }: Attempt, passwords: Passwords): string[] {
  const restored = services.map(({ name }) => name);
  return changedFiles.flatMap((file) => {
    const kind = kindOf(file);
    const updated = passwords.find(({ Name }) => kind === SECRET && Name === file.Name)?.Others;
    return usersOf(kind, view, file.Name, restored)
      .services.filter((service) => hasOtherVersion(kind, view, service, file.Name))
      .map(({ frame }) => serviceName(frame))
      .map((name) =>
        updated?.includes(name) === true
          ? `service ${name} is updated too, because its database returns to the former secret ${file.Name}`
          : `service ${name} is not rolled back, and keeps its version of the ${file.Kind} ${file.Name}`,
      );
  });
}

function imageWarnings(
  target: Release,
  { services }: Attempt,
  steps: ReadonlyMap<string, RollbackStep>,
): string[] {
  const effects = new Map(services.map(({ effect, name }) => [name, effect]));
  const warnings: string[] = [];
  for (const { HasRegistryAuth, Image, Name } of target.Services) {
    if (HasRegistryAuth && steps.get(Name)?.Do === "create")
      warnings.push(
        `the registry credential of ${Name} was removed with the service: if ${Image} cannot be pulled, run \`skep registry login REGISTRY\``,
      );
    const effect = effects.get(Name);
    if (effect && getsNewTasks(effect) && !Image.includes("@"))
      warnings.push(
        `the release has no digest of the image ${Image}, so ${Name} gets the image that has this name now`,
      );
  }
  return warnings;
}

/** Warns of services that count as migrations, but have not completed. Such a service may be a server, which the user expects to be rolled back. */
function migrationWarnings({ jobs, target, view }: Rollback): string[] {
  return servicesOf(view, target.Stack)
    .filter(({ frame }) => jobs.includes(serviceName(frame)) && !isJob(frame))
    .filter((service) => !hasCompleted(view, service))
    .map(({ frame }) => serviceName(frame))
    .map(
      (name) =>
        `${name} counts as a migration, although it has not completed, and is not rolled back: if it is a server, use \`skep service rollback ${name}\`, and give it restart: always`,
    );
}
