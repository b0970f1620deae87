/** How the command line and the dashboard show the requests that routers have counted. */
import { NS_PER_MS } from "../core/time.js";

export function formatRate({
  Requests,
  Seconds,
}: Readonly<Record<"Requests" | "Seconds", number>>): string {
  return `${rounded(Requests / Seconds)}/s`;
}

export function formatErrors({
  Errors,
  Requests,
}: Readonly<Record<"Errors" | "Requests", number>>): string {
  return Errors === 0 ? "0" : `${Errors} (${rounded((Errors / Requests) * 100)}%)`;
}

export function formatLatency(ns: number | undefined): string {
  return ns === undefined ? "-" : `${rounded(ns / NS_PER_MS)}ms`;
}

function rounded(value: number): number {
  return value >= 10 ? Math.round(value) : Number(value.toPrecision(2));
}
