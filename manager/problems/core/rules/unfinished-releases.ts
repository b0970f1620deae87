/** Finds the stacks whose deployment has ended while a host was missing, so that no watch judges their new versions. */
import type { Release } from "../../../../shared/docker-api/release.js";
import { shortName } from "../../../../shared/model/stack.js";
import { listRecords } from "../../../records/core/read-records.js";
import { undoTarget } from "../../../releases/core/history.js";
import { releaseRecords } from "../../../releases/core/read-releases.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Finding, RuleInput } from "../finding.js";

export function findUnfinishedReleases({ view }: RuleInput): Finding[] {
  const findings: Finding[] = [];
  for (const { facts } of listRecords(view, "release")) {
    const { release, unfinished } = facts;
    if (unfinished === undefined) continue;
    const { Number: number, Stack: stack } = release;
    const history = releaseRecords(view, stack)
      .map((record) => record.facts)
      .filter((entry) => entry.release.Number <= number || entry.release.Outcome !== "found");
    const unjudged = unfinished.services.filter((name) => hasVersionOf(view, release, name));
    if (history.at(-1)?.release.Number !== number || unjudged.length === 0) continue;
    const names = unjudged.map((name) => shortName(stack, name)).join(", ");
    findings.push({
      kind: "release.unfinished",
      subject: { Type: "stack", Name: stack },
      stacks: [stack],
      severity: "warning",
      cause: `Release ${number} of ${stack} ended while it waited for host ${unfinished.host}, so its changes to ${names} are not watched`,
      remedy: remedyOf(unfinished.host, undoTarget(history)),
      opensAfterMs: 0,
      closesAfterMs: 0,
    });
  }
  return findings;
}

function hasVersionOf(view: StoreView, { Services }: Release, name: string): boolean {
  const service = view.serviceByName(name);
  return Services.some(({ Name, Revision }) => Name === name && Revision === service?.revision);
}

function remedyOf(host: string, former: Release | undefined): string {
  const finish = `Once ${host} is back, repeat the deployment, which finishes the release and watches it.`;
  if (former === undefined) return finish;
  return `${finish} If the former images can read the present data, you can undo it instead: \`skep rollback -p ${former.Stack} ${former.Number}\`.`;
}
