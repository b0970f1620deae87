/**
 * Sends the route table to the nodes that have a task of the router, during one term, and keeps
 * their reports. No other node gets it, because it has the keys of the certificates.
 */
import { MIB } from "../../../shared/core/bytes.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { canRunRouter } from "../../../shared/model/node.js";
import { routeAddress } from "../../../shared/model/route.js";
import type { RouterReport, ServedRoute } from "../../../shared/model/route-table.js";
import { isPlaced } from "../../../shared/model/task.js";
import { CERTIFICATE_KINDS } from "../../../shared/records/certificates.js";
import type { Publisher, PublisherOptions } from "../../dispatcher/publisher.js";
import type { FeatureMemory } from "../../leader/core/feature-memory.js";
import type { StoreEvent } from "../../store/core/change.js";
import { recordChange } from "../../store/records/core/read-records.js";
import type { Watch } from "../../store/store-access.js";
import { changesRoutes, routerService } from "./core/claimed-routes.js";
import { changesFormerPorts } from "./core/former-ports.js";
import { isWantedOrRunning } from "./core/healthy-routers.js";
import { MAINTENANCE_KIND } from "./core/maintenances.js";
import { changesWithdrawals } from "./core/withdrawn-routers.js";
import { changesMembers } from "./floating/core/floating-groups.js";
import { type RouterObservations, ROUTERS } from "./memory.js";
import { routeTable } from "./route-table.js";
import { RecentTraffic } from "./traffic/recent-traffic.js";

const BATCH_DELAY_MS = 50;
/** Each table costs a reload, so a new route waits this long for its local certificate. */
const CERTIFICATE_WAIT_MS = 1_000;
/** The table must stay below the size limit of a message. */
const TABLE_BYTES_MAX = 24 * MIB;

/** Starts the publisher of a term. The memory has its observations until the term ends. */
export function publishRoutes(options: PublisherOptions, memory: FeatureMemory): Publisher {
  const publisher = new RoutePublisher(options);
  memory.set(ROUTERS, publisher);
  return {
    sessionStarted: (nodeId) => publisher.sessionStarted(nodeId),
    reported: (nodeId, report) => publisher.reported(nodeId, report),
    close() {
      publisher.close();
      memory.delete(ROUTERS);
    },
  };
}

export class RoutePublisher implements RouterObservations {
  readonly traffic: RecentTraffic;
  readonly #options: PublisherOptions;
  readonly #watch: Watch;
  readonly #reports = new Map<NodeId, RouterReport>();
  #published = new Map<string, { readonly json: string; readonly sequence: number }>();
  /** `content` is the table without its sequence number. */
  #table: { readonly json: string; readonly content: string } | undefined;
  #routes: readonly ServedRoute[] = [];
  #isOutdated = true;
  #lacksLocalCertificate = false;
  #state: "idle" | "scheduled" | "closed" = "idle";

  constructor(options: PublisherOptions) {
    this.#options = options;
    this.traffic = new RecentTraffic(options.clock);
    this.#watch = options.store.watch(({ events }) => {
      const router = routerService(options.store.committed);
      if (events.some(changesTable)) this.#isOutdated = true;
      if (router === undefined) return;
      this.#isOutdated ||= events.some((event) =>
        changesFormerPorts(options.store.committed, event),
      );
      this.#isOutdated ||= events.some((event) => changesMembers(options.store.committed, event));
      this.#isOutdated ||= changesWithdrawals(options.store.committed, events);
      const isOfRouter = ({ after, type }: StoreEvent): boolean =>
        type === "task" && after?.serviceId === router.id;
      if (this.#isOutdated || events.some(isOfRouter)) this.#schedule();
    });
  }

  get routes(): readonly ServedRoute[] {
    if (routerService(this.#options.store.committed) === undefined) return [];
    this.#refresh();
    return this.#routes;
  }

  close(): void {
    this.#state = "closed";
    this.#watch.close();
  }

  sessionStarted(nodeId: NodeId): void {
    this.#reports.delete(nodeId);
    if (routerService(this.#options.store.committed) !== undefined) this.#schedule();
  }

  reported(nodeId: NodeId, report: RouterReport): void {
    if (!this.#hasRouter(nodeId)) return;
    this.#reports.set(nodeId, report);
    for (const traffic of report.routeTraffic ?? [])
      if (this.#published.has(traffic.address)) this.traffic.add(traffic);
    this.#options.onTraffic?.(nodeId, report.traffic);
  }

  reportOf(nodeId: NodeId): RouterReport | undefined {
    return this.#reports.get(nodeId);
  }

  publishedAt(address: string): number {
    this.#refresh();
    return this.#published.get(address)?.sequence ?? Infinity;
  }

  #schedule(waitedMs = 0): void {
    if (this.#state !== "idle") return;
    this.#state = "scheduled";
    this.#options.clock.after(BATCH_DELAY_MS, () => {
      if (this.#state === "closed") return;
      this.#state = "idle";
      try {
        this.#refresh();
      } catch (error) {
        this.#options.logger.error({ error }, "cannot make the table of routes");
      }
      if (this.#lacksLocalCertificate && waitedMs < CERTIFICATE_WAIT_MS) {
        this.#schedule(waitedMs + BATCH_DELAY_MS);
        return;
      }
      for (const [nodeId, session] of this.#options.sessions)
        if (this.#table !== undefined && this.#hasRouter(nodeId))
          session.sendRoutes(this.#table.json);
    });
  }

  #hasRouter(nodeId: NodeId): boolean {
    const view = this.#options.store.committed;
    const node = view.node(nodeId);
    const router = routerService(view);
    if (node === undefined || router === undefined || !canRunRouter(node)) return false;
    return view
      .tasksOfNode(nodeId)
      .some((task) => task.serviceId === router.id && isPlaced(task) && isWantedOrRunning(task));
  }

  #refresh(): void {
    if (!this.#isOutdated) return;
    this.#isOutdated = false;
    const { clock, logger, store } = this.#options;
    const { lacksLocalCertificate, sequence, ...table } = routeTable(
      store.committed,
      clock.wallMs(),
    );
    this.#lacksLocalCertificate = lacksLocalCertificate;
    const content = JSON.stringify(table);
    if (content === this.#table?.content) return;
    if (content.length > TABLE_BYTES_MAX) {
      logger.error(
        { bytes: content.length },
        "the routes and their files are too large for the routers",
      );
      return;
    }
    this.#table = { content, json: `{"sequence":${sequence},${content.slice(1)}` };
    this.#routes = table.routes;
    const former = this.#published;
    this.#published = new Map(
      table.routes.map((route) => {
        const address = routeAddress(route);
        const json = JSON.stringify(route);
        const known = former.get(address);
        return [address, known?.json === json ? known : { json, sequence }];
      }),
    );
  }
}

function changesTable(event: StoreEvent): boolean {
  if (event.type === "node" && (event.before === undefined || event.after === undefined))
    return true;
  const kind = recordChange(event)?.kind;
  if (kind === MAINTENANCE_KIND) return true;
  if (kind !== undefined) return kind in CERTIFICATE_KINDS || changesRoutes(event);
  return ["cluster", "config", "secret"].includes(event.type) || changesRoutes(event);
}
