/** The routes that a deployment or a rollback moves, and their lines in its plan. */
import type { Moves } from "../model/route-moves.js";

export function moveLines({ MoveInterruption: reason, RouteMoves: moves }: Moves): string[] {
  const when = reason === undefined ? ", once that is ready" : "";
  return moves.map(({ Address, From, To }) => `move route ${Address} from ${From} to ${To}${when}`);
}

export function moveWarnings({ MoveInterruption: reason, RouteMoves: moves }: Moves): string[] {
  if (reason === undefined) return [];
  return moves.map(
    ({ Address, From, To }) =>
      `the route ${Address} will be interrupted: ${From} cannot serve it until ${To} is ready (${reason})`,
  );
}
