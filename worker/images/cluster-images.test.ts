import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import { ClusterImages, type ClusterImagesOptions } from "./cluster-images.js";

const HEX = "a".repeat(64);

test.each([
  [`referrers/sha256:${HEX}?artifactType=a`, 404],
  [`manifests/sha256-${HEX}`, 404],
  [`manifests/sha256:${HEX}`, 403],
  [`referrers/blobs/sha256:${HEX}`, 403],
])("if no manager gives %s, the engine gets %i", async (path, status) => {
  const images = new ClusterImages({
    identity: {},
    managers: () => [],
    ownRegistry: () => undefined,
    random: { below: () => 0 },
  } as unknown as ClusterImagesOptions);
  const server = createServer(images.source(`sha256:${HEX}`));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  expect((await fetch(`http://127.0.0.1:${port}/v2/app/${path}`)).status).toBe(status);
});
