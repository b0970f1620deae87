/** Turns the dry run of a deployment or of a rollback into its stages. */
import type {
  DeploymentPlan,
  FileName,
  WantedRelease,
  WantedService,
} from "../../../../../shared/docker-api/deployment.js";
import type { RollbackPlan, RollbackStep } from "../../../../../shared/docker-api/release.js";
import type { RouteMove, RouteSwitch } from "../../../../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import type {
  FileStep,
  PlannedFile,
  ServiceStep,
} from "../../../../../shared/docker-api/stack-plan.js";
import { assert } from "../../../../../shared/errors/assert.js";
import { passwordNames } from "../../../../../shared/model/primary.js";
import { routesOf } from "../../../../../shared/model/route.js";
import {
  hasSwitch,
  type Moves,
  movesOfRollback,
  splitAtSwitch,
} from "../../../../../shared/model/route-moves.js";
import { isAddressJob } from "../../../../../shared/model/schedule.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import type { Dependency, Dependent } from "../../../../../shared/rollout/core/dependency.js";
import type { StoreView } from "../../../../store/core/view.js";
import { becomesServer, isLeftOpen } from "../plan/core/runs-once.js";
import { createsRevision, serviceToReplace } from "../plan/core/wanted-spec.js";
import { conversionStages } from "./data/conversions.js";
import { snapshotTime } from "./data/take-snapshot.js";
import { imageChecksOfMoves, imageCheckStages } from "./image-check.js";
import { canServe, strandedServices } from "./lost-hosts.js";
import { updatedBeforeClients } from "./passwords.js";
import type { Action, Stage, StagedPlan, StagedService } from "./stage.js";

/** The changes of a deployment or of a rollback, in a form that both share. */
interface StackChanges extends Moves, Pick<DeploymentPlan, "GainedSources" | "Import" | "Remove"> {
  readonly RemovesFirst: boolean;
  /** The actions on networks, secrets and configs. */
  readonly objects: readonly Action[];
  readonly services: readonly StagedService[];
  /** The names of the databases that get a new password, and of the services that they need. */
  readonly databases: readonly string[];
  /** These actions give the passwords of the stack's databases to services outside the stack. */
  readonly passwordRotations: readonly Action[];
}

export function stagesOfDeployment(
  view: StoreView,
  wanted: WantedRelease,
  plan: DeploymentPlan,
): StagedPlan {
  const { Detach: isDetached = false, GeneratedSecrets = [], Networks = [] } = wanted;
  const adopted = GeneratedSecrets.filter(
    (name) => view.secretByName(name)?.spec.Labels?.[STACK_LABEL] !== undefined,
  );
  const specs = wanted.Services.map(({ Spec }) => Spec);
  const passwords = passwordNames(specs);
  const isPassword = ({ Name }: FileStep): boolean => passwords.includes(Name);
  const objects: Action[] = [
    ...Networks.map((network) => ({ kind: "create-network", network }) as const),
    ...adopted.map((name) => ({ kind: "adopt-secret", name }) as const),
    ...plan.Secrets.flatMap((step) => fileActions("secret", step)),
    ...plan.Configs.flatMap((step) => fileActions("config", step)),
    ...plan.Secrets.filter((step) => !isPassword(step)).flatMap((step) =>
      rotations("secret", step),
    ),
    ...plan.Configs.flatMap((step) => rotations("config", step)),
  ];
  const services = plan.Services.map((step) => ({
    ...stagedService(view, wantedService(wanted, step.Plan.Name), step),
    ...snapshotTime(plan, step),
  }));
  const rotated = plan.Secrets.filter(({ Do }) => Do === "rotate").map(({ Name }) => Name);
  const stages: Stage[] = [
    ...(isDetached ? [] : imageCheckStages(view, plan)),
    ...imageChecksOfMoves(plan.VolumeMoves, specs),
    ...changeStages({
      ...plan,
      RemovesFirst: !hasSwitch(plan),
      objects,
      services,
      databases: updatedBeforeClients(view, services, specs, rotated),
      passwordRotations: plan.Secrets.filter(isPassword).flatMap((step) =>
        rotations("secret", step),
      ),
    }),
    { kind: "remove-unused-files" },
    ...(isDetached ? [] : [...conversionStages(view, specs), ...checkStages(specs)]),
  ];
  return { stages, moves: plan.RouteMoves, volumeMoves: plan.VolumeMoves ?? [], isDetached };
}

/**
 * @param specs the specs of the target
 * @param first the stages that precede all changes of services
 */
export function stagesOfRollback(
  view: StoreView,
  specs: readonly ServiceSpec[],
  plan: RollbackPlan,
  first: readonly Stage[],
): StagedPlan {
  const stranded = strandedServices(view, plan);
  const all = plan.Services.filter(({ Name }) => !stranded.has(Name)).map((step) =>
    restoredService(view, step),
  );
  // The other replicas of a stranded service still show whether its routes work.
  const isDown = (name: string): boolean => {
    const service = stranded.has(name) ? view.serviceByName(name) : undefined;
    return service !== undefined && !canServe(view, service);
  };
  const awaited = new Set([
    ...all.flatMap(dependencyNames),
    ...plan.RouteMoves.map(({ To }) => To),
  ]);
  // Unchanged services must run in the end, but do not hold up the removal of others.
  const last = all.filter(({ name, write }) => write === "keep" && !awaited.has(name));
  const services = all.filter((service) => !last.includes(service));
  const objects = plan.Files.map(({ Kind, Name }): Action => ({
    kind: "restore-file",
    file: { Kind, Name },
  }));
  const restored = plan.Files.filter(({ Kind }) => Kind === "secret").map(({ Name }) => Name);
  const stages: Stage[] = [
    ...imageChecksOfMoves(plan.VolumeMoves, specs),
    ...first,
    ...changeStages({
      ...plan,
      ...movesOfRollback(plan),
      objects,
      services,
      databases: updatedBeforeClients(view, services, specs, restored),
      passwordRotations: (plan.Passwords ?? []).flatMap((step) => rotations("secret", step)),
    }),
    { kind: "roll-out", services: last.map((service) => ({ ...service, dependencies: [] })) },
    ...checkStages(specs.filter((spec) => !isDown(serviceName(spec)))),
  ];
  return { stages, moves: plan.RouteMoves, volumeMoves: plan.VolumeMoves ?? [], isDetached: false };
}

export function wantedService({ Services }: WantedRelease, name: string): WantedService {
  const service = Services.find(({ Spec }) => Spec.Name === name);
  assert(service !== undefined, `the plan has only wanted services, but ${name} is none`);
  return service;
}

export function wantedFile(
  { Configs, Secrets }: WantedRelease,
  { Kind, Name }: FileName,
): PlannedFile {
  const file = (Kind === "secret" ? Secrets : Configs)?.find(({ Spec }) => Spec?.Name === Name);
  assert(file !== undefined, `the plan has only wanted files, but ${Name} is none`);
  return file;
}

function fileActions(kind: FileName["Kind"], { Do, Name }: FileStep): Action[] {
  if (Do === "keep") return [];
  return [{ kind: Do === "label" ? "label-file" : "put-file", file: { Kind: kind, Name } }];
}

/** The rotation of a file updates only the services outside the stack. The stack's own services are updated once, in their turn. */
function rotations(
  kind: FileName["Kind"],
  { Name, Others }: Pick<FileStep, "Name" | "Others">,
): Action[] {
  return Others.map((name) => ({ kind: "rotate-in-service", file: { Kind: kind, Name }, name }));
}

function stagedService(view: StoreView, wanted: WantedService, step: ServiceStep): StagedService {
  return {
    name: step.Plan.Name,
    dependencies: wanted.DependsOn.map(dependencyOf),
    // An update with the same spec would become the target of the service's own rollback.
    write: step.Do === "keep" && wanted.RegistryAuth === undefined ? "keep" : "put",
    replaces: serviceToReplace(view, wanted.Spec)?.id,
    isForced: step.Forced || becomesServer(view, wanted),
    createsRevision: createsRevision(step),
    isLongRunning: wanted.IsLongRunning === true,
    mayRunOnce: isLeftOpen(wanted),
  };
}

function restoredService(
  view: StoreView,
  { DependsOn, Do, ForceUpdate, Name }: RollbackStep,
): StagedService {
  return {
    name: Name,
    // One service that fails is no reason to leave the others at the newer release.
    dependencies: DependsOn.map((dependency) => dependencyOf({ ...dependency, IsRequired: false })),
    write: Do === "keep" ? "keep" : "restore",
    replaces: Do === "replace" ? view.serviceByName(Name)?.id : undefined,
    isForced: ForceUpdate !== undefined,
  };
}

function dependencyOf({
  Condition: condition,
  IsRequired,
  Name,
  Restarts,
}: WantedService["DependsOn"][number]): Dependency {
  return { name: Name, condition, restarts: Restarts, isRequired: IsRequired };
}

function dependencyNames({ dependencies }: Dependent): string[] {
  return dependencies.map(({ name }) => name);
}

function changeStages(changes: StackChanges): Stage[] {
  const { GainedSources: sources, objects, Remove, RemovesFirst, RouteMoves: moves } = changes;
  const removals = Remove.map(({ ID, Name }) =>
    act({ kind: "remove-service", id: ID, name: Name }),
  );
  const serve = (side: RouteSwitch["Serving"]): Stage =>
    act({ kind: "serve-routes", change: { Moves: [...moves], Serving: side } });
  const stages: Stage[] = [];
  if (moves.length > 0) stages.push(serve("From"));
  if (RemovesFirst) stages.push(...removals);
  if (sources.length > 0) stages.push({ kind: "await-writers", sources });
  stages.push(...objects.map(act));
  if (changes.Import !== undefined) stages.push({ kind: "import-directories", ...changes.Import });
  const [databases, services] = splitAtDatabases(changes);
  if (databases.length > 0) stages.push({ kind: "roll-out", services: databases });
  stages.push(...changes.passwordRotations.map(act));
  if (hasSwitch(changes)) {
    stages.push(...switchStages(services, moves));
  } else {
    stages.push({ kind: "roll-out", services });
    // The update of a former service may still be rolled back, which gives it the route again.
    if (moves.length > 0) stages.push(serve("To"));
  }
  if (!RemovesFirst) stages.push(...removals);
  return stages;
}

function splitAtDatabases(changes: StackChanges): TwoRollouts {
  const { databases, RouteMoves, services } = changes;
  return inTwoRollouts(
    services.filter(({ name }) => databases.includes(name)),
    services.filter(({ name }) => !databases.includes(name)),
    hasSwitch(changes) ? RouteMoves : [],
  );
}

/** Deploys the services around the one write that gives the requests of routes to other services. */
function switchStages(services: readonly StagedService[], moves: readonly RouteMove[]): Stage[] {
  const [before, after] = splitAtSwitch(services, moves, (service) => [
    service.name,
    dependencyNames(service),
  ]);
  const [first, second] = inTwoRollouts(before, after, moves);
  return [
    { kind: "roll-out", services: first },
    { kind: "switch-routes" },
    { kind: "await-delivery" },
    { kind: "try-routes", services: moves.map(({ To }) => To) },
    { kind: "await-requests" },
    { kind: "roll-out", services: second },
  ];
}

type TwoRollouts = [first: StagedService[], second: StagedService[]];

/** @param moves the routes that the first services keep until the second rollout */
function inTwoRollouts(
  before: readonly StagedService[],
  after: readonly StagedService[],
  moves: readonly RouteMove[],
): TwoRollouts {
  const first = before.map((service) => ({
    ...service,
    keptRoutes: moves.filter(({ From }) => From === service.name).map(({ Address }) => Address),
  }));
  // The later services may wait for a condition that the first have not met yet, such as their completion.
  const awaited = new Set(after.flatMap(dependencyNames));
  const again = first
    .filter(({ keptRoutes, name }) => keptRoutes.length > 0 || awaited.has(name))
    .map(({ keptRoutes, name, write }): StagedService => ({
      name,
      dependencies: [],
      write: keptRoutes.length > 0 ? write : "keep",
    }));
  return [first, [...again, ...after]];
}

/** Returns the last stages, which check that the routes of the stack answer. */
function checkStages(specs: readonly ServiceSpec[]): Stage[] {
  const routed = specs.filter((spec) => routesOf(spec).length > 0).map(serviceName);
  const jobs = specs.filter(isAddressJob).map(serviceName);
  const stages = [
    { kind: "await-routes", services: routed },
    { kind: "await-address-jobs", services: jobs },
    { kind: "try-routes", services: routed },
  ] as const;
  return stages.filter(({ services }) => services.length > 0);
}

function act(action: Action): Stage {
  return { kind: "act", action };
}
