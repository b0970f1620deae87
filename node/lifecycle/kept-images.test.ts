/** A host that stops being a manager may have the only copy of the cluster's images. */
import { once } from "node:events";
import { readdir } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { expect, test } from "vitest";

import { IMAGE_STORE } from "../../manager/features/images/memory.js";
import { RELAXED } from "../../test/e2e/failure-detection.js";
import { pushSample, type SampleImage, sampleImage } from "../../test/samples/images.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { createHost, temporaryFolder } from "../../test/test-host.js";
import type { NodeLifecycle } from "./node-lifecycle.js";

const [before, after] = [sampleImage(), sampleImage()];

async function push(host: NodeLifecycle, image: SampleImage): Promise<void> {
  const client = { user: "local", role: "admin", address: "", agent: "" };
  const path = join(await temporaryFolder(), "registry");
  const server = createServer((request, response) => {
    const { registry } = host.node!.manager!.memory.get(IMAGE_STORE);
    registry.handle(request, response, { authorize: () => ({ client }) });
  });
  await once(server.listen(path), "listening");
  await pushSample(path, "app:1", image).finally(() => server.close());
}

/** A cluster that has got one image before its backup, and one after it. */
async function backedUpCluster() {
  const dataDir = await temporaryFolder();
  const host = createHost(dataDir);
  const nodeId = await host.init(RELAXED);
  await push(host, before);
  const backup = Readable.from([await buffer(host.node!.manager!.backup().content)]);
  await push(host, after);
  return { backup, dataDir, host, nodeId };
}

async function expectBothImages(host: NodeLifecycle): Promise<void> {
  const { memory, store } = host.node!.manager!;
  const images = memory.get(IMAGE_STORE);
  const held = () =>
    [before, after].map(
      ({ digest }) => images.holds(digest) && store.committed.image(digest)?.names,
    );
  await waitFor(() => expect(held()).toEqual([["app:1"], [`kept:${after.digest.slice(7, 19)}`]]));
}

test("a former manager joins a restored cluster, and gives it the images once it is promoted", async () => {
  const { backup, dataDir, host, nodeId } = await backedUpCluster();
  await host.close();
  const restored = createHost(await temporaryFolder(), { hostname: "host2" });
  await restored.restore(backup, {});
  const managers = restored.status().managers.map(({ address }) => address);
  const former = createHost(dataDir, { managers });
  await former.resume();
  await waitFor(() => expect(former.status().role).toBe("worker"));
  expect(await readdir(dataDir)).toContain("kept-images");

  await restored.node!.manager!.store.update((tx) => {
    const spec = { ...tx.view.node(nodeId)!.spec, Role: "manager" } as const;
    tx.apply({ kind: "update-node", nodeId, spec });
  });
  await expectBothImages(restored);
  await waitFor(async () => expect(await readdir(join(dataDir, "kept-images"))).toEqual([]));
});

test("the images outlast leaving, and another cluster on the same host", async () => {
  const { backup, host } = await backedUpCluster();
  await host.leave({ forced: true });
  await host.init(RELAXED);
  await host.leave({ forced: true });
  await host.restore(backup, {});
  await expectBothImages(host);
});
