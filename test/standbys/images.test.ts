/** A standby pulls the images of its services before it has to start them. */
import { expect, test } from "vitest";

import { StandbyPrefetcher } from "../../manager/dispatcher/standby-prefetcher.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import type { ImageRequest } from "../../shared/model/image-request.js";
import { sampleRevision } from "../samples/objects.js";
import { StandbyWorld } from "./standby-world.js";

/** `db` has two volumes on n1, and n2 is their standby. */
async function start() {
  const site = await StandbyWorld.start({ services: { db: { a: {}, b: {} } } });
  const { store, view } = site.world;
  const asked: string[] = [];
  const sessions = new Map(
    view
      .nodes()
      .map(({ id }) => [
        id,
        { prefetch: ({ revision }: ImageRequest) => void asked.push(`${id} ${revision}`) },
      ]),
  );
  const prefetcher = new StandbyPrefetcher({ store, sessions });
  store.watch(({ events }) => prefetcher.observe(events));
  prefetcher.send();
  return { site, prefetcher, takeAsked: () => asked.splice(0) };
}

test("the standby is asked once in each session, and so is its successor", async () => {
  const { prefetcher, site, takeAsked } = await start();
  expect(takeAsked()).toEqual(["n2 db/1"]);

  for (const id of ["n1", "n2", "n3"]) prefetcher.sessionStarted(id as NodeId);
  expect(takeAsked()).toEqual(["n2 db/1"]);

  await site.lose("n2");
  await site.world.pass(10);
  expect(takeAsked()).toEqual(["n3 db/1"]);
});

test("the standby is asked for the image of a new revision", async () => {
  const { site, takeAsked } = await start();
  takeAsked();
  const { frame, id: serviceId } = site.world.view.service("db" as ServiceId)!;
  const { template } = site.world.view.revision(serviceId, 1)!;
  const newRevision = sampleRevision({ serviceId, number: 2, template });
  await site.world.apply({ kind: "update-service", serviceId, frame, revision: 2, newRevision });
  expect(takeAsked()).toEqual(["n2 db/2"]);
});
