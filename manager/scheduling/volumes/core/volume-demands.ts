/** What do the volumes of a task demand of any node that takes it? The filters of the scheduler check that. */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import type { Node } from "../../../../shared/model/node.js";
import type { Service } from "../../../../shared/model/service.js";
import { hostDirectories } from "../../../../shared/model/volumes/host-directories.js";
import type { StoreView } from "../../../store/core/view.js";
import { DirectoryPlacement } from "./directories/directory-place.js";
import { mountedName } from "./model/mounts.js";
import { reportOf } from "./model/reports.js";
import { commonMemberSources } from "./placement/members.js";

/** The directories of the revision that are on a network file system. A host without it has other files there. */
export function networkDirectories(
  view: StoreView,
  serviceId: Service["id"],
  revision: number,
): readonly string[] {
  if (hostDirectories(view.revision(serviceId, revision)?.template).length === 0) return [];
  const service = view.service(serviceId);
  return service ? new DirectoryPlacement(view, { service, slot: 1 }, revision).onNetwork() : [];
}

/**
 * Names the volumes that a new member must create on a node, because it cannot share them with another member.
 * @returns undefined if several tasks of the template may be on one node
 */
export function newMemberVolumes(
  service: Service,
  template: TaskSpec,
): ((node: Node) => readonly string[]) | undefined {
  const sources = commonMemberSources(service, template);
  if (sources.length === 0) return undefined;
  const anyMember = { service, slot: 1 };
  return (node) =>
    sources
      .map((source) => mountedName(source, anyMember, node))
      .filter((name) => name !== undefined);
}

export function reportsVolume(node: Node, name: string): boolean {
  return reportOf(node, name) !== undefined;
}
