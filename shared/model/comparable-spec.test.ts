import { KindGuard, type TSchema } from "@sinclair/typebox";
import { expect, test } from "vitest";

import { ServiceSpec } from "../docker-api/service-spec.js";
import { comparableSpec, MAP_FIELDS } from "./comparable-spec.js";

const [A, B] = [{ SecretName: "a" }, { SecretName: "b" }];

test.each([
  [{ Privileges: { CredentialSpec: null, NoNewPrivileges: false } }, {}],
  [{ Labels: {}, Env: [], User: "", Healthcheck: { Retries: 0 } }, {}],
  [{ Mounts: [{ Target: "/a", ReadOnly: false }] }, { Mounts: [{ Target: "/a" }] }],
  [{ Secrets: [A, B] }, { Secrets: [B, A] }],
])("%j has the same effect as %j", (one, other) => {
  expect(comparableSpec(one)).toEqual(comparableSpec(other));
});

test.each([
  [{ Init: false }, {}],
  [{ Resources: { SwapBytes: 0 } }, {}],
  [{ Labels: { flag: "" } }, {}],
  [{ Args: [""] }, {}],
  [{ Args: ["a", "b"] }, { Args: ["b", "a"] }],
  [{ Mode: { Global: {} } }, { Mode: { GlobalJob: {} } }],
])("%j differs from %j", (one, other) => {
  expect(comparableSpec(one)).not.toEqual(comparableSpec(other));
});

test("all maps of a spec are known", () => {
  expect(new Set(mapsIn(ServiceSpec, ""))).toEqual(MAP_FIELDS);
});

function mapsIn(schema: TSchema, name: string): string[] {
  if (KindGuard.IsRecord(schema)) return [name];
  if (KindGuard.IsArray(schema)) return mapsIn(schema.items, name);
  if (!KindGuard.IsObject(schema)) return [];
  return Object.entries(schema.properties).flatMap(([key, part]) => mapsIn(part, key));
}
