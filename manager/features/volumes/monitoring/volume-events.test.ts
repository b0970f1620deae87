/** The events, notifications and metrics that follow from the records of volumes. */
import { afterEach, beforeEach, expect, test } from "vitest";

import { VolumeApi } from "../../../../test/setup/volume-api.js";
import { findVolume } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { notificationOf } from "../../notifications/core/notification.js";
import { putVolume } from "../records/write-volumes.js";
import { backupMetrics } from "./core/backup-metrics.js";

let world: VolumeApi;
beforeEach(async () => {
  world = await VolumeApi.start();
  await world.addService("db", ["data"], { Labels: { "skep.backup.data.keep": "1" } });
  await world.addCopy("data", "present1", "host1");
});
afterEach(() => world[Symbol.asyncDispose]());

/** Each with its notification. */
function events(): string[] {
  const { api } = world;
  return api.events
    .past()
    .filter(({ type }) => type === "volume" || type === "backup")
    .map(
      (event) =>
        `${event.type} ${event.action}: ${notificationOf(event, api.store.committed)?.message ?? "-"}`,
    );
}

const KEPT = "volume kept: A copy of volume data on host2 is not the current one, and is kept";

test("a backup starts and ends, and a record that takes its history over is no event", async () => {
  await world.addRepository();
  await world.skep("backup run -d data");
  await world.end("failed", "no room");
  await world.api.store.update((tx) => {
    const { backups, ...volume } = findVolume(tx.view, "data")!;
    const history = backups.history.map((one) => ({ ...one, endedAtMs: 1 }));
    putVolume(tx, { ...volume, key: "old", name: "old", backups: { ...backups, history } });
  });
  expect(events()).toEqual([
    "backup started: -",
    "backup failed: The backup of data failed: no room",
  ]);
});

test("a kept copy and the end of a policy are announced once", async () => {
  await world.addCopy("data", "former01", "host2", { replacedAtMs: 1 });
  await world.change("data", ({ policy: _, ...volume }) => volume);
  expect(events()).toEqual([
    KEPT,
    "volume policy-removed: Volume data has no backup policy any more",
  ]);
  expect(backupMetrics({ view: world.api.store.committed }, 0).at(-1)).toMatchObject({
    name: "skep_volume_kept_copies",
    samples: [{ labels: { volume: "data" }, value: 1 }],
  });
});

test("the original of a move counts as kept only if it outlasts the move", async () => {
  await world.skep("volume move -d --to host3 data");
  await world.addCopy("data", "former01", "host2", {
    replacedAtMs: world.operations[0]!.startedAtMs,
  });
  await world.end("completed", "done");
  expect(events()).toEqual([
    "volume started: -",
    "volume moved: Volume data was moved: done",
    KEPT,
  ]);
});
