import { expect, test } from "vitest";

import { roleOfPath } from "./route-roles.js";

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
  expect(roleOfPath(method, path)).toBe(role);
});
