/**
 * Reads the content of a release from the state. No client supplies it, so a release has only specs that
 * the cluster has accepted from a client with the role for them.
 */
import type { SecretReference } from "../../../../../shared/docker-api/container-spec.js";
import type {
  Release,
  ReleasedFile,
  ReleasedService,
} from "../../../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import { backupPolicyOf, backupSettingsOf } from "../../../../../shared/model/backup-policy.js";
import { canaryRevision } from "../../../../../shared/model/canary.js";
import { COMMIT_LABEL } from "../../../../../shared/model/commit-label.js";
import { comparableSpec } from "../../../../../shared/model/comparable-spec.js";
import type { ConfigId, NetworkId, SecretId } from "../../../../../shared/model/ids.js";
import { networkName } from "../../../../../shared/model/network.js";
import { routesOf } from "../../../../../shared/model/route.js";
import { isScheduled } from "../../../../../shared/model/schedule.js";
import {
  type Config,
  type Secret,
  SHIPPED_LABEL,
  VERSION_OF_LABEL,
} from "../../../../../shared/model/secret.js";
import { isGlobal, isJob, type Service, serviceName } from "../../../../../shared/model/service.js";
import { formatHash, stableHash } from "../../../../../shared/model/stable-hash.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { isReady } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import { servicesOf } from "../../../../store/core/stack-services.js";
import type { StoreView } from "../../../../store/core/view.js";
import { hasCompleted, runsOnce } from "./migrations.js";

export interface StackContent {
  readonly Services: ReleasedService[];
  readonly Files: ReleasedFile[];
  /** The specs refer to networks by name and not by id, because a network may be created again. */
  readonly specs: readonly ServiceSpec[];
  /** A hash of the content. Scaling and restarting do not change it, nor does the rotation of an external secret. */
  readonly digest: string;
}

export function stackContent(view: StoreView, stack: string): StackContent {
  const services = servicesOf(view, stack).map((service) => ({
    service,
    spec: specOf(view, service),
  }));
  const specs = services.map(({ spec }) => spec);
  const Files = ownFiles(
    view,
    stack,
    specs.filter((spec) => !isJob(spec) || isScheduled(spec)),
  );
  const own = new Set(Files.map(({ ID }) => ID));
  const Services = services.map(({ service, spec }) => ({
    Name: serviceName(spec),
    Revision: service.revision,
    Image: spec.TaskTemplate?.ContainerSpec?.Image ?? "",
    Digest: specDigest(spec, own),
    ...(runsOnce(view, service) && { RunsOnce: true }),
    ...(canaryRevision(service) !== undefined && { HasCanaries: true }),
    ...(Boolean(view.registryCredential(service.id)?.auth) && { HasRegistryAuth: true }),
  }));
  const digest = formatHash(stableHash([Services.map(({ Digest }) => Digest), Files]));
  return { Services, Files, specs, digest };
}

/** Whether no update is unfinished, and each service that should have a ready task has one. */
export function isStackRunning(view: StoreView, stack: string): boolean {
  return servicesOf(view, stack).every((service) => {
    const { frame, id, update } = service;
    if (isScheduled(frame) || isJob(frame)) return true;
    if (runsOnce(view, service) && hasCompleted(view, service)) return true;
    if (update && !["completed", "rollback_completed"].includes(update.state)) return false;
    const tasks = view.tasksOfService(id).filter(({ desired }) => shouldRun(desired));
    const wanted = isGlobal(service) ? tasks.length : frame.Mode?.Replicated?.Replicas;
    return wanted === 0 || tasks.some(isReady);
  });
}

/** The same for templates that differ at most in their commit, and in how often they were restarted. */
export function templateDigest(template: TaskSpec): string {
  const { [COMMIT_LABEL]: _commit, ...Labels } = template.ContainerSpec?.Labels ?? {};
  const ContainerSpec = { ...template.ContainerSpec, Labels };
  return formatHash(stableHash(comparableSpec({ ...template, ContainerSpec, ForceUpdate: 0 })));
}

function specDigest(
  { TaskTemplate: task = {}, ...frame }: ServiceSpec,
  own: ReadonlySet<string>,
): string {
  const version = (id = ""): string => (own.has(id) ? id : "");
  const { Configs = [], Secrets = [] } = task.ContainerSpec ?? {};
  const ContainerSpec = {
    ...task.ContainerSpec,
    Configs: Configs.map((config) => ({ ...config, ConfigID: version(config.ConfigID) })),
    Secrets: Secrets.map((secret) => ({ ...secret, SecretID: version(secret.SecretID) })),
  };
  const Mode = frame.Mode?.Replicated ? { Replicated: {} } : frame.Mode;
  return formatHash(
    stableHash([comparableSpec({ ...frame, Mode }), templateDigest({ ...task, ContainerSpec })]),
  );
}

function specOf(view: StoreView, { frame, id, revision }: Service): ServiceSpec {
  const template = view.revision(id, revision)?.template ?? {};
  const Networks = template.Networks?.map((attachment) => {
    const network = view.network(attachment.Target as NetworkId);
    return network === undefined
      ? attachment
      : { ...attachment, Target: networkName(network.spec) };
  });
  return { ...frame, TaskTemplate: { ...template, ...(Networks && { Networks }) } };
}

/**
 * The secrets and configs of the stack that these services mount, or that their routes name. The
 * settings of an archive are left out, so that a rollback does not turn the archive off.
 */
function ownFiles(view: StoreView, stack: string, specs: readonly ServiceSpec[]): ReleasedFile[] {
  const files = new Map<string, ReleasedFile>();
  const add = (Kind: ReleasedFile["Kind"], file: Secret | Config | undefined): void => {
    if (file?.spec.Labels?.[STACK_LABEL] !== stack) return;
    const { [SHIPPED_LABEL]: Path, [VERSION_OF_LABEL]: versionOf } = file.spec.Labels;
    const Name = versionOf ?? file.spec.Name ?? "";
    files.set(file.id, {
      Kind,
      Name,
      ID: file.id,
      IsCurrent: versionOf === undefined,
      ...(Path && { Path }),
    });
  };
  for (const spec of specs) {
    const { Configs = [], Secrets = [] } = spec.TaskTemplate?.ContainerSpec ?? {};
    for (const { SecretID } of Secrets) add("secret", view.secret(SecretID as SecretId));
    for (const { ConfigID } of Configs) add("config", view.config(ConfigID as ConfigId));
    for (const { auth = "", caddy = "", tls } of routesOf(spec)) {
      add("secret", view.secretByName(auth));
      add("config", view.configByName(caddy));
      if (tls.kind === "own") add("secret", view.secretByName(tls.secret));
    }
  }
  for (const { SecretID = "" } of specs.flatMap(archiveSecrets)) files.delete(SecretID);
  return [...files.values()].sort((a, b) => (`${a.Name} ${a.ID}` < `${b.Name} ${b.ID}` ? -1 : 1));
}

/**
 * The secrets and configs that a rollback to the release restores. The release may have a secret that
 * has since become the settings of an archive, which stay.
 */
export function filesToRestore(view: StoreView, { Files, Stack }: Release): ReleasedFile[] {
  const specs = servicesOf(view, Stack).map((service) => specOf(view, service));
  const kept = specs.flatMap(archiveSecrets).map(({ SecretName }) => SecretName);
  return Files.filter(({ Kind, Name }) => Kind !== "secret" || !kept.includes(Name));
}

/** The secrets that the backup policies of a service name as their `archive_secret`. */
function archiveSecrets({ Labels, TaskTemplate }: ServiceSpec): SecretReference[] {
  const targets = [...backupSettingsOf(Labels).keys()]
    .map((volume) => backupPolicyOf(Labels, volume)?.archive?.secret)
    .filter((target) => target !== undefined);
  const { Secrets = [] } = TaskTemplate?.ContainerSpec ?? {};
  return Secrets.filter(({ File }) => targets.includes(File?.Name ?? ""));
}
