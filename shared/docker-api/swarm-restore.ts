/** The bodies of `/skep/v1/swarm/restore…`, an extension to Docker's API. */
import { type Static, Type } from "@sinclair/typebox";

import { RepositoryRequest, type ShownSnapshot } from "./backups.js";
import { Text } from "./schema.js";

export const RepositoryRestoreRequest = Type.Object({
  ...Type.Omit(RepositoryRequest, ["Keep", "Schedule", "TimeZone"]).properties,
  /** The password at the time of the backup, if it has changed since. */
  Passphrase: Type.Optional(Text),
  /** The beginning of the backup's id. The default is the newest backup. */
  Snapshot: Type.Optional(Text),
  /** Backups after this time are left out. */
  Until: Type.Optional(Text),
  SkipImages: Type.Optional(Type.Boolean()),
});
export type RepositoryRestoreRequest = Static<typeof RepositoryRestoreRequest>;

/** A route that reads the repository. */
interface FromRepository<Response> {
  readonly body: RepositoryRestoreRequest;
  readonly response: Response;
}

/** What a restore would know. The host stays as it is. */
export interface RestorePlan {
  /** The time of the backup. A file has none, so the time of its last change is given. */
  readonly Time: string;
  /** The names of the hosts that the restored cluster would wait for. */
  readonly Hosts: readonly string[];
  /** Present only for a repository. */
  readonly Backup?: ShownSnapshot;
}

export interface RestoredSwarm {
  readonly NodeID: string;
  /** The images that the state lists, and whose content this manager lacks. Earlier releases leave it out. */
  readonly MissingImages?: readonly string[];
  /** Present only after a restore from a repository. */
  readonly Backup?: ShownSnapshot;
}

export interface RestoreRoutes {
  "POST /skep/v1/swarm/restore": { upload: true; response: RestoredSwarm };
  "POST /skep/v1/swarm/restore/repository": FromRepository<RestoredSwarm>;
  "POST /skep/v1/swarm/restore/plan": { upload: true; response: RestorePlan };
  "POST /skep/v1/swarm/restore/repository/plan": FromRepository<RestorePlan>;
  "POST /skep/v1/swarm/restore/list": FromRepository<readonly ShownSnapshot[]>;
}
