/** A stack as the objects that the API creates: networks, secrets, configs and services. */
import type { CredentialSpec } from "../../../shared/docker-api/container-spec.js";
import type { SecretSpec } from "../../../shared/docker-api/secret.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import { parseRoute, ROUTE_LABEL } from "../../../shared/model/route.js";
import { STANDBY } from "../../../shared/model/settings/table/standby.js";
import { localVolumes } from "../../../shared/model/volumes/local-volumes.js";
import type { Dependency, Dependent } from "../../../shared/rollout/core/dependency.js";
import { decodeText } from "../../../shared/text-file.js";
import type { FileReference } from "../../flags/attachments.js";
import { omitUndefined } from "../../omit-undefined.js";
import { type DeclaredDependent, inStartOrder } from "../core/dependencies.js";
import { ComposeFileError, Problems } from "../core/problems.js";
import { positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import type { ComposeFile } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import { backupLabels, serviceOfBackup } from "./backups.js";
import {
  type DataSources,
  fileObjectSpec,
  fileReferences,
  generatedSpecs,
  objectName,
} from "./file-objects.js";
import { isDefined, networksOf, type StackNetworks, stackNetworks } from "./networks.js";
import { labelledRoutes } from "./routes.js";
import { serviceSpec } from "./service-spec.js";
import { settingTexts } from "./settings.js";
import { stackStandbys, withStandbyLabels } from "./standbys.js";

export interface ServiceRequest extends Dependent {
  readonly spec: ServiceSpec;
  /** If true, the service counts as failed if it keeps exiting, even with exit code 0. */
  readonly isLongRunning?: boolean;
}

/** A service refers to its secrets and configs by name, because they may have no ids yet. */
export interface StackService extends ServiceRequest, DeclaredDependent {
  readonly secrets: readonly FileReference[];
  readonly configs: readonly FileReference[];
  readonly credentials?: CredentialSpec;
}

export interface StackSpec {
  readonly name: string;
  readonly networks: StackNetworks;
  readonly secrets: readonly SecretSpec[];
  /**
   * The generated secrets, without data. `secrets` has them only while a deployment creates them.
   */
  readonly generatedSecrets: readonly SecretSpec[];
  readonly configs: readonly SecretSpec[];
  /** Each service comes after the services that it depends on. */
  readonly services: readonly StackService[];
  readonly warnings: readonly string[];
}

/** @throws ComposeFileError with file and line of everything that does not fit */
export function stackSpec(stack: string, project: Project, sources: DataSources): StackSpec {
  const problems = new Problems();
  const { model } = project;
  const report: Report = (path, build) => {
    try {
      return build();
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      const exact = error instanceof ComposeFileError ? [...path, ...error.keys] : path;
      problems.error(positionOf(project.root, exact), `${exact.join(".")}: ${error.message}`);
      return undefined;
    }
  };
  const fileObjects = (section: "secrets" | "configs"): SecretSpec[] =>
    [...(model[section] ?? [])]
      .map((entry) => report([section, entry[0]], () => fileObjectSpec(stack, entry, sources)))
      .filter((spec) => spec !== undefined);
  const plain = stackServices(stack, project, sources, report);
  const specs = hasValidStandbys(model, report) ? plain.map((service) => service.spec) : undefined;
  const standbys = specs && stackStandbys(stack, project, specs, problems);
  const services = plain.map((service) =>
    standbys ? { ...service, spec: withStandbyLabels(service.spec, standbys) } : service,
  );
  const spec = {
    name: stack,
    networks: stackNetworks(stack, model),
    secrets: fileObjects("secrets"),
    generatedSecrets: generatedSpecs(stack, model.secrets),
    configs: fileObjects("configs"),
    services: inStartOrder(constrainedFirst(services), problems),
    warnings: standbys?.warnings ?? [],
  };
  checkNetworkNames(project, problems);
  problems.throwErrors();
  return spec;
}

/** Calls `build`. If that refuses a value, the error is recorded and the result is undefined. */
type Report = <T>(path: readonly string[], build: () => T) => T | undefined;

function stackServices(
  stack: string,
  { longRunning, root, model }: Project,
  sources: DataSources,
  report: Report,
): StackService[] {
  const readText = (file: string): string => decodeText(sources.readFile(file), file);
  const services = [...(model.services ?? [])];
  const ending = new Set(services.flatMap(([, service]) => awaitedToEnd(service)));
  const backups = new Map(
    [...(model.volumes?.keys() ?? [])].map((key) => [
      key,
      report(["volumes", key, "x-backup"], () => serviceOfBackup(model, key)),
    ]),
  );
  return services.map(([name, service]) => {
    const path = ["services", name];
    const isJob = ending.has(name) || "x-schedule" in service;
    const lifetime = isJob ? "until-complete" : "unlimited";
    // After an error the spec is empty, so that the dependencies can still be checked.
    const spec =
      report(path, () => serviceSpec(name, service, { stack, model, lifetime, readText })) ?? {};
    const referencesTo = (section: "secrets" | "configs"): FileReference[] =>
      report([...path, section], () => fileReferences(stack, service[section], model[section])) ??
      [];
    const secrets = referencesTo("secrets");
    const configs = referencesTo("configs");
    report([...path, "deploy", "labels", ROUTE_LABEL], () =>
      labelledRoutes(service).map(parseRoute),
    );
    const credentials = report([...path, "credential_spec"], () =>
      credentialSpec(stack, service, model.configs),
    );
    const at = positionOf(root, [...path, "depends_on"]);
    const dependencies = dependenciesOf(service);
    return omitUndefined({
      name,
      spec: { ...spec, Labels: { ...spec.Labels, ...backupLabels(stack, name, model, backups) } },
      secrets,
      configs,
      credentials,
      isLongRunning: longRunning?.includes(name),
      dependencies,
      at,
    });
  });
}

function hasValidStandbys(model: ComposeFile, report: Report): boolean {
  const ofVolumes = [...(model.volumes ?? [])].map(([key, volume]) =>
    report(["volumes", key, "x-standby"], () => settingTexts(STANDBY, volume["x-standby"] ?? {})),
  );
  const ofFile = report(["x-standby"], () => settingTexts(STANDBY, model["x-standby"] ?? {}));
  return [ofFile, ...ofVolumes].every((texts) => texts !== undefined);
}

function dependenciesOf({ depends_on: names }: ComposeService): Dependency[] {
  return [...(names ?? [])].map(
    ([name, { condition = "service_started", restart = false, required = true }]) => ({
      name,
      condition,
      restarts: restart,
      isRequired: required,
    }),
  );
}

function awaitedToEnd(service: ComposeService): string[] {
  return dependenciesOf(service)
    .filter(({ condition }) => condition === "service_completed_successfully")
    .map(({ name }) => name);
}

/** A config is given by its name; the daemon needs its id. */
function credentialSpec(
  stack: string,
  { credential_spec: given }: ComposeService,
  configs: ComposeFile["configs"],
): CredentialSpec | undefined {
  if (given === undefined) return undefined;
  const { config, file, registry } = given;
  const name = config === undefined ? undefined : objectName(stack, config, configs);
  return omitUndefined({ Config: name, File: file, Registry: registry });
}

function checkNetworkNames({ root, model }: Project, problems: Problems): void {
  for (const [name, service] of model.services ?? []) {
    for (const key of networksOf(service).filter((used) => !isDefined(used, model))) {
      const path = ["services", name, "networks", key];
      problems.error(positionOf(root, path), `${path.join(".")} is not defined under networks`);
    }
  }
}

/**
 * Puts services with volumes and constraints first. The first service that mounts a volume decides
 * the volume's node, and services that share the volume follow it there.
 */
function constrainedFirst(services: readonly StackService[]): StackService[] {
  const decidesNode = ({ spec: { TaskTemplate: task = {} } }: StackService): boolean =>
    localVolumes(task).length > 0 && task.Placement?.Constraints !== undefined;
  return [...services.filter(decidesNode), ...services.filter((service) => !decidesNode(service))];
}
