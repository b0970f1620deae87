/**
 * The registry credentials that tasks need to pull their images. They are sent again with each
 * task: a node keeps none, so a renewed or removed credential counts from the next pull on.
 */
import { limitedTo, type RegistryCredential } from "../../../shared/model/registry-credential.js";
import { registryOfImage } from "../../../shared/model/registry-host.js";
import type { Task } from "../../../shared/model/task.js";
import { observedRank } from "../../../shared/model/task-state.js";
import type { StoreView } from "../../store/core/view.js";

/** @param tasks the tasks that should run */
export function pullCredentials(
  view: StoreView,
  tasks: readonly Task[],
): readonly RegistryCredential[] {
  const pulling = tasks.filter(({ status }) => observedRank(status.state) < observedRank("ready"));
  const revisions = new Set(pulling.map((task) => view.revision(task.serviceId, task.revision)));
  const needed = new Map<string, RegistryCredential>();
  for (const revision of revisions) {
    if (revision === undefined) continue;
    const registry = registryOfImage(revision.template.ContainerSpec?.Image ?? "");
    for (const id of [revision.serviceId, registry]) {
      const credential = view.registryCredential(id);
      const limited = credential && limitedTo(registry, credential);
      if (limited !== undefined) needed.set(`${id} ${registry}`, limited);
    }
  }
  return [...needed.values()];
}
