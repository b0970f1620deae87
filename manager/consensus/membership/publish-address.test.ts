import { expect, test } from "vitest";

import type { NodeId } from "../../../shared/model/ids.js";
import { createNode, idOf } from "../../../test/store/samples.js";
import { change, newStore } from "../../../test/store/writes.js";
import type { JoinRaftRequest } from "./membership-rpc.js";
import {
  correctReplayedAddress,
  publishAddress,
  type PublishAddressOptions,
} from "./publish-address.js";

test("a manager publishes its address again when the log replaces it with an outdated one", async () => {
  const { store } = newStore();
  const nodeId = idOf<NodeId>("host1");
  const memberId = "1.0";
  await change(store, createNode("host1", { manager: { memberId, address: "10.0.0.3:2377" } }));
  const published: string[] = [];
  const link = {
    call: ({ request }: { request: JoinRaftRequest }) => published.push(request.host),
  };
  const address = { host: "10.0.0.3", port: 2377 };
  const options = { store, link, nodeId, memberId, address } as unknown as PublishAddressOptions;
  const { signal } = new AbortController();
  await publishAddress(options, signal);
  correctReplayedAddress(options, signal, (error) => expect.fail(String(error)));
  expect(published).toEqual([]);
  await change(store, {
    kind: "set-manager",
    nodeId,
    manager: { memberId, address: "10.0.0.33:2377" },
  });
  await expect.poll(() => published).toEqual(["10.0.0.3"]);
});
