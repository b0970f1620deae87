/** A copy of the state that stays valid while commands are applied, unlike a fork. */
import type { ObjectType } from "./change.js";
import { addObject, OBJECT_TYPES } from "./object-access.js";
import { Tables } from "./tables.js";
import type { StoreView } from "./view.js";

/** Reads all of `view` in its first step, and then yields after each object. */
export function* copyState(view: StoreView): Generator<undefined, Tables> {
  const cluster = view.cluster();
  const objects: Record<ObjectType, readonly object[]> = {
    cluster: cluster === undefined ? [] : [cluster],
    node: view.nodes(),
    network: view.networks(),
    service: view.services(),
    revision: view.servicesWithTasks().flatMap((id) => view.revisions(id)),
    task: view.tasks(),
    attachment: view.attachments(),
    secret: view.secrets(),
    config: view.configs(),
    registryCredential: view.registryCredentials(),
    image: view.images(),
    backup: view.backups(),
    record: view.records(),
  };
  const copy = new Tables();
  copy.advanceTo(view.sequence);
  for (const type of OBJECT_TYPES) {
    for (const object of objects[type]) {
      addObject(copy, type, object);
      yield;
    }
  }
  return copy;
}
