/** What a manager asks of another one that is to copy an image, over a real bulk connection. */
import { createServer } from "node:http";

import { expect, onTestFinished, test } from "vitest";

import { digestOf } from "../../../shared/images/digest.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { RpcServer } from "../../../shared/rpc/rpc-server.js";
import { testCluster } from "../../../test/identities.js";
import { COPIED_HEADER } from "./core/registry-route.js";
import { Replicator, type ReplicatorOptions } from "./replicator.js";

test.each([
  { release: "this release", readsAll: true, blobs: 150, requests: 2 },
  { release: "an earlier release", readsAll: false, blobs: 3, requests: 3 },
])("a manager of $release copies $blobs blobs in $requests requests", async (example) => {
  const copied: string[][] = [];
  const registry = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, "http://manager");
    const digests = [pathname.split("/").at(-1)!];
    if (example.readsAll) digests.push(...searchParams.getAll("also"));
    copied.push(digests);
    response.writeHead(204, example.readsAll ? { [COPIED_HEADER]: digests.length } : {}).end();
  });
  const { identity } = await (await testCluster()).certify("manager");
  const server = new RpcServer({ identity, clock: systemClock, logger: silentLogger });
  server.bulk((socket) => void registry.emit("connection", socket));
  const port = await server.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => server.close());
  const replicator = new Replicator({
    ...{ nodeId: "own", identity, nameOf: String, logger: silentLogger },
    managers: () => [{ nodeId: "other", address: `127.0.0.1:${port}` }],
  } as unknown as ReplicatorOptions);

  const digests = Array.from({ length: example.blobs }, (_, at) => digestOf(Buffer.of(at)));
  const holders = await replicator.spread(digests.map((digest) => ({ digest, size: 1 })));

  expect(holders).toEqual(["own", "other"]);
  expect(copied.flat()).toEqual(digests);
  expect(copied).toHaveLength(example.requests);
});
