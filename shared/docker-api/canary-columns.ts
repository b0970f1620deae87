/** How the command line and the dashboard show the revisions of an update that holds at canaries. */
import { NS_PER_MS } from "../core/time.js";
import type { CanaryStatus } from "./plan-and-explain.js";

type Row = CanaryStatus["Revisions"][number];

export const CANARY_COLUMNS: Readonly<Record<string, (row: Row) => string>> = {
  Revision: ({ Revision, Role }) => `${Revision} (${Role})`,
  Running: ({ Running }) => String(Running),
  Requests: ({ Requests }) => String(Requests),
  Errors: ({ Errors, Requests }) =>
    Errors === 0 ? "0" : `${Errors} (${rounded((Errors / Requests) * 100)}%)`,
  p50: ({ P50 }) => latency(P50),
  p95: ({ P95 }) => latency(P95),
};

export function verdictText({ Reason, Verdict }: CanaryStatus): string {
  return `${Verdict === "none" ? "No verdict" : `The canaries are ${Verdict}`}: ${Reason}.`;
}

function latency(ns: number | undefined): string {
  return ns === undefined ? "-" : `${rounded(ns / NS_PER_MS)}ms`;
}

function rounded(value: number): number {
  return value >= 10 ? Math.round(value) : Number(value.toPrecision(2));
}
