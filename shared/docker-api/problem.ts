/** The problems of a cluster: what needs a person. All of it is an extension of Skep. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Flag, Nanoseconds, reply, struct, Text, TextList, Timestamp } from "./schema.js";

/** `critical`: visitors or data are affected now. `warning`: they will be, or a safeguard is gone. */
export const Severity = choice("critical", "warning");
export type Severity = Static<typeof Severity>;

export const Problem = reply(
  {
    /** If the same condition returns, the new problem has a new id. */
    ID: Text,
    /** The kind is a name such as `node.down`. A later release may add kinds. */
    Kind: Text,
    /** `Type` is a word such as `node`, `service`, `stack`, `volume`, `certificate` or `cluster`. */
    Subject: Type.Object({ Type: Text, Name: Text }),
    Severity,
    /** When the condition was first seen. */
    Since: Timestamp,
    /** A sentence that names the subject, without a final period. */
    Cause: Text,
    /** Whole sentences. Each command is between backticks. */
    Remedy: Text,
    /** What follows from this problem, and so is no problem of its own. */
    Effects: TextList,
    /** The stacks that the problem or its effects concern. */
    Stacks: TextList,
  },
  {
    /** The last output of a failed task, with the values of its variables and secrets masked. */
    LastLines: TextList,
    /** Present only while the silence lasts. */
    SilencedUntil: Timestamp,
    /**
     * The condition has ended, and the problem closes soon unless the condition returns. This is
     * never stored.
     */
    Recovering: Flag,
    ClosedAt: Timestamp,
  },
);
export type Problem = Static<typeof Problem>;

/** The response to `GET /skep/v1/problems`. */
export interface ProblemList {
  /** Critical problems come first, and silenced problems last. */
  readonly Open: readonly Problem[];
  /** Conditions that hold now, but have not lasted long enough to open. Their `ID` is empty. */
  readonly Pending: readonly Problem[];
}

/** The body of `POST /skep/v1/problems/{id}/silence`. */
export const SilenceRequest = struct({
  /** The time from now. 0 ends the silence. */
  For: Nanoseconds,
  /** Also accept a host or a service that has no open problem. The response is then an `AdvanceSilence`. */
  InAdvance: Flag,
});
export type SilenceRequest = Static<typeof SilenceRequest>;

/** A silence of the warnings about a host or a service that has no open problem yet. */
export interface AdvanceSilence {
  readonly Name: string;
  /** Absent if the request has ended the silence. */
  readonly SilencedUntil?: string;
}

export interface ProblemRoutes {
  "GET /skep/v1/problems": { response: ProblemList };
  "GET /skep/v1/problems/history": { response: readonly Problem[] };
  "POST /skep/v1/problems/:id/silence": {
    body: SilenceRequest;
    response: AdvanceSilence | Problem;
  };
}
