/** The remedies that several findings share. */
export const MORE_MANAGERS =
  "have at least three reachable managers, of which most are left after a loss: `skep node promote NODE` (docs/concepts/managers.md)";

export const KEEP_DATA =
  "replicate the data: `skep add postgres` for PostgreSQL (docs/guides/postgres.md), or a bucket or a share for files (docs/guides/uploads.md)";

export const SHARE_FILES =
  "keep the files in a bucket, or in a volume on a share outside the cluster (docs/guides/uploads.md)";

export function findCause(service: string): string {
  return `bring its tasks back first; \`skep service explain ${service}\` says what they lack`;
}
