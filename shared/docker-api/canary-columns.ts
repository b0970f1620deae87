/** How the command line and the dashboard show the revisions of an update that holds at canaries. */
import { formatErrors, formatLatency } from "./format-traffic.js";
import type { CanaryStatus } from "./plan-and-explain.js";

type Row = CanaryStatus["Revisions"][number];

export const CANARY_COLUMNS: Readonly<Record<string, (row: Row) => string>> = {
  Revision: ({ Revision, Role }) => `${Revision} (${Role})`,
  Running: ({ Running }) => String(Running),
  Requests: ({ Requests }) => String(Requests),
  Errors: formatErrors,
  p50: ({ P50 }) => formatLatency(P50),
  p95: ({ P95 }) => formatLatency(P95),
};

export function verdictText({ Reason, Verdict }: CanaryStatus): string {
  return `${Verdict === "none" ? "No verdict" : `The canaries are ${Verdict}`}: ${Reason}.`;
}
