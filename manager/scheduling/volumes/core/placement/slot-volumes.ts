/** The local volumes that the tasks of a slot have on a node. */
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import type { Node } from "../../../../../shared/model/node.js";
import type { Service } from "../../../../../shared/model/service.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import { mountedName } from "../model/mounts.js";

export interface SlotVolumes {
  readonly service: Service;
  /** Slots are counted from 1. */
  readonly slot: number;
  readonly template: TaskSpec;
}

/** The names of the volumes, which may depend on the node: `data-{{.Node.Hostname}}`. */
export function volumeNamesOn(node: Node, { service, slot, template }: SlotVolumes): string[] {
  return localVolumes(template)
    .map((source) => mountedName(source, { service, slot }, node))
    .filter((name) => name !== undefined);
}
