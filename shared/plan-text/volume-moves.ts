/** The volumes that follow their services to another node, in the words of a plan. */
import type { VolumeMove } from "../docker-api/stack-plan.js";

export function volumeMoveLines(moves: readonly VolumeMove[] = []): string[] {
  return moves.flatMap(({ From, Services, To, Volumes }) => [
    `move ${Volumes.length === 1 ? "volume" : "volumes"} ${Volumes.join(", ")} from ${From} to ${To}`,
    `  ${Services.join(", ")} ${Services.length === 1 ? "stops" : "stop"} for the last pass of the copy, and ${Services.length === 1 ? "starts" : "start"} on ${To}`,
  ]);
}
