import { expect, test } from "vitest";

import type { RollbackPlan } from "../docker-api/release.js";
import { rollbackDataNote } from "./rollback.js";

test.each([
  [true, "Other data does not go back, such as that of Skep's PostgreSQL."],
  [false, "the data in volumes stays as it is."],
])("if the snapshot's restore is %s, the note says which data stays", (IsRestored, expected) => {
  const plan = { Migrations: [], Snapshot: { IsRestored }, Target: { Stack: "shop" } };
  expect(rollbackDataNote(plan as unknown as RollbackPlan)).toContain(expected);
});
