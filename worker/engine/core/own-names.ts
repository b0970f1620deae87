/**
 * A service's name leads only to healthy tasks. So a health check that asks its own service by name, as works in
 * Compose, could never pass for the first task, and would later test other tasks. Such a name leads to the task itself.
 */
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import { hasPrimaryCheck } from "../../../shared/model/primary.js";

/** The host of a URL, the word before a port, and the value of a flag for the host. A user's name must not count. */
const HOSTS = [
  /(?<=:\/\/(?:[^\s/@]{0,255}@)?)[\w.-]+(?![^\s/]{0,255}@)/g,
  /(?<=^|[\s"'=/])[\w.-]+(?=[: /]\d+(?:$|[\s"'/;]))/g,
  /(?<=(?:^|\s)(?:-h ?|--host[ =]))[\w.-]+/g,
];

export interface OwnAddresses {
  readonly networkId: string;
  readonly addresses: readonly string[];
}

/** @returns lines of the task's `/etc/hosts` */
export function ownNames(spec: TaskSpec, attachments: readonly OwnAddresses[]): string[] {
  // The names of such a service must lead to its primary, also from the other members.
  if (hasPrimaryCheck(spec)) return [];
  const check = (spec.ContainerSpec?.Healthcheck?.Test ?? []).join(" ");
  const asked = new Set(HOSTS.flatMap((pattern) => check.match(pattern) ?? []));
  for (const line of spec.ContainerSpec?.Hosts ?? [])
    for (const name of line.split(/\s+/)) asked.delete(name);
  const lines: string[] = [];
  for (const { Aliases = [], Target } of spec.Networks ?? []) {
    const [address] = attachments.find(({ networkId }) => networkId === Target)?.addresses ?? [];
    if (address === undefined) continue;
    for (const alias of Aliases) if (asked.delete(alias)) lines.push(`${address} ${alias}`);
  }
  return lines;
}
