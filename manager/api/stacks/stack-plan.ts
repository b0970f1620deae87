/**
 * `POST /skep/v1/stacks/plan`: makes all changes of a deployment on a copy of the state, with the
 * code of the routes that make them for real. A deployment asks first, and then does what it says.
 */
import { createHash } from "node:crypto";

import type { FastifyInstance } from "fastify";

import { mapInSteps, type Steps } from "../../../shared/core/steps.js";
import { describeDifference, findDifferences } from "../../../shared/differences.js";
import type { NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import {
  type FileStep,
  type PlannedFile,
  type ServiceStep,
  type StackPlan,
  StackPlanRequest,
} from "../../../shared/docker-api/stack-plan.js";
import {
  ClusterError,
  type ErrorCode,
  InvalidArgumentError,
} from "../../../shared/errors/cluster-error.js";
import { canaryRevision } from "../../../shared/model/canary.js";
import { inComposeWords } from "../../../shared/model/compose-keys.js";
import { type NetworkId, newId, type SecretId, type ServiceId } from "../../../shared/model/ids.js";
import { serviceName } from "../../../shared/model/service.js";
import { namedLabelWarnings } from "../../../shared/model/settings/check-labels.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import type { Random } from "../../../shared/ports/random.js";
import { isServing } from "../../networks/state/core/service-endpoints.js";
import type { ExplainContext } from "../../orchestration/explain/core/explain-service.js";
import { SimulatedState } from "../../orchestration/explain/core/simulated-state.js";
import { isUpdatePaused } from "../../orchestration/orchestrator/core/updater/update-settings.js";
import { RECORDS_FORMAT } from "../../records/core/records-in-secrets.js";
import { switchRoutes } from "../../routes/route-owners.js";
import type { Change } from "../../store/core/change.js";
import { isReadableByManagers } from "../../store/core/manager-formats.js";
import { type ApiClient, clientOf } from "../access/api-client.js";
import { checkServiceChange } from "../access/check-service-changes.js";
import { checkService } from "../access/check-tasks.js";
import type { ApiContext } from "../api-context.js";
import {
  CONFIG,
  type FileKind,
  SECRET,
  type StoredFile,
  withCurrentFiles,
} from "../core/file-kind.js";
import { findService } from "../core/find-object.js";
import { dryRunChange } from "../explain/core/dry-run-change.js";
import { planNetwork } from "../networks/core/network-changes.js";
import { hostRanges } from "../networks/host-ranges.js";
import { disconnection, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";
import { checkFileSpec } from "../secrets/core/file-changes.js";
import { earlierVersions, planNewVersion, usersOf } from "../secrets/core/rotation.js";
import { checkIsCurrent } from "../secrets/rotate.js";
import { mountsByService, mountWarnings } from "../services/core/mount-warnings.js";
import { contestedLookups } from "../services/core/name-lookups.js";
import { nameWarnings } from "../services/core/name-warnings.js";
import { policyWarnings } from "../services/core/policy-warnings.js";
import { lostParts } from "../services/lost-parts.js";
import { acceptSpec, createChange, updateChange } from "../services/service-request.js";
import { checkKeepsLogin } from "./core/check-login.js";
import { interruptionOf } from "./core/interruption.js";
import { hasFailedForGood, namedSpec } from "./core/stack-changes.js";
import { dryRunner } from "./dry-runner.js";

export function serveStackPlan(app: FastifyInstance, context: ApiContext): void {
  const runDry = dryRunner(context);
  serve(app, "POST /skep/v1/stacks/plan", async (request, reply) => {
    const sent = readJson(request, StackPlanRequest);
    const plan = (input: ExplainContext): Steps<StackPlan> =>
      planStackChanges({ ...input, random: context.random, client: clientOf(request) }, sent);
    return await runDry(plan, Object.values(sent).flat().length, disconnection(reply));
  });
}

/** @throws ClusterError the error of the first change that is refused, with its object's name */
export function planStackChanges(
  input: ExplainContext & { readonly random: Random; readonly client: ApiClient },
  request: StackPlanRequest,
): Steps<StackPlan> {
  return new StackDryRun(input, input.random, input.client).run(request);
}

class StackDryRun {
  readonly #input: ExplainContext;
  readonly #random: Random;
  readonly #client: ApiClient;
  readonly #state: SimulatedState;
  /** Names of the services that get new tasks in place of their old ones. */
  readonly #replaced = new Set<string>();
  /** The ids of the new secrets and configs. */
  readonly #unread = new Set<string>();
  /** The warnings about policies that a later service of the stack may take over. */
  readonly #interim = new Set<string>();
  /** Names of the services whose paused updates go on. */
  readonly #continued: string[] = [];

  constructor(input: ExplainContext, random: Random, client: ApiClient) {
    this.#input = input;
    this.#random = random;
    this.#client = client;
    this.#state = new SimulatedState(input.copyState(), input.time);
  }

  /** @throws ClusterError the error of the first change that is refused, with its object's name */
  *run(request: StackPlanRequest): Steps<StackPlan> {
    const { Configs, Networks, Remove, RemoveLast = [], Secrets, Services = [] } = request;
    const before = this.#state.view.services();
    const mounts = mountsByService(this.#state.view);
    const own = Services.map(({ Spec }) => Spec?.Name ?? "");
    const lookups = contestedLookups(this.#state.view, own);
    for (const { LosesLogin, Spec = {} } of Services)
      if (LosesLogin === true)
        about("service", Spec.Name, () => checkKeepsLogin(this.#state.view, Spec));
    yield* mapInSteps(Remove ?? [], (id) => this.#removeService(id));
    this.#beginMoves(request);
    yield* mapInSteps(Networks ?? [], (one) =>
      about("network", one.Name, () => this.#createNetwork(one)),
    );
    const filesOf = (kind: FileKind, files: readonly PlannedFile[] = []): Steps<FileStep[]> =>
      mapInSteps(files, (file) =>
        about(kind.kind, file.Spec?.Name, () => this.#putFile(kind, file, own)),
      );
    const files = {
      Secrets: yield* filesOf(SECRET, Secrets),
      Configs: yield* filesOf(CONFIG, Configs),
    };
    const steps = yield* mapInSteps(Services, ({ Spec = {}, RestartWith = [] }) =>
      about("service", Spec.Name, () => this.#putService(Spec, RestartWith)),
    );
    yield* mapInSteps(RemoveLast, (id) => this.#removeService(id));
    const Warnings = [
      ...new Set(
        steps.flatMap(({ Plan }) => Plan.Warnings).filter((one) => !this.#interim.has(one)),
      ),
      ...this.#continued.map(
        (name) =>
          `${name}: its paused update continues, and replaces the remaining tasks with the version that has failed.`,
      ),
      ...mountWarnings(this.#state.view, mounts),
      ...policyWarnings(this.#state.view, before),
      ...nameWarnings(this.#state.view, own, lookups),
      ...namedLabelWarnings("network", Networks ?? []),
      ...namedLabelWarnings("secret", Secrets?.map(({ Spec = {} }) => Spec) ?? []),
      ...namedLabelWarnings("config", Configs?.map(({ Spec = {} }) => Spec) ?? []),
    ];
    return { ...files, Services: steps, Warnings };
  }

  #beginMoves({ RouteMoves: Moves = [], Services = [] }: StackPlanRequest): void {
    const { time, view } = this.#state;
    if (Moves.length === 0 || !isReadableByManagers(view, RECORDS_FORMAT)) return;
    const stack = Services[0]?.Spec?.Labels?.[STACK_LABEL] ?? "";
    this.#state.update((tx) => switchRoutes({ ...tx, ...time }, stack, { Moves, Serving: "From" }));
  }

  #removeService(reference: string): void {
    const { view } = this.#state;
    const { frame, id: serviceId } = findService(view, reference);
    // A service whose mode changes is created again.
    this.#replaced.add(serviceName(frame));
    const tasks = view.tasksOfService(serviceId).filter(({ desired }) => shouldRun(desired));
    this.#apply([
      { kind: "remove-service", serviceId },
      ...tasks.map(({ id: taskId }) => ({ kind: "want-task", taskId, desired: "remove" }) as const),
    ]);
  }

  #createNetwork(request: NetworkCreateRequest): void {
    const { time, view } = this.#state;
    const id = newId<NetworkId>(this.#random);
    this.#apply([planNetwork(view, id, time.atMs, request, hostRanges(view.nodes()))]);
  }

  /** @param own names of the stack's services */
  #putFile(kind: FileKind, file: PlannedFile, own: readonly string[]): FileStep {
    const { time, view } = this.#state;
    const { Spec: sent = {}, Sha256: digest = "", Bytes: bytes = 0 } = file;
    const spec = checkFileSpec(kind, sent, { base64: "", bytes });
    const { Name = "" } = spec;
    kind.checkNotReserved(Name);
    // The digest stands for the data, which no dry run reads.
    const next = {
      id: newId<SecretId>(this.#random),
      data: Buffer.from(digest).toString("base64"),
    };
    this.#unread.add(next.id);
    const current = kind.byName(view, Name);
    if (current === undefined) {
      const times = { createdAtMs: time.atMs, updatedAtMs: time.atMs };
      this.#apply([kind.create({ ...next, ...times, version: 0, spec })]);
      return { Name, Do: "create", Others: [] };
    }
    const stored = current.spec;
    if (stored.Name !== Name) throw new InvalidArgumentError(`it exists as ${stored.Name ?? ""}`);
    if (stored.Templating?.Name !== spec.Templating?.Name)
      throw new InvalidArgumentError("its template driver cannot change: give it another name");
    if (digestOf(current) === digest) {
      const isSame = canonicalText(stored.Labels ?? {}) === canonicalText(spec.Labels);
      return { Name, Do: isSame ? "keep" : "label", Others: [] };
    }
    checkIsCurrent(kind, current);
    if (stored.Labels?.[STACK_LABEL] !== spec.Labels?.[STACK_LABEL]) {
      throw new InvalidArgumentError(
        `it exists with other data, and is not of this stack: give it another name, or run \`skep ${kind.kind} rotate ${Name} FILE\``,
      );
    }
    const others = usersOf(kind, view, Name, own).services;
    for (const service of others) checkService(view, service, this.#client);
    const { data } =
      earlierVersions(kind, view, Name).find((one) => digestOf(one) === digest) ?? next;
    this.#apply(planNewVersion(kind, view, current, { ...next, data }));
    return { Name, Do: "rotate", Others: others.map(({ frame }) => serviceName(frame)) };
  }

  #putService(sent: ServiceSpec, restartWith: readonly string[]): ServiceStep {
    const { view } = this.#state;
    const { frame, template } = acceptSpec(sent, { random: this.#random });
    const before = view.serviceByName(serviceName(frame));
    if (before !== undefined && before.frame.Labels?.[STACK_LABEL] !== frame.Labels?.[STACK_LABEL])
      throw new InvalidArgumentError("it exists, and is not of this stack");
    // The dry run replaces the tasks that the real change would find.
    if (before !== undefined) checkService(view, before, this.#client);
    const Forced =
      before !== undefined &&
      (restartWith.some((name) => this.#replaced.has(name)) || hasFailedForGood(view, before));
    const ForceUpdate = (template.ForceUpdate ?? 0) + (Forced ? 1 : 0);
    const spec = { frame, template: withCurrentFiles(view, { ...template, ForceUpdate }) };
    const { atMs } = this.#state.time;
    const id = before?.id ?? newId<ServiceId>(this.#random);
    const change =
      before === undefined
        ? createChange(view, id, spec, { atMs })
        : updateChange(view, before, spec, { expectedVersion: before.version, atMs });
    const old = before && namedSpec(view, before);
    const serving = view.tasksOfService(id).filter(isServing);
    const Plan = dryRunChange(this.#input, () => change, this.#state);
    const after = findService(view, id);
    checkServiceChange(view, after, before, this.#client, this.#unread);
    if (before === undefined) return { Do: "create", Changes: [], Differences: [], Forced, Plan };
    for (const warning of policyWarnings(view, [before])) this.#interim.add(warning);
    const isNewRevision = after.revision !== before.revision;
    // Canaries are additional tasks, and replace none.
    const holds = canaryRevision(after) !== undefined;
    if (isNewRevision && !holds && Plan.Totals.Created > 0) this.#replaced.add(Plan.Name);
    const Differences = findDifferences(old, namedSpec(view, after));
    const Changes = Differences.map(describeDifference);
    // The same spec continues an update that is paused.
    const continues = !isNewRevision && isUpdatePaused(before.update);
    if (continues) this.#continued.push(Plan.Name);
    const isKept = !isNewRevision && Changes.length === 0 && !continues;
    if (isKept) return { Do: "keep", Changes, Differences, Forced, Plan };
    const Interruption = interruptionOf(spec, serving, Plan);
    const effects = {
      Losses: lostParts(view, before, after),
      ...(Interruption && { Interruption }),
    };
    return { Do: "update", Changes, Differences, Forced, Plan, ...effects };
  }

  #apply(changes: readonly Change[]): void {
    this.#state.update(({ apply }) => changes.forEach(apply));
  }
}

function digestOf({ data }: StoredFile): string {
  return createHash("sha256").update(data, "base64").digest("hex");
}

class RefusedChangeError extends ClusterError {
  readonly code: ErrorCode;

  constructor(object: string, cause: ClusterError) {
    super(`${object}: ${inComposeWords(cause)}`, { cause });
    this.code = cause.code;
  }
}

function about<T>(kind: string, name: string | undefined, act: () => T): T {
  try {
    return act();
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    throw new RefusedChangeError(`${kind} ${name ?? ""}`, error);
  }
}
