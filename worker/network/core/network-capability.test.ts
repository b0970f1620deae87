import { describe, expect, test } from "vitest";

import {
  assessNetwork,
  describeNetwork,
  type NetworkCapability,
  type NetworkFindings,
  unavailable,
} from "./network-capability.js";

const ROOT: NetworkFindings = {
  effectiveCapabilities: "000001ffffffffff",
  missingPrograms: [],
  refusal: undefined,
  encryptionRefusal: undefined,
};

describe("network capability", () => {
  test.each<[string, Partial<NetworkFindings>, NetworkCapability]>([
    ["root with everything", {}, { kind: "available" }],
    [
      "exactly the two capabilities",
      { effectiveCapabilities: "0000000000201000" },
      { kind: "available" },
    ],
    [
      "an unprivileged user",
      { effectiveCapabilities: "0000000000000000", refusal: "Operation not permitted" },
      unavailable("skepd runs without CAP_NET_ADMIN and CAP_SYS_ADMIN; start it as root"),
    ],
    [
      "a container's root",
      { effectiveCapabilities: "00000000a80425fb" },
      unavailable("skepd runs without CAP_NET_ADMIN and CAP_SYS_ADMIN; start it as root"),
    ],
    [
      "without CAP_SYS_ADMIN",
      { effectiveCapabilities: "0000000000001000" },
      unavailable("skepd runs without CAP_SYS_ADMIN; start it as root"),
    ],
    [
      "no programs",
      { missingPrograms: ["nft"] },
      unavailable("nft not found: install iproute2, nftables and util-linux"),
    ],
    [
      "root of a user namespace",
      { refusal: "Could not process rule: Operation not permitted" },
      unavailable(
        "this host refuses the configuration of networks: Could not process rule: Operation not permitted",
      ),
    ],
    [
      "a kernel without IPsec",
      { encryptionRefusal: "Error: Requested type not found." },
      {
        kind: "available",
        encryptionProblem: "its kernel lacks IPsec ESP (Requested type not found)",
      },
    ],
    ["no Linux", { effectiveCapabilities: undefined }, unavailable("not a Linux kernel")],
  ])("%s", (_, findings, expected) => {
    expect(assessNetwork({ ...ROOT, ...findings })).toEqual(expected);
  });
});

describe("the node's description", () => {
  const bridge = { Type: "Network", Name: "bridge" };
  const overlay = { Type: "Network", Name: "overlay" };
  const encrypted = { Type: "Network", Name: "overlay-encrypted" };
  const local = { Type: "Volume", Name: "local" };

  test("lists the network plugins in order, whatever the engine reports", () => {
    for (const Plugins of [
      [bridge, local],
      [bridge, overlay, local],
    ]) {
      const { Engine } = describeNetwork({ Engine: { Plugins } }, { kind: "available" });
      expect(Engine).toEqual({ Plugins: [bridge, overlay, encrypted, local] });
    }
    const { Engine } = describeNetwork({}, { kind: "available" });
    expect(Engine?.Plugins).toEqual([overlay, encrypted]);
  });

  test("says why networks cannot be encrypted", () => {
    const network = { kind: "available", encryptionProblem: "no ESP" } as const;
    expect(describeNetwork({ Engine: { Labels: { rack: "7" } } }, network).Engine).toEqual({
      Labels: { rack: "7", "skep.network.encrypted": "unavailable: no ESP" },
      Plugins: [overlay],
    });
  });

  test("lacks the plugin and has the reason if the host does not support it", () => {
    const engine = { Labels: { rack: "7" }, Plugins: [bridge, overlay, local] };
    expect(describeNetwork({ Hostname: "a", Engine: engine }, unavailable("no root"))).toEqual({
      Hostname: "a",
      Engine: {
        Labels: { rack: "7", "skep.network": "unavailable: no root" },
        Plugins: [bridge, local],
      },
    });
  });
});
