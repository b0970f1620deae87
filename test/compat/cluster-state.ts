/** The stored objects of a cluster as its API shows them, and which of them a later release has lost. */
import type { BackupList } from "../../shared/docker-api/backups.js";
import type { RebootStatus } from "../../shared/docker-api/maintenance.js";
import type { Release } from "../../shared/docker-api/release.js";
import type { RouteList } from "../../shared/docker-api/routes.js";
import type { VolumeStatus } from "../../shared/docker-api/volume.js";
import { DNS_CHALLENGE_LABEL } from "../../shared/model/dns-challenge.js";
import { ONE_OFF_LABEL } from "../../shared/model/one-off.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { lostValues, without } from "./lost-values.js";
import type { Manager } from "./skep-line.js";

/** The fields of all kinds of objects that the comparison reads. */
export interface StoredObject {
  readonly ID?: string;
  readonly Id?: string;
  readonly Name?: string;
  readonly Scope?: string;
  readonly Revision?: number;
  readonly Spec?: {
    readonly Name?: string;
    readonly Labels?: Readonly<Record<string, string>>;
    readonly Mode?: { readonly ReplicatedJob?: object; readonly GlobalJob?: object };
    readonly TaskTemplate?: { readonly RestartPolicy?: { readonly Condition?: string } };
  };
  readonly Status?: { readonly State?: string };
  readonly UpdateStatus?: { readonly State?: string };
  readonly ServiceStatus?: Readonly<Record<`${"Running" | "Desired" | "Completed"}Tasks`, number>>;
  /** Of a task. */
  readonly ServiceID?: string;
  /** These three are of an image. */
  readonly Holders?: readonly string[];
  readonly Names?: readonly string[];
  readonly Services?: readonly unknown[];
  /** Of a route. */
  readonly Certificate?: object;
  /** These two are of a volume. */
  readonly Standby?: object;
  readonly Recovery?: { readonly AfterSeconds?: number };
  /** Of a login to a registry. */
  readonly Server?: string;
  /** These four are of an entry of the audit log. */
  readonly Time?: string;
  readonly User?: string;
  readonly Action?: string;
  readonly Object?: object;
}

/** By kind of object. */
export type ClusterState = Readonly<Record<string, readonly StoredObject[]>>;

/** How the cluster that has opened a sample differs from the one that wrote it. */
export interface Circumstances {
  /** These nodes report a new description and status. */
  readonly startedNodeIds: readonly string[];
  readonly runsTasks: boolean;
  /** After a restore another node is the only manager. */
  readonly isRestored: boolean;
}

const LISTS = {
  services: "/services?status=true",
  nodes: "/nodes",
  tasks: "/tasks",
  secrets: "/secrets",
  configs: "/configs",
  registries: "/skep/v1/registries",
  images: "/skep/v1/images",
  clientCertificates: "/skep/v1/client-certs",
  audit: "/skep/v1/audit",
  webhooks: "/skep/v1/webhooks",
};

/** These secrets of release 0.3.0 become records, which the routes and the webhooks show. */
const MOVED_SECRET = /^secrets skep\.(router|webhook)\./;

/** A task in one of these states never changes again. */
const FINAL_STATES = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];

export async function clusterState(skepd: Manager): Promise<ClusterState> {
  const list = (path: string): Promise<StoredObject[]> => skepd.request(path);
  const state: Record<string, StoredObject[]> = {};
  for (const [kind, path] of Object.entries(LISTS)) state[kind] = await list(path);
  const { services, tasks } = withoutDnsOrders(state);
  const history: StoredObject[] = [];
  for (const { ID = "", Spec } of services) {
    for (const one of await list(`/skep/v1/services/${ID}/history`))
      history.push({ ID: `${Spec?.Name}@${one.Revision}`, ...one });
  }
  const networks = (await list("/networks")).filter(({ Scope }) => Scope === "swarm");
  const swarm = [await skepd.request<StoredObject>("/swarm")];
  const { IsHeld, Progress } = await skepd.request<RebootStatus>("/skep/v1/reboot");
  const reboot = [{ Name: "of the cluster", IsHeld, Progress }];
  return {
    ...state,
    services,
    tasks,
    history,
    networks,
    swarm,
    reboot,
    releases: await releases(skepd, services),
    ...(await routesAndBackups(skepd)),
    ...(await volumes(skepd)),
  };
}

/** The service of such an order is removed after ten minutes. `lostRecords` checks how the order ends. */
function withoutDnsOrders({ services = [], tasks = [] }: ClusterState): {
  readonly services: readonly StoredObject[];
  readonly tasks: readonly StoredObject[];
} {
  const orders = services.filter(({ Spec }) => Spec?.Labels?.[DNS_CHALLENGE_LABEL] !== undefined);
  return {
    services: services.filter((service) => !orders.includes(service)),
    tasks: tasks.filter(({ ServiceID }) => !orders.some(({ ID }) => ID === ServiceID)),
  };
}

/** `Watch` follows from the clock and from the record of the watch, which `lostRecords` checks. */
async function releases(
  skepd: Manager,
  services: readonly StoredObject[],
): Promise<StoredObject[]> {
  const stacks = new Set(services.map(({ Spec }) => Spec?.Labels?.[STACK_LABEL]));
  const found: StoredObject[] = [];
  for (const stack of stacks) {
    if (stack === undefined) continue;
    for (const release of await skepd.request<Release[]>(`/skep/v1/stacks/${stack}/releases`))
      found.push({ ID: `${stack}/${release.Number}`, ...without(release, "Watch") });
  }
  return found;
}

async function volumes(skepd: Manager): Promise<ClusterState> {
  const statuses = await skepd.request<VolumeStatus[]>("/skep/v1/volume-status");
  return {
    volumes: statuses.map((volume) => ({
      ID: volume.Key,
      ...without(volume, "Copies", "History", "Running"),
    })),
    volumeCopies: statuses.flatMap(({ Copies, Key }) =>
      Copies.filter(({ Role }) => Role !== "scratch").map((copy) => ({
        ID: `${Key}/${copy.CopyID}`,
        ...copy,
      })),
    ),
    volumeOperations: statuses.flatMap(({ History, Key, Running }) => {
      const operations = Running === undefined ? History : [Running, ...History];
      return operations.map((operation) => ({ ...operation, ID: `${Key}/${operation.ID}` }));
    }),
  };
}

async function routesAndBackups(skepd: Manager): Promise<ClusterState> {
  const { Volumes, ...repository } = await skepd.request<BackupList>("/skep/v1/backups");
  const { AddressJobs = [], LocalRoot, Routes } = await skepd.request<RouteList>("/skep/v1/routes");
  const routes = Routes.map(({ Certificate, Delivery, ServiceID, Target, URL }) => ({
    Name: Delivery === "standby" ? `${URL} on standby` : URL,
    ServiceID,
    Target,
    // A local certificate is renewed within three months, by the same root.
    Certificate: Certificate.Source === "local" ? { LocalRoot } : Certificate,
  }));
  return {
    routes,
    addressJobs: AddressJobs.map(({ Applied, AppliedAt, ServiceID }) => ({
      ID: ServiceID,
      Applied,
      AppliedAt,
    })),
    backups: Volumes,
    backupRuns: Volumes.flatMap(({ History }) => History),
    repository: [{ Name: "of the backups", ...repository }],
  };
}

/** One line for each part of `before` that is gone or changed. Additions are allowed. */
export function lostState(before: ClusterState, now: ClusterState, host: Circumstances): string[] {
  return Object.entries(before).flatMap(([kind, objects]) => {
    const present = new Map(now[kind]?.map((one) => [idOf(one), one]));
    return objects.flatMap((one) => {
      const place = `${kind} ${one.Spec?.Name ?? one.Name ?? idOf(one)}`;
      const found = present.get(idOf(one));
      const mayBeGone = MOVED_SECRET.test(place) || (kind === "images" && isUnused(one));
      if (found === undefined) return mayBeGone ? [] : [`${place} is gone`];
      return lostValues(lastingPart(kind, one, host), found, place);
    });
  });
}

/** The managers remove such an image after a while. */
function isUnused(image: StoredObject): boolean {
  return image.Names?.length === 0 && image.Services?.length === 0;
}

function idOf({ ID, Id, Name, Server, Time, User, Action, Object: object }: StoredObject): string {
  return ID ?? Id ?? Server ?? Name ?? JSON.stringify([Time, User, Action, object]);
}

/** The part of an object that must be the same on any host and at any later time. */
function lastingPart(kind: string, object: StoredObject, host: Circumstances): object {
  const rest = without(object, "Version", "UpdatedAt");
  switch (kind) {
    case "services":
      return host.runsTasks && regainsItsTasks(object) ? rest : without(rest, "ServiceStatus");
    case "nodes": {
      const node = without(rest, "ManagerStatus");
      if (host.isRestored)
        return { ...without(node, "Status"), Spec: without(object.Spec ?? {}, "Role") };
      if (host.startedNodeIds.includes(idOf(object))) return without(node, "Description", "Status");
      // A node whose data is not in the sample goes down.
      return object.Status?.State === "ready" ? without(node, "Status") : node;
    }
    case "networks":
      return without(object, "Status", "Containers");
    case "tasks":
      if (FINAL_STATES.includes(object.Status?.State ?? "")) return rest;
      return without(rest, "Status", "DesiredState", "NodeID");
    case "images":
      // A host may have another name by now, but it must still have its copy.
      return { ...rest, Holders: { length: object.Holders?.length } };
    case "routes": // an open order may have failed by now
      return { ...rest, Certificate: without(object.Certificate ?? {}, "Order") };
    case "registries":
    case "audit":
      return object;
    case "backups": // one may be due by now
      return without(object, "History", "NextAt", "Overdue", "Problems", "Running");
    case "volumes":
      return withoutRounds(rest);
    case "volumeCopies": // these fields follow the tasks, and the reports of nodes
      return without(withoutRounds(object), "Bound", "RestoredAt", "Slot", "Stopping", "Tasks");
    case "volumeOperations": // one that was running may have ended
      return without(object, "NodeID", "Progress", "Step", "Volumes");
    case "history":
      return without(object, "Tasks");
    default:
      return rest;
  }
}

/** A host without an engine reports no moment, so its standby is not current and could not take over. */
function withoutRounds(volume: StoredObject): object {
  const { Recovery, Standby } = volume;
  return {
    ...(Recovery?.AfterSeconds === 0 ? without(volume, "Recovery") : volume),
    Standby: Standby && without(Standby, "AgeSeconds", "Hostname", "State"),
  };
}

/** The processes of a sample are gone, and only some services replace them. */
function regainsItsTasks({ ServiceStatus: status, Spec: spec }: StoredObject): boolean {
  if (spec?.Labels?.[ONE_OFF_LABEL] !== undefined) return false;
  const isJob = spec?.Mode?.ReplicatedJob !== undefined || spec?.Mode?.GlobalJob !== undefined;
  const restarts = spec?.TaskTemplate?.RestartPolicy?.Condition === "any";
  return isJob || (restarts && status?.RunningTasks === status?.DesiredTasks);
}
