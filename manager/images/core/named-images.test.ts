import { expect, test } from "vitest";

import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { createService, sampleRevision, sampleService } from "../../../test/store/samples.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { findNamedImages } from "./named-images.js";

test("finds the images of the current and the previous spec, by tag and by digest", async () => {
  const { store } = createMemoryStore({ clock: new ManualClock() });
  const { frame, id: serviceId } = sampleService("web");
  const revisionWith = (number: number, image: string) => ({
    ...sampleRevision("web", number),
    template: { ContainerSpec: { Image: image } },
  });
  await store.update((tx) => {
    tx.apply(createService("web")); // image:1
    const update = { kind: "update-service", serviceId, frame } as const;
    tx.apply({ ...update, revision: 2, newRevision: revisionWith(2, "app") });
    const previous = { frame, revision: 2 };
    const newRevision = revisionWith(3, "hub:5000/app:3@sha256:ab");
    tx.apply({ ...update, revision: 3, newRevision, previous });
  });
  const images = ["image:1", "app:latest", "hub:5000/app@sha256:ab", "hub:5000/app:3"];
  expect(findNamedImages(store.committed, { images })).toEqual({
    named: ["app:latest", "hub:5000/app@sha256:ab"],
  });
});
