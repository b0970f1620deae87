/** Which volumes of a service its tasks replicate among themselves, according to its labels. */
import { backupSettingsOf } from "./backup-policy.js";
import { type Service, serviceName } from "./service.js";
import { BOOLEAN } from "./settings/syntax.js";
import { volumesAreReplicated } from "./volumes/local-volumes.js";
import { REPLICATED_SUFFIX } from "./volumes/volume-key.js";

/** `data@replicated` for `data`, and for `data-{{.Task.Slot}}`. Undefined unless its policy is `replicated`. */
export function replicatedKey(
  { frame }: Pick<Service, "frame">,
  source: string,
): string | undefined {
  const { replicated = "" } = backupSettingsOf(frame.Labels).get(source) ?? {};
  if (BOOLEAN.parse(replicated.trim()) !== true) return undefined;
  const name = source
    .replaceAll(/\{\{ ?\.Service\.Name ?\}\}/g, serviceName(frame))
    .replaceAll(/[_.-]?\{\{[^{}]*\}\}/g, "")
    .replace(/^[_.-]+/, "");
  return (name || serviceName(frame)) + REPLICATED_SUFFIX;
}

/** Whether the service's tasks replicate any of its volumes. */
export function hasMembers(service: Service): boolean {
  return (
    volumesAreReplicated(service.frame.Labels) ||
    [...backupSettingsOf(service.frame.Labels).keys()].some((source) =>
      replicatedKey(service, source),
    )
  );
}
