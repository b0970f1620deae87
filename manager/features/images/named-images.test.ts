import { expect, test } from "vitest";

import { DEFAULT_LEGO_IMAGE } from "../../../shared/model/dns-challenge.js";
import { DEFAULT_ROUTER_IMAGE } from "../../../shared/model/router.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { sampleTask } from "../../../test/samples/objects.js";
import { createService, sampleRevision, sampleService } from "../../../test/store/samples.js";
import { repositoryFacts } from "../../scheduling/volumes/core/lookup/read-volumes.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { putRepository } from "../volumes/records/write-volumes.js";
import { usersOfImages } from "./core/image-use.js";
import { findNamedImages } from "./named-images.js";

test("finds the images of the current and the previous spec, and of a task that waits", async () => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const { frame, id: serviceId } = sampleService("web");
  const revisionWith = (number: number, image: string) => ({
    ...sampleRevision("web", number),
    template: { ContainerSpec: { Image: image } },
  });
  await store.update((tx) => {
    tx.apply(createService("web")); // image:1
    const update = { kind: "update-service", serviceId, frame } as const;
    tx.apply({ ...update, revision: 2, newRevision: revisionWith(2, "docker.io/library/app") });
    const previous = { frame, revision: 2 };
    const newRevision = revisionWith(3, "hub:5000/app:3@sha256:ab");
    tx.apply({ ...update, revision: 3, newRevision, previous });
  });
  const images = ["image:1", "app:latest", "hub:5000/app@sha256:ab", "hub:5000/app:3"];
  expect(findNamedImages(store.committed, { images })).toEqual({
    named: ["app:latest", "hub:5000/app@sha256:ab"],
  });

  const task = sampleTask({ service: serviceId, state: "pending", desired: "ready" });
  await store.update((tx) => tx.apply({ kind: "create-task", task }));
  expect(findNamedImages(store.committed, { images }).named).toContain("image:1");
});

test("the images of restic, the router and lego are in use without their services", async () => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const image = "skep.internal/restic:1@sha256:ab";
  const settings = { repository: "/backups", image, schedule: "@daily", keep: "1" };
  await store.update((tx) => putRepository(tx, { ...repositoryFacts(tx.view), settings }));
  const images = ["skep.internal/restic@sha256:ab", DEFAULT_ROUTER_IMAGE, DEFAULT_LEGO_IMAGE];
  expect(findNamedImages(store.committed, { images }).named).toEqual(images);
  expect([...usersOfImages(store.committed)]).toEqual([["sha256:ab", ["skep-backup"]]]);
});
