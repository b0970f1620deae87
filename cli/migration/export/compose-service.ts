/**
 * The spec of a service as a service of a stack file, in keys of format v3 that `docker stack`
 * knows. Values that are the default stay out of the file.
 */
import { goDuration, SECOND_NS } from "../../../shared/core/time.js";
import type {
  ContainerSpec,
  FileTarget,
  HealthConfig,
  Ulimit,
} from "../../../shared/docker-api/container-spec.js";
import type { EndpointPortConfig } from "../../../shared/docker-api/endpoint.js";
import type { EveryField } from "../../../shared/docker-api/schema.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { NetworkAttachmentConfig } from "../../../shared/docker-api/task-spec.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";
import { scopedName } from "../../stacks/specs/stack-names.js";
import { composeDeploy } from "./compose-deploy.js";
import { type ComposeSection, composeVolume } from "./compose-volumes.js";
import type { ObjectKeys, StackKeys } from "./object-keys.js";

const READABLE_BY_ALL = 0o444;
const STOP_GRACE_PERIOD_NS = 10 * SECOND_NS;

/** @param spec a complete spec, with names instead of ids */
export function composeService(name: string, spec: ServiceSpec, keys: StackKeys): ComposeSection {
  const { TaskTemplate: task = {}, EndpointSpec: endpoint = {} } = spec;
  const { ContainerSpec: container = {}, LogDriver: logging } = task;
  return omitUndefined({
    ...composeContainer(container, keys),
    logging:
      logging &&
      omitUndefined({
        driver: text(logging.Name),
        options: undefinedIfEmpty(logging.Options ?? {}),
      }),
    networks: composeNetworks(name, task.Networks ?? [], keys),
    ports: filled(endpoint.Ports?.map(composePort)),
    deploy: undefinedIfEmpty(composeDeploy(spec)),
  });
}

function composeContainer(container: ContainerSpec, keys: StackKeys): ComposeSection {
  const { DNSConfig: dns = {}, StopGracePeriod: gracePeriodNs = STOP_GRACE_PERIOD_NS } = container;
  const { [STACK_LABEL]: _, ...labels } = container.Labels ?? {};
  const credentials = container.Privileges?.CredentialSpec ?? {};
  const credentialSpec = undefinedIfEmpty({
    config: credentials.Config === undefined ? undefined : keys.configs.keyOf(credentials.Config),
    file: text(credentials.File),
    registry: text(credentials.Registry),
  });
  const secrets = container.Secrets?.map(({ SecretName: name = "", File: file = {} }) =>
    composeFile(name, file, keys.secrets),
  );
  // A config without a file is the one that holds the credential spec.
  const configs = container.Configs?.filter(({ File: file }) => file !== undefined).map(
    ({ ConfigName: name = "", File: file = {} }) => composeFile(name, file, keys.configs),
  );
  const ulimits = container.Ulimits ?? [];
  const keysByField = {
    Image: { image: container.Image },
    Command: { entrypoint: filled(container.Command) },
    Args: { command: filled(container.Args) },
    Hostname: { hostname: text(container.Hostname) },
    Env: { environment: undefinedIfEmpty(environment(container.Env ?? [])) },
    Dir: { working_dir: text(container.Dir) },
    User: { user: text(container.User) },
    Labels: { labels: undefinedIfEmpty(labels) },
    Init: { init: container.Init },
    TTY: { tty: container.TTY === true ? true : undefined },
    OpenStdin: { stdin_open: container.OpenStdin === true ? true : undefined },
    ReadOnly: { read_only: container.ReadOnly === true ? true : undefined },
    Isolation: { isolation: container.Isolation === "default" ? undefined : container.Isolation },
    StopSignal: { stop_signal: text(container.StopSignal) },
    StopGracePeriod: {
      stop_grace_period:
        gracePeriodNs === STOP_GRACE_PERIOD_NS ? undefined : goDuration(gracePeriodNs),
    },
    Healthcheck: {
      healthcheck: container.Healthcheck && composeHealthcheck(container.Healthcheck),
    },
    DNSConfig: { dns: filled(dns.Nameservers), dns_search: filled(dns.Search) },
    Hosts: { extra_hosts: filled(container.Hosts?.flatMap(hostEntries)) },
    Sysctls: { sysctls: undefinedIfEmpty(container.Sysctls ?? {}) },
    CapabilityAdd: { cap_add: filled(container.CapabilityAdd) },
    CapabilityDrop: { cap_drop: filled(container.CapabilityDrop) },
    Ulimits: { ulimits: undefinedIfEmpty(Object.fromEntries(ulimits.map(composeUlimit))) },
    OomScoreAdj: { oom_score_adj: container.OomScoreAdj === 0 ? undefined : container.OomScoreAdj },
    Privileges: { credential_spec: credentialSpec },
    Mounts: {
      volumes: filled(container.Mounts?.map((mount) => composeVolume(mount, keys.volumes))),
    },
    Secrets: { secrets: filled(secrets) },
    Configs: { configs: filled(configs) },
    Groups: {}, // `docker stack` has no key for them
  } satisfies EveryField<ContainerSpec>;
  return omitUndefined(Object.assign({}, ...Object.values(keysByField)) as ComposeSection);
}

function text(value: string | undefined): string | undefined {
  return value === "" ? undefined : value;
}

function filled<T>(list: readonly T[] | undefined): readonly T[] | undefined {
  return list?.length === 0 ? undefined : list;
}

/** A variable without `=` is null. */
function environment(lines: readonly string[]): Record<string, string | null> {
  return Object.fromEntries(
    lines.map((line) => {
      const at = line.indexOf("=");
      return at < 0 ? [line, null] : [line.slice(0, at), line.slice(at + 1)];
    }),
  );
}

/** `10.0.0.1 db store` has an entry for each name. */
function hostEntries(line: string): string[] {
  const [address = "", ...names] = line.split(/\s+/);
  return names.map((name) => `${name}:${address}`);
}

function composeHealthcheck(check: HealthConfig): ComposeSection {
  const duration = (ns = 0): string | undefined => (ns === 0 ? undefined : goDuration(ns));
  if (check.Test?.[0] === "NONE") return { disable: true };
  return omitUndefined({
    test: filled(check.Test),
    interval: duration(check.Interval),
    timeout: duration(check.Timeout),
    retries: check.Retries === 0 ? undefined : check.Retries,
    start_period: duration(check.StartPeriod),
    start_interval: duration(check.StartInterval),
  });
}

function composeUlimit({
  Name: name = "",
  Soft: soft = 0,
  Hard: hard = 0,
}: Ulimit): [string, unknown] {
  // Docker takes a single 0 for an absent value.
  return [name, soft === hard && soft !== 0 ? soft : { soft, hard }];
}

function composeFile(name: string, file: FileTarget, keys: ObjectKeys): unknown {
  const source = keys.keyOf(name);
  const { Name: target, UID: uid = "0", GID: gid = "0", Mode: mode = READABLE_BY_ALL } = file;
  const settings = undefinedIfEmpty({
    target: target === source ? undefined : target,
    uid: uid === "0" ? undefined : uid,
    gid: gid === "0" ? undefined : gid,
    mode: mode === READABLE_BY_ALL ? undefined : mode,
  });
  return settings === undefined ? source : { source, ...settings };
}

/** Docker adds the name of the service to the aliases, and attaches the default network itself. */
function composeNetworks(
  serviceName: string,
  attachments: readonly NetworkAttachmentConfig[],
  { stack, networks }: StackKeys,
): unknown {
  const entries = attachments.map(({ Target: name = "", Aliases: given = [], DriverOpts }) => {
    const aliases = given.filter((alias) => alias !== serviceName);
    const settings = undefinedIfEmpty({
      aliases: filled(aliases),
      driver_opts: undefinedIfEmpty(DriverOpts ?? {}),
    });
    return { name, key: networks.keyOf(name), settings };
  });
  const isDefault = entries.every(
    ({ name, settings }) => name === scopedName(stack, "default") && settings === undefined,
  );
  if (isDefault) return undefined;
  if (entries.every(({ settings }) => settings === undefined)) return entries.map(({ key }) => key);
  return Object.fromEntries(entries.map(({ key, settings = null }) => [key, settings]));
}

function composePort(port: EndpointPortConfig): ComposeSection {
  const { Protocol: protocol, PublishMode: mode, PublishedPort: published = 0 } = port;
  return omitUndefined({
    target: port.TargetPort,
    published: published === 0 ? undefined : published,
    protocol: protocol === "tcp" ? undefined : protocol,
    mode: mode === "ingress" ? undefined : mode,
  });
}
