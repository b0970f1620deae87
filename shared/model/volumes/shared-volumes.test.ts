import { expect, test } from "vitest";

import type { Driver } from "../../docker-api/driver.js";
import { labelsProblem } from "../../settings/core/check-labels.js";
import { isSharedMount, sharedLabelProblem } from "./shared-volumes.js";

const BIND = { Options: { type: "none", o: "bind", device: "/mnt/share/a" } };

test.each<[Driver, string | undefined, boolean | "refused"]>([
  [{}, undefined, false],
  [{ Options: { type: "nfs", device: ":/a" } }, undefined, true],
  [{ Name: "rclone" }, undefined, true],
  [{ Name: "lvm" }, "false", false],
  [BIND, undefined, false],
  [BIND, "true", true],
  [BIND, "maybe", "refused"],
  [{}, "true", "refused"],
  [{ Options: { type: "tmpfs", device: "tmpfs" } }, "true", "refused"],
])("a volume of %j with skep.shared=%s is shared: %s", (DriverConfig, label, expected) => {
  const VolumeOptions = { DriverConfig, Labels: { ...(label && { "skep.shared": label }) } };
  const mount = { Type: "volume", Source: "a", VolumeOptions } as const;
  const problem = sharedLabelProblem(mount) ?? labelsProblem("volume", VolumeOptions.Labels);
  expect(problem ? "refused" : isSharedMount(mount)).toBe(expected);
});
