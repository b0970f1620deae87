/** A service of a Compose file as the spec that the API takes. */
import type {
  ContainerSpec,
  HealthConfig,
  Ulimit,
} from "../../../shared/docker-api/container-spec.js";
import type { EveryField } from "../../../shared/docker-api/schema.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type {
  Placement,
  ResourceRequirements,
  RestartPolicy,
  TaskSpec,
} from "../../../shared/docker-api/task-spec.js";
import { BOUND_PORTS_LABEL } from "../../../shared/model/bound-ports.js";
import { SERVICE_NAME_MAX, serviceNameProblem } from "../../../shared/model/service-name.js";
import { IMAGE_LABEL } from "../../../shared/model/stack.js";
import { withStoredLabels } from "../../../shared/settings/core/find-setting.js";
import { parseDuration, parseNanoCpus } from "../../flags/amounts.js";
import { capabilities } from "../../flags/container-values.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeFile } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import { type Lifetime, serviceMode, updateConfig } from "./deploy-settings.js";
import { mountOf } from "./mounts.js";
import { attachments, fixedAddressLabel } from "./networks.js";
import { withComposeOptions } from "./options.js";
import { addressLabel, publishedPorts } from "./ports.js";
import { routeLabel } from "./routes.js";
import { settingLabels } from "./settings.js";
import { scopedName, stackLabels } from "./stack-names.js";

type Deploy = NonNullable<ComposeService["deploy"]>;

export interface ServiceContext {
  readonly stack: string;
  readonly model: ComposeFile;
  readonly lifetime: Lifetime;
  /** @throws BadValueError */
  readonly readText: (path: string) => string;
}

/**
 * The spec has no secrets and configs yet, because only the daemon knows their ids.
 *
 * @throws ComposeFileError if values do not fit each other
 */
export function serviceSpec(
  name: string,
  service: ComposeService,
  context: ServiceContext,
): ServiceSpec {
  const { deploy = {}, image = "" } = service;
  const { stack } = context;
  const problem = serviceNameProblem(scopedName(stack, name));
  if (problem !== undefined)
    throw new ComposeFileError(`${problem}${shorterNameAdvice(stack, name)}`);
  if ("x-schedule" in service && deploy.update_config !== undefined)
    throw new ComposeFileError(
      "x-schedule makes the service a job, which cannot have update_config",
      "deploy",
      "update_config",
    );
  const { Labels: labels } = withStoredLabels({ Labels: stackLabels(stack, deploy.labels) });
  const task = taskSpec(name, service, context);
  return omitUndefined({
    Name: scopedName(stack, name),
    Labels: {
      ...labels,
      ...settingLabels(service, "service"),
      ...routeLabel(stack, service, context.model),
      ...addressLabel(service.ports ?? [], labels[BOUND_PORTS_LABEL]),
      ...fixedAddressLabel(stack, [name, service], context.model),
      [IMAGE_LABEL]: image,
    },
    TaskTemplate: withComposeOptions(task, service, context.readText),
    Mode: serviceMode(service, context.lifetime),
    UpdateConfig: deploy.update_config && updateConfig(deploy.update_config),
    // The daemon refuses a rollback that would roll back.
    RollbackConfig: deploy.rollback_config && updateConfig(deploy.rollback_config),
    EndpointSpec: omitUndefined({
      Mode: deploy.endpoint_mode,
      Ports: service.ports && publishedPorts(service.ports),
    }),
  } satisfies EveryField<ServiceSpec, "Networks">);
}

/** A shorter name of the stack needs no edit of the file. */
function shorterNameAdvice(stack: string, name: string): string {
  const room = SERVICE_NAME_MAX - scopedName("", name).length;
  if (stack.length <= room) return "";
  const orStack =
    room > 0 ? `, or deploy the stack under a name of at most ${room} characters` : "";
  return `, with the stack's name. Shorten the service's name${orStack}`;
}

function taskSpec(name: string, service: ComposeService, context: ServiceContext): TaskSpec {
  const { logging, deploy = {} } = service;
  return omitUndefined({
    ContainerSpec: containerSpec(service, context),
    Resources: resources(service),
    RestartPolicy: restartPolicy(service, context.lifetime),
    Placement: placement(deploy),
    Networks: attachments(context.stack, [name, service], context.model),
    LogDriver:
      logging &&
      omitUndefined({
        Name: logging.driver,
        Options: logging.options && Object.fromEntries(logging.options),
      }),
  } satisfies EveryField<
    TaskSpec,
    "ForceUpdate" | "NetworkAttachmentSpec" | "PluginSpec" | "Runtime"
  >);
}

function containerSpec(
  service: ComposeService,
  { stack, model: { volumes } }: ServiceContext,
): ContainerSpec {
  const { add, drop } = capabilities(service.cap_add ?? [], service.cap_drop ?? []);
  const { command, entrypoint, environment = new Map<string, string | null>() } = service;
  const variables = [...environment].map(([name, value]) =>
    value === null ? name : `${name}=${value}`,
  );
  return omitUndefined({
    Image: service.image,
    Command: entrypointWords(entrypoint),
    Args: command ? [...command] : undefined,
    Hostname: service.hostname,
    Env: variables.length === 0 ? undefined : variables.toSorted(),
    Labels: { ...stackLabels(stack, service.labels), ...settingLabels(service, "container") },
    Dir: service.working_dir,
    User: service.user,
    Groups: service.group_add && [...service.group_add],
    StopGracePeriod: nanoseconds(service.stop_grace_period),
    StopSignal: service.stop_signal,
    TTY: service.tty,
    OpenStdin: service.stdin_open,
    ReadOnly: service.read_only,
    Init: service.init,
    Isolation: service.isolation as ContainerSpec["Isolation"] | undefined,
    Mounts: service.volumes?.map((volume) => mountOf(volume, { stack, volumes })),
    DNSConfig: undefinedIfEmpty({
      Nameservers: service.dns && [...service.dns],
      Search: service.dns_search && [...service.dns_search],
      Options: service.dns_opt && [...service.dns_opt],
    }),
    Hosts: service.extra_hosts?.map((line) => line.replace(/^([^:]+):(.*)$/, "$2 $1")),
    Healthcheck: service.healthcheck && healthConfig(service.healthcheck),
    Sysctls: service.sysctls && Object.fromEntries(service.sysctls),
    CapabilityAdd: add.length === 0 ? undefined : add,
    CapabilityDrop: drop.length === 0 ? undefined : drop,
    Ulimits: service.ulimits && [...service.ulimits].map(ulimit),
    OomScoreAdj: service.oom_score_adj,
  } satisfies EveryField<ContainerSpec, "Configs" | "Privileges" | "Secrets">);
}

/** The API reads an empty list as "not set", whereas one empty word removes the image's entrypoint. */
function entrypointWords(entrypoint: ComposeService["entrypoint"]): string[] | undefined {
  if (!entrypoint) return undefined;
  return entrypoint.length === 0 ? [""] : [...entrypoint];
}

function nanoseconds(duration: string | undefined): number | undefined {
  return duration === undefined ? undefined : parseDuration(duration);
}

function healthConfig(check: NonNullable<ComposeService["healthcheck"]>): HealthConfig {
  if (check.disable === true) return { Test: ["NONE"] };
  return omitUndefined({
    Test: check.test && [...check.test],
    Interval: nanoseconds(check.interval),
    Timeout: nanoseconds(check.timeout),
    Retries: check.retries,
    StartPeriod: nanoseconds(check.start_period),
    StartInterval: nanoseconds(check.start_interval),
  });
}

type UlimitValue = number | { readonly soft?: number; readonly hard?: number };

function ulimit([name, limit]: readonly [string, UlimitValue]): Ulimit {
  const { soft, hard } = typeof limit === "number" ? { soft: limit, hard: limit } : limit;
  return omitUndefined({ Name: name, Soft: soft, Hard: hard });
}

/** The old keys of single containers (`mem_limit`, `cpus`, …) count where `deploy` says nothing. */
function resources(service: ComposeService): ResourceRequirements | undefined {
  const { limits = {}, reservations = {} } = service.deploy?.resources ?? {};
  const cpus = (amount: string | undefined): number | undefined =>
    amount === undefined ? undefined : parseNanoCpus(amount);
  const bytes = (amount: string | undefined): number | undefined =>
    amount === undefined ? undefined : Number(amount);
  return undefinedIfEmpty({
    Limits: undefinedIfEmpty({
      NanoCPUs: cpus(limits.cpus ?? service.cpus),
      MemoryBytes: bytes(limits.memory ?? service.mem_limit),
      Pids: limits.pids ?? service.pids_limit,
    }),
    Reservations: undefinedIfEmpty({
      NanoCPUs: cpus(reservations.cpus),
      MemoryBytes: bytes(reservations.memory ?? service.mem_reservation),
      GenericResources: reservations.generic_resources?.map(({ discrete_resource_spec }) => ({
        DiscreteResourceSpec: omitUndefined({
          Kind: discrete_resource_spec?.kind,
          Value: discrete_resource_spec?.value,
        }),
      })),
    }),
  });
}

function placement({ placement: given = {} }: Deploy): Placement | undefined {
  return undefinedIfEmpty({
    Constraints: given.constraints && [...given.constraints],
    Preferences: given.preferences?.map(({ spread = "" }) => ({
      Spread: { SpreadDescriptor: spread },
    })),
    MaxReplicas: given.max_replicas_per_node,
  });
}

function restartPolicy(service: ComposeService, lifetime: Lifetime): RestartPolicy | undefined {
  const policy = service.deploy?.restart_policy;
  if (policy !== undefined) {
    return omitUndefined({
      Condition: policy.condition,
      Delay: nanoseconds(policy.delay),
      MaxAttempts: policy.max_attempts,
      Window: nanoseconds(policy.window),
    });
  }
  const { restart = "" } = service;
  const [, attempts] = /^on-failure(?::(\d+))?$/.exec(restart) ?? [];
  if (restart.startsWith("on-failure")) {
    return omitUndefined({
      Condition: "on-failure" as const,
      MaxAttempts: attempts === undefined ? undefined : Number(attempts),
    });
  }
  if (restart === "always" || restart === "unless-stopped") return { Condition: "any" };
  if (restart !== "no" && restart !== "") {
    throw new ComposeFileError(
      `expected no, always, unless-stopped or on-failure[:ATTEMPTS], not "${restart}"`,
      "restart",
    );
  }
  // Without `restart`, the tasks of a service are restarted as with Docker, but not the tasks of a
  // job.
  return restart === "no" || lifetime === "until-complete" ? { Condition: "none" } : undefined;
}
