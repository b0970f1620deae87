import { KindGuard, type TSchema } from "@sinclair/typebox";
import * as fc from "fast-check";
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
  [{ Env: ["A=1", "A=2"] }, { Env: ["A=2", "A=1"] }],
  [{ Hosts: ["::1 a b", "::2 b"] }, { Hosts: ["::2 b", "::1 a b"] }],
  [{ Args: ["a", "b"] }, { Args: ["b", "a"] }],
  [{ Mode: { Global: {} } }, { Mode: { GlobalJob: {} } }],
])("%j differs from %j", (one, other) => {
  expect(comparableSpec(one)).not.toEqual(comparableSpec(other));
});

test("all maps of a spec are known", () => {
  expect(new Set(fieldsIn(ServiceSpec, "", KindGuard.IsRecord))).toEqual(MAP_FIELDS);
});

/** The first network is the first interface. Skep runs no plugins, which have the last two. */
const ORDERED = [
  ...["Args", "Command", "Test", "Nameservers", "Search", "Options", "Preferences", "Networks"],
  ...["PluginPrivilege", "Value"],
];

const ENTRIES: Record<string, (name: string) => unknown> = {
  Env: (name) => `${name}=${name.length}`,
  Hosts: (name) => `10.0.0.${name.length} ${name}`,
  Ulimits: (Name) => ({ Name, Soft: Name.length }),
};

test.each([...new Set(fieldsIn(ServiceSpec, "", KindGuard.IsArray))])(
  "the order of %s counts only if it has a meaning",
  async (field) => {
    const comparable = (names: string[]): string =>
      JSON.stringify(comparableSpec({ [field]: names.map(ENTRIES[field] ?? String) }));
    const orders = fc
      .uniqueArray(fc.stringMatching(/^[ab1.-]{1,3}$/), { minLength: 2 })
      .chain((all) =>
        fc.tuple(fc.constant(all), fc.shuffledSubarray(all, { minLength: all.length })),
      );
    await fc.assert(
      fc.property(orders, ([one, other]) => {
        const isSame = !ORDERED.includes(field) || one.join() === other.join();
        expect(comparable(one) === comparable(other)).toBe(isSame);
        expect(comparable(one)).not.toBe(comparable(other.slice(1)));
      }),
    );
  },
);

function fieldsIn(schema: TSchema, name: string, isWanted: (schema: TSchema) => boolean): string[] {
  const own = isWanted(schema) ? [name] : [];
  if (KindGuard.IsArray(schema)) return [...own, ...fieldsIn(schema.items, name, isWanted)];
  if (!KindGuard.IsObject(schema)) return own;
  return Object.entries(schema.properties).flatMap(([key, part]) => fieldsIn(part, key, isWanted));
}
