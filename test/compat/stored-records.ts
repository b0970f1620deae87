/** The records of a cluster with their private parts, and which of them a later release has lost. */
import { request } from "node:http";

import { decodeSnapshot } from "../../manager/raft/snapshots/snapshot-stream.js";
import { emptyReplicatedState } from "../../manager/store/core/replicated-state.js";
import { readSnapshot } from "../../manager/store/snapshot-codec.js";
import type { BackupLog } from "../../shared/records/backups.js";
import type { RecordKind, StoredRecord } from "../../shared/records/record.js";
import { lostValues, without } from "./lost-values.js";

/** The part of a recording that must store a record of each kind. */
export const PART_WITH_KIND: Readonly<Record<RecordKind, "shop" | "site" | "unfinished">> = {
  "absent-tasks": "shop",
  "acme-account": "site",
  "acme-certificate": "site",
  "acme-directory": "site",
  "acme-order": "site",
  "address-job": "site",
  "certificate-status": "site",
  deployment: "unfinished",
  "deployment-part": "unfinished",
  directories: "shop",
  "dns-order": "site",
  "full-hosts": "site",
  "local-certificate": "site",
  "local-root": "site",
  monitor: "site",
  "one-off": "unfinished",
  operation: "shop",
  problem: "site",
  reboot: "unfinished",
  release: "shop",
  "release-baseline": "site",
  repository: "shop",
  "route-health": "site",
  "route-maintenance": "site",
  "route-owners": "unfinished",
  "router-image": "site",
  "runs-once": "shop",
  silence: "site",
  volume: "shop",
  "volume-operation": "shop",
  webhook: "site",
};

/** No list of the API has all records, or a private part. A backup has both. */
export async function storedRecords(socketPath: string): Promise<StoredRecord[]> {
  const backup = await new Promise<AsyncIterable<Uint8Array>>((resolve, reject) => {
    request({ socketPath, path: "/skep/v1/swarm/backup" }, resolve).on("error", reject).end();
  });
  const state = emptyReplicatedState();
  await readSnapshot(state, decodeSnapshot(backup));
  return [...state.tables.parts.records.values()];
}

/** One line for each part of `before` that is gone or changed. Additions are allowed. */
export function lostRecords(
  before: readonly StoredRecord[],
  now: readonly StoredRecord[],
): string[] {
  return before.flatMap((record) => {
    const place = `record ${record.id}`;
    const found = now.find(({ id, uid }) => id === record.id && uid === record.uid);
    if (found !== undefined) return lostValues(lastingPart(record), lastingPart(found), place);
    if (record.kind === "silence" && Date.parse(record.facts.until) <= Date.now()) return [];
    return now.some((other) => isOutcomeOf(record, other)) ? [] : [`${place} is gone`];
  });
}

/** Some records end by themselves, depending on when the sample is opened. Each must leave its outcome. */
function isOutcomeOf(ended: StoredRecord, other: StoredRecord): boolean {
  if (ended.kind === "local-certificate" && other.kind === "local-certificate")
    return ended.facts.hosts.every((host) => other.facts.hosts.includes(host));
  if (ended.kind === "dns-order" && other.kind === "certificate-status")
    return other.key === ended.key && other.facts.failure !== undefined;
  if (ended.kind === "volume-operation" && other.kind === "volume")
    return other.facts.backups.history.some(({ id }) => id === ended.key);
  return false;
}

/** The part of a record that must be the same on any host and at any later time. */
function lastingPart(record: StoredRecord): object {
  return { createdAtMs: record.createdAtMs, data: record.data, facts: lastingFacts(record) };
}

function lastingFacts({ facts, kind }: StoredRecord): object {
  switch (kind) {
    case "acme-certificate":
      return without(facts, "renewal");
    case "certificate-status":
      return without(facts, "check");
    case "address-job":
      return without(facts, "removals");
    case "monitor": // the status follows the problems of the host that opens the sample
      return without(facts, "status");
    case "operation": {
      const { operation, watch } = facts;
      if (watch === undefined || operation.State !== "running") return facts;
      // The watch goes on: it notices the hosts that the sample lacks, and its time runs out.
      return {
        ...facts,
        operation: without(operation, "Rows", "State"),
        watch: without(watch, "hosts"),
      };
    }
    case "problem": {
      // The leader goes on judging, so a problem may change or close.
      const { ID, Kind, LastLines = [], Since, Subject } = facts.problem;
      return { ID, Kind, LastLines, Since, Subject };
    }
    case "repository":
      return { ...facts, backups: lastingBackups(facts.backups) };
    case "volume": {
      const copies = facts.copies.filter(({ role }) => role !== "scratch");
      return { ...facts, copies: byId(copies), backups: lastingBackups(facts.backups) };
    }
    case "volume-operation": // a new leader ends the stop, and begins it again
      return without(facts, "attempts", "claimed", "progress", "step", "stop");
    default:
      return facts;
  }
}

/** A backup may be due by now. */
function lastingBackups(log: BackupLog): object {
  const plan = without(log.plan ?? {}, "backupAfterMs", "verifyAfterMs");
  return { ...log, plan, history: byId(log.history) };
}

function byId(objects: readonly { readonly id: string }[]): object {
  return Object.fromEntries(objects.map((object) => [object.id, object]));
}
