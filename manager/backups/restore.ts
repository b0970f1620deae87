/**
 * Replaces a volume by a backup. The engine cannot rename volumes, so this copies. Each copy is complete
 * or absent, and before each step the record says how to go back.
 */
import { MINUTE_MS, NS_PER_MS } from "../../shared/core/time.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { BackupSnapshot } from "../../shared/model/backup.js";
import type { NodeId } from "../../shared/model/ids.js";
import { nodeHostname } from "../../shared/model/node.js";
import { serviceName } from "../../shared/model/service.js";
import { irreplaceableError } from "../../shared/rpc/volumes-rpc.js";
import { hasOneCopy } from "../orchestration/orchestrator/core/shared-volumes.js";
import { copyOf, servicesOfVolume } from "../orchestration/orchestrator/core/volume-backups.js";
import { hasReturned, mainUser, nodesOfVolume, usersOf } from "./core/policies.js";
import { describeRestored } from "./core/records.js";
import { describeSnapshot } from "./core/snapshots.js";
import { type StartState, startState, UNUSED } from "./core/start-state.js";
import { type Operation, released } from "./operation.js";
import { chooseNode, restoreToScratch, SCRATCH } from "./scratch-volume.js";

const START_LIMIT_MS = 10 * MINUTE_MS;
/** A service without tasks matters only if no other has started on the volume. */
const WORST_FIRST = ["failed", "blocked", "starting", "running", "idle"] as const;

/** @returns the message of the result */
export async function restore(operation: Operation): Promise<string> {
  if (operation.run.restored === undefined) {
    checkReplaceable(operation);
    const nodeId = await chooseNode(operation);
    const snapshot = await restoreToScratch(operation, nodeId, undefined);
    if (operation.run.by === "recovery" && hasReturned(operation.view, operation.volume))
      throw new FailedPreconditionError(
        "the volume's node has returned in time, and its content stays",
      );
    await operation.stopServices();
    await replaceVolume(operation, nodeId, snapshot);
  }
  const { nodeId, restored = { message: "", sequence: 0 } } = operation.record.run ?? {};
  const state = await waitForServices(operation);
  if (state.kind === "blocked" || state.kind === "idle")
    return describeRestored(restored, state.text);
  if (state.kind !== "running") throw new FailedPreconditionError(state.text);
  if (restored.former !== undefined && nodeId !== undefined)
    await operation.step("removing the former content", { nodeId, name: restored.former });
  return restored.message;
}

/** The new volume would be on the engine's own disk. The node checks a volume that was made by hand. */
function checkReplaceable({ view, volume }: Operation): void {
  const mounts = usersOf(view, volume).flatMap(
    ({ id, revision }) => view.revision(id, revision)?.template.ContainerSpec?.Mounts ?? [],
  );
  const hasOptions = mounts.some(
    ({ Source, VolumeOptions }) =>
      Source === volume && Object.keys(VolumeOptions?.DriverConfig?.Options ?? {}).length > 0,
  );
  if (hasOptions) throw irreplaceableError(volume);
}

async function replaceVolume(
  operation: Operation,
  nodeId: NodeId,
  snapshot: BackupSnapshot,
): Promise<void> {
  const { view, volume: name } = operation;
  const node = view.node(nodeId);
  if (node === undefined) throw new FailedPreconditionError("the node was removed");
  const { Volumes: slots = {}, RestoredVolumes: restores = {} } = node.description ?? {};
  // Without a copy elsewhere, the services would start on this one even while it is missing.
  const isAlone = nodesOfVolume(view, name).every(({ id }) => id === nodeId);
  const owner = mainUser(view, name);
  const slot = slots[name] ?? (owner && hasOneCopy(owner) ? `${serviceName(owner.frame)}.1` : "");
  const former = await keepFormer(operation, nodeId);
  const putBack = former && { from: former, slot, restoredAt: restores[name] ?? "" };
  const undo = {
    nodeId,
    name,
    ...(putBack && { putBack }),
    ...(isAlone && { stops: true as const }),
  };
  const restoredAt = newestStamp(operation);
  await operation.step("replacing the volume", undo);
  await operation.removeVolume(nodeId, name);
  await operation.copyVolume(nodeId, operation.nameOf(SCRATCH), { name, slot, restoredAt });
  const message = `${describeSnapshot(snapshot)} is restored on ${nodeHostname(node)}`;
  await operation.update((record, tx) => ({
    ...record,
    // With several replicas, each node's copy is that of another slot.
    superseded: (owner && !hasOneCopy(owner) ? [] : tx.view.nodes()).flatMap((one) =>
      one.id === nodeId ? [] : (copyOf(one, name) ?? []),
    ),
    run: {
      ...released(record.run, "starting the services"),
      restored: { message, sequence: tx.view.sequence, ...(former && { former }) },
    },
    cleanups: record.cleanups
      .filter((one) => one.nodeId !== nodeId || (one.name !== name && one.name !== former))
      .map(({ stops: _, ...cleanup }) => cleanup),
  }));
}

/** The node itself says whether it has the volume. @returns the copy; undefined if it has none */
async function keepFormer(operation: Operation, nodeId: NodeId): Promise<string | undefined> {
  const name = operation.nameOf("former");
  await operation.step("keeping the former content", { nodeId, name });
  try {
    await operation.copyVolume(nodeId, operation.volume, {
      name,
      slot: "",
      restoredAt: "",
      replacesOriginal: true,
    });
    return name;
  } catch (error) {
    if (error instanceof ClusterError && error.code === "not-found") return undefined;
    throw error;
  }
}

/** The copy with the latest time counts, also if an earlier leader's clock was ahead. */
function newestStamp({ options, view, volume }: Operation): string {
  const earlierMs = view
    .nodes()
    .flatMap(({ description }) => Date.parse(description?.RestoredVolumes?.[volume] ?? "") || []);
  return new Date(Math.max(options.clock.wallMs(), ...earlierMs.map((ms) => ms + 1))).toISOString();
}

/** As in an update, a service must keep running for its monitor period. */
async function waitForServices(operation: Operation): Promise<StartState> {
  const { clock } = operation.options;
  const { sequence = 0 } = operation.record.run?.restored ?? {};
  const deadlineMs = clock.nowMs() + START_LIMIT_MS;
  const services = servicesOfVolume(operation.view, operation.volume);
  const settled = (): StartState | false => {
    const states = services.map(({ id }) => startState(operation.view, id, sequence));
    const [state = UNUSED] = WORST_FIRST.flatMap((kind) =>
      states.filter((one) => one.kind === kind),
    );
    return (state.kind !== "starting" || clock.nowMs() >= deadlineMs) && state;
  };
  const first = await operation.until(settled);
  if (first.kind !== "running") return first;
  const monitorNs = Math.max(0, ...services.map(({ frame }) => frame.UpdateConfig?.Monitor ?? 0));
  await clock.sleep(Math.min(START_LIMIT_MS, monitorNs / NS_PER_MS), operation.signal);
  return await operation.until(settled);
}
