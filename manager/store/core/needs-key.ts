/**
 * Whether a backup of the state must be encrypted. That is so from format 2 on, which users cause by
 * using a feature. The leader stores the records of volumes and releases by itself, and they alone must not change
 * what `swarm backup` needs and writes.
 */
import type { StoredRecord } from "../../../shared/records/record.js";
import type { StoreView } from "./view.js";

/** The first format that a state can have without any act of a user. */
const AUTOMATIC_FORMAT = 9;

/** The kinds of records that never make a key necessary. */
const AUTOMATIC_KINDS: readonly string[] = [
  "absent-tasks",
  "runs-once",
  "deployment",
  "full-hosts",
  "one-off",
  "operation",
  "reboot",
  "release",
  "silence",
  "volume-operation",
];

export function backupNeedsKey(view: StoreView, format: number): boolean {
  if (format < AUTOMATIC_FORMAT) return format > 1;
  const { authority, clientCertificates, hasRouted, networkKeys, rootRotation, unlockKey } =
    view.cluster() ?? {};
  const ofCluster = [
    authority?.crossSignedPem,
    clientCertificates,
    hasRouted,
    networkKeys,
    rootRotation,
    unlockKey,
  ];
  const tables = [
    view.secrets(),
    view.configs(),
    view.registryCredentials(),
    view.images(),
    view.backups(),
  ];
  return (
    ofCluster.some((value) => value !== undefined) ||
    tables.some(({ length }) => length > 0) ||
    view.services().some(({ schedule }) => schedule !== undefined) ||
    view.records().some(recordNeedsKey)
  );
}

function recordNeedsKey({ facts, kind }: StoredRecord): boolean {
  if (kind === "volume") return facts.policy !== undefined;
  if (kind === "deployment-part") return facts.hasSecrets;
  return !AUTOMATIC_KINDS.includes(kind);
}
