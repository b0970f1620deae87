/** A standby pulls the images of its services before it has to start them. */
import { expect, test } from "vitest";

import { Prefetcher } from "../../manager/dispatcher/prefetcher.js";
import type { NodeId, ServiceId } from "../../shared/model/ids.js";
import type { ImageRequest } from "../../shared/model/image-request.js";
import { sampleRevision } from "../samples/objects.js";
import { StandbyWorld } from "./standby-world.js";

/** `db` has two volumes on n1, and n2 is their standby. */
async function start() {
  const site = await StandbyWorld.start({ services: { db: { a: {}, b: {} } } });
  const { clock, store, view } = site.world;
  const asked: string[] = [];
  const sessions = new Map(
    view.nodes().map(({ id }) => [
      id,
      {
        prefetch: ({ platform, pull, revision }: ImageRequest) =>
          void asked.push([id, revision, platform, pull].filter(Boolean).join(" ")),
        prefetchNetwork: () => undefined,
      },
    ]),
  );
  const prefetcher = new Prefetcher({ clock, store, sessions });
  store.watch(({ events }) => prefetcher.observe(events));
  prefetcher.start();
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

test.each([
  [{}, ["n2 db/2"]],
  [{ "skep.option.platform": "linux/386" }, ["n2 db/2 linux/386"]],
  [{ "skep.option.pull": "missing" }, ["n2 db/2 missing"]],
  [{ "skep.option.pull": "never" }, []],
])("a new revision with the options %j leads to the requests %j", async (Labels, requests) => {
  const { site, takeAsked } = await start();
  takeAsked();
  const { frame, id: serviceId } = site.world.view.service("db" as ServiceId)!;
  const { ContainerSpec } = site.world.view.revision(serviceId, 1)!.template;
  const template = { ContainerSpec: { ...ContainerSpec, Labels } };
  const newRevision = sampleRevision({ serviceId, number: 2, template });
  await site.world.apply({ kind: "update-service", serviceId, frame, revision: 2, newRevision });
  expect(takeAsked()).toEqual(requests);
});
