/** The progress of a stack's operation, with the lines that the command line shows. */
import type { VNode } from "preact";

import { authorOf } from "../../shared/describe-release.js";
import type { OperationSummary } from "../../shared/docker-api/operation.js";
import { StopOperation } from "../actions/stack-actions.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatTime } from "../parts/format.js";
import { Message } from "../parts/message.js";
import { ErrorNotice, Status } from "../parts/status.js";
import { OPERATION_PERIOD_MS, OPERATION_TITLES } from "../state/use-stack-operations.js";

const TONES = { running: "busy", succeeded: "good", failed: "bad", cancelled: "off" } as const;

interface OperationCardProps {
  readonly summary: OperationSummary;
  readonly canCancel: boolean;
}

export function OperationCard({ canCancel, summary }: OperationCardProps): VNode {
  const { ID, IsCancelled, Kind, Rows, StartedAt, State } = summary;
  const { error, value } = usePolled(
    jsonOf("GET /skep/v1/operations/:id", { id: ID }),
    OPERATION_PERIOD_MS,
    State,
  );
  const title = OPERATION_TITLES[Kind] ?? Kind;
  const isRunning = State === "running";
  const log = value?.Log ?? [];
  const steps = log.filter(({ IsWarning }) => IsWarning !== true).map(({ Text }) => Text);
  return (
    <section class="card operation" aria-label={title}>
      <div class="row">
        <h3>{title}</h3>
        <Status text={isRunning && IsCancelled ? "stopping" : State} tone={TONES[State]} />
        <small>{`${formatTime(Date.parse(StartedAt))}, by ${authorOf(summary)}`}</small>
        {canCancel && isRunning && !IsCancelled && <StopOperation operation={summary} />}
      </div>
      <ErrorNotice text={error} />
      {Rows.length > 0 && (
        <dl class="facts">
          {Rows.map(({ Name, Text }) => (
            <>
              <dt>{Name}</dt>
              <dd>{Text}</dd>
            </>
          ))}
        </dl>
      )}
      <div class="lines" role="log">
        {log
          .filter(({ IsWarning }) => IsWarning === true)
          .map(({ Text }) => (
            <div class="notice busy">
              <Message text={Text} />
            </div>
          ))}
        {summary.Message && (
          <div class={`notice ${TONES[State]}`}>
            <Message text={summary.Message} />
          </div>
        )}
      </div>
      {steps.length > 0 && (
        <details>
          <summary>Log</summary>
          <pre>{steps.join("\n")}</pre>
        </details>
      )}
    </section>
  );
}
