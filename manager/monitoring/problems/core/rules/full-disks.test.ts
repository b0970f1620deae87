import { expect, test } from "vitest";

import type { DiskDescription } from "../../../../../shared/docker-api/node-spec.js";
import { ManualClock } from "../../../../../shared/ports/manual-clock.js";
import { createNode } from "../../../../../test/store/samples.js";
import { createMemoryStore } from "../../../../store/memory-store.js";
import { findFullDisks } from "./full-disks.js";

const ENGINE = { Path: "/docker", MountPoint: "/", Resource: "space", HasImages: true } as const;
const DATA = {
  Path: "/a b/skep",
  MountPoint: "/a b",
  Resource: "inodes",
  HasImages: false,
} as const;
const FULL = "the disk of /docker is more than 95% full";

test.each<[string, string, DiskDescription, RegExp]>([
  [
    "warning",
    "On host host1, the disk of /docker will be full within a day at the present rate",
    { Shortages: [{ ...ENGINE, Level: "filling" }] },
    /Stop what grows there, or enlarge the disk\.$/,
  ],
  [
    "warning",
    "On host host1, the disk of /docker is nearly full",
    { Shortages: [{ ...ENGINE, Level: "nearly-full" }] },
    /du -x -h -d 5 '\/' .*docker ps --all --size.*docker rm .*docker image prune/,
  ],
  [
    "critical",
    "On host host1, the disk of /a b/skep has run out of inodes, and the disk of /docker is nearly full",
    {
      Shortages: [
        { ...ENGINE, Level: "nearly-full" },
        { ...DATA, Level: "full" },
      ],
    },
    /--inodes -d 5 '\/a b' .*enlarge the disk\.$/,
  ],
  [
    "critical",
    "Host host1 takes no new tasks, because the disk of /docker is full",
    { Full: FULL, Shortages: [{ ...ENGINE, Level: "full" }] },
    /docker image prune/,
  ],
  [
    "critical",
    `Host host1 takes no new tasks, because ${FULL}`,
    { Full: FULL },
    /docker system df/,
  ],
])("%s: %s", async (severity, cause, disk, remedy) => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  await store.update((tx) => {
    tx.apply(createNode("host1", { description: { Hostname: "host1", Disk: disk } }));
    tx.apply(createNode("host2"));
  });
  const findings = findFullDisks({ view: store.committed });
  expect(findings).toMatchObject([{ subject: { Name: "host1" }, severity, cause }]);
  expect(findings[0]?.remedy).toMatch(remedy);
});

test("the full disk of a host that is down is only a warning", async () => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const status = { state: "down", message: "", address: "" } as const;
  await store.update((tx) => {
    tx.apply(createNode("host1", { status, description: { Disk: { Full: FULL } } }));
  });
  expect(findFullDisks({ view: store.committed })).toMatchObject([{ severity: "warning" }]);
});
