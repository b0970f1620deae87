/**
 * The objects of the state and the changes to them, as the log and snapshots hold them
 * (`proto/state.proto`).
 */
import type { AuditEntry } from "../../shared/model/audit-entry.js";
import { NODE_STATES } from "../../shared/model/node.js";
import {
  type ObjectConverter,
  objectConverter,
  type ObjectRules,
  type WireObject,
} from "../../shared/rpc/object-codec.js";
import { TASK_RULES } from "../../shared/rpc/task-codec.js";
import type { Change } from "./core/change.js";

const KNOWN_NODE_STATES: ReadonlySet<unknown> = new Set(NODE_STATES);

export const STATE_RULES: ObjectRules = {
  ...TASK_RULES,
  "skep.state.v1.Change": { form: "union" },
  "skep.state.v1.AssignTask": { optionalLists: ["generics"] },
  "skep.state.v1.Cluster": { optionalLists: ["clientCertificates", "networkKeys"] },
  "skep.state.v1.ServiceEndpoint": { optionalLists: ["primaryVips"] },
  "skep.state.v1.SnapshotHeader": { optionalLists: ["audit"] },
  "skep.state.v1.Node": { optionalLists: ["gateways"] },
  "skep.state.v1.NodeStatus": {
    fields: {
      state: {
        property: "state",
        // This release does not know the node states that a later release adds.
        read: (state) => (KNOWN_NODE_STATES.has(state) ? state : "unknown"),
        write: (state) => state,
      },
    },
  },
  "skep.state.v1.Revision": {
    fields: {
      mesh: {
        property: "mesh",
        read: (mesh) => (mesh === true ? "published" : undefined),
        write: (mesh) => mesh !== undefined,
      },
    },
  },
  "skep.state.v1.UpdateCluster": { optionalLists: ["clientCertificates", "networkKeys"] },
  "skep.state.v1.Attachment": {
    optionalLists: ["addresses"],
    fields: {
      serving: {
        property: "state",
        read: (serving) => (serving === true ? "serving" : "silent"),
        write: (state) => state === "serving",
      },
    },
  },
};

export const auditConverter = objectConverter<AuditEntry>("skep.state.v1.AuditEntry");

/** A change of a kind that this release does not know reads as undefined. */
export const changeConverter = objectConverter<Change>("skep.state.v1.Change", STATE_RULES) as Omit<
  ObjectConverter<Change>,
  "fromMessage"
> & { fromMessage(message: WireObject): Change | undefined };
