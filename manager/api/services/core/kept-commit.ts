/**
 * Keeps a new Git commit alone from replacing tasks. `skep deploy` labels each template with its commit, also a
 * template whose tasks still run with an earlier commit.
 */
import { COMMIT_LABEL } from "../../../../shared/model/commit-label.js";
import {
  compareRevisions,
  type Revision,
  revisionHash,
} from "../../../../shared/model/revision.js";

export function withCommitOf(kept: Revision | undefined, next: Revision): Revision {
  const { ContainerSpec: container } = next.template;
  const commit = kept?.template.ContainerSpec?.Labels?.[COMMIT_LABEL];
  const { [COMMIT_LABEL]: own, ...others } = container?.Labels ?? {};
  if (own === commit) return next;
  const Labels = commit === undefined ? others : { ...others, [COMMIT_LABEL]: commit };
  const template = { ...next.template, ContainerSpec: { ...container, Labels } };
  return {
    ...next,
    template,
    hash: revisionHash(template, next.hostPorts, next.mesh, next.routePorts),
  };
}

/** Whether only the label of the commit changes. No deployment makes such a change, so a user has asked for this label. */
export function changesOnlyCommit(current: Revision, next: Revision): boolean {
  const kept = withCommitOf(current, next);
  return kept !== next && compareRevisions(current, kept) !== "container";
}
