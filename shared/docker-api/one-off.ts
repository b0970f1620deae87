/** `/skep/v1/one-offs`: the tasks of `skep run`. An extension to Docker's API. */
import type { Static } from "@sinclair/typebox";

import { choice, Int64, reply, struct, Text } from "./schema.js";
import { TaskSpec } from "./task-spec.js";

export const OneOffRequest = struct({
  /** The name of the service whose volumes and registry login the task gets. The service need not exist. */
  Service: Text,
  Stack: Text,
  /** The name of the temporary service. The default is `SERVICE-run-RANDOM`. */
  Name: Text,
  TaskTemplate: TaskSpec,
});
export type OneOffRequest = Static<typeof OneOffRequest>;

export const OneOffStatus = reply(
  {
    Name: Text,
    /** `ready`: its container exists, and has not started. `failed`: the command has no exit status of its own. */
    State: choice("waiting", "ready", "running", "exited", "failed"),
    /** What it waits for, or why it has failed. */
    Message: Text,
  },
  { TaskID: Text, ExitCode: Int64 },
);
export type OneOffStatus = Static<typeof OneOffStatus>;

export interface OneOffRoutes {
  "POST /skep/v1/one-offs": { body: OneOffRequest; response: { ID: string } };
  "GET /skep/v1/one-offs/:id": { response: OneOffStatus };
  "POST /skep/v1/one-offs/:id/renew": { response: undefined };
  "POST /skep/v1/one-offs/:id/start": { response: undefined };
}
