/** Reads what the plan of a deployment, or a revision, changes in a service. */
import { describeDifferences, findDifferences, type SecretValues } from "../differences.js";
import type { ServiceRevision } from "../docker-api/service-history.js";
import type { Difference, ServiceStep } from "../docker-api/stack-plan.js";
import { withHiddenValues } from "../hidden-values.js";
import { earlierDifference } from "../model/earlier-releases.js";
import { composeDifferences, FORCE_UPDATE, withoutConsequences } from "./compose-differences.js";

type Step = Pick<ServiceStep, "Changes" | "Differences" | "Do">;

const FILE_LISTS = ["TaskTemplate.ContainerSpec.Configs", "TaskTemplate.ContainerSpec.Secrets"];

export function changesInFull(step: Step, values: SecretValues): string[] {
  return changeLines(differencesOf(step), values);
}

/** Digests are cut, and a file is named by its path instead of by its two references. */
export function changesInShort(step: Step, values: SecretValues): string[] {
  const all = differencesOf(step).map(withFileAsPath);
  return changeLines(all, values).map((line) => line.replaceAll(/(@sha256:\w{12})\w{52}/g, "$1"));
}

export function changesOfRevision(
  before: ServiceRevision,
  after: ServiceRevision,
  values: SecretValues,
): string[] {
  return changeLines(findDifferences(specOf(before), specOf(after)), values);
}

/** All settings of a revision that has no predecessor. */
export function settingsOfRevision(revision: ServiceRevision, values: SecretValues): string[] {
  const settings = visibleDifferences(findDifferences({}, specOf(revision)), values);
  // Nothing came before, not even the zero that a plan shows for an absent duration.
  return describeDifferences(
    settings.map(({ Before: _zero, ...added }) => added),
    "shown",
  );
}

function specOf({ HostPorts = [], RoutePorts = [], TaskTemplate }: ServiceRevision): object {
  const { Runtime: _alwaysContainer, ...template } = TaskTemplate;
  return {
    TaskTemplate: template,
    EndpointSpec: { Ports: HostPorts },
    "port of x-route": RoutePorts,
  };
}

/** The keys alone, such as `environment.DEBUG`. */
export function changedKeys(all: readonly Difference[]): string[] {
  const visible = withoutConsequences(all).map(withFileAsPath).map(withHiddenValues);
  return [...new Set(composeDifferences(visible).map(({ Path }) => Path))];
}

function withFileAsPath(difference: Difference): Difference {
  const file = fileOf(difference);
  if (file === undefined) return difference;
  const { Entry: _entry, ...sides } = difference;
  return { ...sides, Path: `file ${file}` };
}

function changeLines(all: readonly Difference[], values: SecretValues): string[] {
  const visible = visibleDifferences(all, values);
  if (visible.length === 0 && all.some(({ Path }) => Path === FORCE_UPDATE))
    return ["its tasks are started again"];
  return describeDifferences(visible, "shown");
}

function visibleDifferences(all: readonly Difference[], values: SecretValues): Difference[] {
  const causes = withoutConsequences(all);
  // The field of the spec decides what is hidden, so this comes before the change of words.
  return composeDifferences(values === "hidden" ? causes.map(withHiddenValues) : causes);
}

function differencesOf({ Changes, Differences }: Step): readonly Difference[] {
  return Differences ?? Changes.map(earlierDifference);
}

export function fileOf({ Entry, Path }: Difference): string | undefined {
  if (Entry === undefined || !FILE_LISTS.includes(Path)) return undefined;
  return (JSON.parse(Entry) as { readonly File?: { readonly Name?: string } }).File?.Name;
}
