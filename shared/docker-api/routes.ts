/** `/skep/v1/routes`: the routes of all services, and the routers. An extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, reply, Text, TextList, Timestamp } from "./schema.js";

/** A problem that begins so does not end until the route's config or secret is corrected. */
export const REFUSED_BY_CADDY = "Caddy refuses";

export const RouteCertificate = reply(
  { Source: choice("acme", "local", "own", "off") },
  /** They are absent until there is a certificate. */
  { Issuer: Text, NotAfter: Timestamp },
);
export type RouteCertificate = Static<typeof RouteCertificate>;

export const RouteStatus = reply(
  {
    /** Such as `https://shop.example.com/api`. */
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
    /** Why it is not ready. Those of a ready route are warnings. */
    Problems: TextList,
  },
  {},
);
export type RouteStatus = Static<typeof RouteStatus>;

export const RouterStatus = reply(
  { NodeID: Text, Hostname: Text, State: choice("ready", "pending", "failing") },
  { Problem: Text },
);
export type RouterStatus = Static<typeof RouterStatus>;

export const RouteList = reply(
  { Routes: Type.Array(RouteStatus), Routers: Type.Array(RouterStatus) },
  /** The root of the local authority as PEM, once a route has needed it. */
  { LocalRoot: Text },
);
export type RouteList = Static<typeof RouteList>;
