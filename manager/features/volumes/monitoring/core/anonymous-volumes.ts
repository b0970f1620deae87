/**
 * Data in an anonymous volume that its slot should have waited for. A host that is lost just after the first write
 * has reported the volume as untouched, so the managers learn of the data only when that host returns.
 */
import { shellWord } from "../../../../../shared/core/shell-word.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import type { Service } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { hostDirectories } from "../../../../../shared/model/volumes/host-directories.js";
import { localVolumes } from "../../../../../shared/model/volumes/local-volumes.js";
import type { Finding, RuleInput } from "../../../../monitoring/problems/core/finding.js";
import {
  anonymousCopies,
  type AnonymousCopy,
  waitsForAnonymousVolumes,
} from "../../../../scheduling/volumes/core/model/anonymous-volumes.js";
import { parseSlot } from "../../../../scheduling/volumes/core/model/mounts.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";

export function findMissedAnonymousVolumes({
  view,
}: Pick<RuleInput, "view">): Finding<"volume.copies">[] {
  const findings: Finding<"volume.copies">[] = [];
  const written = anonymousCopies(view.nodes(), ({ Untouched }) => Untouched === false);
  for (const copy of written) {
    const service = view.service(copy.ServiceID as ServiceId);
    if (service !== undefined && wasMissed(view, service, copy))
      findings.push(findingOf(service, copy));
  }
  return findings;
}

/** Whether a task that was to take the volume over has run on another host, without a choice of the user. */
function wasMissed(view: StoreView, service: Service, copy: AnonymousCopy): boolean {
  const { slot } = parseSlot(copy.Slot);
  if (typeof slot !== "number") return false;
  const successor = view
    .tasksOfSlot(service.id, slot)
    .filter(({ nodeId, ranAtMs }) => ranAtMs !== undefined && nodeId !== copy.node.id)
    .find(({ inheritedVolumes = [] }) => inheritedVolumes.includes(copy.Name));
  if (successor === undefined || !waitsForAnonymousVolumes(view, service, successor.revision))
    return false;
  // Named volumes and directories take precedence, so the task has followed them.
  const template = view.revision(service.id, successor.revision)?.template ?? {};
  if (localVolumes(template).length > 0 || hostDirectories(template).length > 0) return false;
  const relocatedMs = findRecord(view, "directories", copy.Slot)?.facts.asOfMs ?? 0;
  return relocatedMs < Date.parse(copy.CreatedAt);
}

function findingOf(
  { frame }: Service,
  { Name, node, Slot, Target }: AnonymousCopy,
): Finding<"volume.copies"> {
  const stack = frame.Labels?.[STACK_LABEL];
  // A host chooses the names of its volumes, and users paste remedies into a shell.
  const volume = /^[\w-]+$/.test(Name) ? Name : shellWord(Name);
  return {
    kind: "volume.copies",
    subject: { Type: "volume", Name },
    severity: "warning",
    cause: `Volume ${Name} on ${nodeHostname(node)} has data that ${Slot} wrote to ${Target} before it started on another host with an empty volume`,
    remedy:
      `If you need that data, save it with \`skep volume backup ${volume} FILE\`. Then run \`skep volume rm ${volume}\`. ` +
      `See ${docsCommand("directory-details get-the-data-back")}.`,
    stacks: stack === undefined ? [] : [stack],
  };
}
