/**
 * A record is the stored object for all that needs no table of its own. Records are replicated,
 * encrypted on disk, and in backups. The store treats all kinds alike, including those of later releases.
 */
import type { Static } from "@sinclair/typebox";

import { checkShape } from "../docker-api/validate.js";
import { AbsentTasks } from "./absent-tasks.js";
import { AddressJobFacts } from "./address-job.js";
import { RepositoryFacts } from "./backups.js";
import { CERTIFICATE_KINDS } from "./certificates.js";
import { DirectoriesFacts } from "./directories.js";
import { DnsOrder } from "./dns-order.js";
import { FullHostsFacts } from "./full-hosts.js";
import { MonitorFacts } from "./monitor.js";
import { OneOffFacts } from "./one-off.js";
import { OperationFacts } from "./operation.js";
import { ProblemFacts, SilenceFacts } from "./problem.js";
import { RebootFacts } from "./reboot.js";
import { RELEASE_KINDS } from "./releases.js";
import { RouteHealthFacts } from "./route-health.js";
import { RouteMaintenanceFacts } from "./route-maintenance.js";
import { RouterImageFacts } from "./router-image.js";
import { RunsOnceFacts } from "./runs-once.js";
import { VolumeFacts } from "./volume.js";
import { VolumeOperation } from "./volume-operation.js";
import { WebhookFacts } from "./webhook.js";

/** The schema of the public part of each kind. The names are stored, so they never change. */
const RECORD_KINDS = {
  ...CERTIFICATE_KINDS,
  "dns-order": DnsOrder,
  ...RELEASE_KINDS,
  "absent-tasks": AbsentTasks,
  "address-job": AddressJobFacts,
  directories: DirectoriesFacts,
  "full-hosts": FullHostsFacts,
  monitor: MonitorFacts,
  "one-off": OneOffFacts,
  operation: OperationFacts,
  problem: ProblemFacts,
  reboot: RebootFacts,
  repository: RepositoryFacts,
  "route-health": RouteHealthFacts,
  "route-maintenance": RouteMaintenanceFacts,
  "router-image": RouterImageFacts,
  "runs-once": RunsOnceFacts,
  silence: SilenceFacts,
  volume: VolumeFacts,
  "volume-operation": VolumeOperation,
  webhook: WebhookFacts,
};

export type RecordKind = keyof typeof RECORD_KINDS;
export type Facts<Kind extends RecordKind> = Readonly<Static<(typeof RECORD_KINDS)[Kind]>>;

interface RecordOf<Kind extends RecordKind> {
  /** `KIND/KEY` */
  readonly id: string;
  readonly kind: Kind;
  /** The key is unique within the kind, and public. */
  readonly key: string;
  /** The uid distinguishes this record from earlier ones with the same key. */
  readonly uid: string;
  /** The public part, which responses, events and logs may show. */
  readonly facts: Facts<Kind>;
  /** The private part in base64, or empty. It never changes: other data makes another record. */
  readonly data: string;
  /** The sequence number of the last change of the facts. */
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** The last write only moved the record here from a secret, so it causes no event. */
  readonly isMigrated?: boolean;
}

/** A union that `kind` discriminates. */
export type StoredRecord<Kind extends RecordKind = RecordKind> = { [K in Kind]: RecordOf<K> }[Kind];

/** @returns what is wrong with the public part, if anything */
export function recordProblem({ facts, id, kind }: StoredRecord): string | undefined {
  const checked = checkShape(RECORD_KINDS[kind], facts);
  return checked.ok ? undefined : `invalid record ${id}: ${checked.message}`;
}
