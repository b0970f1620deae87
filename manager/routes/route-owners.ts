/** Stores which service gets the requests of a route while it moves within a stack. */
import type { RouteSwitch } from "../../shared/docker-api/routes.js";
import { routeAddress, routesOf } from "../../shared/model/route.js";
import type { Service } from "../../shared/model/service.js";
import { findRecord } from "../records/core/read-records.js";
import { createRecord, type RecordWriter, removeRecord } from "../records/write-records.js";
import { chosenOwners, claimedRoutes, stackOf } from "./core/claimed-routes.js";

export function switchRoutes(
  tx: RecordWriter,
  stack: string,
  { Moves, Serving }: RouteSwitch,
): void {
  const chosen = Moves.map((move) => [move.Address, move[Serving]] as const);
  storeOwners(tx, stack, [...new Map([...chosenOwners(tx.view, stack), ...chosen])]);
}

/** After a failed deployment, two services still have the route, and the same one goes on serving it. */
export function forgetFinishedMoves(tx: RecordWriter, stack: string): void {
  if (findRecord(tx.view, "route-owners", stack) === undefined) return;
  const shared = new Set([
    ...claimedRoutes(tx.view).flatMap(({ address, owner }) => (owner ? address : [])),
    ...tx.view.services().flatMap((one) => (stackOf(one) === stack ? returningRoutes(one) : [])),
  ]);
  storeOwners(
    tx,
    stack,
    [...chosenOwners(tx.view, stack)].filter(([address]) => shared.has(address)),
  );
}

/** The rollback of an unfinished update, or an abort of its canaries, gives the service these addresses. */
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
