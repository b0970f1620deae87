/** The recipe `deploy/recipes/postgres` in a laboratory, as part of a project that a developer deploys. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import type { Node } from "../../shared/docker-api/node-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import { developerOn } from "../e2e/developer.js";
import { eventually } from "../e2e/eventually.js";
import { filtered, requestApi } from "../setup/api-client.js";
import type { CommandResult } from "../setup/command-line.js";
import { patienceMs } from "../setup/patience.js";
import { buildDatabaseImage, DATABASE_IMAGE, OFFLINE_MEMBERS } from "./images.js";

export interface DatabaseOptions {
  readonly stack?: string;
  /** The host that builds, and whose manager is asked. */
  readonly manager?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** The project's own Compose file, which includes the recipe and may override it. */
  readonly compose?: object;
  /** Runs the image that each host has built, which saves its push and its pulls. */
  readonly isPrebuilt?: boolean;
  /** This host is in no cluster, and needs no image. */
  readonly storageHost?: string;
}

export interface Member {
  /** Such as `db-1`. */
  readonly name: string;
  readonly host: string;
  readonly task: Task;
}

export class RunningDatabase {
  readonly stack: string;
  /** The project, which includes `postgres/compose.yaml`. */
  readonly folder: string;
  /** Choose another before this host fails. */
  manager: string;
  readonly #lab: Laboratory;
  readonly #options: DatabaseOptions;

  /** Resolves once all members are ready. */
  static async start(lab: Laboratory, options: DatabaseOptions = {}): Promise<RunningDatabase> {
    const database = await RunningDatabase.prepare(lab, options);
    outputOf(await database.deploy());
    await database.whole();
    return database;
  }

  /** Builds the image, and writes the recipe into the project. */
  static async prepare(lab: Laboratory, options: DatabaseOptions): Promise<RunningDatabase> {
    const database = new RunningDatabase(lab, options);
    await buildDatabaseImage(
      lab.hosts.filter(({ name }) => lab.isOn(name) && name !== options.storageHost),
    );
    database.configure();
    writeFileSync(join(database.folder, "postgres/setup.sql"), "");
    return database;
  }

  /** Deploys nothing, so it also serves for a stack that runs already. */
  constructor(lab: Laboratory, options: DatabaseOptions = {}) {
    this.stack = options.stack ?? "pg";
    this.folder = join(lab.dir, `project-${this.stack}`);
    this.manager = options.manager ?? "host1";
    this.#lab = lab;
    this.#options = options;
  }

  /** Writes `postgres/compose.yaml`, with these settings of PostgreSQL. */
  configure(settings: object = {}): void {
    const prebuilt = `{ image: "${DATABASE_IMAGE}", pull_policy: never, build: !reset null }`;
    const members = this.#options.isPrebuilt ? prebuilt : OFFLINE_MEMBERS;
    const options = `{ setup: setup.sql, settings: ${JSON.stringify(settings)}, members: ${members} }`;
    mkdirSync(join(this.folder, "postgres"), { recursive: true });
    writeFileSync(
      join(this.folder, "postgres/compose.yaml"),
      `services: { db: { x-postgres: ${options} } }`,
    );
  }

  deploy(flags: readonly string[] = [], compose = this.#options.compose): Promise<CommandResult> {
    const project = { name: this.stack, include: ["postgres/compose.yaml"], ...compose };
    const file = join(this.folder, "compose.yaml");
    writeFileSync(file, JSON.stringify(project));
    return this.run(["deploy", "-c", file, ...flags]);
  }

  run(words: readonly string[], input?: string | Buffer): Promise<CommandResult> {
    const { manager } = this;
    const env = { DOCKER_BUILDKIT: "0", ...this.#options.env };
    return developerOn(this.#lab, { engine: manager, manager, env }).run(words, input);
  }

  async skep(...words: string[]): Promise<string> {
    return outputOf(await this.run(words));
  }

  /**
   * As the superuser, in the database `app` of the primary.
   * @returns a line for each row, with `|` between its columns
   */
  async sql(statements: string): Promise<string> {
    const { task } = await this.primary();
    return this.skep("exec", task.ID, "--", "psql", "-qAt", "--command", statements, "app");
  }

  /** Waits until Skep knows one. */
  primary(): Promise<Member> {
    return patiently("a primary", async () =>
      (await this.members()).find(({ task }) => task.Status.Role === "primary"),
    );
  }

  /** Those that should run and whose host is up, by name. */
  async members(service: "db" | "db-etcd" = "db"): Promise<Member[]> {
    const { skepSocket } = this.#lab.host(this.manager);
    const filters = { service: [`${this.stack}_${service}`], "desired-state": ["running"] };
    const tasks = await requestApi<Task[]>(skepSocket, { path: filtered("/tasks", filters) });
    const nodes = await requestApi<Node[]>(skepSocket, { path: "/nodes" });
    const members = tasks.flatMap((task) => {
      const node = nodes.find(({ ID, Status }) => ID === task.NodeID && Status.State === "ready");
      const host = node?.Description.Hostname;
      return host === undefined ? [] : { name: `${service}-${String(task.Slot)}`, host, task };
    });
    return members.toSorted((a, b) => a.name.localeCompare(b.name));
  }

  /** Waits until all six tasks are ready, and both standbys acknowledge commits. */
  async whole(): Promise<void> {
    const standbys = "select count(*) from pg_stat_replication where sync_state = 'quorum'";
    await patiently("three ready members of PostgreSQL and of etcd", async () => {
      const all = [...(await this.members()), ...(await this.members("db-etcd"))];
      return (all.filter(isReady).length === 6 && (await this.sql(standbys)) === "2") || undefined;
    });
  }
}

export function isReady({ task: { Status } }: Member): boolean {
  return Status.State === "running" && Status.NotReady === undefined;
}

function patiently<T>(what: string, check: () => Promise<T | undefined>): Promise<T> {
  return eventually(
    what,
    async () => (await check()) ?? sleep(500, undefined),
    patienceMs(180_000),
  );
}

function outputOf({ code, stdout, stderr }: CommandResult): string {
  if (code !== 0) throw new Error(`skep ended with ${String(code)}: ${stdout}${stderr}`);
  return stdout.trim();
}
