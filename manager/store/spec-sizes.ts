/** Enforces the size limit of specs. */
import { TooLargeError } from "../../shared/errors/cluster-error.js";
import type { WireObject } from "../../shared/rpc/object-codec.js";
import { SPEC_BYTES_MAX } from "./limits.js";

/** The specs in a `Change` message, and their names in errors. */
const SPECS: readonly (readonly [path: string, name: string])[] = [
  ["createCluster.specJson", "the cluster's spec"],
  ["updateCluster.specJson", "the cluster's spec"],
  ["createNode.specJson", "the node's spec"],
  ["updateNode.specJson", "the node's spec"],
  ["createNode.descriptionJson", "the node's description"],
  ["observeNode.descriptionJson", "the node's description"],
  ["createNetwork.specJson", "the network's spec"],
  ["updateNetwork.specJson", "the network's spec"],
  ["createService.service.frameJson", "the service's spec"],
  ["updateService.frameJson", "the service's spec"],
  ["createService.revision.templateJson", "the service's task template"],
  ["updateService.newRevision.templateJson", "the service's task template"],
];

const SPEC_KEYS = SPECS.map(([path, name]) => [path.split("."), name] as const);

/**
 * @param change a `Change` as a message
 * @throws TooLargeError naming the spec.
 */
export function checkSpecSizes(change: WireObject): void {
  for (const [keys, name] of SPEC_KEYS) {
    const json = keys.reduce<unknown>(
      (value, key) => (value as WireObject | undefined)?.[key],
      change,
    );
    if (typeof json === "string") check(name, json);
  }
}

function check(what: string, json: string): void {
  // A UTF-16 code unit takes at most three bytes in UTF-8, so most specs need no exact count.
  if (json.length * 3 <= SPEC_BYTES_MAX) return;
  const bytes = Buffer.byteLength(json);
  if (bytes > SPEC_BYTES_MAX) throw new TooLargeError(what, { bytes, limitBytes: SPEC_BYTES_MAX });
}
