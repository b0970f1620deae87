import { expect, test } from "vitest";

import { HOSTS, nodeNetworksFor } from "../../../test/network/two-hosts.js";
import type { ApiContext } from "../api-context.js";
import { servedNetworks } from "./host-networks.js";

const NETWORK = { name: "shop", vni: 4_097, kind: "overlay", net: "10.1.0", tasks: [] } as const;

test.each([
  [{}, undefined],
  [{ accepts: "both" }, undefined],
  // Other hosts may still send clear text.
  [{ accepts: "both", encryption: "esp" }, undefined],
  [{ encryption: "esp" }, ""],
] as const)("a worker shows a network with %j with the option encrypted=%j", (stage, option) => {
  const { networks } = nodeNetworksFor(HOSTS[0].nodeId, [NETWORK]);
  const host = { networks: () => networks.map((network) => ({ ...network, ...stage })) };
  const [shown] = servedNetworks({ host } as unknown as ApiContext, new Map());
  expect(shown?.Options?.["encrypted"]).toBe(option);
});
