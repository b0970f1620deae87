import { expect, test } from "vitest";

import type { Mount } from "../../docker-api/mount.js";
import { localVolumes, volumesStay } from "./local-volumes.js";

const DATA: Mount = { Type: "volume", Source: "data", Target: "/data" };

function withOptions(Options: Record<string, string>, Name?: string): Mount {
  return { ...DATA, VolumeOptions: { DriverConfig: { ...(Name && { Name }), Options } } };
}

test.each<[string, Mount, string[]]>([
  ["a named volume", DATA, ["data"]],
  ["one for each slot", { ...DATA, Source: "data-{{.Task.Slot}}" }, ["data-{{.Task.Slot}}"]],
  ["one for each task", { ...DATA, Source: "data-{{ .Task.ID }}" }, []],
  ["one with a size", withOptions({ size: "1g" }, "local"), ["data"]],
  ["a disk of the host", withOptions({ type: "ext4", device: "/dev/sdb1" }), ["data"]],
  ["an NFS share", withOptions({ type: "nfs", o: "addr=10.0.0.1", device: ":/data" }), []],
  ["a folder of the host", withOptions({ type: "none", o: "bind", device: "/srv" }), []],
  ["a file system in memory", withOptions({ type: "tmpfs", device: "tmpfs" }), []],
  ["a volume of another driver", withOptions({}, "rexray"), []],
  ["an anonymous volume", { Type: "volume", Target: "/data" }, []],
  ["a bind mount", { Type: "bind", Source: "/srv", Target: "/data" }, []],
])("%s", (_what, mount, expected) => {
  expect(localVolumes({ ContainerSpec: { Mounts: [mount] } })).toEqual(expected);
});

test.each([
  [undefined, true],
  ["true", true],
  ["false", false],
  ["no", true],
  ["", true],
])("with the label %j volumes stay: %s", (text, stay) => {
  expect(volumesStay(text === undefined ? {} : { "skep.volumes.stay": text })).toBe(stay);
});
