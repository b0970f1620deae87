/** The remedies that several findings share. */
import { docsCommand } from "../../../../shared/model/docs-command.js";

export const MORE_MANAGERS = `have at least three reachable managers, of which most are left after a loss: \`skep node promote NODE\` (${docsCommand("host-details managers-and-the-quorum")})`;

export const KEEP_DATA = `replicate the data: \`skep add postgres\` for PostgreSQL (${docsCommand("database")}), or a bucket or a share for files (${docsCommand("data")})`;

export const ADD_STANDBY = `give its volumes \`x-standby: true\`, so that it starts on another host, and loses only its last seconds of writes (${docsCommand("standbys")})`;

export const SHARE_FILES = `keep the files in a bucket, or in a volume on a share outside the cluster (${docsCommand("data")})`;

export const NAME_VOLUME = `give the data a named volume with backups, or, if it is only a cache, give the containers the label skep.anonymous-volumes=renew (${docsCommand("directory-details anonymous-volumes")})`;

export function findCause(service: string): string {
  return `bring its tasks back first; \`skep service explain ${service}\` says what they lack`;
}
