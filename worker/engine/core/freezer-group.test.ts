import { expect, test } from "vitest";

import { cgroupToFreeze, freezerGroup } from "./freezer-group.js";

test.each([
  ["/skep", "/skep/pooled_s1"],
  ["skep.slice", "skep-pooled_s1.slice"],
])("the tasks of a service within %s are in %s", (parent, group) => {
  expect(freezerGroup(parent, "s1")).toBe(group);
});

test.each([
  ["/freezer/skep/pooled_s1/c1", "/freezer/skep/pooled_s1"],
  ["/skep.slice/skep-pooled_s1.slice/docker-c1.scope", "/skep.slice/skep-pooled_s1.slice"],
  ["/skep.slice/docker-c1.scope", "/skep.slice/docker-c1.scope"],
  ["/pooled_hosts/skep/c1", "/pooled_hosts/skep/c1"],
])("a container in %s is frozen through %s", (own, frozen) => {
  expect(cgroupToFreeze(own)).toBe(frozen);
});
