/** The name that leads to the primary of a service. */
import type { ServiceFrame } from "../docker-api/service-spec.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { isBackupHelper } from "./backup.js";
import { hasPrimaryCheck } from "./primary.js";
import { isScheduled } from "./schedule.js";
import { isJob, serviceName } from "./service.js";
import { PRIMARY } from "./settings/table/primary.js";

export interface PrimaryAlias {
  /** The name is in lower case. */
  readonly name: string;
  /**
   * `own`: the service has this name anyway. Its virtual IPs, published ports and routes lead to the primary.
   * `additional`: the name has its own virtual IPs, and all else leads to every ready task.
   */
  readonly kind: "own" | "additional";
}

/**
 * Returns undefined if the service has no primary. Jobs and verifications may have copied the
 * settings of one.
 */
export function primaryAlias(
  frame: ServiceFrame,
  template: TaskSpec = {},
): PrimaryAlias | undefined {
  if (!hasPrimaryCheck(template) || isJob(frame) || isScheduled(frame) || isBackupHelper(frame))
    return undefined;
  const { alias = serviceName(frame) } = PRIMARY.read(template.ContainerSpec?.Labels);
  const name = alias.toLowerCase();
  return { name, kind: ownNames(frame, template.Networks).includes(name) ? "own" : "additional" };
}

/** The names of a service on these of its networks, in lower case. */
export function ownNames(frame: ServiceFrame, networks: TaskSpec["Networks"] = []): string[] {
  const aliases = networks.flatMap(({ Aliases = [] }) => Aliases);
  return [serviceName(frame), ...aliases].map((name) => name.toLowerCase());
}
