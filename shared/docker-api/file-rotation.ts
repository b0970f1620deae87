/** Rotation of a secret or config: an extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { Base64, Flag, reply, struct, Text, TextList } from "./schema.js";

export const FileRotateRequest = struct({
  Data: Base64,
  /** Names of services that the client updates itself. */
  Except: TextList,
});
export type FileRotateRequest = Static<typeof FileRotateRequest>;

const RotatedService = reply(
  {
    ID: Text,
    Name: Text,
    /** False if the service already used the current version. */
    Updated: Flag,
  },
  {},
);

export const FileRotateResponse = reply(
  {
    /** The id of the current version. */
    ID: Text,
    Services: Type.Array(RotatedService),
    /** Names of jobs that keep an earlier version, because an update would run them again. */
    SkippedJobs: Type.Array(Text),
  },
  { Warnings: TextList },
);
export type FileRotateResponse = Static<typeof FileRotateResponse>;

export interface RotationRoutes {
  "POST /skep/v1/configs/:id/rotate": { body: FileRotateRequest; response: FileRotateResponse };
  "POST /skep/v1/secrets/:id/rotate": { body: FileRotateRequest; response: FileRotateResponse };
}
