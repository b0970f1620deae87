/**
 * Decides from a probe whether a host supports overlay networks and the ingress, and adds the
 * result to the node's description as Docker does: the engine's plugin list has the network plugin
 * `overlay` or not. If not, an engine label has the reason.
 */
import type { NodeDescription, PluginDescription } from "../../../shared/docker-api/node-spec.js";
import {
  ENCRYPTION_LABEL,
  ENCRYPTION_PLUGIN,
  UNAVAILABLE_PREFIX,
} from "../../../shared/model/node.js";

export type NetworkCapability =
  | {
      readonly kind: "available";
      /** Why networks cannot be encrypted, for the operator; absent: they can. */
      readonly encryptionProblem?: string;
    }
  /** `reason`: for the operator. */
  | { readonly kind: "unavailable"; readonly reason: string };

/** Result of the probe. */
export interface NetworkFindings {
  /** `CapEff` of `/proc/self/status`, hexadecimal; undefined if the file does not exist. */
  readonly effectiveCapabilities: string | undefined;
  readonly missingPrograms: readonly string[];
  /** The error for a test configuration; undefined if it was accepted. */
  readonly refusal: string | undefined;
  /** The error for a test configuration with encryption; undefined if it was accepted. */
  readonly encryptionRefusal: string | undefined;
}

/**
 * Bits as in capability.h. `CAP_NET_ADMIN` changes devices and rules, `CAP_SYS_ADMIN` enters the
 * network namespaces of containers.
 */
const NEEDED_CAPABILITIES = [
  { name: "CAP_NET_ADMIN", bit: 12n },
  { name: "CAP_SYS_ADMIN", bit: 21n },
] as const;

export const NETWORK_PROGRAMS = ["ip", "bridge", "nft", "nsenter", "setpriv", "unshare"] as const;

/** Engine label with the reason why a host has no overlay networks. */
const NETWORK_LABEL = "skep.network";

export function assessNetwork(findings: NetworkFindings): NetworkCapability {
  const { effectiveCapabilities, encryptionRefusal, missingPrograms, refusal } = findings;
  if (effectiveCapabilities === undefined) return unavailable("not a Linux kernel");
  const effective = BigInt(`0x${effectiveCapabilities}`);
  const lacking = NEEDED_CAPABILITIES.filter(({ bit }) => ((effective >> bit) & 1n) === 0n);
  if (lacking.length > 0) {
    return unavailable(
      `skepd runs without ${lacking.map(({ name }) => name).join(" and ")}; start it as root`,
    );
  }
  if (missingPrograms.length > 0) {
    return unavailable(
      `${missingPrograms.join(", ")} not found: install iproute2, nftables and util-linux`,
    );
  }
  if (refusal !== undefined)
    return unavailable(`this host refuses the configuration of networks: ${refusal}`);
  if (encryptionRefusal === undefined) return { kind: "available" };
  const why = encryptionRefusal.replace(/^Error: /, "").replace(/\.$/, "");
  return { kind: "available", encryptionProblem: `its kernel lacks IPsec ESP (${why})` };
}

export function unavailable(reason: string): NetworkCapability {
  return { kind: "unavailable", reason };
}

/** Replaces the engine's own entry for `overlay`, which describes Swarm's. */
export function describeNetwork(
  description: NodeDescription,
  network: NetworkCapability,
): NodeDescription {
  const { Engine: engine = {} } = description;
  const others = (engine.Plugins ?? []).filter(
    ({ Type, Name }) => Type !== "Network" || Name !== "overlay",
  );
  if (network.kind === "unavailable") {
    const labels = { ...engine.Labels, [NETWORK_LABEL]: `${UNAVAILABLE_PREFIX}${network.reason}` };
    return { ...description, Engine: { ...engine, Labels: labels, Plugins: others } };
  }
  const { encryptionProblem } = network;
  const labels = {
    ...engine.Labels,
    [ENCRYPTION_LABEL]: `${UNAVAILABLE_PREFIX}${encryptionProblem}`,
  };
  const own = encryptionProblem === undefined ? ["overlay", ENCRYPTION_PLUGIN] : ["overlay"];
  const plugins = insertPlugins(others, own);
  return {
    ...description,
    Engine: {
      ...engine,
      ...(encryptionProblem !== undefined && { Labels: labels }),
      Plugins: plugins,
    },
  };
}

/** The plugins are sorted by name, as in an engine's description. */
function insertPlugins(
  others: readonly PluginDescription[],
  names: readonly string[],
): PluginDescription[] {
  const added = names.map((name) => ({ Type: "Network", Name: name }));
  const after = others.findIndex(({ Type = "", Name = "" }) => `${Type}/${Name}` > OVERLAY_KEY);
  return others.toSpliced(after === -1 ? others.length : after, 0, ...added);
}

const OVERLAY_KEY = "Network/overlay";
