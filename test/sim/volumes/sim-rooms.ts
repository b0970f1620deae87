/** The room on the simulated disks. While calls fail, a disk is short as often as a call fails. */
import type { EffectOptions } from "../../../manager/features/volumes/operations/effects.js";
import type { Term } from "../cluster/sim-manager.js";
import type { CallConditions, NodeCalls } from "./node-calls.js";

const RESERVE_BYTES = 1_000;

export function simulatedRooms(
  calls: NodeCalls,
  conditions: CallConditions,
  { random }: Term,
): EffectOptions["rooms"] {
  return {
    read: ({ nodeId }, signal) =>
      calls.run(nodeId, "read the room", signal, () => {
        const isShort = random.below(100) < conditions.failedPercent;
        const FreeBytes = isShort ? 0 : Number.MAX_SAFE_INTEGER;
        const room = { Path: "/", FreeBytes, ReserveBytes: RESERVE_BYTES };
        return { Volumes: room, Containers: room };
      }),
    sizeOf: ({ nodeId, volume = "" }, signal) =>
      calls.run(
        nodeId,
        `measure ${volume}`,
        signal,
        ({ host }) => host.find(volume)?.content.writes.length,
      ),
  };
}
