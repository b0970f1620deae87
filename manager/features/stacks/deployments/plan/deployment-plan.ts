/** Finds the changes that lead from a stack to its wanted release, and an order in which the dry run accepts them. */
import type { Steps } from "../../../../../shared/core/steps.js";
import type {
  DeploymentPlan,
  WantedRelease,
  WantedService,
} from "../../../../../shared/docker-api/deployment.js";
import type { StackPlan, StackPlanRequest } from "../../../../../shared/docker-api/stack-plan.js";
import {
  ClusterError,
  type ErrorCode,
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../../shared/errors/cluster-error.js";
import {
  dataHandOvers,
  gainedSources,
  handOverWarnings,
  type SpecChange,
} from "../../../../../shared/model/hand-overs.js";
import { FORMER_LABEL } from "../../../../../shared/model/recipe.js";
import { hasSwitch, routeMoves, splitAtSwitch } from "../../../../../shared/model/route-moves.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { requireRole } from "../../../../api/access/core/api-client.js";
import { decodeRegistryAuth } from "../../../../api/registries/stored-auth.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { routeOwners } from "../../../routes/core/claimed-routes.js";
import { prunedVolumeWarnings } from "../../../volumes/warnings/core/anonymous-volume-warnings.js";
import { stackContent } from "../../releases/core/stack-content.js";
import { checkRecipes } from "./core/check-recipes.js";
import { checkNoneRenamed } from "./core/check-renamed.js";
import { checkSuccessors } from "./core/check-successors.js";
import { consentWarnings } from "./core/consent-warnings.js";
import { checkKeepsVersions, planImport } from "./core/directory-import.js";
import { becomesServer } from "./core/runs-once.js";
import { pooledVolumes } from "./core/snapshots.js";
import { completeWantedSpec, createsTasks, serviceToReplace } from "./core/wanted-spec.js";
import type { DryRunInput } from "./stack-dry-run.js";
import { planStackChanges } from "./stack-plan.js";

const REFUSALS: readonly ErrorCode[] = [
  "already-exists",
  "failed-precondition",
  "invalid-argument",
];

interface DeploymentInput extends DryRunInput {
  readonly stack: string;
  readonly wanted: WantedRelease;
}

type Order = Pick<DeploymentPlan, "Import" | "MoveInterruption" | "Remove" | "RouteMoves">;

/** @throws ClusterError the error of the first change that is refused */
export function* planDeployment(input: DeploymentInput): Steps<DeploymentPlan> {
  const { stack, wanted } = input;
  checkWanted(stack, wanted);
  const view = input.copyState();
  const change = {
    before: stackContent(view, stack).specs,
    after: wanted.Services.map(({ Spec }) => Spec),
  };
  if (wanted.Prune !== true) checkNoneRenamed(change);
  const recipeWarnings = checkRecipes(view, change);
  const names = new Set(change.after.map(serviceName));
  const unused = servicesOf(view, stack)
    .filter(({ frame }) => wanted.Prune === true || frame.Labels?.[FORMER_LABEL] !== undefined)
    .map(({ frame, id }) => ({ ID: id, Name: serviceName(frame) }))
    .filter(({ Name }) => !names.has(Name));
  const removed = unused.map(({ Name }) => Name);
  const moves = routeMoves(routeOwners(view, stack), change.after);
  for (const { Address, From, To } of moves)
    if (!removed.includes(From) && !names.has(From))
      throw new FailedPreconditionError(
        `the route ${Address} is already in use by service ${From}, which is not in the files: add --prune to move it to ${To} and remove ${From}`,
      );
  const losing = [...removed, ...moves.map(({ From }) => From)];
  const interruption =
    wanted.Detach === true ? "--detach does not wait" : describeHandOver(change, losing);
  // An operator's task could not read such a directory either.
  if ((wanted.Imports ?? []).length > 0)
    requireRole(input.client, "admin", "the conversion of a directory");
  const Import = planImport(view, stack, wanted);
  const plan = yield* planBestOrder(input, {
    ...(Import && { Import }),
    Remove: unused,
    RouteMoves: moves,
    MoveInterruption: interruption,
  });
  if (Import !== undefined) checkKeepsVersions(plan);
  if (wanted.Detach !== true) checkSuccessors(view, plan);
  const startsTasks = wanted.Detach !== true && plan.Services.some(createsTasks);
  const saved = startsTasks ? pooledVolumes(view, stack).map(({ key }) => key) : [];
  return {
    ...plan,
    GainedSources: gainedSources(change),
    ...(saved.length > 0 && { SnapshotVolumes: saved }),
    Warnings: [
      ...plan.Warnings,
      ...input.features.flatMap((feature) =>
        change.after.flatMap((spec) => feature.stackFileWarnings?.(spec) ?? []),
      ),
      ...recipeWarnings,
      ...consentWarnings(view, change.after),
      ...handOverWarnings(change, removed),
      ...removed.flatMap((name) => prunedVolumeWarnings(view, name)),
    ],
  };
}

/** Counts the objects of a release, as a measure of how long its dry run takes. */
export function countWanted({
  Configs = [],
  Networks = [],
  Secrets = [],
  Services,
}: WantedRelease): number {
  return Configs.length + Networks.length + Secrets.length + Services.length;
}

function checkWanted(stack: string, { Services }: WantedRelease): void {
  const earlier = new Set<string>();
  for (const { DependsOn, RegistryAuth: auth, Spec } of Services) {
    const { Labels, Name = "" } = Spec;
    if (Name === "" || earlier.has(Name))
      throw new InvalidArgumentError("each service needs a name of its own");
    if (Labels?.[STACK_LABEL] !== stack)
      throw new InvalidArgumentError(`service ${Name} needs the label ${STACK_LABEL}=${stack}`);
    const unknown = DependsOn.find((dependency) => !earlier.has(dependency.Name));
    if (unknown !== undefined)
      throw new InvalidArgumentError(
        `service ${Name} depends on ${unknown.Name}, which must be listed before it`,
      );
    decodeRegistryAuth(auth);
    earlier.add(Name);
  }
}

function describeHandOver(change: SpecChange, losing: readonly string[]): string | undefined {
  const first = dataHandOvers(change).find(({ from }) => losing.includes(serviceName(from)));
  return (
    first && `${serviceName(first.to)} takes over ${first.what} from ${serviceName(first.from)}`
  );
}

/**
 * Chooses between two orders. Normally the former services of a route serve until the new services are ready.
 * They stop first only if that order is refused, or leaves more tasks waiting.
 */
function* planBestOrder(input: DeploymentInput, order: Order): Steps<Order & StackPlan> {
  if (!hasSwitch(order)) return yield* planInOrder(input, order);
  try {
    const switched = yield* planInOrder(input, order);
    const waiting = waitingIn(switched);
    if (waiting.length === 0) return switched;
    const direct = yield* planInOrder(input, {
      ...order,
      MoveInterruption: `tasks would wait: ${waiting.join("; ")}`,
    });
    return waitingIn(direct).length < waiting.length ? direct : switched;
  } catch (error) {
    if (!(error instanceof ClusterError) || !REFUSALS.includes(error.code)) throw error;
    return yield* planInOrder(input, { ...order, MoveInterruption: error.message });
  }
}

/** Lists the reasons why tasks of this plan would wait. */
function waitingIn({ Services }: StackPlan): string[] {
  return Services.flatMap(({ Plan }) => {
    if (Plan.Obstacle !== undefined) return [Plan.Obstacle];
    return Plan.Waiting.map(({ Reason }) => Reason);
  });
}

function* planInOrder(input: DeploymentInput, order: Order): Steps<Order & StackPlan> {
  const {
    Configs = [],
    GeneratedSecrets = [],
    Networks = [],
    Secrets = [],
    Services,
  } = input.wanted;
  const view = input.copyState();
  const services = hasSwitch(order)
    ? splitAtSwitch(Services, order.RouteMoves, orderOfWanted).flat()
    : Services;
  const unused = order.Remove.map(({ ID }) => ID);
  const replaced = services
    .map(({ Spec }) => serviceToReplace(view, Spec)?.id)
    .filter((id) => id !== undefined);
  const wasGenerated = (name = ""): boolean =>
    GeneratedSecrets.includes(name) && view.secretByName(name) !== undefined;
  const plan = yield* planStackChanges(
    input,
    {
      Remove: hasSwitch(order) ? replaced : [...unused, ...replaced],
      RouteMoves: [...order.RouteMoves],
      Networks,
      Secrets: Secrets.filter(({ Spec }) => !wasGenerated(Spec?.Name)),
      Configs,
      Services: services.map((service) => plannedService(view, service)),
      RemoveLast: hasSwitch(order) ? unused : [],
    },
    { takesVolumes: input.wanted.Detach !== true && !order.Import, imported: order.Import },
  );
  return { ...plan, ...order };
}

function plannedService(
  view: StoreView,
  wanted: WantedService,
): NonNullable<StackPlanRequest["Services"]>[number] {
  const { DependsOn, RegistryAuth: auth, Spec } = wanted;
  return {
    Spec: completeWantedSpec(view, Spec, { isForced: becomesServer(view, wanted) }),
    RestartWith: DependsOn.filter(({ Restarts }) => Restarts).map(({ Name }) => Name),
    LosesLogin: serviceToReplace(view, Spec) !== undefined && !decodeRegistryAuth(auth),
  };
}

function orderOfWanted({ DependsOn, Spec }: WantedService): [string, string[]] {
  return [serviceName(Spec), DependsOn.map(({ Name }) => Name)];
}
