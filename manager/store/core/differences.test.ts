import { expect, test } from "vitest";

import { sampleTask } from "../../../test/samples/objects.js";
import type { ObjectType } from "./change.js";
import { differences } from "./differences.js";
import { addObject, OBJECT_TYPES } from "./object-access.js";
import { Tables } from "./tables.js";

/** Has the fields by which any table files its objects. */
const OBJECT = { ...sampleTask(), number: 1, spec: { Name: "one" }, frame: { Name: "one" } };

function stateWith(type: ObjectType, object: object): Tables {
  const tables = new Tables();
  addObject(tables, type, object);
  return tables;
}

test.each(OBJECT_TYPES)("a snapshot that adds, changes or removes a %s gives its event", (type) => {
  const changed = { ...OBJECT, version: 99 };
  const state = stateWith(type, OBJECT);

  expect(differences(new Tables(), state)).toEqual([{ type, after: OBJECT }]);
  expect(differences(state, stateWith(type, changed))).toEqual([
    { type, before: OBJECT, after: changed },
  ]);
  expect(differences(state, new Tables())).toEqual([{ type, before: OBJECT }]);
});

test("the order of properties and undefined ones are no change", () => {
  const same = { ...Object.fromEntries(Object.entries(OBJECT).reverse()), ranAtMs: undefined };
  expect(differences(stateWith("task", OBJECT), stateWith("task", same))).toEqual([]);
});
