/** The directories and anonymous volumes that tie tasks to hosts. Extensions to Docker's API. */
import type { Static } from "@sinclair/typebox";

import { Flag, reply, struct, Text, TextList } from "./schema.js";

/** An item of `GET /skep/v1/host-data`: a service that starts only on this node, or has left files there. */
export const HostData = reply(
  {
    NodeID: Text,
    /** `shop_app.1` */
    Slots: TextList,
    Directories: TextList,
    /** The paths of the anonymous volumes in the container. */
    AnonymousVolumes: TextList,
    /** The service is removed, or these slots are scaled away. They would return to the directories. */
    Unused: Flag,
    /** How to start on another host, or to keep unused data, as a clause that begins with "to". */
    Remedy: Text,
  },
  {},
);
export type HostData = Static<typeof HostData>;

/** `/srv/app`, or `the anonymous volume at /data`. */
export function describeHostData({ AnonymousVolumes, Directories }: HostData): string {
  if (Directories.length > 0) return Directories.join(", ");
  return `the anonymous volume at ${AnonymousVolumes.join(", ")}`;
}

/** Says why the host should not be removed, and what to do first. */
export function describeLeftBehind(data: HostData): string {
  const slots = data.Slots.join(", ");
  return data.Unused
    ? `no task uses the files of ${slots} in ${describeHostData(data)} now, but they would be lost; ${data.Remedy}`
    : `${slots} would lose the data in ${describeHostData(data)}; ${data.Remedy}`;
}

/** `POST /skep/v1/services/relocate` */
export const RelocateRequest = struct({
  /** Names or ids. The name of a removed service is accepted while its directories are recorded. */
  Services: TextList,
  To: Text,
  /** Only the slots whose data is on this host are relocated. */
  From: Text,
});
export type RelocateRequest = Static<typeof RelocateRequest>;

export const RelocateResponse = reply({ Warnings: TextList }, {});
export type RelocateResponse = Static<typeof RelocateResponse>;

export interface HostDataRoutes {
  "GET /skep/v1/host-data": { response: readonly HostData[] };
  "POST /skep/v1/services/relocate": { body: RelocateRequest; response: RelocateResponse };
}
