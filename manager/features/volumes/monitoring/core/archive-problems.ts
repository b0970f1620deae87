/** Finds the archives of replicated data that miss new commits, cannot be kept up, or cannot be restored. */
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { serviceName } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { Finding, RuleInput } from "../../../../monitoring/problems/core/finding.js";
import { taskCauses } from "../../../../monitoring/problems/core/rules/service-causes.js";
import { allVolumes, policyOf } from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../../store/core/view.js";
import { isLasting, lastFailure } from "../../operations/core/backup-log/failures.js";
import { openSpan } from "../../operations/core/backups/archive-spans.js";

export function findArchiveProblems({ view }: RuleInput): Finding<"backup.archive">[] {
  return allVolumes(view)
    .filter(({ backups }) => backups.archive !== undefined)
    .map((volume) => archiveProblem(view, volume))
    .filter((finding) => finding !== undefined);
}

function archiveProblem(
  view: StoreView,
  { backups, key }: Volume,
): Finding<"backup.archive"> | undefined {
  const { service } = policyOf(view, key) ?? {};
  if (service === undefined || backups.archive === undefined) return undefined;
  const stack = service.frame.Labels?.[STACK_LABEL];
  const common = {
    kind: "backup.archive",
    subject: { Type: "volume", Name: key },
    severity: "warning",
    stacks: stack === undefined ? [] : [stack],
  } as const;
  const { address, problem } = backups.archive;
  if (problem !== undefined)
    return {
      ...common,
      // An open span still gets the commits, for example while old backups cannot be removed.
      cause: openSpan(backups.archive)
        ? `The archive ${address} of volume ${key} fails: ${problem}`
        : `New commits of volume ${key} do not reach the archive ${address}: ${problem}`,
      remedy: `Repair the storage, or the access to it. The archive then continues by itself. See ${docsCommand("point-in-time")}.`,
      causedBy: taskCauses(serviceName(service.frame)),
    };
  const failure = lastFailure(backups, "verify-archive");
  if (failure === undefined || !isLasting(failure)) return undefined;
  return {
    ...common,
    cause: `The last verification of the archive of volume ${key} failed: ${failure.message}`,
    remedy: `Remove the cause, and run \`skep backup verify --archive ${key}\`.`,
  };
}
