/** A rotation leaves only a new key of the nodes, and takes no key from the cluster or from a running operation. */
import { readRepository } from "../../../../manager/features/volumes/backups/repository.js";
import type { World } from "../world.js";

export function checkKeys(world: World): void {
  const { events, repository } = world;
  const { nodeKeys } = repository;
  const presentKey = (): string | undefined => readRepository(world.view, "repository")?.nodeKey;
  const formerKeys = new Map<string, readonly string[]>();
  events.on("began", ({ id }) => formerKeys.set(id, [...nodeKeys]));
  events.on("keyUsed", (nodeKey, step) => {
    if (!nodeKeys.has(nodeKey)) world.report("no operation loses its key", step);
  });
  events.on("ended", (ended, { id, message, result }) => {
    if (ended.operation !== "set-up" || ended.rotatesKey !== true) return;
    if (!nodeKeys.has(presentKey() ?? ""))
      world.report("the cluster's key opens the repository", message);
    const hasFormerKey = formerKeys.get(id)?.some((key) => nodeKeys.has(key)) === true;
    if (result === "completed" && (hasFormerKey || nodeKeys.size > 1))
      world.report(
        "what is reported has happened",
        `${message}, but ${nodeKeys.size} keys are left`,
      );
  });
}
