/** The applications of the simulation: services of every mode, with their volumes and policies. */
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { withStayingDirectories } from "../../../shared/model/volumes/host-directories.js";
import { scheduleLabels } from "../schedule-labels.js";

export interface Workload {
  /** Its first service has the policies of the volumes that it mounts. */
  readonly services: readonly ServiceSpec[];
  /** What has volumes of its own. Absent: all tasks share them. */
  readonly owner?: "slot" | "host";
  /** The key of its backups, if its data is replicated or shared. */
  readonly distributed?: string;
  /** Its services share a directory of their host. */
  readonly hasDirectory?: true;
  /** Its volumes have a standby, so its hosts need pools. */
  readonly hasStandby?: true;
}

/** The seeds from this one have the workloads with replicated and shared data. */
export const FIRST_DISTRIBUTED_SEED = 100_000;
/** The seeds from here to the distributed ones also have drains that take volumes along. */
export const FIRST_DRAIN_SEED = 50_000;

/** The seeds from here to those with drains also rotate the key of the nodes. */
export const FIRST_ROTATION_SEED = 40_000;
/** The seeds from here to those with rotations have the workloads with directories. */
export const FIRST_DIRECTORY_SEED = 30_000;

/** The seeds from here to those with directories have the workload with a standby. */
export const FIRST_STANDBY_SEED = 20_000;

/** The id and the name of the overlay network, which a service with a standby needs. */
export const NETWORK = "overlay";
export const STANDBY_MAX_AGE_MS = 30_000;
export const STOP_LIMIT_MS = 12_000;
export const RECOVER_AFTER_MS = 10_000;

type Policy = Readonly<Record<string, string>>;

const LIVE: Policy = { schedule: "@every 60s", keep: "1", check: "check" };
const RECOVERED: Policy = { ...LIVE, recover_after: `${RECOVER_AFTER_MS}ms` };
const STOPPED: Policy = { ...RECOVERED, keep: "2", stop: `${STOP_LIMIT_MS}ms` };
const DUMPED: Policy = { ...RECOVERED, dump: "dump", load: "load", verify: "@every 100s" };
const REPLICATED: Policy = {
  ...LIVE,
  replicated: "true",
  dump: "dump",
  load: "load",
  verify: "@every 100s",
};
const ARCHIVED: Policy = { ...REPLICATED, archive: "archive", archive_secret: "archive" };
const NONE: Policy = {};

const NFS = { VolumeOptions: { DriverConfig: { Options: { type: "nfs", device: ":/share" } } } };
const TWO: ServiceSpec = { Mode: { Replicated: { Replicas: 2 } } };
const TWO_OF_THREE: ServiceSpec = {
  Mode: { Replicated: { Replicas: 3 } },
  Labels: { "skep.min-available": "2" },
};
const JOB: ServiceSpec = { Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } } };
const SCHEDULED: ServiceSpec = { ...JOB, Labels: scheduleLabels("@every 10s") };
const APART: ServiceSpec = { ...TWO, TaskTemplate: { Placement: { MaxReplicas: 1 } } };

/** The name of each service and volume begins with that of its workload. */
export const WORKLOADS = {
  plain: { services: [service("plain", { plain: NONE })] },
  notes: { services: [service("notes", { notes: DUMPED })] },
  db: { services: [service("db", { "db-data": STOPPED, "db-log": STOPPED })] },
  site: { services: [service("site", { "site-uploads": RECOVERED, "site-cache": NONE })] },
  queue: {
    services: [
      service("queue", { queue: STOPPED }),
      service("queue-worker", { queue: NONE }),
      service("queue-sweep", { queue: NONE }, SCHEDULED),
    ],
  },
  files: {
    services: [service("files", { files: LIVE }), service("files-reader", { files: NONE }, TWO)],
  },
  standby: { owner: "slot", services: [service("standby", { standby: STOPPED }, APART)] },
  shard: { owner: "slot", services: [service("shard", { "shard-{{.Task.Slot}}": STOPPED }, TWO)] },
  agent: {
    owner: "host",
    services: [
      service("agent", { agent: LIVE }, { Mode: { Global: {} } }),
      service("agent-scan", { "agent-scan": LIVE }, { Mode: { GlobalJob: {} } }),
    ],
  },
  import: { services: [service("import", { import: LIVE }, JOB)] },
  report: { services: [service("report", { report: LIVE }, SCHEDULED)] },
  quorum: {
    owner: "slot",
    services: [service("quorum", { "quorum-{{.Task.Slot}}": STOPPED }, TWO_OF_THREE)],
  },
  members: {
    owner: "slot",
    distributed: "members@replicated",
    services: [service("members", { members: ARCHIVED }, TWO)],
  },
  slots: {
    owner: "slot",
    distributed: "slots@replicated",
    services: [service("slots", { "slots-{{.Task.Slot}}": REPLICATED }, TWO)],
  },
  share: {
    distributed: "share",
    services: [
      service("share", { share: LIVE }, TWO),
      service("share-agent", { share: NONE }, { Mode: { Global: {} } }),
      service("share-sweep", { share: NONE }, SCHEDULED),
    ],
  },
  wiki: {
    hasDirectory: true,
    services: [
      withDirectory(service("wiki", {}, TWO), "/srv/wiki"),
      withDirectory(service("wiki-reader", {}), "/srv/wiki/pages"),
      withDirectory(service("wiki-sweep", {}, SCHEDULED), "/srv/wiki/trash"),
    ],
  },
  forum: {
    hasDirectory: true,
    services: [withDirectory(service("forum", { forum: RECOVERED }), "/srv/forum")],
  },
  blog: {
    hasStandby: true,
    services: [
      withStandby(service("blog", { "blog-uploads": { ...LIVE, stop: `${STOP_LIMIT_MS}ms` } })),
      withStandby(service("blog-db", { "blog-rows": NONE })),
    ],
  },
} as const satisfies Record<string, Workload>;

export type WorkloadName = keyof typeof WORKLOADS;

/** @param name of a service or a copy, or the key of a volume */
export function workloadNameOf(name: string): WorkloadName {
  return name.split(/\W/)[0] as WorkloadName;
}

export function workloadOf(name: string): Workload {
  return WORKLOADS[workloadNameOf(name)];
}

/** Whether the policy of every volume of the workload has this setting. */
export function allHave({ services: [first] }: Workload, setting: string): boolean {
  const { Mounts = [] } = first?.TaskTemplate?.ContainerSpec ?? {};
  const mounts = Mounts.filter(({ Type }) => Type === "volume");
  return mounts.every(({ Source = "" }) => first?.Labels?.[`skep.backup.${Source}.${setting}`]);
}

function service(
  Name: string,
  volumes: Record<string, Policy>,
  more: ServiceSpec = {},
): ServiceSpec {
  const labels = Object.entries(volumes).flatMap(([name, policy]) =>
    Object.entries(policy).map(([key, value]) => [`skep.backup.${name}.${key}`, value] as const),
  );
  const ReadOnly = Name.endsWith("-reader");
  const Mounts = Object.keys(volumes).map(
    (Source, i) =>
      ({
        Type: "volume",
        Source,
        Target: `/${i}`,
        ReadOnly,
        ...(Source === "share" && NFS),
      }) as const,
  );
  const Image = (more.Mode?.ReplicatedJob ?? more.Mode?.GlobalJob) === undefined ? "server" : "job";
  return {
    Name,
    ...more,
    Labels: { ...more.Labels, ...Object.fromEntries(labels) },
    TaskTemplate: {
      ...more.TaskTemplate,
      ContainerSpec: { Image, Mounts },
      RestartPolicy: { Delay: 1e9 },
    },
    UpdateConfig: { Monitor: 1e9 },
  };
}

/** It gets an image of its own, because the scheduler keeps the volumes of services with one image apart. */
/** Turns the line `x-standby` of a service's volumes on or off. */
export function withStandbys(spec: ServiceSpec, isOn: boolean): ServiceSpec {
  const { Mounts = [] } = spec.TaskTemplate?.ContainerSpec ?? {};
  const others = Object.entries(spec.Labels ?? {}).filter(([key]) => !key.includes(".standby."));
  const own = Mounts.filter(() => isOn).flatMap(({ Source }) => [
    [`skep.standby.${Source}.enabled`, "true"] as const,
    [`skep.standby.${Source}.max_age`, `${STANDBY_MAX_AGE_MS}ms`] as const,
  ]);
  return { ...spec, Labels: Object.fromEntries([...others, ...own]) };
}

function withStandby(spec: ServiceSpec): ServiceSpec {
  const Labels = { ...spec.Labels, [STACK_LABEL]: workloadNameOf(spec.Name!) };
  const TaskTemplate = { ...spec.TaskTemplate, Networks: [{ Target: NETWORK }] };
  return withStandbys({ ...spec, Labels, TaskTemplate }, true);
}

function withDirectory(spec: ServiceSpec, Source: string): ServiceSpec {
  const { ContainerSpec = {} } = spec.TaskTemplate ?? {};
  const ReadOnly = spec.Name!.endsWith("-reader");
  const mount = { Type: "bind", Source, Target: "/directory", ReadOnly } as const;
  const Mounts = [...(ContainerSpec.Mounts ?? []), mount];
  const TaskTemplate = { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Mounts } };
  return withStayingDirectories({ ...spec, TaskTemplate });
}
