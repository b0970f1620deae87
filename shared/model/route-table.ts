/** What the leader sends to the nodes that run a router, and what these report back. */
import type { CanarySettings } from "./canary.js";
import type { FloatingGroup } from "./floating-address.js";
import type { NodeId, ServiceId } from "./ids.js";
import type { Route } from "./route.js";
import type { RevisionTraffic, RouteTraffic } from "./traffic.js";

/** The table has private keys, so it must not reach a disk or a log line. */
export interface RouteTable {
  /** The sequence number of the state from which it was made. */
  readonly sequence: number;
  readonly routes: readonly ServedRoute[];
  readonly certificates: readonly ServedCertificate[];
  /** The maintenance pages that the routes name. The list is absent if there are none. */
  readonly maintenances?: readonly Maintenance[];
  /** The floating addresses. Releases up to 0.3.0 do not send them. */
  readonly floating?: readonly FloatingGroup[];
  readonly hasAccessLog?: boolean;
  readonly challengeSuffix: string;
  readonly trustedProxies: readonly string[];
  /** How long a router is unhealthy before it stops. Absent before release 0.4.0. */
  readonly drainDelayMs?: number;
  /** The nodes whose routers are unhealthy because of a network fault. Absent if there are none. */
  readonly withdrawnRouters?: readonly NodeId[];
}

export interface ServedRoute extends Pick<Route, "host" | "path"> {
  readonly serviceId: ServiceId;
  readonly scheme: "http" | "https";
  /** `closed`: what should protect the route is missing, so it answers 503. */
  readonly target: Route["target"] | { readonly kind: "closed" };
  /** The ports of tasks that an update to the target's port has yet to replace. */
  readonly formerPorts?: readonly number[];
  /** The id is absent until the route has a certificate. */
  readonly certificateId?: string;
  readonly accounts?: readonly Account[];
  /** Lines of a Caddyfile. */
  readonly directives?: string;
  /** The time until a task begins its response. Absent: no limit. */
  readonly timeoutMs?: number;
  readonly maxBodyBytes?: number;
  readonly maintenanceId?: string;
  /** Set while an update of the service holds. */
  readonly canary?: Pick<CanarySettings, "header" | "share"> & {
    /** The first revision of the canaries. A leader before 0.4.0 leaves it out. */
    readonly revision?: number;
  };
}

export interface Maintenance {
  readonly id: string;
  /** The page in HTML. If it is absent, the router shows its default page. */
  readonly page?: string;
  readonly retryAfterS: number;
  /** The ranges of the clients that still reach the application. */
  readonly allowed: readonly string[];
}

export interface Account {
  readonly username: string;
  /** A hash of bcrypt. */
  readonly password: string;
}

export interface ServedCertificate {
  readonly id: string;
  readonly chainPem: string;
  readonly keyPem: string;
}

export interface RouterReport {
  /** The sequence number of the table that the router serves; 0 if it is not known. */
  readonly sequence: number;
  /** Why the router does not serve a newer table; empty if there is no such problem. */
  readonly problem: string;
  /** Why its health URL answers 503; empty or absent if it does not. */
  readonly unhealthy?: string;
  /** The routes whose directives or certificate Caddy has refused, by `routeAddress`. */
  readonly refused: readonly { readonly address: string; readonly problem: string }[];
  readonly traffic: readonly RevisionTraffic[];
  /** The requests that no earlier report had. Releases up to 0.3.0 do not count them. */
  readonly routeTraffic?: readonly RouteTraffic[];
}
