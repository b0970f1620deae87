/** Renders `service history`: each revision with its author, age and changes. */
import type { SecretValues } from "../../shared/differences.js";
import type { ServiceRevision } from "../../shared/docker-api/service-history.js";
import { COMMIT_LABEL } from "../../shared/model/commit-label.js";
import { changesOfRevision } from "../../shared/plan-text/service-changes.js";
import { humanDuration } from "./human.js";

/** @param revisions newest first */
export function historyPage(
  revisions: readonly ServiceRevision[],
  wallMs: number,
  values: SecretValues,
): string {
  return revisions
    .map((revision, i) => {
      const before = revisions[i + 1];
      const changes = before === undefined ? [] : changesOfRevision(before, revision, values);
      return [headOf(revision, wallMs), ...changes.map((line) => `    ${line}`)];
    })
    .flat()
    .map((line) => `${line}\n`)
    .join("");
}

function headOf(revision: ServiceRevision, wallMs: number): string {
  const { Revision: number, CreatedAt: at, By: by, RollbackOf: target } = revision;
  const ago = humanDuration(wallMs - Date.parse(at));
  const commit = revision.TaskTemplate.ContainerSpec?.Labels?.[COMMIT_LABEL];
  const words = [
    `${revision.Current ? "*" : " "} ${number}`,
    `${ago} ago (${at})`,
    by === undefined ? "by the cluster" : `by ${by}`,
    ...(commit === undefined ? [] : [`commit ${commit}`]),
    ...(target === undefined ? [] : [`rollback to ${target}`]),
    ...(revision.Tasks === 0 ? [] : [revision.Tasks === 1 ? "1 task" : `${revision.Tasks} tasks`]),
  ];
  return words.join("  ");
}
