/** Follows the deployments, rollbacks and watches of a stack. */
import { useRef } from "preact/hooks";

import type { OperationSummary } from "../../shared/docker-api/operation.js";
import { jsonOf } from "../api/requests.js";
import { usePolled } from "../api/use-api.js";

/** A long poll would occupy one of the browser's six connections. */
export const OPERATION_PERIOD_MS = 1_000;

/** A node or a volume may have the same name as the stack, so only these kinds count. */
export const OPERATION_TITLES: Readonly<Record<string, string>> = {
  deploy: "Deployment",
  rollback: "Rollback",
  watch: "Watch",
};

/** @returns the running operations, and the last deployment or rollback if it has ended since the page was opened */
export function useStackOperations(stack: string): OperationSummary[] {
  const list = jsonOf("GET /skep/v1/operations", { query: { all: true, subject: stack } });
  const { value } = usePolled(list, OPERATION_PERIOD_MS);
  const endedEarlier = useRef<readonly string[] | undefined>(undefined);
  if (value === undefined) return [];
  const operations = value.filter(({ Kind }) => Kind in OPERATION_TITLES);
  endedEarlier.current ??= operations
    .filter(({ State }) => State !== "running")
    .map(({ ID }) => ID);
  const last = operations.find(({ Kind }) => Kind !== "watch");
  const showsLast = last !== undefined && !endedEarlier.current.includes(last.ID);
  return operations.filter(
    (operation) => operation.State === "running" || (operation === last && showsLast),
  );
}
