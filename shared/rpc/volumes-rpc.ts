/** The RPC method for the content of volumes (`proto/volumes.proto`), with its messages. */
import { ERROR_CODES, type ErrorCode, InvalidArgumentError } from "../errors/cluster-error.js";
import type { NodeOrder } from "../model/node-order.js";
import type { Labels } from "../model/settings/setting.js";
import type { MomentVolume, NodeMoments } from "../model/standby/moment.js";
import type { StandbyOrder } from "../model/standby/standby-orders.js";
import type { CopyName, CopyProgress, HoldOrder } from "../model/volumes/volume-orders.js";
import { converted, type Decoded, type Encodable, methodAt } from "./protocol.js";
import { isSet } from "./protos.js";
import { ANY_NODE, type Empty, type StreamMethod, type UnaryMethod } from "./rpc-method.js";
import type { ConnectAgentRequest } from "./stream-target.js";

export interface NewVolume {
  readonly name: string;
  /** The slot that the volume belongs to, such as `db.1`. It is empty if there is none. */
  readonly slot: string;
  /** The value of `VOLUME_RESTORED_LABEL`. It is empty if the volume gets no such label. */
  readonly restoredAt: string;
  readonly labels?: Labels;
}

export interface VolumeCopy extends NewVolume {
  /** An unused volume of the same node. */
  readonly from: string;
  /** The original is about to be removed and created again, which would lose the options of its driver. */
  readonly replacesOriginal?: boolean;
}

export type VolumeRequest =
  /** `unused`: refuse if a container uses the volume. */
  | { readonly kind: "read"; readonly name: string; readonly unused: boolean }
  | ({ readonly kind: "write" } & NewVolume)
  /** Only managers of earlier releases ask for this. */
  | ({ readonly kind: "copy-of" } & VolumeCopy)
  | { readonly kind: "remove"; readonly name: string };

/** The orders about a path of the host. */
export type PathOrder =
  /** It fails with `not-found` if the host lacks the path. */
  | { readonly kind: "find-path"; readonly path: string }
  /** Creates a volume with the content of a directory of the host. */
  | ({ readonly kind: "import"; readonly path: string } & NewVolume);

/** The source's half of a `CopyOrder` between two nodes. */
export interface SendOrder {
  readonly kind: "send";
  readonly copy: CopyName;
  /** The manager accepts one bulk connection of the node with this id. */
  readonly connectionId: string;
  readonly holdId?: string;
}

/** The target's half of a `CopyOrder` between two nodes. */
export interface ReceiveOrder {
  readonly kind: "receive";
  readonly copy: CopyName;
  readonly connectionId: string;
  readonly labels: Labels;
  readonly isLast: boolean;
  /** The copy is created in the node's pool. */
  readonly isPooled?: boolean;
}

/** Here the kind `copy` has its source and its target on the same node. */
export type DiskOrder = Exclude<NodeOrder, HoldOrder | StandbyOrder> | ReceiveOrder | SendOrder;

export type VolumeOrder =
  | DiskOrder
  | HoldOrder
  | PathOrder
  | StandbyOrder
  | VolumeRequest
  | { readonly kind: "content"; readonly bytes: Uint8Array }
  | { readonly kind: "end" };

export type VolumeReply =
  | { readonly kind: "hello"; readonly streamId: string }
  | { readonly kind: "content"; readonly bytes: Uint8Array }
  | { readonly kind: "offer"; readonly labels: Labels }
  | { readonly kind: "progress"; readonly progress: CopyProgress }
  | ({ readonly kind: "moments" } & NodeMoments)
  | { readonly kind: "done"; readonly failure?: VolumeFailure };

export interface VolumeFailure {
  readonly code: ErrorCode;
  readonly message: string;
}

/** The agent sends `hello` and answers one order. */
export const TRANSFER_VOLUME: StreamMethod<VolumeReply, VolumeOrder> = {
  ...methodAt("/skep.volumes.v1.Volumes/Transfer"),
  callers: ANY_NODE,
  request: converted("skep.volumes.v1.VolumeReply", replyToWire, replyFromWire),
  response: converted("skep.volumes.v1.VolumeOrder", orderToWire, orderFromWire),
};

/**
 * Has the agent of a node open a `TRANSFER_VOLUME` stream to the caller.
 * @throws NoLeaderError; UnavailableError the node has no session; FailedPreconditionError it has no
 *   volumes, or its release gives no access to them
 */
export const CONNECT_VOLUME: UnaryMethod<ConnectAgentRequest, Empty> = {
  ...methodAt("/skep.volumes.v1.Volumes/Connect"),
  callers: ["manager"],
};

function replyToWire(reply: VolumeReply): Encodable<"skep.volumes.v1.VolumeReply"> {
  switch (reply.kind) {
    case "hello":
      return { hello: { streamId: reply.streamId } };
    case "content":
      return { content: reply.bytes };
    case "offer":
      return { offer: { labels: reply.labels } };
    case "progress":
      return { progress: reply.progress };
    case "moments":
      return { moments: reply };
    case "done": {
      const { code: errorCode = "", message: error = "" } = reply.failure ?? {};
      return { done: { errorCode, error } };
    }
  }
}

function replyFromWire({
  hello,
  content,
  done,
  moments,
  offer,
  progress,
}: Decoded<"skep.volumes.v1.VolumeReply">): VolumeReply {
  if (isSet(hello)) return { kind: "hello", streamId: hello.streamId };
  if (isSet(offer)) return { kind: "offer", labels: offer.labels };
  if (isSet(progress)) return { kind: "progress", progress };
  if (isSet(moments)) {
    const received = moments.moments.map(({ ageMs, volumes }) => ({
      ageMs,
      volumes: volumes.map(momentVolumeFromWire),
    }));
    return { kind: "moments", moments: received, transfers: moments.transfers };
  }
  if (isSet(done)) {
    const { error: message, errorCode } = done;
    if (errorCode === "" && message === "") return { kind: "done" };
    const code = ERROR_CODES.find((known) => known === errorCode) ?? "unavailable";
    return { kind: "done", failure: { code, message } };
  }
  if (isSet(content)) return { kind: "content", bytes: content };
  throw new InvalidArgumentError("unknown kind of reply about a volume");
}

export function momentVolumeFromWire({
  leaseId,
  ...volume
}: Decoded<"skep.volumes.v1.MomentVolume">): MomentVolume {
  return leaseId === "" ? volume : { ...volume, leaseId };
}

function orderToWire(order: VolumeOrder): Encodable<"skep.volumes.v1.VolumeOrder"> {
  switch (order.kind) {
    case "read":
      return { read: { name: order.name, unused: order.unused } };
    case "write":
      return { write: order };
    case "find-path":
      return { findPath: order };
    case "import":
      return { importDirectory: order };
    case "copy-of": {
      const { from: copyOf, name, replacesOriginal = false, restoredAt, slot } = order;
      return { write: { name, slot, restoredAt, copyOf, replacesOriginal } };
    }
    case "remove":
      return { remove: { name: order.name } };
    case "content":
      return { content: order.bytes };
    case "end":
      return { end: {} };
    case "copy":
      return { copy: { ...order, nodeId: order.from.nodeId } };
    case "hold": {
      const { holdId, limitMs, names } = order;
      return {
        hold: { holdId, names, ...(limitMs === "sealed" ? { sealed: true } : { limitMs }) },
      };
    }
    case "clone": {
      const copies = order.copies.map(({ from, labels, to }) => ({
        key: from.key,
        snapshotId: from.id,
        copy: to,
        labels,
      }));
      return { clone: { copies } };
    }
    case "round":
      return { round: { ...order, nodeId: order.receiverId } };
    case "take-over":
      return { takeOver: order };
    case "drop-snapshots":
      return { dropSnapshots: order };
    case "moments":
    case "snapshot":
    case "create":
    case "send":
    case "receive":
    case "rename":
    case "discard":
      return { [order.kind]: order };
  }
}

function orderFromWire(order: Decoded<"skep.volumes.v1.VolumeOrder">): VolumeOrder {
  const { content, end, findPath, hold, importDirectory, read, remove, write } = order;
  if (isSet(read)) return { kind: "read", name: read.name, unused: read.unused };
  if (isSet(write)) {
    const { copyOf: from, labels, name, replacesOriginal, restoredAt, slot } = write;
    const volume = { name, slot, restoredAt, ...(Object.keys(labels).length > 0 && { labels }) };
    return from === ""
      ? { kind: "write", ...volume }
      : { kind: "copy-of", from, replacesOriginal, ...volume };
  }
  if (isSet(remove)) return { kind: "remove", name: remove.name };
  if (isSet(findPath)) return { kind: "find-path", path: findPath.path };
  if (isSet(importDirectory)) {
    const { labels, name, path } = importDirectory;
    return { kind: "import", name, path, labels, slot: "", restoredAt: "" };
  }
  if (isSet(end)) return { kind: "end" };
  if (isSet(content)) return { kind: "content", bytes: content };
  if (isSet(hold)) {
    const { holdId, limitMs, names, sealed } = hold;
    return { kind: "hold", holdId, names, limitMs: sealed ? "sealed" : limitMs };
  }
  return standbyOrderFromWire(order) ?? diskOrderFromWire(order);
}

function standbyOrderFromWire(
  order: Decoded<"skep.volumes.v1.VolumeOrder">,
): StandbyOrder | undefined {
  const { clone, dropSnapshots, moments, round, snapshot, takeOver } = order;
  if (isSet(moments)) return { kind: "moments" };
  if (isSet(dropSnapshots)) return { kind: "drop-snapshots", key: dropSnapshots.key };
  if (isSet(round)) {
    const { cloneIds, keys, nodeId: receiverId } = round;
    const clones = Object.keys(cloneIds).length > 0 && { cloneIds };
    return { kind: "round", receiverId, keys, ...held(round), ...clones };
  }
  if (isSet(takeOver)) {
    const volumes = takeOver.volumes.map(({ copyId, key, leaseId }) => ({ key, copyId, leaseId }));
    return { kind: "take-over", revokedBy: takeOver.revokedBy, volumes };
  }
  if (isSet(clone)) {
    const copies = clone.copies.map(({ copy, key, labels, snapshotId: id }) => ({
      from: { key, id },
      to: named(copy),
      labels,
    }));
    return { kind: "clone", copies };
  }
  if (!isSet(snapshot)) return undefined;
  const copies = snapshot.copies.map(({ from, key, to }) => ({
    key,
    from: named(from),
    to: named(to),
  }));
  return { kind: "snapshot", copies };
}

function diskOrderFromWire(order: Decoded<"skep.volumes.v1.VolumeOrder">): DiskOrder {
  const { copy, create, discard, receive, rename, send } = order;
  if (isSet(create))
    return { kind: "create", copy: named(create.copy), labels: create.labels, ...pooled(create) };
  if (isSet(receive)) {
    const { connectionId, isLast, labels } = receive;
    const target = { copy: named(receive.copy), labels, ...pooled(receive) };
    return { kind: "receive", connectionId, isLast, ...target };
  }
  if (isSet(rename)) return { kind: "rename", ...rename, copy: named(rename.copy) };
  if (isSet(discard)) return { kind: "discard", copy: named(discard.copy), ...held(discard) };
  if (isSet(send))
    return { kind: "send", copy: named(send.copy), connectionId: send.connectionId, ...held(send) };
  if (isSet(copy)) {
    const from = { ...named(copy.from), nodeId: copy.nodeId };
    return { kind: "copy", from, to: named(copy.to), ...held(copy), ...pooled(copy) };
  }
  throw new InvalidArgumentError("unknown kind of order for a volume");
}

function named(copy: CopyName | null): CopyName {
  if (copy === null || copy.name === "" || copy.id === "")
    throw new InvalidArgumentError("an order must give the name and the id of its copy");
  return copy;
}

function held({ holdId }: { readonly holdId: string }): { readonly holdId?: string } {
  return holdId === "" ? {} : { holdId };
}

function pooled({ isPooled }: { readonly isPooled: boolean }): { readonly isPooled?: true } {
  return isPooled ? { isPooled } : {};
}
