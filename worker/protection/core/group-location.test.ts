import { expect, test } from "vitest";

import { CONTROLLERS, locateGroup, type LocationInput } from "./group-location.js";

const DEBIAN: LocationInput = {
  choice: "auto",
  engineDriver: "systemd",
  isRootless: false,
  controllers: CONTROLLERS,
  ownPaths: ["/system.slice/skepd.service"],
};

test.each<[Partial<LocationInput>, string | undefined, RegExp]>([
  [{}, "skep.slice", /^$/],
  [{ engineDriver: "cgroupfs" }, "/skep", /^$/],
  [{ choice: "/apps.slice", ownPaths: ["/"] }, "apps.slice", /^$/],
  [{ controllers: ["cpu", "pids"] }, "skep.slice", /no cgroup controller for memory$/],
  [{ controllers: [] }, undefined, /for memory, cpu, pids$/],
  [{ ownPaths: ["/system.slice/ci.service"] }, undefined, /neither as skepd.service/],
  [{ isRootless: true }, undefined, /not run as root/],
  [{ choice: "off" }, undefined, /--task-cgroup off/],
  [{ choice: "/apps" }, undefined, /systemd driver needs/],
  [{ choice: "/system.slice" }, undefined, /contains skepd itself/],
])("a host with %j", (differences, name, reason) => {
  const { location, missing = "" } = locateGroup({ ...DEBIAN, ...differences });
  expect(location?.name).toBe(name);
  expect(missing).toMatch(reason);
});
