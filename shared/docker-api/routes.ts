/** `/skep/v1/routes`: the routes of all services, and the routers. An extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Flag, Int64, reply, struct, Text, TextList, Timestamp } from "./schema.js";

export const RouteCertificate = reply(
  { Source: choice("acme", "local", "own", "off") },
  {
    /** These two are absent until there is a certificate. */
    Issuer: Text,
    NotAfter: Timestamp,
    /** Intermediates are missing. The route's `Problems` have this too. */
    ChainWarning: Text,
    /**
     * Present if the source is `acme`, since release 0.4.0. `done` means that no new certificate is
     * needed.
     */
    Order: reply({ State: choice("done", "pending", "failing") }, { Problem: Text }),
  },
);
export type RouteCertificate = Static<typeof RouteCertificate>;

export const RouteStatus = reply(
  {
    /** The route's URL, such as `https://shop.example.com/api`. */
    URL: Text,
    ServiceID: Text,
    ServiceName: Text,
    /** The port of the tasks, such as `:3000`, or the URL of a redirect. */
    Target: Text,
    /** The names of the tasks that get its requests. */
    Tasks: TextList,
    Certificate: RouteCertificate,
    /** `pending` ends by itself. `failing` usually needs a user, and may have an older version served. */
    State: choice("ready", "pending", "failing"),
    /** These say why the route is not ready. If it is ready, they are warnings. */
    Problems: TextList,
  },
  {
    /**
     * The problems with which Caddy refuses the route. They last until its config or secret is corrected.
     * Releases up to 0.3.0 do not send these fields.
     */
    Refusals: TextList,
    /** Whether all routers have it. With `standby`, another service gets its requests. */
    Delivery: choice("complete", "pending", "standby"),
    /** Set while visitors get a maintenance page. `IgnoredBy` has the hosts whose release lacks it. */
    Maintenance: reply(
      {
        Since: Timestamp,
        Page: choice("default", "own"),
        RetryAfterSeconds: Int64,
        Allow: TextList,
      },
      { IgnoredBy: TextList },
    ),
    /** The requests of about the last minute on all routers, with latencies in nanoseconds. Only a leader has them. */
    Traffic: reply({ Seconds: Int64, Requests: Int64, Errors: Int64 }, { P50: Int64, P95: Int64 }),
  },
);
export type RouteStatus = Static<typeof RouteStatus>;

/** The state for people. The API's own has no value for maintenance, because scripts wait for `ready`. */
export function shownRouteState({
  Maintenance,
  State,
}: RouteStatus): RouteStatus["State"] | "maintenance" {
  return Maintenance !== undefined && State === "ready" ? "maintenance" : State;
}

/** The address is a host name and a path in lower case, and the others are names of services. */
export const RouteMove = reply({ Address: Text, From: Text, To: Text }, {});
export type RouteMove = Static<typeof RouteMove>;

export const RouteSwitch = reply(
  /** Both services of each move may have its route, and `Serving` says which one gets the requests. */
  { Moves: Type.Array(RouteMove), Serving: choice("From", "To") },
  {},
);
export type RouteSwitch = Static<typeof RouteSwitch>;

export const RouterStatus = reply(
  { NodeID: Text, Hostname: Text, State: choice("ready", "pending", "failing") },
  {
    Problem: Text,
    /** Whether it should get visitors. Managers before release 0.4.0 do not say. */
    Health: choice("healthy", "unhealthy"),
    HealthReason: Text,
    /** The public addresses of its node. Absent if they are not known. */
    Addresses: TextList,
  },
);
export type RouterStatus = Static<typeof RouterStatus>;

export const AddressJobStatus = reply(
  {
    ServiceID: Text,
    ServiceName: Text,
    /** `waiting`: there is no address to apply. */
    State: choice("applied", "applying", "failing", "waiting", "suspended"),
    Wanted: TextList,
    /** The addresses of the last run that has completed. */
    Applied: TextList,
    Problems: TextList,
  },
  { AppliedAt: Timestamp },
);
export type AddressJobStatus = Static<typeof AddressJobStatus>;

export const FloatingAddressStatus = reply(
  {
    Address: Text,
    /** The ready nodes that have it. */
    Holders: Type.Array(reply({ NodeID: Text, Hostname: Text }, {})),
    /** The state is `unused` while there is no route. */
    State: choice("ready", "pending", "failing", "unused"),
    /** These say why the address is not ready. If it is ready, they are warnings. */
    Problems: TextList,
  },
  {},
);
export type FloatingAddressStatus = Static<typeof FloatingAddressStatus>;

export const RouteList = reply(
  { Routes: Type.Array(RouteStatus), Routers: Type.Array(RouterStatus) },
  {
    /** The root of the local authority as PEM, once a route has needed it. */
    LocalRoot: Text,
    /** Absent if there is none. */
    AddressJobs: Type.Array(AddressJobStatus),
    /** Absent if there are none. */
    FloatingAddresses: Type.Array(FloatingAddressStatus),
    /** The routers' image while the settings name none. Releases up to 0.4.0 omit it. */
    DefaultImage: Text,
    /**
     * These warnings concern all routers, and make no route fail. The field is absent if there are
     * none.
     */
    Warnings: TextList,
  },
);
export type RouteList = Static<typeof RouteList>;

/** If `Name` is absent, every host name that needs a new certificate is retried. */
export const RouteRetryRequest = struct({ Name: Text });
export type RouteRetryRequest = Static<typeof RouteRetryRequest>;

/** A certificate with `LimitedUntil` is not retried, because of the authority's rate limits. */
const RetriedCertificate = reply({ Name: Text }, { LimitedUntil: Timestamp });

export const RouteRetryResponse = reply({ Certificates: Type.Array(RetriedCertificate) }, {});
export type RouteRetryResponse = Static<typeof RouteRetryResponse>;

/**
 * A request has exactly one of `Names`, `Stack` and `All`. `on` replaces an earlier page of the
 * routes.
 */
export const RouteMaintenanceRequest = reply(
  { State: choice("on", "off") },
  {
    /** Host names, routes and services. */
    Names: TextList,
    Stack: Text,
    All: Flag,
    /** The maintenance page, as HTML. */
    Page: Text,
    RetryAfterSeconds: Int64,
    /** The ranges of the clients that still reach the application. */
    Allow: TextList,
  },
);
export type RouteMaintenanceRequest = Static<typeof RouteMaintenanceRequest>;

/** Each address is a host name and a path in lower case. */
export const RouteMaintenanceResponse = reply({ Addresses: TextList }, {});
export type RouteMaintenanceResponse = Static<typeof RouteMaintenanceResponse>;

/** The path at which a manager asks an agent to try the route in the parameter `url`. */
export const NODE_ROUTE_PROBE_PATH = "/skep/v1/route-probe";

/** The result of one request from a node with a router to the application of a route. */
export const RouteProbe = reply(
  /** `untried` says nothing about the route: the node cannot be asked. */
  { Outcome: choice("answered", "failed", "untried") },
  /** `FinalStatus` is the status of the page to which the redirects within the route lead. */
  { Status: Int64, FinalStatus: Int64, Problem: Text },
);
export type RouteProbe = Static<typeof RouteProbe>;

export interface RouterRoutes {
  "GET /skep/v1/routes": { response: RouteList };
  "POST /skep/v1/routes/maintenance": {
    body: RouteMaintenanceRequest;
    response: RouteMaintenanceResponse;
  };
  "POST /skep/v1/routes/retry": { body: RouteRetryRequest; response: RouteRetryResponse };
  "GET /skep/v1/nodes/:id/route-probe": { response: RouteProbe };
}
