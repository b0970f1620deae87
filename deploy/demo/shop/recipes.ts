/**
 * What replaces the public images of the shop in a laboratory. Each image has the programs of its model at
 * the same paths, and starts in the same way, as far as the shop depends on it.
 */
import { DEFAULT_ROUTER_IMAGE } from "../../../shared/model/router.js";

export interface Recipe {
  /** An image without busybox has no shell. */
  readonly busybox: "included" | "left out";
  /**
   * Programs in `bin/` of the packages, or absolute paths. Their libraries are copied with them.
   */
  readonly programs: readonly string[];
  /** `strip` refuses some programs. */
  readonly symbols?: "kept";
  /** Other files and folders of the packages. */
  readonly files?: readonly string[];
  /** Shell scripts, by their names in `PATH`. */
  readonly scripts?: Readonly<Record<string, string>>;
  /** Instructions of a Dockerfile. */
  readonly settings: readonly string[];
}

/**
 * The newest release of Caddy on conda-forge. In laboratories it stands in for the release of the
 * router's image.
 */
export const CADDY_VERSION = "2.11.2";

/** These packages come from conda-forge. */
export const PACKAGES = [
  "traefik=3",
  "postgresql=18",
  "valkey-server=9",
  "etcd=3",
  `caddy=${CADDY_VERSION}`,
];

const START_POSTGRES = `
  if [ ! -s "$PGDATA/PG_VERSION" ]; then
    initdb --pwfile "$POSTGRES_PASSWORD_FILE" --auth-host scram-sha-256 --auth-local trust \\
      --no-locale --encoding UTF8 --no-sync
    echo "host all all all scram-sha-256" >> "$PGDATA/pg_hba.conf"
  fi
  exec postgres -c listen_addresses='*'
`;

export const RECIPES = {
  router: { busybox: "left out", programs: ["caddy"], symbols: "kept", settings: [] },
  proxy: { busybox: "included", programs: ["traefik"], settings: ['ENTRYPOINT ["traefik"]'] },
  db: {
    busybox: "included",
    programs: ["postgres", "initdb", "pg_isready", "psql", "pg_dump", "pg_restore"],
    files: [
      "lib/plpgsql.so",
      "lib/dict_snowball.so",
      "share/postgres.bki",
      "share/pg_hba.conf.sample",
      "share/pg_ident.conf.sample",
      "share/postgresql.conf.sample",
      "share/information_schema.sql",
      "share/snowball_create.sql",
      "share/sql_features.txt",
      "share/system_constraints.sql",
      "share/system_functions.sql",
      "share/system_views.sql",
      "share/extension/plpgsql.control",
      "share/extension/plpgsql--1.0.sql",
      "share/timezonesets",
      "share/tsearch_data",
      "share/zoneinfo/UTC",
    ],
    scripts: { "start-postgres": START_POSTGRES },
    settings: [
      "ENV PGDATA=/var/lib/postgresql/18/docker TZ=UTC",
      "USER postgres",
      'CMD ["start-postgres"]',
    ],
  },
  cache: {
    busybox: "included",
    programs: ["valkey-server"],
    settings: ["WORKDIR /data", 'CMD ["valkey-server", "--protected-mode", "no"]'],
  },
  etcd: { busybox: "left out", programs: ["etcd", "etcdctl"], settings: ['CMD ["etcd"]'] },
  // The hosts reach no registry, so the application's packages are in `/node_modules` already.
  node: {
    busybox: "included",
    programs: [process.execPath],
    scripts: { npm: "test -d /node_modules" },
    settings: ['CMD ["node"]'],
  },
} as const satisfies Record<string, Recipe>;

export type ImageKind = keyof typeof RECIPES;

/** The names in the Compose files and in the application's Dockerfile. */
export const IMAGE_NAMES: Readonly<Record<ImageKind, string>> = {
  router: DEFAULT_ROUTER_IMAGE,
  proxy: "traefik:v3.7",
  db: "postgres:18",
  cache: "valkey/valkey:9",
  etcd: "gcr.io/etcd-development/etcd:v3.6.5",
  node: "node:26-alpine",
};

/** What the label of each stand-in names as its content. */
export const IMAGE_CONTENTS: Readonly<Record<ImageKind, string>> = {
  router: `conda-forge's Caddy ${CADDY_VERSION}`,
  proxy: "conda-forge's Traefik",
  db: "conda-forge's PostgreSQL",
  cache: "conda-forge's Valkey",
  etcd: "conda-forge's etcd",
  node: `this machine's Node.js ${process.version}`,
};
