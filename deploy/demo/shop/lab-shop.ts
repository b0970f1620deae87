/** The example `deploy/examples/shop`, with its replicated database, on the managers of a laboratory. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { systemClock } from "../../../shared/ports/system-clock.js";
import type { Argv } from "../../lab/host-command.js";
import { buildOnDebian } from "../../lab/images/build-on-debian.js";
import type { Laboratory } from "../../lab/laboratory.js";
import { PREFIX_LENGTH, SWITCH } from "../../lab/layout.js";
import { pollUntil } from "../../lab/poll-until.js";
import { scratchFolder } from "../../lab/record.js";
import { runProgram } from "../../lab/run-program.js";
import { callSocket, ignoreFailure } from "../recovery/call-socket.js";
import { importImage, SHOP_FOLDER } from "./archives.js";
import { type Order, STORED_ITEMS, withOrders } from "./orders.js";

const BUILDER = "host1";
export const RECIPE_FOLDER = join(SHOP_FOLDER, "../../recipes/postgres");
const EXAMPLE = { folder: SHOP_FOLDER, recipe: RECIPE_FOLDER };
export const RECIPE_IMAGE = "postgres-recipe";
/** The hosts are offline, and what a run shows must not depend on the time of day. */
export const OFFLINE_OVERRIDE = `
services:
  web: { build: { network: none } }
  migrate: { build: { network: none } }
  db: { build: { cache_from: [${RECIPE_IMAGE}] } }
  db-etcd: { build: { cache_from: [${RECIPE_IMAGE}] } }
volumes:
  db-member: { x-backup: { schedule: !reset null, verify: !reset null } }
`;
/** The shop has three tasks each of `web`, `db`, `db-etcd` and the router, and one of the cache. */
const TASKS = 13;
const POLL_MS = 200;
const LIMIT_MS = 180_000;

export interface ShopState {
  /** The host of the managers' leader. */
  readonly leader: string | undefined;
  /** The host of the database's primary. */
  readonly primary: string | undefined;
  readonly readyHosts: readonly string[];
  /** Ids of the ready tasks on the hosts that are on. */
  readonly running: readonly string[];
}

export function isWhole({ primary, running }: ShopState): boolean {
  return primary !== undefined && running.length === TASKS;
}

export class LabShop {
  /** The command line, which may be that of another release. */
  program: Argv = ["skep"];
  readonly lab: Laboratory;
  readonly signal: AbortSignal;
  /** The host that gets commands and requests. Choose another before it fails. */
  manager = BUILDER;
  readonly #folder: string;

  /**
   * Gives the hosts what they would pull from registries. It deploys nothing.
   * @param project the folders of a copy of the example, and of its recipe
   */
  static async prepare(lab: Laboratory, signal: AbortSignal, project = EXAMPLE): Promise<LabShop> {
    const shop = new LabShop(lab, signal, project.folder);
    await importImage(shop.#dockerOn(BUILDER), "node");
    await shop.provideImages();
    await shop.providePackages(project.recipe);
    const address = `${shop.outsideAddress}/${PREFIX_LENGTH}`;
    await shop.#run(SWITCH, ["ip", "address", "replace", address, "dev", "br0"]);
    return shop;
  }

  private constructor(lab: Laboratory, signal: AbortSignal, folder: string) {
    this.#folder = folder;
    this.lab = lab;
    this.signal = signal;
  }

  get socket(): string {
    return this.lab.host(this.manager).skepSocket;
  }

  /** The address of the switch, where the customers are. */
  get outsideAddress(): string {
    return this.lab.host(BUILDER).address.replace(/\d+$/, "254");
  }

  /** Gives each host the images that the shop's tasks would pull. */
  async provideImages(): Promise<void> {
    for (const { name } of this.lab.hosts)
      for (const kind of ["router", "cache"] as const)
        await importImage(this.#dockerOn(name), kind);
  }

  /** Gives the builder the packages that the Dockerfile of this recipe installs. */
  async providePackages(recipe: string): Promise<void> {
    await buildOnDebian([this.lab.host(BUILDER)], recipe, RECIPE_IMAGE);
  }

  /** @param variables for the Compose files, as `NAME=VALUE` */
  async deploy(...variables: readonly string[]): Promise<void> {
    const override = join(scratchFolder(this.lab.dir), "override.yaml");
    writeFileSync(override, OFFLINE_OVERRIDE);
    const deploy = [
      ...this.program,
      "deploy",
      "-c",
      join(this.#folder, "compose.yaml"),
      "-c",
      override,
    ];
    await this.#run(BUILDER, [
      "env",
      "DOCKER_BUILDKIT=0",
      "DOMAIN=shop.test",
      ...variables,
      ...deploy,
    ]);
    await this.waitUntil("all tasks of the shop", isWhole);
  }

  async withOrders(act: (orders: readonly Order[]) => Promise<unknown>): Promise<readonly Order[]> {
    const addresses = this.lab.hosts.map(({ address }) => address);
    const shop = { name: "shop.test", addresses, rootPem: await this.skep("route", "ca") };
    return withOrders(shop, (command) => this.lab.commandFor(SWITCH, command), act);
  }

  async storedItems(): Promise<readonly string[]> {
    const psql = ["psql", "--no-align", "--tuples-only", "--command", STORED_ITEMS, "app"];
    return (await this.skep("exec", "shop_db", ...psql)).split("\n");
  }

  /** Makes the member on the host of the managers' leader the primary. */
  async movePrimaryToLeader(): Promise<void> {
    const { leader = "", primary } = await this.waitUntil("all tasks of the shop", isWhole);
    if (leader === primary) return;
    const filters = ["--filter=desired-state=running", `--filter=node=${leader}`];
    const task = await this.skep("service", "ps", ...filters, "--format={{.Name}}", "shop_db");
    const candidate = `--candidate=${task.replace("shop_db.", "db-")}`;
    await this.skep("exec", "shop_db", "patronictl", "switchover", "--force", candidate);
    await this.waitUntil(`a primary on ${leader}`, (now) => isWhole(now) && now.primary === leader);
  }

  /** The ids of all tasks of a host. */
  async tasksOn(host: string): Promise<readonly string[]> {
    const nodes = await callSocket(this.socket, "GET /nodes");
    const node = nodes.find(({ Description }) => Description.Hostname === host);
    const tasks = await callSocket(this.socket, "GET /tasks");
    return tasks.filter(({ NodeID }) => NodeID === node?.ID).map(({ ID }) => ID);
  }

  skep(...words: readonly string[]): Promise<string> {
    return this.#run(this.manager, [...this.program, ...words]);
  }

  waitUntil(awaited: string, holds: (state: ShopState) => boolean): Promise<ShopState> {
    const { signal } = this;
    return pollUntil(awaited, { clock: systemClock, signal, timeoutMs: LIMIT_MS }, async () => {
      await systemClock.sleep(POLL_MS, signal);
      const state = await this.#state().catch(ignoreFailure);
      return state !== undefined && holds(state) ? state : undefined;
    });
  }

  async #state(): Promise<ShopState> {
    const nodes = await callSocket(this.socket, "GET /nodes");
    const ready = nodes.filter(({ Status }) => Status.State === "ready");
    const intact = ready.filter(({ Description }) => this.lab.isOn(Description.Hostname ?? ""));
    const hosts = new Map<string | undefined, string>(
      intact.map(({ Description, ID }) => [ID, Description.Hostname ?? ""]),
    );
    const tasks = (await callSocket(this.socket, "GET /tasks")).filter(
      ({ DesiredState, NodeID, Status }) =>
        hosts.has(NodeID) && DesiredState === "running" && Status.State === "running",
    );
    return {
      leader: hosts.get(nodes.find(({ ManagerStatus }) => ManagerStatus?.Leader === true)?.ID),
      primary: hosts.get(tasks.find(({ Status }) => Status.Role === "primary")?.NodeID),
      readyHosts: ready.map(({ Description }) => Description.Hostname ?? ""),
      running: tasks.filter(({ Status }) => Status.NotReady === undefined).map(({ ID }) => ID),
    };
  }

  #dockerOn(host: string): (args: readonly string[]) => Promise<string> {
    return (args) => this.#run(host, ["docker", ...args]);
  }

  async #run(host: string, command: Argv): Promise<string> {
    const options = { env: this.lab.environment(), signal: this.signal };
    return (await runProgram(this.lab.commandFor(host, command), options)).trim();
  }
}
