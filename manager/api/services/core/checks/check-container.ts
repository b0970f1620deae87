/**
 * Validates a container spec: image, environment, mounts, health check. Error messages are
 * SwarmKit's (controlapi/service.go) where it has one.
 */
import ipaddr from "ipaddr.js";

import { NS_PER_MS } from "../../../../../shared/core/time.js";
import type {
  ConfigFileReference,
  ContainerSpec,
  HealthConfig,
  SecretReference,
} from "../../../../../shared/docker-api/container-spec.js";
import type { Mount } from "../../../../../shared/docker-api/mount.js";
import { InvalidArgumentError } from "../../../../../shared/errors/cluster-error.js";
import { inField, InvalidFieldError } from "../../../../../shared/errors/invalid-field.js";
import {
  containerOptions,
  targetAndOptions,
} from "../../../../../shared/model/container-options.js";
import { parseImageReference } from "../../../../../shared/model/image-reference.js";
import { checkResolverNames } from "../../../../../shared/model/resolver-names.js";
import { sharedLabelProblem } from "../../../../../shared/model/volumes/shared-volumes.js";
import { labelsProblem } from "../../../../../shared/settings/core/check-labels.js";
import { CONTAINER } from "../../../../../shared/settings/core/compose-keys.js";

/** The engine's own minimum for the durations of a health check. */
const HEALTH_TIME_MIN_NS = NS_PER_MS;

/** @throws InvalidArgumentError */
export function checkContainer(container: ContainerSpec): void {
  inField(`${CONTAINER}.Image`, () => checkImage(container.Image ?? ""));
  inField(`${CONTAINER}.Env`, () => checkEnvironment(container.Env ?? []));
  const problem =
    labelsProblem("container", container.Labels) ??
    container.Mounts?.map(
      (mount) => sharedLabelProblem(mount) ?? labelsProblem("volume", mount.VolumeOptions?.Labels),
    ).find(Boolean);
  if (problem !== undefined) throw new InvalidArgumentError(problem);
  const { selinux = [], tmpfs = [] } = containerOptions(container);
  inField(`${CONTAINER}.Mounts`, () => checkRelabelled(container.Mounts ?? [], selinux));
  inField(`${CONTAINER}.Mounts`, () =>
    checkMounts([
      ...(container.Mounts ?? []),
      ...tmpfs.map((entry) => ({ Target: targetAndOptions(entry)[0] })),
    ]),
  );
  checkHealth(container.Healthcheck ?? {});
  inField(`${CONTAINER}.DNSConfig.Nameservers`, () =>
    checkNameservers(container.DNSConfig?.Nameservers ?? []),
  );
  inField(`${CONTAINER}.DNSConfig.Search`, () =>
    checkResolverNames("DNS search domain", container.DNSConfig?.Search ?? []),
  );
  inField(`${CONTAINER}.DNSConfig.Options`, () =>
    checkResolverNames("DNS option", container.DNSConfig?.Options ?? []),
  );
  inField(`${CONTAINER}.Hostname`, () =>
    checkResolverNames(
      "host name",
      [container.Hostname ?? ""].filter((name) => !name.includes("{{")),
    ),
  );
  inField(`${CONTAINER}.Hosts`, () =>
    checkResolverNames(
      "entry for /etc/hosts",
      (container.Hosts ?? []).flatMap((line) => line.split(/[ \t]/)),
    ),
  );
  if ((container.StopGracePeriod ?? 0) < 0) {
    throw new InvalidFieldError(
      `${CONTAINER}.StopGracePeriod`,
      "ContainerSpec: stop-grace-period cannot be negative",
      "it cannot be negative",
    );
  }
  inField(`${CONTAINER}.Secrets`, () =>
    checkReferences("secret", (container.Secrets ?? []).map(secretReference)),
  );
  inField(`${CONTAINER}.Configs`, () =>
    checkReferences("config", (container.Configs ?? []).map(configReference)),
  );
  checkCredentialSpec(container);
}

function checkImage(image: string): void {
  if (image === "") {
    throw new InvalidArgumentError("ContainerSpec: image reference must be provided");
  }
  const parsed = parseImageReference(image);
  if (!parsed.ok) {
    throw new InvalidArgumentError(
      `ContainerSpec: ${JSON.stringify(image)} is not a valid repository/tag: ${parsed.reason}`,
    );
  }
}

/** A variable may lack a value and may occur twice (the last one counts), but it needs a name. */
function checkEnvironment(env: readonly string[]): void {
  for (const variable of env) {
    if (variable === "" || variable.startsWith("=")) {
      throw new InvalidArgumentError("ContainerSpec: invalid environment variable: it has no name");
    }
    if (variable.includes("\0")) {
      const name = variable.slice(0, variable.search(/[=\0]/));
      throw new InvalidArgumentError(
        `ContainerSpec: invalid environment variable: ${name}: it contains a zero byte`,
      );
    }
  }
}

function checkMounts(mounts: readonly Mount[]): void {
  const targets = new Set<string>();
  for (const mount of mounts) {
    const target = mount.Target ?? "";
    if (target === "")
      throw new InvalidArgumentError("ContainerSpec: mount target must be provided");
    if (mount.Type === "cluster") {
      throw new InvalidArgumentError(
        "cluster volumes (CSI) are not supported: use a mount of the type volume, or a share",
      );
    }
    if (mount.Type === "bind" && (mount.Source ?? "") === "") {
      throw new InvalidArgumentError(`ContainerSpec: bind mount ${target} needs a source`);
    }
    if (mount.Type === "tmpfs" && (mount.Source ?? "") !== "") {
      throw new InvalidArgumentError(`ContainerSpec: tmpfs mount ${target} cannot have a source`);
    }
    if (targets.has(target)) {
      throw new InvalidArgumentError(`ContainerSpec: duplicate mount point: ${target}`);
    }
    targets.add(target);
  }
}

/** The engine takes such a mount in a notation that has colons between its parts, and fewer options. */
function checkRelabelled(mounts: readonly Mount[], selinux: readonly string[]): void {
  const targets = new Set(selinux.map((entry) => targetAndOptions(entry)[0]));
  for (const { BindOptions: bind = {}, Source = "", Target = "" } of mounts) {
    const hasRecursion = [
      bind.NonRecursive,
      bind.ReadOnlyNonRecursive,
      bind.ReadOnlyForceRecursive,
    ].includes(true);
    if (targets.has(Target) && (hasRecursion || Source.includes(":")))
      throw new InvalidArgumentError(
        `ContainerSpec: mount ${Target} has an SELinux option, so it cannot have an option for recursion, or a colon in its source`,
      );
  }
}

/** Clients parse them as addresses: with another one they could not even list the service's tasks. */
function checkNameservers(nameservers: readonly string[]): void {
  const invalid = nameservers.find(
    (address) => !ipaddr.IPv4.isValidFourPartDecimal(address) && !ipaddr.IPv6.isValid(address),
  );
  if (invalid === undefined) return;
  throw new InvalidArgumentError(
    `ContainerSpec: invalid nameserver ${JSON.stringify(invalid)}: must be an IP address`,
  );
}

function checkHealth(health: HealthConfig): void {
  for (const name of ["Interval", "Timeout", "StartPeriod", "StartInterval"] as const) {
    const nanoseconds = health[name] ?? 0;
    if (nanoseconds !== 0 && nanoseconds < HEALTH_TIME_MIN_NS) {
      throw new InvalidFieldError(
        `${CONTAINER}.Healthcheck.${name}`,
        `ContainerSpec: ${name} in HealthConfig cannot be less than 1ms`,
        "it cannot be less than 1ms",
      );
    }
  }
  if ((health.Retries ?? 0) < 0) {
    throw new InvalidFieldError(
      `${CONTAINER}.Healthcheck.Retries`,
      "ContainerSpec: Retries in HealthConfig cannot be negative",
      "it cannot be negative",
    );
  }
}

/** Common fields of secret and config references. */
interface Reference {
  readonly id: string;
  readonly name: string;
  /** The path of the file. It is undefined if the reference is not mounted as a file. */
  readonly file: string | undefined;
  readonly hasTarget: boolean;
}

function secretReference(secret: SecretReference): Reference {
  return {
    id: secret.SecretID ?? "",
    name: secret.SecretName ?? "",
    file: secret.File?.Name,
    hasTarget: secret.File !== undefined,
  };
}

function configReference(config: ConfigFileReference): Reference {
  return {
    id: config.ConfigID ?? "",
    name: config.ConfigName ?? "",
    file: config.File === undefined ? undefined : (config.File.Name ?? ""),
    hasTarget: config.File !== undefined || config.Runtime !== undefined,
  };
}

function checkCredentialSpec({
  Privileges: privileges,
  Configs: configs = [],
}: ContainerSpec): void {
  const { Config: id = "" } = privileges?.CredentialSpec ?? {};
  if (id === "") return;
  if (configs.some((config) => config.Runtime !== undefined && config.ConfigID === id)) return;
  throw new InvalidArgumentError(
    `CredentialSpec references config '${id}', but that config isn't in config references with RuntimeTarget`,
  );
}

function checkReferences(kind: "secret" | "config", references: readonly Reference[]): void {
  const ownerOf = new Map<string, string>();
  for (const { id, name, file, hasTarget } of references) {
    if (id === "" || name === "") throw new InvalidArgumentError(`malformed ${kind} reference`);
    if (!hasTarget) {
      throw new InvalidArgumentError(`malformed ${kind} reference, no target provided`);
    }
    if (file === undefined) continue;
    if (file === "") {
      throw new InvalidArgumentError(
        `malformed file ${kind} reference, invalid target file name provided`,
      );
    }
    const owner = ownerOf.get(file);
    if (owner !== undefined) {
      throw new InvalidArgumentError(
        `${kind} references '${owner}' and '${name}' have a conflicting target: '${file}'`,
      );
    }
    ownerOf.set(file, name);
  }
}
