import { expect, test } from "vitest";

import { FEATURES } from "../../node/features.js";
import { splitRoute } from "../../shared/route-request.js";
import { filesOfRouteTypes } from "../../test/setup/route-types.js";
import { apiRoutes } from "./api-routes.js";
import { ownerOf } from "./core/route-owner.js";
import { asRouted, RouteRules } from "./core/route-rules.js";

const routes = apiRoutes(FEATURES);
const rules = new RouteRules(routes);

test("each route that has types is declared, and only once", () => {
  const declared = routes.map(({ name }) => name);
  expect(declared.toSorted()).toEqual([...filesOfRouteTypes().keys()].toSorted());
});

test("no route with a handler has a path that goes to the engine", () => {
  const served = routes.filter(({ handle }) => handle !== undefined).map(({ name }) => name);
  expect(served.filter((name) => ownerOf(splitRoute(name).path) === "engine")).toEqual([]);
});

test("each route of Skep has a handler, except those that the frontend passes on", () => {
  const proxied = routes.filter(({ handle }) => handle === undefined).map(({ name }) => name);
  const own = proxied.filter((name) => ownerOf(splitRoute(name).path) === "skep");
  expect(own.toSorted()).toEqual([
    "GET /healthz",
    "GET /metrics",
    "GET /readyz",
    "GET /skep/v1/exec/:id/ws",
    "GET /v2/*name/blobs/*digest",
    "GET /v2/*name/manifests/*reference",
    "POST /skep/v1/containers/:id/connect",
    "POST /skep/v1/containers/:id/probe",
    "POST /skep/v1/nodes/:id/build",
    "POST /skep/v1/nodes/:id/push",
    "POST /v2/*name/blobs/uploads/",
    "PUT /v2/*name/manifests/*reference",
  ]);
});

test("a request gets the role and the audit of its own route, and not those of a similar one", () => {
  for (const { audit, name, role } of routes) {
    const { method, path } = splitRoute(name);
    const sent = path.replace(/[:*]\w+/g, "x");
    const found = [rules.roleOf(method, sent), rules.auditsRequest(method, sent)];
    expect(found, name).toEqual([role, audit === "request"]);
  }
});

test.each([
  ["POST", "/swarm/init", true],
  ["DELETE", "/skep/v1/volumes/data?node=a/b", true],
  ["DELETE", "/skep/v1/volumes/a%2Fb", true],
  ["DELETE", "/skep/v1/volumes/data/copies/", true],
  ["POST", "/skep/v1/nodes/host1/build", true],
  ["POST", "/skep/v1/nodes/host1/isolate/plan", false],
  // This request is recorded with its change of the state.
  ["POST", "/services/create", false],
])("the audit log has the request %s %s: %s", (method, path, isAudited) => {
  expect(rules.auditsRequest(method, asRouted(path))).toBe(isAudited);
});

test.each([
  ["GET", "/containers/json?all=1", "viewer"],
  ["HEAD", "/containers/web.1/archive?path=/", "task-operator"],
  ["GET", "/images/registry.example.com/team/web:1/json", "viewer"],
  ["GET", "/distribution/team/web:1/json", "viewer"],
  ["POST", "/containers/web.1/exec", "task-operator"],
  ["POST", "/containers/create", "admin"],
  ["POST", "/containers/web.1/start", "admin"],
  ["POST", "/build", "admin"],
  ["GET", "/images/get", "admin"],
  ["GET", "/unknown", "admin"],
  // The engine would read these as other paths.
  ["GET", "/images/../containers/web/archive/json", "admin"],
  ["GET", "/images/%2e%2e/containers/json", "admin"],
  ["GET", "/images/x%2F..%2Fy/json", "admin"],
  ["GET", "/containers//json", "admin"],
  ["GET", "/containers/json/", "admin"],
  ["GET", "/services/x#/logs", "admin"],
  ["POST", "/services/create", "operator"],
  ["POST", "/swarm/update", "admin"],
  ["GET", "/skep/v1/drill?node=host1", "viewer"],
  ["POST", "/skep/v1/nodes/host1/isolate", "admin"],
  ["GET", "/images/web/history", "operator"],
  ["GET", "/containers/web.1/top", "viewer"],
  ["GET", "/containers/web.1/top?ps_args=", "viewer"],
  ["GET", "/containers/web.1/top?ps_args=-ef", "viewer"],
  ["GET", "/containers/web.1/top?ps_args=auxww", "viewer"],
  ["GET", "/containers/web.1/top?ps_args=-eo+pid%2C%25cpu%2Cargs", "viewer"],
  ["GET", "/containers/web.1/top?ps_args=axeww", "admin"],
  ["GET", "/containers/web.1/top?ps_args=-ex", "admin"],
  ["GET", "/containers/web.1/top?ps_args=-ef%20e", "admin"],
  ["GET", "/containers/web.1/top?ps_args=-o+pid,environ", "admin"],
  ["GET", "/containers/web.1/top?ps_args=-eo+uid=PID,args", "admin"],
  ["GET", "/containers/web.1/top?ps%5Fargs=e", "admin"],
  ["GET", "/containers/web.1/top?ps_args=aux&ps_args=e", "admin"],
  ["GET", "/containers/web.1/top?a=b;ps_args=e", "admin"],
  ["PATCH", "/services/x", "admin"],
])("%s %s needs the role %s", (method, path, role) => {
  expect(rules.roleOf(method, path)).toBe(role);
});
