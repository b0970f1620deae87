/** How far a deployment or a rollback is. It is a part of the operation's record. */
import { type Static, Type } from "@sinclair/typebox";

import { UndoPolicy } from "../docker-api/deployment.js";
import { choice, Flag, Text, TextList, Uint64 } from "../docker-api/schema.js";
import { UpdateStatus } from "../docker-api/service-spec.js";

const DeployedService = Type.Object({
  name: Text,
  id: Text,
  /** The service before the write, unless it is new. */
  before: Type.Optional(
    Type.Object({
      Version: Type.Object({ Index: Uint64 }),
      UpdateStatus: Type.Optional(UpdateStatus),
    }),
  ),
});

/** A fault that is to blame for a failure instead of the release, such as a lost host or a full disk. */
export const OutsideCause = Type.Object({
  /** It completes "because". */
  reason: Text,
  /** It completes "deploy again once". */
  remedy: Text,
});
export type OutsideCause = Static<typeof OutsideCause>;

const DeploymentFailure = Type.Object({
  message: Text,
  /** The names of the services that have failed. It is empty if something else has, such as a route. */
  services: TextList,
  /** Why an undo would not help. It completes "Nothing was undone, because". */
  reasonToKeep: Type.Optional(Text),
  /** A deployment that has failed by an outside cause is not undone. */
  outsideCause: Type.Optional(OutsideCause),
});
export type DeploymentFailure = Static<typeof DeploymentFailure>;

/** A stage has failed because a host was lost, and waits to be tried again. */
const HostFault = Type.Object({
  /** Its services are those that have yet to be continued. */
  failure: DeploymentFailure,
  reason: Text,
  /** The names of the services that must be back first. */
  awaited: TextList,
});
export type HostFault = Static<typeof HostFault>;

/** A host that was down or disconnected during a deployment. The times are on the wall clock. */
const HostLoss = Type.Object({
  nodeId: Text,
  atMs: Type.Number(),
  returnedAtMs: Type.Optional(Type.Number()),
});
export type HostLoss = Static<typeof HostLoss>;

export const DeploymentState = Type.Object({
  timeoutMs: Type.Number(),
  undo: UndoPolicy,
  allowsOutdatedVolumes: Type.Optional(Flag),
  /** The user has asked that the rollback restores the snapshot of its target's data. */
  restoresData: Type.Optional(Flag),
  /** The index of the present stage. */
  stage: Uint64,
  /** The services that the present stage has reached. */
  deployed: Type.Array(DeployedService),
  failure: Type.Optional(DeploymentFailure),
  hostFault: Type.Optional(HostFault),
  /** The last loss of each host. A task may fail, or its failure may become known, only after the host's return. */
  hostLosses: Type.Optional(Type.Array(HostLoss)),
  /** When a stage was last tried again, on the wall clock. Earlier faults excuse no further failure. */
  retriedAtMs: Type.Optional(Type.Number()),
  /** The names of services whose specs are written, and whose new tasks do not start yet. */
  held: Type.Optional(TextList),
  /** The names of services whose tasks were stopped for a restore or for the copy of a directory, until their specs are written. */
  stopped: Type.Optional(TextList),
  /** The operations on volumes that it has begun. `key` names the first volume, and `to` is a host name. */
  moves: Type.Optional(Type.Array(Type.Object({ id: Text, key: Text, to: Text }))),
  reverts: Type.Optional(Type.Array(Type.Object({ id: Text, key: Text }))),
  /** `taking`: the copies of the snapshot are in the records. `over`: it was taken, or given up. */
  snapshot: Type.Optional(choice("taking", "over")),
  /** All services have converged, so the conversions of their volumes may stop them now. */
  awaitsConversions: Type.Optional(Flag),
  /** Why the deployment fails after its last stage. */
  lateFailure: Type.Optional(Text),
});
export type DeploymentState = Static<typeof DeploymentState>;
