/** Computes the events that lead from one state to another that was restored from a snapshot. */
import { stableHash } from "../../../shared/model/stable-hash.js";
import type { StoreEvent } from "./change.js";
import { findObject, OBJECT_TYPES } from "./object-access.js";
import type { Tables } from "./tables.js";

/** Changes and removals come first. Owners come before their objects, as in regular commands. */
export function differences(from: Tables, to: Tables): readonly StoreEvent[] {
  const former = from.objects();
  const present = to.objects();
  const events: StoreEvent[] = [];
  for (const type of OBJECT_TYPES) {
    for (const before of former[type]) {
      const after = findObject(to, type, before);
      if (after === undefined) events.push({ type, before } as StoreEvent);
      else if (!isSame(before, after)) events.push({ type, before, after } as StoreEvent);
    }
  }
  for (const type of OBJECT_TYPES) {
    for (const after of present[type])
      if (findObject(from, type, after) === undefined) events.push({ type, after } as StoreEvent);
  }
  return events;
}

/**
 * Compares objects by their hashes, as managers compare their states. That needs no text for each
 * object.
 */
function isSame(before: object, after: object): boolean {
  const first = stableHash(before);
  const second = stableHash(after);
  return first.high === second.high && first.low === second.low;
}
