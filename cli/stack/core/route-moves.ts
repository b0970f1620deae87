/** The routes that a deployment or a rollback moves, and their lines in its plan. */
import type { RouteMove } from "../../../shared/docker-api/routes.js";

export interface Moves {
  readonly moves: readonly RouteMove[];
  /** Why the former services cannot serve until the new ones are ready. */
  readonly obstacle?: string | undefined;
}

export function hasSwitch({ moves, obstacle }: Moves): boolean {
  return moves.length > 0 && obstacle === undefined;
}

export function moveLines({ moves, obstacle }: Moves): string[] {
  const when = obstacle === undefined ? ", once that is ready" : "";
  return moves.map(({ Address, From, To }) => `move route ${Address} from ${From} to ${To}${when}`);
}

export function moveWarnings({ moves, obstacle }: Moves): string[] {
  if (obstacle === undefined) return [];
  return moves.map(
    ({ Address, From, To }) =>
      `the route ${Address} will be interrupted: ${From} cannot serve it until ${To} is ready (${obstacle})`,
  );
}
