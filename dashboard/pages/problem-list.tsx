/** The open problems, with which the first page begins. */
import type { VNode } from "preact";

import type { Problem, ProblemList } from "../../shared/docker-api/problem.js";
import {
  headline,
  isSilenced,
  NO_LEADER_REMEDY,
  UNKNOWN_HEADLINE,
  worstSeverity,
} from "../../shared/model/status-text.js";
import { SilenceAction } from "../actions/problem-actions.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatAge, formatTime } from "../parts/format.js";
import { Message } from "../parts/message.js";
import { nodeLink, serviceLink } from "../parts/object-lists.js";
import { ProblemDetails, SEVERITY_TONES } from "../parts/problem-details.js";
import { stackLink } from "../parts/service-list.js";
import { Status } from "../parts/status.js";
import type { Cluster, ClusterProps } from "../state/cluster.js";
import type { Health } from "../state/health.js";
import { linkTo } from "../state/route.js";

const PERIOD_MS = 2_000;
const PENDING_SHOWN = 5;

export interface StatusProps extends ClusterProps {
  /** The manager does not answer, or has no leader. */
  readonly isOutdated: boolean;
}

export function Problems({ cluster, isOutdated }: StatusProps): VNode {
  // A request to a lost manager may never end, so the polling starts again with the connection.
  const { error, value } = usePolled(
    jsonOf("GET /skep/v1/problems"),
    PERIOD_MS,
    String(isOutdated),
  );
  if (isOutdated || error !== undefined)
    return (
      <section class="notice problem bad" aria-label="Problems">
        <b>{UNKNOWN_HEADLINE}</b>
        {error !== undefined && <p>The problems cannot be read: {error}</p>}
        {cluster.leader === undefined && (
          <p>
            Remedy: <Message text={NO_LEADER_REMEDY} />
          </p>
        )}
      </section>
    );
  if (value === undefined) return <p class="notice off">Loading the problems…</p>;
  return (
    <section aria-label="Problems">
      <p class={`notice row ends ${overallTone(value)}`}>
        <b role="status">{headline(value)}</b>
        <a href={linkTo("problems")}>History</a>
      </p>
      {value.Open.map((problem) => (
        <ProblemCard key={problem.ID} cluster={cluster} problem={problem} />
      ))}
      {value.Pending.slice(0, PENDING_SHOWN).map(({ Cause }) => (
        <p class="muted">Pending: {Cause}</p>
      ))}
    </section>
  );
}

function overallTone({ Open, Pending }: ProblemList): Health["tone"] {
  const severity = worstSeverity(Open);
  if (severity !== undefined) return SEVERITY_TONES[severity];
  return Open.length + Pending.length === 0 ? "good" : "off";
}

function ProblemCard({ cluster, problem }: ClusterProps & { readonly problem: Problem }): VNode {
  const { Cause, Recovering, Severity, SilencedUntil, Since } = problem;
  const tone = isSilenced(problem) ? "off" : SEVERITY_TONES[Severity];
  return (
    <article class={`card problem ${tone}`}>
      <div class="row">
        <Status text={Severity} tone={tone} />
        {Recovering && <Status text="recovering" tone="good" />}
        {subjectLink(cluster, problem)}
        <small>
          began {formatAge(Date.parse(Since))}
          {SilencedUntil && `, silenced until ${formatTime(Date.parse(SilencedUntil))}`}
        </small>
        {cluster.permits("operator") && <SilenceAction problem={problem} />}
      </div>
      <details open={!isSilenced(problem)}>
        <summary>
          <b>{Cause}</b>
        </summary>
        <ProblemDetails problem={problem} />
      </details>
    </article>
  );
}

function subjectLink(cluster: Cluster, { Subject: { Name, Type } }: Problem): VNode | undefined {
  if (Type === "node") return nodeLink(cluster.nodes.find(Name));
  if (Type === "service") return serviceLink(cluster.services.find(Name));
  return Type === "stack" ? stackLink(Name) : undefined;
}
