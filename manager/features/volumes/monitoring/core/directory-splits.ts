/** Services that should share a directory, and are tied to different hosts. Only a user knows which files count. */
import type { Finding, RuleInput } from "../../../../monitoring/problems/core/finding.js";
import { nodeArguments } from "../../../../monitoring/problems/core/rules/node-arguments.js";
import { serviceSubject } from "../../../../monitoring/problems/core/rules/service-causes.js";
import {
  adviseReunion,
  describeSplit,
  directorySplits,
} from "../../warnings/core/directory-splits.js";

export function findSplitDirectories({
  view,
}: Pick<RuleInput, "view">): Finding<"volume.copies">[] {
  return directorySplits(view).map((split) => ({
    kind: "volume.copies",
    subject: serviceSubject(split.services[0]).subject,
    severity: "warning",
    cause: describeSplit(split),
    remedy: adviseReunion(view, split, nodeArguments(view)),
    stacks: [...new Set(split.services.flatMap((service) => serviceSubject(service).stacks ?? []))],
  }));
}
