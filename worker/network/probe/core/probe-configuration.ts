/**
 * A small configuration with everything that networks need of a kernel and its tools: devices,
 * published ports, isolation and a virtual address. A host that accepts it accepts any other.
 */
import type { NodeId, ServiceId, TaskId } from "../../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../../shared/model/node-networks.js";
import { desiredXfrm, diffXfrm, KEY_BYTES, NO_XFRM } from "../../encryption/core/xfrm-state.js";
import { hostTable } from "../../ingress/core/ingress-rules.js";
import { replaceTable } from "../../kernel/core/nft-table.js";
import type { TaskTable } from "../../netlink/core/task-rules.js";
import { desiredOverlay, diffOverlay, NO_OVERLAY } from "../../overlay/core/overlay-state.js";
import { vipTable } from "../../vip/core/vip-rules.js";

const NODE = "probe" as NodeId;
const ADDRESS = "10.0.0.2";
const OTHER = "10.0.0.3";
const GATEWAY = "10.0.0.1";
const MAC = "02:42:0a:00:00:01";
const SERVICE = { vips: ["10.0.0.9"], backends: [ADDRESS, OTHER] };

const NETWORKS: NodeNetworks = {
  underlay: { address: "127.0.0.1", port: 4789 },
  networks: [
    {
      networkId: "probe",
      name: "probe",
      vni: 1,
      kind: "ingress",
      exit: "open",
      subnets: [{ cidr: "10.0.0.0/24", gateway: GATEWAY }],
      gatewayMac: MAC,
      peers: [],
      endpoints: [
        {
          taskId: "probe" as TaskId,
          nodeId: NODE,
          mac: MAC,
          addresses: [ADDRESS],
          names: [],
          state: "serving",
        },
      ],
      services: [{ ...SERVICE, serviceId: "probe" as ServiceId, name: "probe", aliases: [] }],
    },
  ],
  ports: [
    {
      protocol: "tcp",
      publishedPort: 80,
      targetPort: 80,
      spread: "cluster",
      backends: [ADDRESS, OTHER].map((address) => ({ address, nodeId: NODE })),
    },
  ],
};

const ENCRYPTED: NodeNetworks = {
  ...NETWORKS,
  networks: NETWORKS.networks.map((network) => ({
    ...network,
    encryption: "esp",
    peers: [{ nodeId: NODE, underlay: "127.0.0.2", gatewayMac: MAC, gateways: [] }],
  })),
  keys: [1, 2].map((number) => ({ number, createdAtMs: 0, secret: "" })),
};

export interface ProbeConfiguration {
  /** Lines for `ip -batch`. */
  readonly links: string;
  /** The input for `nft -f`. */
  readonly rules: string;
}

export function probeConfiguration(): ProbeConfiguration {
  return { links: textOf(linksOf(NETWORKS)), rules: rulesOf(NETWORKS) };
}

export function probeTaskTable(): TaskTable {
  return vipTable("ip", [SERVICE]);
}

/** The configuration with encryption, which fewer kernels accept. */
export function encryptionProbe(): ProbeConfiguration {
  const { additions } = diffXfrm(
    NO_XFRM,
    desiredXfrm(ENCRYPTED, NO_XFRM, () => ZERO_KEY),
  );
  return { links: textOf([...additions, ...linksOf(ENCRYPTED)]), rules: rulesOf(ENCRYPTED) };
}

const ZERO_KEY = "00".repeat(KEY_BYTES);

function linksOf(node: NodeNetworks): readonly string[] {
  return diffOverlay(NO_OVERLAY, desiredOverlay(node, 1_500)).links;
}

function rulesOf(node: NodeNetworks): string {
  return replaceTable(hostTable(node, NODE));
}

function textOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
