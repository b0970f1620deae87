/** Reads what the plan of a deployment changes in a service. */
import { describeDifference } from "../../shared/differences.js";
import type { Difference, ServiceStep } from "../../shared/docker-api/stack-plan.js";
import { earlierDifference } from "../../shared/model/earlier-releases.js";

type Step = Pick<ServiceStep, "Changes" | "Differences" | "Do">;

const FILE_LISTS = ["TaskTemplate.ContainerSpec.Configs", "TaskTemplate.ContainerSpec.Secrets"];

/** The placement does not count: with the label of a new commit, its change would replace tasks that can stay. */
export function createsRevision(step: Step): boolean {
  const isOfTask = ({ Path }: Difference): boolean =>
    Path.startsWith("TaskTemplate.") && !Path.startsWith("TaskTemplate.Placement.");
  return step.Do === "create" || differencesOf(step).some(isOfTask);
}

/** Digests are cut, and a file is named by its path instead of by its two references. */
export function changesInShort(step: Step): string[] {
  const all = differencesOf(step);
  const files = all.map(fileOf);
  const lines = all.map((difference, at) => {
    const file = files[at];
    if (file === undefined)
      return describeDifference(difference).replaceAll(/(@sha256:\w{12})\w{52}/g, "$1");
    if (files.indexOf(file) !== files.lastIndexOf(file)) return `~ file ${file}`;
    return `${difference.Before === undefined ? "+" : "-"} file ${file}`;
  });
  return [...new Set(lines)];
}

function differencesOf({ Changes, Differences }: Step): readonly Difference[] {
  return Differences ?? Changes.map(earlierDifference);
}

export function fileOf({ Entry, Path }: Difference): string | undefined {
  if (Entry === undefined || !FILE_LISTS.includes(Path)) return undefined;
  return (JSON.parse(Entry) as { readonly File?: { readonly Name?: string } }).File?.Name;
}
