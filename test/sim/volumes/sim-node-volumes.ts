/** Carries out orders on simulated disks, as `shared/model/volumes/volume-orders.ts` specifies them. */
import type { NodeVolumes } from "../../../manager/features/volumes/operations/transport/node-volumes.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeOrder } from "../../../shared/model/node-order.js";
import type { NodeMoments } from "../../../shared/model/standby/moment.js";
import type { StandbyOrder } from "../../../shared/model/standby/standby-orders.js";
import { VOLUME_COPY_LABEL } from "../../../shared/model/volumes/local-volumes.js";
import type {
  CopyName,
  CopyOrder,
  DiscardOrder,
  RenameOrder,
} from "../../../shared/model/volumes/volume-orders.js";
import type { Copy } from "./facts.js";
import type { Call, NodeCalls } from "./node-calls.js";
import type { VolumeHost } from "./volume-host.js";

/** The node's description shows the result of an order after its answer has arrived. */
const REPORT_MS = 150;
/** How long an order waits for the tasks that use its copy. */
const IN_USE_MS = 15_000;
const POLL_MS = 500;

export function simulatedNodeVolumes(calls: NodeCalls): NodeVolumes {
  return {
    async carryOut(nodeId, order, { onMoments, onProgress, signal }) {
      const moments = await calls.run(nodeId, JSON.stringify(order), signal, async (call) => {
        const { worker } = call.host;
        try {
          return await carryOut(call, order);
        } finally {
          worker.process?.after(REPORT_MS, () => worker.hostChanged());
        }
      });
      if (moments !== undefined) onMoments?.(moments);
      if (order.kind === "copy") onProgress?.({ bytes: 1, totalBytes: 1 });
    },
  };
}

async function carryOut(call: Call, order: NodeOrder): Promise<NodeMoments | undefined> {
  switch (order.kind) {
    case "create":
      provide(call.host, order.copy, order.labels).isPooled = order.isPooled === true;
      break;
    case "copy":
      await copyContent(call, order);
      break;
    case "rename":
      await rename(call, order);
      break;
    case "discard":
      await discard(call, order);
      break;
    case "hold":
      call.host.holds.hold(order);
      break;
    case "clone":
    case "drop-snapshots":
    case "moments":
    case "round":
    case "snapshot":
    case "take-over":
      return await inPool(call, order);
  }
  return undefined;
}

async function inPool(call: Call, order: StandbyOrder): Promise<NodeMoments | undefined> {
  const { host } = call;
  const { standby } = host;
  if (standby === undefined) throw new FailedPreconditionError("this host has no pool");
  const clone = (name: CopyName, { content, labels }: Pick<Copy, "content" | "labels">): void => {
    if (host.find(name.name)?.id !== name.id)
      Object.assign(provide(host, name, labels), { content, isPooled: true });
  };
  switch (order.kind) {
    case "drop-snapshots":
    case "moments":
    case "round":
    case "take-over":
      return await whileConnected(call, (signal) =>
        standby.daemon.rounds.carryOut(order, () => undefined, signal),
      );
    case "clone":
      for (const { from, labels, to } of order.copies)
        clone(to, { content: standby.contentOf(from), labels });
      break;
    case "snapshot":
      for (const { from, to } of order.copies) clone(to, existing(host, from));
      break;
  }
  return undefined;
}

/** The node aborts its work when it notices that the call has broken. */
async function whileConnected<T>(
  call: Call,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ended = new AbortController();
  const watch = async (): Promise<never> => {
    for (;;) {
      await call.wait(POLL_MS);
      ended.signal.throwIfAborted();
    }
  };
  const { process } = call.host.worker;
  try {
    return await Promise.race([work(ended.signal), watch()]);
  } finally {
    process?.enter(() => ended.abort(new UnavailableError("the connection has closed")));
  }
}

async function copyContent(
  call: Call,
  { from, holdId, isPooled = false, to }: CopyOrder,
): Promise<void> {
  const source = call.involve(from.nodeId);
  const original = existing(source, from);
  const checkStopped = (): void => {
    if (holdId === undefined) return;
    source.holds.signalOf(holdId);
    checkUnused(source, original);
  };
  checkStopped();
  const { content, labels } = original;
  const target = provide(call.host, to, labels);
  target.isPooled = isPooled;
  // An interrupted copy is incomplete.
  const partial = { ...content, writes: content.writes.slice(1) };
  call.host.overwrite(target, partial);
  await call.transfer();
  if (target.content.writes !== partial.writes)
    throw new UnavailableError("a later order has ended it");
  checkStopped();
  call.host.overwrite(existing(call.host, to), content);
}

async function rename(call: Call, { copy: named, labels, to }: RenameOrder): Promise<void> {
  const { host } = call;
  if (host.find(to)?.id === named.id) return;
  const copy = existing(host, named);
  await removeContainers(call, copy);
  if (host.find(to) !== undefined) throw nameTaken(to);
  host.rename(copy, to, labels);
}

async function discard(call: Call, { copy: { id, name }, holdId }: DiscardOrder): Promise<void> {
  if (!call.host.copies.some((one) => one.id === id)) return;
  const copy = existing(call.host, { id, name });
  const held = holdId === undefined ? undefined : call.host.holds.signalOf(holdId);
  await removeContainers(call, copy);
  held?.throwIfAborted();
  call.host.discard(copy);
}

async function removeContainers(call: Call, copy: Copy): Promise<void> {
  const { host } = call;
  for (let ms = 0; ms < IN_USE_MS && host.running(copy).length > 0; ms += POLL_MS)
    await call.wait(POLL_MS);
  checkUnused(host, copy);
  for (const { taskId } of host.containers(copy)) host.worker.engine.removeManually(taskId);
}

function provide(host: VolumeHost, { id, name }: CopyName, labels: Copy["labels"]): Copy {
  const copy = host.find(name) ?? host.create(name, id, { ...labels, [VOLUME_COPY_LABEL]: id });
  if (copy.id !== id) throw nameTaken(name);
  return copy;
}

function existing(host: VolumeHost, { id, name }: CopyName): Copy {
  const copy = host.find(name);
  if (copy?.id !== id) throw new FailedPreconditionError(`${name} is not the copy ${id}`);
  return copy;
}

function checkUnused(host: VolumeHost, copy: Copy): void {
  if (host.running(copy).length > 0) throw new FailedPreconditionError(`${copy.name} is in use`);
}

function nameTaken(name: string): Error {
  return new FailedPreconditionError(`another copy has the name ${name}`);
}
