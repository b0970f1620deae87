/** A store with routes, the keeper of its certificates, and a server that answers as the routers do. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestListener, type Server } from "node:http";
import type { AddressInfo } from "node:net";

import { ACME_CLIENT } from "../../deploy/lab/built-programs.js";
import { certificateLoops } from "../../manager/features/routes/certificates/certificate-keeper.js";
import type { DnsOrdersOptions } from "../../manager/features/routes/certificates/dns/dns-orders.js";
import {
  type CertificateStatus,
  type RouteCertificates,
  routeCertificates,
} from "../../manager/features/routes/certificates/route-certificates.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import type { ClusterEvent } from "../../manager/monitoring/events/core/cluster-event.js";
import { describeChange } from "../../manager/monitoring/events/core/describe-change.js";
import { createMemoryStore } from "../../manager/store/memory-store.js";
import type { Store } from "../../manager/store/store.js";
import type { StoreAccess } from "../../manager/store/store-access.js";
import { FEATURES } from "../../node/features.js";
import { newId, type SecretId } from "../../shared/model/ids.js";
import { parseRoute, ROUTE_LABEL } from "../../shared/model/route.js";
import { CHALLENGE_PATH } from "../../shared/model/router.js";
import { ROUTER_LABELS } from "../../shared/model/settings/table/router.js";
import type { Clock } from "../../shared/ports/clock.js";
import { type Logger, silentLogger } from "../../shared/ports/logger.js";
import { seededRandom } from "../../shared/ports/random.js";
import { closedAddress } from "../setup/closed-address.js";
import { sampleCluster, sampleRevision, sampleSecret, sampleService } from "../store/samples.js";
import { change } from "../store/writes.js";

type Settings = Partial<Record<keyof typeof ROUTER_LABELS, string>>;

export class KeeperWorld implements AsyncDisposable {
  readonly store: Store;
  readonly events: ClusterEvent[] = [];
  /** The keeper's log, as JSON. */
  readonly lines: string[] = [];
  /** What every name resolves to. The router is on 127.0.0.1. */
  addresses: readonly string[] = ["127.0.0.1"];
  lookups = 0;
  port = 0;
  httpsPort = 0;
  /** Sees each request to the router, and may return another answer. */
  intercept: (request: IncomingMessage) => string | undefined = () => undefined;
  /** `addLegoNode` replaces it. */
  runInTask: DnsOrdersOptions["runInTask"] = () => Promise.reject(new Error("no node runs tasks"));
  readonly #clock: Clock;
  readonly #random = seededRandom("keeper");
  readonly #servers: Server[] = [];
  #term = new AbortController();
  #running = Promise.resolve();

  private constructor(clock: Clock) {
    this.#clock = clock;
    this.store = createMemoryStore({ clock }).store;
    this.store.watch(({ events }) => {
      const context = {
        view: this.store.committed,
        nowMs: clock.wallMs(),
        service: () => undefined,
      };
      const described = events.flatMap((event) => describeChange(event, context, FEATURES));
      this.events.push(...described.filter(({ type }) => type !== "service"));
    });
  }

  static async create(clock: Clock): Promise<KeeperWorld> {
    const world = new KeeperWorld(clock);
    await change(world.store, { kind: "create-cluster", cluster: sampleCluster() });
    // The default is a public authority, which no test may contact.
    await world.configure({ acmeDirectory: `https://${await closedAddress()}/dir` });
    await world.serve("127.0.0.1", (request, response) => {
      const token = request.url?.slice(CHALLENGE_PATH.length) ?? "";
      response.end(world.intercept(request) ?? `${token}.${world.certificates().challengeSuffix}`);
    });
    return world;
  }

  /** Serves the router's port on another address of the loopback interface. */
  async serve(address: string, listener: RequestListener): Promise<void> {
    const server = createServer(listener).listen(this.port, address);
    this.#servers.push(server);
    await once(server, "listening");
    this.port = (server.address() as AddressInfo).port;
  }

  /** Ends the present term, and begins one. @param beforeWrite may end the term, which drops the write */
  async elect(beforeWrite: () => void = () => undefined): Promise<void> {
    await this.depose();
    this.#term = new AbortController();
    const { signal } = this.#term;
    const { store } = this;
    const update: StoreAccess["update"] = async (write) => {
      beforeWrite();
      signal.throwIfAborted();
      return await store.update(write);
    };
    const log = (...line: unknown[]): void => void this.lines.push(JSON.stringify(line));
    const logger: Logger = { ...silentLogger, info: log, warn: log, child: () => logger };
    const loops = certificateLoops({
      store: {
        get committed() {
          return store.committed;
        },
        update,
        watch: store.watch.bind(store),
      },
      clock: this.#clock,
      random: this.#random,
      logger,
      acmeProgram: ACME_CLIENT,
      runInTask: (...args) => this.runInTask(...args),
      httpPort: this.port,
      httpsPort: this.httpsPort || this.port,
      resolve: () => {
        this.lookups++;
        return Promise.resolve(this.addresses);
      },
    });
    this.#running = runLoops(loops, { store, clock: this.#clock, logger }, signal);
  }

  depose(): Promise<void> {
    this.#term.abort(new Error("deposed"));
    return this.#running;
  }

  get isDeposed(): boolean {
    return this.#term.signal.aborted;
  }

  async configure(settings: Settings): Promise<void> {
    const labels = Object.entries(settings).map(
      ([key, value]) => [ROUTER_LABELS[key as keyof Settings], value] as const,
    );
    const Labels = {
      ...this.store.committed.cluster()?.spec.Labels,
      ...Object.fromEntries(labels),
    };
    await change(this.store, { kind: "update-cluster", spec: { Name: "default", Labels } });
  }

  /** Replaces all routes. */
  async route(...routes: readonly string[]): Promise<void> {
    const frame = { Name: "web", Labels: { [ROUTE_LABEL]: routes.join(" ") } };
    const service = sampleService("web", { frame });
    await change(
      this.store,
      this.store.committed.service(service.id)
        ? { kind: "update-service", serviceId: service.id, frame, revision: 1 }
        : { kind: "create-service", service, revision: sampleRevision("web") },
    );
  }

  /** Creates or replaces a user's secret. */
  async secret(name: string, text: string): Promise<void> {
    const before = this.store.committed.secretByName(name);
    const secret = sampleSecret(name, { id: newId<SecretId>(this.#random), data: btoa(text) });
    if (before) await change(this.store, { kind: "remove-secret", secretId: before.id });
    await change(this.store, { kind: "create-secret", secret });
  }

  certificates(): RouteCertificates {
    return routeCertificates(this.store.committed, this.#clock.wallMs());
  }

  status(route: string): CertificateStatus {
    return this.certificates().of(parseRoute(route));
  }

  /** The kinds of the stored records, sorted. */
  kinds(): string[] {
    return this.store.committed
      .records()
      .map(({ kind }) => kind)
      .sort();
  }

  /** The actions of the events of certificates. */
  actions(): string[] {
    return this.events.filter(({ type }) => type === "certificate").map(({ action }) => action);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.depose();
    for (const server of this.#servers) server.close().closeAllConnections();
  }
}
