/**
 * The Compose file that `x-postgres` stands for. Its names and its specs are those that the copies of 0.5.0 have,
 * so a converted project keeps its data.
 */
import { readFileSync } from "node:fs";

import { FORMER_LABEL, PASSWORD_TARGET, RECIPE_LABELS } from "../../../shared/model/recipe.js";
import type { Variables } from "../core/interpolate.js";
import { POSTGRES_CHANGES } from "./changes.js";
import { MAJOR_RELEASE } from "./images.js";
import type { OwnService } from "./own-service.js";
import { recipePath } from "./recipe-folder.js";

export const RECIPE_KIND = `postgres-${MAJOR_RELEASE}`;
export const RECIPE_REVISION = POSTGRES_CHANGES.length;

export interface Database {
  readonly stack: string;
  /** The key of the service. */
  readonly key: string;
  /** The database in which `setup` runs. */
  readonly name: string;
  /** Undefined if the service was not written for the official image. */
  readonly own: OwnService | undefined;
  readonly movesIn: boolean;
  /** The arguments of the recipe's Dockerfile. */
  readonly buildArguments: Readonly<Record<string, string>>;
  readonly settingsDigest: string;
  readonly variables: Variables;
}

export function etcdKey(key: string): string {
  return `${key}-etcd`;
}

export function checkKey(key: string): string {
  return `${key}-check`;
}

export function formerKey(key: string): string {
  return `${key}-former`;
}

export function recipeFile(database: Database): object {
  const { key, own } = database;
  const generated = { "x-generate": true };
  const { password = { definition: generated } } = own ?? {};
  return {
    services: {
      [key]: databaseService(database),
      [etcdKey(key)]: etcdService(database),
      ...(database.movesIn && {
        [checkKey(key)]: checkService(database),
        [formerKey(key)]: formerService(database),
      }),
    },
    // etcd asks for no password, so nothing else may be on this network.
    networks: { [`${key}-private`]: { internal: true, name: privateNetwork(database) } },
    volumes: {
      [`${key}-member`]: {
        "x-backup": {
          replicated: true,
          schedule: "30 2 * * *",
          verify: "0 5 * * 0",
          ...backupCommands(database),
          archive: "db-archive",
          archive_secret: "db_archive",
        },
      },
      [`${key}-etcd-member`]: {},
    },
    secrets: {
      ...("definition" in password && { [`${key}_password`]: password.definition }),
      ...(own?.user !== "postgres" && { [`${key}_admin_password`]: generated }),
      [`${key}_archive`]: generated,
    },
  };
}

/** The user of the official image is a superuser, and applications create further databases and roles with it. */
function backupCommands({ name, own }: Database): object {
  if (own !== undefined)
    return {
      dump: "db-await-replay; db-dump-all",
      load: "db-load --all",
      check: "pg_amcheck --install-missing --all",
    };
  return {
    dump: `db-await-replay; pg_dump --format=custom --compress=0 ${name}`,
    load: "db-load",
    check: `pg_amcheck --install-missing ${name}`,
  };
}

/** Skep checks a task on its first network, in the order of their names. */
function privateNetwork({ key, stack }: Database): string {
  return `0-${stack}_${key}-private`;
}

/** No member has a health check, because that would stop it while it changes its role. */
function member(database: Database, labels: object = {}): object {
  return {
    build: buildOf(database),
    init: true,
    "x-min-available": 2,
    deploy: {
      // The programs count on exactly three members, and on their host names.
      replicas: 3,
      labels: { "skep.volumes.replicated": "true", ...labels },
      placement: { max_replicas_per_node: 1 },
      update_config: { order: "stop-first" },
    },
  };
}

function buildOf({ buildArguments: args }: Database): object {
  return { context: recipePath("postgres"), args, "x-reuse": true };
}

function passwordSecret({ key, own }: Database): string {
  return own?.password && "source" in own.password ? own.password.source : `${key}_password`;
}

function databaseService(database: Database): object {
  const { key, movesIn, own, variables } = database;
  const password = passwordSecret(database);
  // A role has one password, and the members log in to each other as postgres.
  const adminPassword = own?.user === "postgres" ? password : `${key}_admin_password`;
  return {
    ...member(database, {
      [RECIPE_LABELS.kind]: RECIPE_KIND,
      [RECIPE_LABELS.revision]: String(RECIPE_REVISION),
      [RECIPE_LABELS.database]: database.name,
      [RECIPE_LABELS.settings]: database.settingsDigest,
    }),
    hostname: "db-{{.Task.Slot}}",
    environment: {
      DB_NETWORK: privateNetwork(database),
      DB_FORMER_PASSWORD_MINUTES: variables.get("DB_FORMER_PASSWORD_MINUTES") || "30",
      ...(key !== "db" && { DB_SERVICE: key }),
      ...(movesIn && { DB_FORMER: formerKey(key) }),
    },
    networks: own === undefined ? [`${key}-private`, "default"] : [`${key}-private`],
    secrets: [
      { source: password, target: PASSWORD_TARGET },
      { source: adminPassword, target: "db_admin_password" },
      { source: `${key}_archive`, target: "db_archive" },
    ],
    volumes: [`${key}-member:/data`],
    shm_size: "256M",
    stop_grace_period: "2m",
    // A deployment updates a database that gets new secrets before all services that it does not depend on.
    ...(movesIn && { depends_on: [etcdKey(key), formerKey(key)] }),
    "x-ready": { cmd: ["db-ready"], interval: "2s", retries: 2 },
    "x-primary": { path: "/primary", port: 8008, alias: key },
  };
}

function etcdService(database: Database): object {
  const { key, movesIn, variables } = database;
  return {
    ...member(database),
    command: ["etcd-start"],
    hostname: "db-etcd-{{.Task.Slot}}",
    environment: {
      DB_FAST_FAILOVER: variables.get("DB_FAST_FAILOVER") || "true",
      // The members of a removed service may still be stopping, and must not join a new cluster.
      ETCD_INITIAL_CLUSTER_TOKEN: "{{.Service.ID}}",
    },
    networks: [`${key}-private`],
    volumes: [`${key}-etcd-member:/data`],
    // The members wait for etcd, so a check that fails leaves no volume of either behind.
    ...(movesIn && {
      depends_on: { [checkKey(key)]: { condition: "service_completed_successfully" } },
    }),
    "x-ready": { path: "/health", port: 2379, interval: "2s", retries: 2, deadline: "1h" },
  };
}

/** The job loads the schema of the running server into a scratch database, before that server stops. */
function checkService(database: Database): object {
  const { key, stack } = database;
  return {
    build: buildOf(database),
    command: ["db-import", "--check"],
    environment: { DB_FORMER: key, DB_FORMER_SERVICE: `${stack}_${key}` },
    init: true,
    restart: "no",
    secrets: [{ source: passwordSecret(database), target: PASSWORD_TARGET }],
    deploy: { labels: { [FORMER_LABEL]: `${stack}_${key}` } },
  };
}

/** It is no job, because a job would outlast a rollback, and would hold up the next deployment while it waits. */
function formerService({ key, stack }: Database): object {
  return {
    entrypoint: ["sh", "-c", readFileSync(recipePath("postgres/former.sh"), "utf8"), "former.sh"],
    environment: { SKEP_MEMBERS: key },
    healthcheck: { disable: true },
    networks: [`${key}-private`],
    restart: "on-failure",
    deploy: { labels: { [FORMER_LABEL]: `${stack}_${key}` } },
  };
}
