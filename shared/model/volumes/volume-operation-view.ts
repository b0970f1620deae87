/** An operation on volumes in the form that all operations have. Clients convert the answers of earlier managers. */
import type { OperationStatus, RunningOperation } from "../../docker-api/backups.js";
import type { Operation, OperationRow } from "../../docker-api/operation.js";

/** The record of such an operation does not name its user, so `By.User` is `user`, `schedule` or `recovery`. */
export function asOperation(status: OperationStatus, volumes: readonly string[]): Operation {
  const running: Operation = {
    ID: status.ID,
    Kind: status.Operation,
    Subject: volumes.join(", "),
    By: { User: status.By, Role: "admin", Address: "", Agent: "" },
    StartedAt: status.StartedAt,
    State: "running",
    Log: [],
    Rows: [],
  };
  if (!("Result" in status)) return { ...running, Rows: rowsOf(running.Subject, status) };
  const state = status.Result === "completed" ? "succeeded" : "failed";
  return { ...running, State: state, EndedAt: status.EndedAt, Message: status.Message };
}

function rowsOf(
  name: string,
  { Progress, Step }: Pick<RunningOperation, "Progress" | "Step">,
): OperationRow[] {
  if (Step === "waiting") return [];
  return [{ Name: name, Text: Step, ...(Progress && { Progress }) }];
}
