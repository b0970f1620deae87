/**
 * Releases up to 0.3.0 stored and answered some facts only as sentences. This is the one place that
 * reads such sentences, for callers that find the field for the fact missing. The texts here are
 * those of these releases, and never change.
 */
import type { Difference } from "../docker-api/stack-plan.js";
import type { ErrorCode } from "../errors/cluster-error.js";
import type { RollbackCause } from "./rollback-cause.js";

/** Only the codes that the status of the response does not imply. */
export function earlierErrorCode(message: string): ErrorCode | undefined {
  if (message.endsWith("page not found")) return "unknown-route";
  return message.includes("not a swarm manager") ? "not-a-manager" : undefined;
}

/** @param problems those of a route */
export function earlierRefusals(problems: readonly string[]): string[] {
  return problems.filter((problem) => problem.startsWith("Caddy refuses"));
}

/** @param line one of the `Changes` in the plan of a stack */
export function earlierDifference(line: string): Difference {
  const text = line.slice(2);
  if (line.startsWith("~")) {
    const [, Path = text, Before = "", After = ""] = /^(.*?): (.*?) → (.*)$/s.exec(text) ?? [];
    return { Path, Before, After };
  }
  const [, Path = text, Entry, value = ""] = /^(.*?)(?:\[(.*)\]|: (.+))$/s.exec(text) ?? [];
  const place = Entry === undefined ? { Path } : { Path, Entry };
  return line.startsWith("+") ? { ...place, After: value } : { ...place, Before: value };
}

/** @param message that of a rollback */
export function earlierRollbackCause(message: string): RollbackCause | undefined {
  if (message === "manually requested rollback") return "user";
  if (message === "canaries aborted by a user") return "user-abort";
  if (message.startsWith("canaries aborted")) return "canary-errors";
  return message.startsWith("update rolled back") ? "failed-tasks" : undefined;
}

/** @param message that of a new task */
export function earlierIsHeldBack(message: string): boolean {
  return message === "waiting for its volumes";
}

/** A status is stored without `notReady` while a manager has not announced that it reads format 9. */
export function earlierIsNotReady(message: string): boolean {
  return message === "not ready";
}
