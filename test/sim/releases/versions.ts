/** The versions of the simulated stack: a database, its migration, a routed server and a worker. */
import { createHash } from "node:crypto";

import type { ContainerSpec } from "../../../shared/docker-api/container-spec.js";
import type {
  FileUpload,
  WantedRelease,
  WantedService,
} from "../../../shared/docker-api/deployment.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { ORDER_KINDS, withDefaultOrder } from "../../../shared/model/default-order.js";
import { withDefaultParallelism } from "../../../shared/model/default-parallelism.js";
import { ROUTE_LABEL } from "../../../shared/model/route.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Condition } from "../../../shared/rollout/core/dependency.js";
import { type ContainerBehaviour, DEFAULT_BEHAVIOUR } from "../container-behaviour.js";
import { pick } from "../pick.js";

export const STACK = "shop";
export const ADDRESS = "shop.test";
export const DATABASE = "shop_db";
export const MIGRATION = "shop_migrate";
export const SETUP = "shop_setup";
export const DIRECTORY = "/srv/shop";
export const DIRECTORY_VOLUME = "shop_srv-shop";
const SECRET = "shop_key";
const LABELS = { [STACK_LABEL]: STACK };

/** Each is the name of an image, and begins with the role of the service that gets it. */
const DEFECTS = [
  "db-missing",
  "migrate-fails",
  "web-missing",
  "web-crashes",
  "web-crashes-when-ready",
  "web-answers-500",
  "web-breaks-a-page",
  "web-breaks-most-pages",
  "worker-crashes",
  "worker-crashes-later",
] as const;

type Defect = (typeof DEFECTS)[number];
type Role = "db" | "migrate" | "setup" | "web" | "worker";

export interface Version {
  /** The tag of all images except the database's. */
  readonly tag: number;
  readonly databaseTag: number;
  readonly webName: string;
  readonly isWorkerGlobal: boolean;
  /** The migration has `restart: "no"`. */
  readonly migratesOnce?: boolean;
  /** The migration takes a minute. */
  readonly migratesSlowly?: boolean;
  /** By default, the migration has `tag`. */
  readonly migrationTag?: number;
  /** With this tag, the stack has a service without `restart` that ends with 0. */
  readonly setupTag?: number;
  /** The worker writes to a directory of its host, or the deployment converts that directory. */
  readonly directory?: "mounted" | "converted";
  readonly defect?: Defect | undefined;
}

export const FIRST_VERSION: Version = {
  tag: 1,
  databaseTag: 1,
  webName: "web",
  isWorkerGlobal: false,
};

const NEVER_READY = [{ fromMs: 0, untilMs: Infinity }];
const IMAGES: Readonly<Record<string, (random: Random) => Partial<ContainerBehaviour>>> = {
  db: (random) => ({ healthy: { afterMs: random.below(3_000) }, stopMs: random.below(3_000) }),
  "db-missing": () => ({ image: "missing" }),
  migrate: (random) => ({ endsAfterMs: 2_000 + random.below(10_000) }),
  "migrate-slowly": () => ({ endsAfterMs: 60_000 }),
  "migrate-fails": (random) => ({ endsAfterMs: random.below(3_000), exitCode: 1 }),
  setup: (random) => ({ endsAfterMs: random.below(4_000) }),
  web: (random) => ({ unready: [{ fromMs: 0, untilMs: random.below(2_000) }] }),
  "web-missing": () => ({ image: "missing" }),
  "web-crashes": (random) => ({
    unready: NEVER_READY,
    endsAfterMs: random.below(2_000),
    exitCode: 1,
  }),
  "web-crashes-when-ready": (random) => ({ endsAfterMs: 1_500 + random.below(2_500), exitCode: 1 }),
  worker: (random) => ({ stopMs: random.below(4_000) }),
  "worker-crashes": (random) => ({ endsAfterMs: random.below(2_000), exitCode: 1 }),
  "worker-crashes-later": () => ({ endsAfterMs: 8_000, exitCode: 1 }),
};

export function behaviourOf(image: string, random: Random): ContainerBehaviour {
  return {
    ...DEFAULT_BEHAVIOUR,
    prepareMs: random.below(1_000),
    startMs: random.below(200),
    stopMs: random.below(300),
    ...IMAGES[withoutTag(image)]?.(random),
  };
}

export function withoutTag(image: string): string {
  return image.replace(/:.*/, "");
}

/** Half of the versions have a defect. */
export function nextVersion(former: Version, random: Random): Version {
  const tag = former.tag + 1;
  return {
    tag,
    databaseTag: random.below(4) === 0 ? tag : former.databaseTag,
    webName: pick(random, [former.webName, "web", "site"]),
    isWorkerGlobal: random.below(4) === 0,
    defect: random.below(2) === 0 ? pick(random, DEFECTS) : undefined,
    migratesOnce: random.below(2) === 0,
    setupTag: tag - (tag % 2),
  };
}

export function uploadOf({ tag }: Version): FileUpload {
  return { Kind: "secret", Name: SECRET, Data: btoa(`key ${tag}`) };
}

/** What `skep deploy --prune` posts. */
export function wantedRelease(version: Version): WantedRelease {
  const database = specOf(version, "db", {
    Mounts: [{ Type: "volume", Source: "shop_data", Target: "/data" }],
    Healthcheck: { Test: ["CMD", "ready"] },
  });
  const { TaskTemplate: migrationTask } = specOf(version, "migrate");
  const migration: ServiceSpec = {
    Name: MIGRATION,
    TaskTemplate: {
      ...migrationTask,
      ...(version.migratesOnce === true && { RestartPolicy: { Condition: "none" } }),
    },
    Labels: LABELS,
    Mode: { ReplicatedJob: {} },
  };
  const web = specOf(version, "web");
  const ordered = withDefaultOrder({
    ...web,
    Name: `${STACK}_${version.webName}`,
    Labels: { ...web.Labels, [ROUTE_LABEL]: `${ADDRESS}:80,tls=off` },
    Mode: { Replicated: { Replicas: 2 } },
  });
  const routed = withDefaultParallelism(ordered, ORDER_KINDS);
  const file = { Name: "key", UID: "0", GID: "0", Mode: 0o444 };
  const worker = {
    ...specOf(version, "worker", {
      Secrets: [{ SecretID: SECRET, SecretName: SECRET, File: file }],
      ...directoryMount(version),
    }),
    ...(version.isWorkerGlobal && { Mode: { Global: {} } }),
  };
  const data = atob(uploadOf(version).Data);
  const digest = createHash("sha256").update(data).digest("hex");
  return {
    Services: [
      { Spec: database, DependsOn: [] },
      dependent(migration, DATABASE, "service_healthy"),
      dependent(routed, MIGRATION, "service_completed_successfully"),
      { ...dependent(worker, MIGRATION, "service_completed_successfully"), MayRunOnce: true },
      ...setupOf(version),
    ],
    Secrets: [{ Spec: { Name: SECRET, Labels: LABELS }, Sha256: digest, Bytes: data.length }],
    Prune: true,
    ...(version.directory === "converted" && {
      Imports: [{ Path: DIRECTORY, Directory: DIRECTORY, Volume: DIRECTORY_VOLUME }],
    }),
  };
}

function directoryMount({ directory }: Version): ContainerSpec {
  if (directory === undefined) return {};
  const source =
    directory === "mounted"
      ? ({ Type: "bind", Source: DIRECTORY } as const)
      : ({ Type: "volume", Source: DIRECTORY_VOLUME } as const);
  return { Mounts: [{ ...source, Target: "/files" }] };
}

function setupOf(version: Version): WantedService[] {
  if (version.setupTag === undefined) return [];
  const spec = specOf({ ...version, tag: version.setupTag }, "setup");
  return [{ ...dependent(spec, DATABASE, "service_started"), MayRunOnce: true }];
}

function specOf(version: Version, role: Role, container: ContainerSpec = {}): ServiceSpec {
  const usual = role === "migrate" && version.migratesSlowly === true ? "migrate-slowly" : role;
  const image = version.defect?.startsWith(role) === true ? version.defect : usual;
  const ownTag = role === "migrate" ? version.migrationTag : undefined;
  const tag = role === "db" ? version.databaseTag : (ownTag ?? version.tag);
  return {
    Name: `${STACK}_${role}`,
    Labels: { ...LABELS, "skep.watch": "1m" },
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: { ContainerSpec: { Image: `${image}:${tag}`, ...container } },
  };
}

function dependent(spec: ServiceSpec, needed: string, condition: Condition): WantedService {
  return {
    Spec: spec,
    DependsOn: [{ Name: needed, Condition: condition, Restarts: false, IsRequired: true }],
  };
}
