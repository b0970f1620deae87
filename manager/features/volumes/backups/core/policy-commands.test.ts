import { beforeEach, expect, test } from "vitest";

import type { Snapshot } from "../../../../../shared/records/backups.js";
import {
  addPolicyService,
  CREATE_CLUSTER,
  NODE,
  volumeMount,
} from "../../../../../test/backups/policies.js";
import { change, newStore } from "../../../../../test/store/writes.js";
import type { Store } from "../../../../store/store.js";
import { type CopyPlan, planServiceCopies } from "./policy-commands.js";

let store: Store;
beforeEach(async () => {
  store = newStore().store;
  await change(store, ...CREATE_CLUSTER);
});

function plan(
  purpose: "restore" | "verify",
  contents: Record<string, Snapshot["content"]>,
): readonly CopyPlan[] {
  const copies = Object.entries(contents).map(([key, content]) => ({
    key,
    into: `${key}.scratch`,
    snapshot: { id: "0123abcd", atMs: 0, bytes: 1, content },
  }));
  return planServiceCopies(store.committed, NODE, copies, purpose);
}

test("the copy of a service has the restored volumes, and reaches nothing that the real one uses", async () => {
  await addPolicyService(
    store,
    "db",
    [
      { ...volumeMount("data-{{.Task.Slot}}"), Target: "/data", ReadOnly: true },
      { ...volumeMount("files"), ReadOnly: true },
      volumeMount("logs"),
      { ...volumeMount("app.db.skep-file"), VolumeOptions: { Subpath: "file" } },
      { Type: "bind", Source: "/srv", Target: "/srv" },
      { Type: "bind", Source: "/run/docker.sock", Target: "/run/docker.sock" },
    ],
    { "data-{{.Task.Slot}}": { check: "check" } },
  );
  const { template } = plan("verify", { "data-1": "files", files: "files" })[0]!;
  expect(template.Networks).toEqual([{ Target: "none" }]);
  expect(template.ContainerSpec?.Mounts).toEqual([
    { Type: "volume", Source: "data-1.scratch", Target: "/data", VolumeOptions: {} },
    {
      Type: "volume",
      Source: "files.scratch",
      Target: "/files",
      VolumeOptions: {},
      ReadOnly: true,
    },
    { Type: "volume", Target: "/logs" },
    { Type: "bind", Source: "/srv", Target: "/srv", ReadOnly: true },
  ]);
});

test.each([
  ["restore", { a: "files", b: "files" }, []],
  ["restore", { a: "dump", b: "dump", c: "dump" }, ["load a, load c", "load b"]],
  ["verify", { a: "dump", c: "files" }, ["load a, check a, check c"]],
  ["verify", { a: "files", b: "dump" }, ["load b, check b", "check a"]],
  ["verify", { a: "dump", b: "dump" }, ["load a", "load b, check b", "check a"]],
] as const)("to %s %j, copies of services start for %j", async (purpose, contents, starts) => {
  const policy = (key: string) => ({ load: `load ${key}`, check: `check ${key}` });
  await addPolicyService(store, "app", ["a", "b", "c"].map(volumeMount), {
    a: policy("a"),
    c: policy("c"),
  });
  await addPolicyService(store, "db", [volumeMount("b")], { b: policy("b") });
  expect(
    plan(purpose, contents).map(({ commands }) => commands.map(({ line }) => line).join(", ")),
  ).toEqual(starts);
});

test("a dump that nothing loads does not count as restored", async () => {
  await addPolicyService(store, "db", [volumeMount("data")], { data: { keep: "1" } });
  expect(() => plan("restore", { data: "dump" })).toThrow("no service has a load command for data");
});

test("the copy of a service on shared storage reaches neither its shares nor its sockets", async () => {
  const VolumeOptions = { DriverConfig: { Name: "nas" }, Labels: { "skep.shared": "true" } };
  const shares = ["a", "b"].map((name) => ({ ...volumeMount(name), VolumeOptions }));
  const sockets = { Type: "bind", Source: "/srv/db", Target: "/var/run/db" } as const;
  await addPolicyService(store, "db", [...shares, sockets], { a: { dump: "dump", load: "load" } });
  expect(plan("verify", { a: "dump" })[0]!.template.ContainerSpec).toMatchObject({
    Env: ["SKEP_VERIFICATION=1"],
  });
  expect(plan("verify", { a: "dump" })[0]!.template.ContainerSpec?.Mounts).toEqual([
    { Type: "volume", Source: "a.scratch", Target: "/a", VolumeOptions: {} },
    { Type: "volume", Target: "/b" },
    { Type: "volume", Target: "/var/run/db" },
  ]);
});
