/** Stores which service gets the requests of a route while it moves within a stack. */
import type { RouteSwitch } from "../../shared/docker-api/routes.js";
import { findRecord } from "../records/core/read-records.js";
import { createRecord, type RecordWriter, removeRecord } from "../records/write-records.js";
import { chosenOwners, claimedRoutes } from "./core/claimed-routes.js";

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
  const shared = new Set(
    claimedRoutes(tx.view).flatMap(({ address, owner }) => (owner ? address : [])),
  );
  storeOwners(
    tx,
    stack,
    [...chosenOwners(tx.view, stack)].filter(([address]) => shared.has(address)),
  );
}

function storeOwners(tx: RecordWriter, key: string, chosen: readonly [string, string][]): void {
  const owners = chosen.map(([address, service]) => ({ address, service }));
  if (owners.length === 0) removeRecord(tx, "route-owners", key);
  else createRecord(tx, { kind: "route-owners", key, facts: { owners } });
}
