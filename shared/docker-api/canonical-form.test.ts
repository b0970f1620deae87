import { Type } from "@sinclair/typebox";
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { canonicalForm } from "./canonical-form.js";
import { choice, Int64, mapOf, reply, struct, Text, TextList, TextMap } from "./schema.js";

const Inner = struct({ Order: choice("stop-first", "start-first"), List: TextList });
const Shape = struct({
  Name: Text,
  Count: Int64,
  Labels: TextMap,
  Inner,
  Inners: Type.Array(Inner),
  ByName: mapOf(Inner),
  State: choice("", "active"),
  Only: choice("cfssl"),
});

test.each<[string, unknown, unknown]>([
  ["null for a list, a map, a struct", { Labels: null, Inner: null, Inners: null }, {}],
  ["null for a number or a string", { Count: null, Name: null }, {}],
  [
    "null deep inside",
    { Inners: [{ List: null }], ByName: { a: { List: null } } },
    { Inners: [{}], ByName: { a: {} } },
  ],
  ["an empty string for a choice", { Inner: { Order: "" }, Only: "" }, { Inner: {} }],
  ["an empty string that is one of the choices", { State: "" }, { State: "" }],
  ["an empty string for a text field", { Name: "" }, { Name: "" }],
  ["zero and false are values", { Count: 0 }, { Count: 0 }],
  [
    "names in another case",
    { NAME: "a", inner: { order: "start-first" } },
    { Name: "a", Inner: { Order: "start-first" } },
  ],
  [
    "map keys are not property names",
    { Labels: { NAME: "a", name: "b" } },
    { Labels: { NAME: "a", name: "b" } },
  ],
  [
    "unknown properties stay, null included",
    { Extra: null, Inner: { more: [null, ""] } },
    { Extra: null, Inner: { more: [null, ""] } },
  ],
  [
    "values of the wrong type stay, for validation to reject",
    { Inners: "x", Inner: [1], Labels: 3 },
    { Inners: "x", Inner: [1], Labels: 3 },
  ],
])("%s", (_name, sent, canonical) => {
  expect(canonicalForm(Shape, sent)).toEqual(canonical);
});

test("null for a required property stays, for validation to reject", () => {
  expect(canonicalForm(reply({ ID: Text }, {}), { ID: null })).toEqual({ ID: null });
});

test("a key named __proto__ is an ordinary key", () => {
  const sent = JSON.parse('{"Name":null,"__proto__":{"x":1}}') as object;
  const canonical = canonicalForm(Shape, sent) as object;
  expect(Object.keys(canonical)).toEqual(["__proto__"]);
  expect(Object.getPrototypeOf(canonical)).toBe(Object.prototype);
});

test("any input is left unmodified, and the conversion is idempotent", async () => {
  await fc.assert(
    fc.property(
      fc.dictionary(
        fc.oneof(
          fc.constantFrom("Name", "name", "Inner", "Inners", "ByName", "Labels"),
          fc.string(),
        ),
        fc.jsonValue(),
      ),
      (sent) => {
        const before = structuredClone(sent);
        const once = canonicalForm(Shape, sent);
        expect(sent).toEqual(before);
        expect(canonicalForm(Shape, once)).toBe(once);
      },
    ),
  );
});
