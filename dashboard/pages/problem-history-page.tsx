/** The problems that have closed. */
import type { VNode } from "preact";

import { roughDuration } from "../../shared/model/verdict.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";
import { formatTime } from "../parts/format.js";
import { ProblemDetails, SEVERITY_TONES } from "../parts/problem-details.js";
import { ErrorNotice, Status } from "../parts/status.js";
import { Table } from "../parts/table.js";

const PERIOD_MS = 5_000;

export function ProblemHistoryPage(): VNode {
  const { error, value } = usePolled(jsonOf("GET /skep/v1/problems/history"), PERIOD_MS);
  return (
    <>
      <h1>Closed problems of the last 30 days</h1>
      <ErrorNotice text={error} />
      {value && (
        <Table
          label="closed problems"
          rows={value}
          columns={{
            Began: ({ Since }) => formatTime(Date.parse(Since)),
            Lasted: ({ Since, ClosedAt = Since }) =>
              roughDuration(Date.parse(ClosedAt) - Date.parse(Since)),
            Severity: ({ Severity }) => <Status text={Severity} tone={SEVERITY_TONES[Severity]} />,
            Cause: (problem) => (
              <details class="problem">
                <summary>{problem.Cause}</summary>
                <ProblemDetails problem={problem} />
              </details>
            ),
          }}
        />
      )}
    </>
  );
}
