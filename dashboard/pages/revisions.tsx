/** The revisions of a service, each with its differences from the one before. */
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import type { SecretValues } from "../../shared/differences.js";
import type { ServiceSummary } from "../../shared/docker-api/overview.js";
import type { ServiceRevision } from "../../shared/docker-api/service-history.js";
import { COMMIT_LABEL } from "../../shared/model/commit-label.js";
import { changesOfRevision, settingsOfRevision } from "../../shared/plan-text/service-changes.js";
import { RollBack } from "../actions/service-actions.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatTime, shortCommit } from "../parts/format.js";
import { ErrorNotice, Status } from "../parts/status.js";
import type { ClusterProps } from "../state/cluster.js";

const PERIOD_MS = 5_000;

export function Revisions({
  cluster,
  service,
}: ClusterProps & { readonly service: ServiceSummary }): VNode {
  const history = jsonOf("GET /skep/v1/services/:id/history", { id: service.ID });
  const { error, value = [] } = usePolled(history, PERIOD_MS, service.Revision);
  const revisions = value.toSorted((a, b) => b.Revision - a.Revision);
  const [values, setValues] = useState<SecretValues>("hidden");
  return (
    <>
      <ErrorNotice text={error} />
      <p>
        <button type="button" onClick={() => setValues(values === "hidden" ? "shown" : "hidden")}>
          {values === "hidden" ? "Show values" : "Hide values"}
        </button>
      </p>
      {revisions.map((revision, index) => (
        <section class="card" key={revision.Revision}>
          <div class="row">
            <h2>Revision {revision.Revision}</h2>
            {commitOf(revision)}
            {revision.Current && <Status tone="good" text="current" />}
            {!revision.Current && cluster.permits("operator") && (
              <RollBack service={service} revision={revision.Revision} />
            )}
          </div>
          <small>
            {formatTime(Date.parse(revision.CreatedAt))}, by {revision.By ?? "the cluster"}
            {revision.RollbackOf !== undefined && `; restores revision ${revision.RollbackOf}`}
          </small>
          <pre>{linesOf(revisions[index + 1], revision, values).join("\n")}</pre>
        </section>
      ))}
    </>
  );
}

function commitOf({ TaskTemplate }: ServiceRevision): VNode | undefined {
  const commit = TaskTemplate.ContainerSpec?.Labels?.[COMMIT_LABEL];
  return commit === undefined ? undefined : <code title={commit}>{shortCommit(commit)}</code>;
}

function linesOf(
  before: ServiceRevision | undefined,
  revision: ServiceRevision,
  values: SecretValues,
): string[] {
  if (before === undefined) return settingsOfRevision(revision, values);
  return changesOfRevision(before, revision, values);
}
