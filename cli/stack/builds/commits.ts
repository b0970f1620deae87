/**
 * Records the Git commit in the revisions that a deployment creates. A commit alone creates none, or
 * each one would replace all tasks.
 */
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { COMMIT_LABEL } from "../../../shared/model/commit-label.js";
import type { CommandContext } from "../../context.js";
import { askProgram } from "../../images/programs.js";

/** @returns undefined outside a repository */
export async function commitOf(
  context: CommandContext,
  folder: string | undefined,
): Promise<string | undefined> {
  if (folder === undefined) return undefined;
  const [commit, changes] = await Promise.all([
    askProgram(context, ["git", "-C", folder, "rev-parse", "--verify", "HEAD"]),
    askProgram(context, ["git", "-C", folder, "--no-optional-locks", "status", "--porcelain", "."]),
  ]);
  return commit && (changes === "" ? commit : `${commit}-dirty`);
}

/** For the plan, which then shows only the other changes. */
export function withFormerCommit(spec: ServiceSpec, existing: readonly Service[]): ServiceSpec {
  const former = existing.find(({ Spec }) => Spec.Name === spec.Name)?.Spec;
  return withCommit(spec, commitIn(spec) ?? commitIn(former));
}

/** A file may set the label itself, as an exported one does. */
export function commitIn(spec: ServiceSpec | undefined): string | undefined {
  return spec?.TaskTemplate?.ContainerSpec?.Labels?.[COMMIT_LABEL];
}

export function withCommit(spec: ServiceSpec, commit: string | undefined): ServiceSpec {
  const { TaskTemplate: task = {} } = spec;
  const { [COMMIT_LABEL]: _former, ...others } = task.ContainerSpec?.Labels ?? {};
  const Labels = commit === undefined ? others : { ...others, [COMMIT_LABEL]: commit };
  return { ...spec, TaskTemplate: { ...task, ContainerSpec: { ...task.ContainerSpec, Labels } } };
}
