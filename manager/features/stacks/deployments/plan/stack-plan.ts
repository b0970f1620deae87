/**
 * Builds the changes of a deployment for the dry run of its stack. It uses the same functions as the
 * routes that make these changes for real.
 */
import { createHash } from "node:crypto";

import { mapInSteps, type Steps } from "../../../../../shared/core/steps.js";
import { describeDifference } from "../../../../../shared/differences.js";
import type { DeploymentPlan } from "../../../../../shared/docker-api/deployment.js";
import type { NetworkCreateRequest } from "../../../../../shared/docker-api/network.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import type {
  FileStep,
  PlannedFile,
  ServiceStep,
  StackPlan,
  StackPlanRequest,
} from "../../../../../shared/docker-api/stack-plan.js";
import { assert } from "../../../../../shared/errors/assert.js";
import {
  ClusterError,
  type ErrorCode,
  InvalidArgumentError,
} from "../../../../../shared/errors/cluster-error.js";
import { canaryRevision } from "../../../../../shared/model/canary.js";
import {
  type NetworkId,
  newId,
  type SecretId,
  type ServiceId,
} from "../../../../../shared/model/ids.js";
import { passwordNames } from "../../../../../shared/model/primary.js";
import { isUpdatePaused, type Service, serviceName } from "../../../../../shared/model/service.js";
import { canonicalText } from "../../../../../shared/model/stable-hash.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { namedLabelWarnings } from "../../../../../shared/settings/core/check-labels.js";
import { inComposeWords } from "../../../../../shared/settings/core/compose-keys.js";
import { checkService } from "../../../../api/access/check-tasks.js";
import type { ApiClient } from "../../../../api/access/core/api-client.js";
import {
  CONFIG,
  type FileKind,
  SECRET,
  type StoredFile,
  withCurrentFiles,
} from "../../../../api/lookup/core/file-kind.js";
import { findService } from "../../../../api/lookup/core/find-object.js";
import { planNetwork } from "../../../../api/networks/core/network-changes.js";
import { checkFileSpec } from "../../../../api/secrets/core/file-changes.js";
import {
  earlierVersions,
  hasOtherVersion,
  planNewVersion,
  usersOf,
} from "../../../../api/secrets/core/rotation.js";
import { checkIsCurrent } from "../../../../api/secrets/rotate.js";
import { acceptSpec, createChange, updateChange } from "../../../../api/services/accept-service.js";
import { hostRanges } from "../../../../networks/host-ranges.js";
import type { Change } from "../../../../store/core/change.js";
import { NO_BACKUPS_WARNING } from "../../../volumes/backups/core/check-policies.js";
import { checkKeepsLogin } from "./core/check-login.js";
import {
  type DryRunInput,
  dryRunStack,
  type ObjectChange,
  type PlannedState,
  type ServiceChange,
  type ServiceEffect,
  type ServiceOutcome,
  type StackChanges,
} from "./stack-dry-run.js";

/** @throws ClusterError the error of the first change that is refused, with its object's name */
export function* planStackChanges(
  input: DryRunInput,
  request: StackPlanRequest,
  { imported, takesVolumes = false }: Partial<Pick<StackChanges, "imported" | "takesVolumes">> = {},
): Steps<StackPlan & Pick<DeploymentPlan, "VolumeMoves">> {
  const {
    Configs = [],
    Networks = [],
    Remove = [],
    RemoveLast = [],
    Secrets = [],
    Services = [],
  } = request;
  const view = input.copyState();
  for (const { LosesLogin, Spec = {} } of Services)
    if (LosesLogin === true) namingObject("service", Spec.Name, () => checkKeepsLogin(view, Spec));
  const files = fileChanges(input, request);
  const removeFirst = yield* mapInSteps(Remove, (id) => findService(view, id));
  const removedNames = new Set(removeFirst.map(({ frame }) => serviceName(frame)));
  const { newStandbys, services, volumeMoves, warnings } = yield* dryRunStack(input, {
    stack: Services[0]?.Spec?.Labels?.[STACK_LABEL] ?? "",
    removeFirst,
    moves: request.RouteMoves ?? [],
    objects: [...Networks.map((network) => networkChange(input, network)), ...files.changes],
    services: Services.map(({ RestartWith = [], Spec = {} }) =>
      serviceChange(input, Spec, RestartWith),
    ),
    removeLast: yield* mapInSteps(RemoveLast, (id) => findService(view, id)),
    takesVolumes,
    imported,
    unread: files.unread,
    // A service whose mode changes is removed, and created again.
    restartsFollowers: (effect) => removedNames.has(effect.plan.Name) || replacesTasks(effect),
    onRefusal(object, cause) {
      throw new RefusedChangeError(object, cause);
    },
  });
  return {
    Secrets: files.steps.secret,
    Configs: files.steps.config,
    Services: services.map(stepOf),
    ...(volumeMoves.length > 0 && { VolumeMoves: volumeMoves }),
    ...(services.map(effectOf).some(lacksRepository) && { LacksRepository: true }),
    ...(newStandbys && { NewStandbys: newStandbys }),
    Warnings: [
      ...warningsOf(services.map(effectOf)),
      ...warnings,
      ...namedLabelWarnings("network", Networks),
      ...namedLabelWarnings(
        "secret",
        Secrets.map(({ Spec = {} }) => Spec),
      ),
      ...namedLabelWarnings(
        "config",
        Configs.map(({ Spec = {} }) => Spec),
      ),
    ],
  };
}

function networkChange({ random }: DryRunInput, request: NetworkCreateRequest): ObjectChange {
  return {
    object: `network ${request.Name ?? ""}`,
    plan: ({ atMs, view }) => [
      planNetwork(view, newId<NetworkId>(random), atMs, request, hostRanges(view.nodes())),
    ],
  };
}

function serviceChange(
  { client, features, random }: DryRunInput,
  sent: ServiceSpec,
  restartsWith: readonly string[],
): ServiceChange {
  return {
    name: sent.Name ?? "",
    restartsWith,
    plan({ atMs, isForced, view }) {
      const { frame, template } = acceptSpec(sent, { features, random });
      const before = view.serviceByName(serviceName(frame));
      if (
        before !== undefined &&
        before.frame.Labels?.[STACK_LABEL] !== frame.Labels?.[STACK_LABEL]
      )
        throw new InvalidArgumentError("it exists, and is not of this stack");
      if (before !== undefined) checkService(view, before, client);
      const forceUpdate = (template.ForceUpdate ?? 0) + (isForced ? 1 : 0);
      const spec = {
        frame,
        template: withCurrentFiles(view, { ...template, ForceUpdate: forceUpdate }),
      };
      if (before === undefined)
        return [createChange(view, newId<ServiceId>(random), spec, { atMs })];
      return [updateChange(view, before, spec, { expectedVersion: before.version, atMs })];
    },
  };
}

/** Canaries are additional tasks, and replace none. */
function replacesTasks({ after, before, plan }: ServiceEffect): boolean {
  if (before === undefined || after.revision === before.revision) return false;
  return canaryRevision(after) === undefined && plan.Totals.Created > 0;
}

/** Whether the change continues a paused update, which writing the same spec again does. */
function continuesUpdate({ after, before }: ServiceEffect): boolean {
  return after.revision === before?.revision && isUpdatePaused(before.update);
}

function effectOf({ effect }: ServiceOutcome): ServiceEffect {
  assert(effect !== undefined, "a deployment has a change for each of its services");
  return effect;
}

function stepOf(outcome: ServiceOutcome): ServiceStep {
  const effect = effectOf(outcome);
  const { after, before, differences, interruption, losses, plan } = effect;
  const step = {
    Changes: differences.map(describeDifference),
    Differences: differences,
    Forced: outcome.isForced,
    Plan: plan,
  };
  if (before === undefined) return { Do: "create", ...step };
  const isSame = after.revision === before.revision && differences.length === 0;
  if (isSame && !continuesUpdate(effect)) return { Do: "keep", ...step };
  return {
    Do: "update",
    ...step,
    Losses: losses,
    ...(interruption && { Interruption: interruption }),
  };
}

function warningsOf(effects: readonly ServiceEffect[]): string[] {
  const interim = new Set(effects.flatMap(({ interimWarnings }) => interimWarnings));
  const lasting = effects
    .flatMap(({ plan }) => plan.Warnings)
    .filter((text) => !interim.has(text) && !text.endsWith(NO_BACKUPS_WARNING));
  const unsaved = effects.filter(lacksRepository).map(({ plan }) => plan.Name);
  if (unsaved.length > 0) lasting.unshift(`${unsaved.join(", ")}: ${NO_BACKUPS_WARNING}`);
  const continued = effects
    .filter(continuesUpdate)
    .map(
      ({ plan }) =>
        `${plan.Name}: its paused update continues, and replaces the remaining tasks with the version that has failed.`,
    );
  return [...new Set(lasting), ...continued];
}

function lacksRepository({ plan }: ServiceEffect): boolean {
  return plan.Warnings.some((text) => text.endsWith(NO_BACKUPS_WARNING));
}

/** `steps` and `unread` are filled as the dry run makes the changes. */
interface FileChanges {
  readonly changes: readonly ObjectChange[];
  readonly steps: Record<FileKind["kind"], FileStep[]>;
  readonly unread: ReadonlySet<string>;
}

function fileChanges(
  { client, random }: DryRunInput,
  { Configs = [], Secrets = [], Services = [] }: StackPlanRequest,
): FileChanges {
  const own = Services.map(({ Spec }) => Spec?.Name ?? "");
  const passwords = passwordNames(Services.map(({ Spec = {} }) => Spec));
  const steps: FileChanges["steps"] = { secret: [], config: [] };
  const unread = new Set<string>();
  const changeOf = (kind: FileKind, file: PlannedFile): ObjectChange => ({
    object: `${kind.kind} ${file.Spec?.Name ?? ""}`,
    plan(state) {
      const id = newId<SecretId>(random);
      const planned = planFile(state, kind, file, { client, id, own, passwords });
      unread.add(id);
      steps[kind.kind].push(planned.step);
      return planned.changes;
    },
  });
  const changes = [
    ...Secrets.map((file) => changeOf(SECRET, file)),
    ...Configs.map((file) => changeOf(CONFIG, file)),
  ];
  return { changes, steps, unread };
}

interface FileContext {
  readonly client: ApiClient;
  /** The id of the new version, if the file needs one. */
  readonly id: SecretId;
  /** The names of the stack's services. */
  readonly own: readonly string[];
  /** The names of the secrets of the stack's databases. */
  readonly passwords: readonly string[];
}

function planFile(
  { atMs, view }: PlannedState,
  kind: FileKind,
  file: PlannedFile,
  { client, id, own, passwords }: FileContext,
): { readonly step: FileStep; readonly changes: readonly Change[] } {
  const { Spec: sent = {}, Sha256: digest = "", Bytes: bytes = 0 } = file;
  const spec = checkFileSpec(kind, sent, { base64: "", bytes });
  const { Name = "" } = spec;
  kind.checkNotReserved(Name);
  // The digest stands in for the data, because the client uploads the data only after the dry run.
  const next = { id, data: Buffer.from(digest).toString("base64") };
  const current = kind.byName(view, Name);
  if (current === undefined) {
    const times = { createdAtMs: atMs, updatedAtMs: atMs };
    const changes = [kind.create({ ...next, ...times, version: 0, spec })];
    return { step: { Name, Do: "create", Others: [] }, changes };
  }
  const stored = current.spec;
  if (stored.Name !== Name) throw new InvalidArgumentError(`it exists as ${stored.Name ?? ""}`);
  if (stored.Templating?.Name !== spec.Templating?.Name)
    throw new InvalidArgumentError("its template driver cannot change: give it another name");
  const users = (): readonly Service[] => usersOf(kind, view, Name, own).services;
  const checkedNames = (services: readonly Service[]): string[] => {
    for (const service of services) checkService(view, service, client);
    return services.map(({ frame }) => serviceName(frame));
  };
  if (digestOf(current) === digest) {
    const isSame = canonicalText(stored.Labels ?? {}) === canonicalText(spec.Labels);
    // A deployment that failed at its database has left these clients with a password that will end.
    const isPassword = kind === SECRET && passwords.includes(Name);
    const outdated = isPassword
      ? users().filter((user) => hasOtherVersion(kind, view, user, Name))
      : [];
    const Others = checkedNames(outdated);
    return { step: { Name, Do: isSame ? "keep" : "label", Others }, changes: [] };
  }
  checkIsCurrent(kind, current);
  if (stored.Labels?.[STACK_LABEL] !== spec.Labels?.[STACK_LABEL]) {
    throw new InvalidArgumentError(
      `it exists with other data, and is not of this stack: give it another name, or run \`skep ${kind.kind} rotate ${Name} FILE\``,
    );
  }
  const { data } =
    earlierVersions(kind, view, Name).find((version) => digestOf(version) === digest) ?? next;
  const changes = planNewVersion(kind, view, current, { ...next, data });
  return { step: { Name, Do: "rotate", Others: checkedNames(users()) }, changes };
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

/** Runs `act`, and puts the kind and the name of the object before the message of a refusal. */
function namingObject<T>(kind: string, name: string | undefined, act: () => T): T {
  try {
    return act();
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    throw new RefusedChangeError(`${kind} ${name ?? ""}`, error);
  }
}
