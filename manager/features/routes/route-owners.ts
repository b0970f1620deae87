/** Stores which service gets the requests of a route while it moves within a stack. */
import type { RouteSwitch } from "../../../shared/docker-api/routes.js";
import { routeAddress, routesOf } from "../../../shared/model/route.js";
import type { Service } from "../../../shared/model/service.js";
import { stackOf } from "../../../shared/model/stack.js";
import { findRecord } from "../../store/records/core/read-records.js";
import {
  createRecord,
  type RecordWriter,
  removeRecord,
} from "../../store/records/write-records.js";
import { chosenOwners, claimedRoutes } from "./core/claimed-routes.js";

export function switchRoutes(
  tx: RecordWriter,
  stack: string,
  { Moves, Serving }: RouteSwitch,
): void {
  const chosen = Moves.map((move) => [move.Address, move[Serving]] as const);
  storeOwners(tx, stack, [...new Map([...chosenOwners(tx.view, stack), ...chosen])]);
}

/**
 * Forgets the owners of routes that only one service has. After a failed deployment, two services
 * still have a route, and the same service goes on serving it.
 */
export function forgetFinishedMoves(tx: RecordWriter, stack: string): void {
  if (findRecord(tx.view, "route-owners", stack) === undefined) return;
  const contested = claimedRoutes(tx.view).filter(({ owner }) => owner !== undefined);
  const services = tx.view.services().filter((service) => stackOf(service) === stack);
  const shared = new Set([
    ...contested.map(({ address }) => address),
    ...services.flatMap(returningRoutes),
  ]);
  storeOwners(
    tx,
    stack,
    [...chosenOwners(tx.view, stack)].filter(([address]) => shared.has(address)),
  );
}

/**
 * The rollback of an unfinished update, or an abort of its canaries, gives the service these
 * addresses.
 */
function returningRoutes({ previous, revision, update }: Service): string[] {
  // An update has no state until the orchestrator has begun it.
  const isUnfinished = update
    ? update.state === "updating" || update.state === "paused"
    : previous?.revision !== revision;
  return isUnfinished ? routesOf(previous?.frame).map(routeAddress) : [];
}

function storeOwners(tx: RecordWriter, key: string, chosen: readonly [string, string][]): void {
  const owners = chosen.map(([address, service]) => ({ address, service }));
  if (owners.length === 0) removeRecord(tx, "route-owners", key);
  else createRecord(tx, { kind: "route-owners", key, facts: { owners } });
}
