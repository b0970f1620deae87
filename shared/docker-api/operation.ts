/** A long operation that the leader carries out, such as a deployment, as its clients see it. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Flag, Text, Timestamp } from "./schema.js";

/** A manager that reads this format of the state carries out operations. */
export const OPERATIONS_FORMAT = 10;

/** The user who began an operation. Its writes have this user's role and audit entries. */
const OperationUser = Type.Object({
  User: Text,
  Role: choice("viewer", "operator", "admin"),
  Address: Text,
  Agent: Text,
});
export type OperationUser = Static<typeof OperationUser>;

const LogLine = Type.Object({ Text, IsWarning: Type.Optional(Flag) });
export type LogLine = Static<typeof LogLine>;

const OperationRow = Type.Object({
  Name: Text,
  Text,
  /** Without a terminal, this text is printed instead, because it changes less often. */
  PlainText: Type.Optional(Text),
  Progress: Type.Optional(Type.Object({ Bytes: Type.Number(), TotalBytes: Type.Number() })),
  /** The row is shown only in a terminal. */
  IsRoutine: Type.Optional(Flag),
});
export type OperationRow = Static<typeof OperationRow>;

export const Operation = Type.Object({
  ID: Text,
  Kind: Text,
  /** The name of the stack, node or volume that the operation changes. */
  Subject: Text,
  By: OperationUser,
  StartedAt: Timestamp,
  EndedAt: Type.Optional(Timestamp),
  State: choice("running", "succeeded", "failed", "cancelled"),
  /** A user has asked for its cancellation. Its planner decides where it stops. */
  IsCancelled: Type.Optional(Flag),
  /** The result, or the cause of the failure. */
  Message: Type.Optional(Text),
  /** Lines are only appended, so a client prints those after the last one that it has seen. */
  Log: Type.Array(LogLine),
  /** Each row is one live line of a terminal. */
  Rows: Type.Array(OperationRow),
  /** The operation that this one began at its end, such as an undo or a watch. */
  NextID: Type.Optional(Text),
});
export type Operation = Static<typeof Operation>;

/** `GET /skep/v1/operations?all=1&subject=NAME` lists them newest first, and without `all` only running ones. */
export type OperationSummary = Omit<Operation, "Log">;

/** `GET /skep/v1/operations/{id}?after=VERSION` waits up to two seconds for another version. */
export type FollowedOperation = Operation & { readonly Version: string };

export interface OperationRoutes {
  "GET /skep/v1/operations": { response: readonly OperationSummary[] };
  "GET /skep/v1/operations/:id": { response: FollowedOperation };
  "POST /skep/v1/operations/:id/cancel": { response: undefined };
}
