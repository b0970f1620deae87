import { expect, test } from "vitest";

import { changingRequest, refusedRequest } from "./observed-requests.js";

const client = { user: "alice", role: "admin", address: "192.0.2.1", agent: "docker" };

test.each([
  ["POST", "/containers/create?name=x", "create container : done"],
  ["POST", "/containers/db/exec", "exec container db: done"],
  ["DELETE", "/images/web:1", "remove image web:1: done"],
  ["POST", "/build?t=x", "build build : done"],
  ["POST", "/containers/db/start", undefined],
  ["GET", "/containers/json", undefined],
  ["POST", "/swarm/init", "init swarm : done"],
  ["DELETE", "/skep/v1/volumes/data", "remove volume data: done"],
] as const)("%s %s: %s", (method, path, expected) => {
  const entry = changingRequest(client, { method, path }, 200);
  const text = entry && `${entry.action} ${entry.objectType} ${entry.objectName}: ${entry.outcome}`;
  expect(text).toBe(expected);
});

test("a failed request and a refused one are told apart, without their parameters", () => {
  const request = { method: "POST", path: "/containers/create" };
  expect(changingRequest(client, request, 500)?.outcome).toBe("failed");
  expect(refusedRequest(client, "POST", "/swarm/update?x=secret")).toEqual({
    ...client,
    action: "POST",
    objectType: "api",
    objectId: "",
    objectName: "/swarm/update",
    fields: "",
    outcome: "refused",
  });
});
