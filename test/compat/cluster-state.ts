/** The stored objects of a cluster as its API shows them, and which of them a later release has lost. */
import type { BackupList } from "../../shared/docker-api/backups.js";
import type { RouteList } from "../../shared/docker-api/routes.js";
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
  /** Of an image. */
  readonly Holders?: readonly string[];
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
  const history: StoredObject[] = [];
  for (const { ID = "", Spec } of state["services"] ?? []) {
    for (const one of await list(`/skep/v1/services/${ID}/history`))
      history.push({ ID: `${Spec?.Name}@${one.Revision}`, ...one });
  }
  const networks = (await list("/networks")).filter(({ Scope }) => Scope === "swarm");
  const swarm = [await skepd.request<StoredObject>("/swarm")];
  return { ...state, history, networks, swarm, ...(await routesAndBackups(skepd)) };
}

async function routesAndBackups(skepd: Manager): Promise<ClusterState> {
  const { Volumes, ...repository } = await skepd.request<BackupList>("/skep/v1/backups");
  const { LocalRoot, Routes } = await skepd.request<RouteList>("/skep/v1/routes");
  const routes = Routes.map(({ Certificate, ServiceID, Target, URL }) => ({
    Name: URL,
    ServiceID,
    Target,
    // A local certificate is renewed within three months, by the same root.
    Certificate: Certificate.Source === "local" ? { LocalRoot } : Certificate,
  }));
  return {
    routes,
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
      if (found === undefined) return MOVED_SECRET.test(place) ? [] : [`${place} is gone`];
      return lostValues(lastingPart(kind, one, host), found, place);
    });
  });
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
      const isStarted = host.startedNodeIds.includes(idOf(object));
      return isStarted ? without(node, "Description", "Status") : node;
    }
    case "networks":
      return without(object, "Status", "Containers");
    case "tasks":
      if (FINAL_STATES.includes(object.Status?.State ?? "")) return rest;
      return without(rest, "Status", "DesiredState", "NodeID");
    case "images":
      // A host may have another name by now, but it must still have its copy.
      return { ...rest, Holders: { length: object.Holders?.length } };
    case "registries":
    case "audit":
      return object;
    case "backups": // one may be due by now
      return without(object, "History", "NextAt", "Overdue", "Problems");
    case "history":
      return without(object, "Tasks");
    default:
      return rest;
  }
}

/** The processes of a sample are gone, and only some services replace them. */
function regainsItsTasks({ ServiceStatus: status, Spec: spec }: StoredObject): boolean {
  const isJob = spec?.Mode?.ReplicatedJob !== undefined || spec?.Mode?.GlobalJob !== undefined;
  const restarts = spec?.TaskTemplate?.RestartPolicy?.Condition === "any";
  return isJob || (restarts && status?.RunningTasks === status?.DesiredTasks);
}

function without(object: object, ...names: readonly string[]): object {
  return Object.fromEntries(Object.entries(object).filter(([name]) => !names.includes(name)));
}

function lostValues(before: unknown, now: unknown, place: string): string[] {
  if (before === now) return [];
  const hasOtherLength =
    Array.isArray(before) && before.length !== (now as unknown[] | null)?.length;
  if (!isObject(before) || !isObject(now) || hasOtherLength)
    return [`${place} was ${JSON.stringify(before)}, is ${JSON.stringify(now)}`];
  return Object.keys(before).flatMap((key) => lostValues(before[key], now[key], `${place}.${key}`));
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
