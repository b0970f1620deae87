/** A preset of `World`: the stack `shop` with its watches, steady visitors, and the notifications. Nothing is undone. */
import { onTestFinished } from "vitest";

import { NotificationLog } from "../../manager/features/notifications/notification-log.js";
import { RecentTraffic } from "../../manager/features/routes/traffic/recent-traffic.js";
import {
  beginDeployment,
  endDeployment,
} from "../../manager/features/stacks/releases/deployments.js";
import {
  beginWatch,
  type FailedWatch,
  watchLoops,
} from "../../manager/features/stacks/releases/watch/watch.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import { findOperation } from "../../manager/leader/operations/core/read-operations.js";
import { EventLog } from "../../manager/monitoring/events/event-log.js";
import { releaseRecords } from "../../manager/store/records/core/read-releases.js";
import { updateRecord } from "../../manager/store/records/write-records.js";
import type { Transaction } from "../../manager/store/store-access.js";
import { FEATURES } from "../../node/features.js";
import type { Operation } from "../../shared/docker-api/operation.js";
import type { DeploymentEnd, ReleaseSource } from "../../shared/docker-api/release.js";
import type { RouteTraffic } from "../../shared/model/traffic.js";
import { spreadErrors } from "../samples/traffic.js";
import { testLogger } from "../setup/bug-watch.js";
import { runCommand } from "./commands.js";
import { World } from "./world.js";

const BY = { User: "ci", Role: "operator", Address: "local", Agent: "skep" } as const;
/** Nothing declares that it needs `db`. */
const SOURCE: ReleaseSource = {
  Dialect: "compose",
  Files: [],
  Profiles: [],
  Services: [
    { Name: "proxy", DependsOn: [{ Name: "web", Condition: "service_started", Restarts: false }] },
  ],
};
const PERIOD_MS = 5_000;

/** A command of the transcripts, or a change of the visitors. */
export type WatchStep = string | ((shop: WatchWorld) => void);

export class WatchWorld {
  readonly world: World;
  readonly failures: FailedWatch[] = [];
  readonly notifications: string[] = [];
  /** The errors of each client, by route. Each route has 100 requests in a period. */
  readonly #visits = new Map<string, number[]>();
  readonly #streams = new Map<string, RouteTraffic>();
  #traffic: RecentTraffic;
  #term = new AbortController();
  #deployments = 0;
  #watchId = "";

  private constructor(world: World) {
    this.world = world;
    this.#traffic = this.#lead();
    this.#count();
    this.#report();
    const events = new EventLog({ store: world.store, clock: world.clock, features: FEATURES });
    new NotificationLog(events, world.store, world.clock).onAdded = ({ event, message }) => {
      if (event === "deployment.failed") this.notifications.push(message);
    };
    onTestFinished(async () => {
      this.#term.abort();
      await world.stop();
    });
  }

  /** Release 1 is live, and only `db` runs on n3. */
  static async start(): Promise<WatchWorld> {
    const shop = new WatchWorld(await World.start("watch"));
    await shop.run("nodes 2", "node n3 disk=ssd");
    await shop.deploy(
      "create db stack=shop image=v1 ready=5432 constraint=disk=ssd",
      "create web stack=shop image=v1 route=web.test:80 constraint=disk!ssd",
      "create proxy stack=shop image=v1 route=proxy.test:80 constraint=disk!ssd",
      "create worker stack=shop image=v1 route=worker.test:80 constraint=disk!ssd",
    );
    return shop;
  }

  /** The watch that began last. */
  get watch(): Operation {
    return findOperation(this.world.view, this.#watchId)!.operation;
  }

  async run(...commands: readonly WatchStep[]): Promise<void> {
    for (const command of commands)
      if (typeof command === "string") await runCommand(this.world, command);
      else command(this);
  }

  /** From now on, this percentage of the route's requests fails. */
  visit(address: string, percentage: number, clients = 4): void {
    this.#visits.set(address, spreadErrors(percentage, clients));
  }

  /** One client sends these requests to the route, once. */
  visitOnce(address: string, { errors, requests }: { errors: number; requests: number }): void {
    this.#traffic.add({ address, requests, errors, errorsByClient: [errors], latencies: [] });
  }

  /** Adds these requests to the route in each second from now on, as routers do. */
  stream(address: string, requests: number, errors: number, clients = 4): void {
    const errorsByClient = spreadErrors(errors, clients);
    this.#streams.set(address, { address, requests, errors, errorsByClient, latencies: [] });
  }

  /** Ends the slot's task 8 s after each start. */
  async crash(slot: string, times: number, command = "fail"): Promise<void> {
    for (let crash = 0; crash < times; crash++)
      await this.run("wait 8s", `${command} ${slot}`, "wait 5200ms");
  }

  async deploy(...commands: readonly WatchStep[]): Promise<void> {
    await this.deployWith({ Outcome: "succeeded" }, ...commands);
  }

  async deployWith(end: DeploymentEnd, ...commands: readonly WatchStep[]): Promise<void> {
    const deployer = { stack: "shop", id: `deployment${++this.#deployments}`, by: BY };
    await this.write((tx) => beginDeployment(tx, deployer, { Source: SOURCE }));
    await this.run(...commands, "wait 7s");
    await this.write((tx) => {
      const { IsStored, Release: release } = endDeployment(tx, deployer, end);
      if (!IsStored || release === undefined || end.Outcome !== "succeeded") return;
      const id = `watch${release.Number}`;
      if (beginWatch(tx, { id, release, by: BY, undoes: true })) this.#watchId = id;
    });
  }

  async write(change: (tx: Transaction) => unknown): Promise<void> {
    await Promise.all([this.world.store.update((tx) => void change(tx)), this.world.wait(10)]);
  }

  async changeLeader(): Promise<void> {
    this.#term.abort();
    this.#term = new AbortController();
    await this.world.changeLeader();
    this.#traffic = this.#lead();
  }

  #lead(): RecentTraffic {
    const { clock, store } = this.world;
    const traffic = new RecentTraffic(clock);
    const context = { store, clock, logger: testLogger };
    const loops = watchLoops({
      ...context,
      traffic: () => traffic,
      explain: async ({ message, services }) => ({
        message,
        lastLines: services.map((name) => `the last line of ${name}`),
      }),
      retryRelease: () => ({ id: "retry" }),
      onFailed: (tx, failed) => {
        this.failures.push(failed);
        const record = releaseRecords(tx.view, failed.stack).at(-1)!;
        updateRecord<"release">(tx, record, {
          release: { ...record.facts.release, Outcome: "failed", Message: failed.message },
        });
        return { undoId: "undo", notes: ["a note"] };
      },
    });
    void runLoops(loops, context, this.#term.signal);
    return traffic;
  }

  #report(): void {
    for (const traffic of this.#streams.values()) this.#traffic.add(traffic);
    this.world.clock.after(1_000, () => this.#report());
  }

  #count(): void {
    for (const [address, errorsByClient] of this.#visits) {
      const errors = errorsByClient.reduce((sum, count) => sum + count);
      this.#traffic.add({ address, requests: 100, errors, errorsByClient, latencies: [] });
    }
    this.#traffic.endPeriod();
    this.world.clock.after(PERIOD_MS, () => this.#count());
  }
}

/** Every request to web fails during the commands. */
export async function outage(shop: WatchWorld, ...commands: readonly string[]): Promise<void> {
  shop.visit("web.test", 100);
  await shop.run(...commands);
  shop.visit("web.test", 0);
}
