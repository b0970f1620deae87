/**
 * Finds the settings of services that a stack file cannot express: reads the file again, and
 * compares the result with the services.
 */
import { differences } from "../../../shared/differences.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { backupSettingsOf } from "../../../shared/model/backup-policy.js";
import { comparableSpec } from "../../../shared/model/comparable-spec.js";
import { containerOptions } from "../../../shared/model/container-options.js";
import { hasPrimaryCheck } from "../../../shared/model/primary.js";
import { hasReadinessSettings } from "../../../shared/model/readiness.js";
import { ROUTE_LABEL, routesOf, routeUrl } from "../../../shared/model/route.js";
import { IMAGE_LABEL, STACK_LABEL } from "../../../shared/model/stack.js";
import { standbyPolicyOf, standbySources } from "../../../shared/model/standby/standby-policy.js";
import { SETTINGS } from "../../../shared/settings/core/settings.js";
import { secretVariables } from "../../../shared/template/core/secret-variables.js";
import { loadProject } from "../../stacks/project.js";
import { requestedImage } from "../../stacks/specs/image-name.js";
import { scopedName } from "../../stacks/specs/stack-names.js";
import { type StackService, stackSpec } from "../../stacks/specs/stack-spec.js";
import { serviceKey } from "./stack-file.js";

/** One line per setting; `- ` is missing in the file, `+ ` is added. */
export function lostSettings(
  stack: string,
  services: readonly ServiceSpec[],
  text: string,
): ReadonlyMap<string, readonly string[]> {
  const project = loadProject(
    {
      files: [`${stack}.yaml`],
      stackName: stack,
      env: {},
      dialect: "stack",
      interpolation: "replace-variables",
      readText: (path) => (path.endsWith(".env") ? "" : text),
    },
    [],
  );
  const sources = { variables: new Map<string, string>(), readFile: () => new Uint8Array(1) };
  const read = new Map(
    stackSpec(stack, project, sources).services.map((service) => [
      service.name,
      namedSpec(service),
    ]),
  );
  const found = services.map((spec): [string, string[]] => {
    const after = read.get(serviceKey(stack, spec.Name ?? ""));
    const changed = differences(ownSettings(stack, spec), ownSettings(stack, after));
    return [spec.Name ?? "", [...changed, ...unapplied(spec).map((what) => `- ${what}`)]];
  });
  return new Map(found.filter(([, lines]) => lines.length > 0));
}

/** Skep's own settings. Their labels are in the file, but Docker does not apply them. */
function unapplied(spec: ServiceSpec): string[] {
  const { Labels = {}, TaskTemplate } = spec;
  const others: string[] = [];
  for (const { default: initial, heading, id, label } of SETTINGS) {
    const { main, place, title, worksInDocker } = heading;
    const isSet = place === "service" && (Labels[label] ?? initial) !== initial;
    if (!isSet || worksInDocker || label === ROUTE_LABEL) continue;
    // A group with a main setting is named once, by its title.
    if (main === undefined) others.push(label);
    else if (id === main) others.push(title.toLowerCase());
  }
  return [
    ...Object.keys(containerOptions(TaskTemplate?.ContainerSpec)).map(
      (name) => `container option ${name}`,
    ),
    ...routesOf(spec).map((route) => `route ${routeUrl(route)}`),
    ...(hasReadinessSettings(TaskTemplate ?? {}) ? ["readiness check"] : []),
    ...(hasPrimaryCheck(TaskTemplate) ? ["primary check"] : []),
    ...secretVariables(TaskTemplate?.ContainerSpec).map((name) => `secret in the variable ${name}`),
    ...others,
    ...[...backupSettingsOf(Labels).keys()].map((volume) => `backups of ${volume}`),
    ...standbySources(Labels)
      .filter((volume) => standbyPolicyOf(Labels, volume))
      .map((volume) => `standby of ${volume}`),
  ];
}

/** The spec with the references that the daemon's ids would stand for. */
function namedSpec({ spec, secrets, configs, credentials }: StackService): ServiceSpec {
  const { TaskTemplate: task = {} } = spec;
  const credentialsConfig = credentials?.Config;
  return {
    ...spec,
    TaskTemplate: {
      ...task,
      ContainerSpec: {
        ...task.ContainerSpec,
        ...(credentials !== undefined && { Privileges: { CredentialSpec: credentials } }),
        Secrets: secrets.map(({ name, file }) => ({ File: file, SecretName: name })),
        Configs: [
          ...configs.map(({ name, file }) => ({ File: file, ConfigName: name })),
          ...(credentialsConfig === undefined
            ? []
            : [{ ConfigName: credentialsConfig, Runtime: {} }]),
        ],
      },
    },
  };
}

/**
 * Reduces a spec to the settings that can be compared. It drops what `docker stack` sets itself,
 * and what has a meaning only in one cluster.
 */
export function ownSettings(stack: string, spec: ServiceSpec = {}): unknown {
  const { TaskTemplate: task = {} } = spec;
  const name = serviceKey(stack, spec.Name ?? "");
  const { ContainerSpec: container = {} } = task;
  const networks = task.Networks ?? [];
  const isDefault = networks.every(({ Target: target }) => target === scopedName(stack, "default"));
  const own = completeServiceSpec({
    ...spec,
    Name: name,
    Labels: withoutStack(spec.Labels),
    TaskTemplate: {
      ...task,
      ForceUpdate: 0,
      Networks: isDefault
        ? []
        : networks.map((network) => ({
            ...network,
            Aliases: (network.Aliases ?? []).filter((alias) => alias !== name).toSorted(),
          })),
      ContainerSpec: {
        ...container,
        Image: requestedImage((container.Image ?? "").replace(/@.*$/, "")),
        Labels: withoutStack(container.Labels),
        Mounts: (container.Mounts ?? []).map(({ VolumeOptions: options, ...mount }) => ({
          ...mount,
          ...(options !== undefined && {
            VolumeOptions: { ...options, Labels: withoutStack(options.Labels) },
          }),
        })),
      },
    },
  });
  return comparableSpec(own);
}

function withoutStack(labels: Readonly<Record<string, string>> = {}): Record<string, string> {
  const { [STACK_LABEL]: _stack, [IMAGE_LABEL]: _image, ...rest } = labels;
  return rest;
}
