import { expect, test } from "vitest";

import type { ServiceId } from "../../../shared/model/ids.js";
import { commandOf, createService, idOf } from "../../../test/store/samples.js";
import { applyCommand } from "./apply.js";
import { applyChange } from "./apply/change.js";
import { Draft } from "./draft.js";
import { Head } from "./head.js";
import { emptyReplicatedState } from "./replicated-state.js";
import { serviceSubset } from "./service-subset.js";
import type { StoreView } from "./view.js";

// The revision is stored after or before its service, so it must count in either order.
const subset = serviceSubset(
  ({ id, revision }, view) => id.startsWith("a") && view.revision(id, revision) !== undefined,
);
const listed = (view: StoreView) => subset(view).map(({ id }) => id.slice(0, 2));
const removal = (name: string) =>
  ({ kind: "remove-service", serviceId: idOf<ServiceId>(name) }) as const;

test("a subset follows the services that come and go, in the order of their ids", () => {
  const replica = emptyReplicatedState();
  applyCommand(replica, commandOf([createService("a2"), createService("b1")]));
  expect(listed(replica.tables)).toEqual(["a2"]);
  applyCommand(replica, commandOf([createService("a1"), createService("b2")]));
  expect(listed(replica.tables)).toEqual(["a1", "a2"]);
  applyCommand(replica, commandOf([removal("a2")]));
  expect(listed(replica.tables)).toEqual(["a1"]);
});

test("a subset forgets the changes that are rolled back", () => {
  const replica = emptyReplicatedState();
  applyCommand(replica, commandOf([createService("a1")]));
  const head = new Head(replica.tables);
  expect(listed(head)).toEqual(["a1"]);
  const draft = new Draft(head, { atMs: 5_000, sequence: head.sequence + 1 });
  for (const change of [createService("a2"), removal("a1")]) applyChange(draft, change);
  expect(listed(head)).toEqual(["a2"]);
  draft.rollback();
  expect(listed(head)).toEqual(["a1"]);
});
