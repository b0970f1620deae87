/**
 * Stores what a running deployment needs and never changes. These parts are records of their own, because
 * they hold secrets, and because every step writes the operation's record as a whole.
 */
import { gunzipSync, gzipSync } from "node:zlib";

import type {
  FileName,
  FileUpload,
  WantedRelease,
} from "../../../../shared/docker-api/deployment.js";
import { assert } from "../../../../shared/errors/assert.js";
import type { Facts, StoredRecord } from "../../../../shared/records/record.js";
import type { StoreView } from "../../../store/core/view.js";
import { CHANGES_PER_COMMAND_MAX } from "../../../store/limits.js";
import { findRecord, listRecords } from "../../../store/records/core/read-records.js";
import {
  createRecord,
  type RecordWriter,
  removeRecord,
} from "../../../store/records/write-records.js";

const REMOVALS_MAX = CHANGES_PER_COMMAND_MAX / 2;
const JSON_PARTS = ["wanted", "stages"] as const;
type JsonPart = (typeof JSON_PARTS)[number];

/** The decoded parts are cached, because the planner reads them after every commit. */
const decoded = new WeakMap<StoredRecord, unknown>();

export function putPart(
  tx: RecordWriter,
  stack: string,
  part: JsonPart,
  value: object,
  { hasSecrets = false } = {},
): void {
  put(tx, { stack, hasSecrets }, part, gzipSync(JSON.stringify(value)));
}

export function readPart(view: StoreView, stack: string, part: JsonPart): unknown {
  const record = findRecord(view, "deployment-part", `${stack}/${part}`);
  if (record === undefined) return undefined;
  if (!decoded.has(record))
    decoded.set(record, JSON.parse(gunzipSync(Buffer.from(record.data, "base64")).toString()));
  return decoded.get(record);
}

export function readWanted(view: StoreView, stack: string): WantedRelease {
  const wanted = readPart(view, stack, "wanted");
  assert(wanted !== undefined, "a started deployment has its wanted release");
  return wanted as WantedRelease;
}

export function putUpload(tx: RecordWriter, stack: string, { Data, Kind, Name }: FileUpload): void {
  put(tx, { stack, hasSecrets: true }, `${Kind}/${Name}`, Buffer.from(Data, "base64"));
}

/** @returns the data in base64 */
export function readUpload(
  view: StoreView,
  stack: string,
  { Kind, Name }: FileName,
): string | undefined {
  return findRecord(view, "deployment-part", `${stack}/${Kind}/${Name}`)?.data;
}

export function removeUpload(tx: RecordWriter, stack: string, { Kind, Name }: FileName): void {
  removeRecord(tx, "deployment-part", `${stack}/${Kind}/${Name}`);
}

/**
 * Removes the parts of a stack's deployment, as far as one command can. Uploads that are left do no harm, because
 * no deployment uses an upload whose digest it has not checked.
 * @returns whether uploads are left for another command
 */
export function removeParts(tx: RecordWriter, stack: string): boolean {
  for (const part of JSON_PARTS) removeRecord(tx, "deployment-part", `${stack}/${part}`);
  const uploads = listRecords(tx.view, "deployment-part").filter(
    ({ facts }) => facts.stack === stack,
  );
  for (const { key } of uploads.slice(0, REMOVALS_MAX)) removeRecord(tx, "deployment-part", key);
  return uploads.length > REMOVALS_MAX;
}

function put(
  tx: RecordWriter,
  facts: Facts<"deployment-part">,
  part: string,
  privateText: Uint8Array,
): void {
  createRecord(tx, { kind: "deployment-part", key: `${facts.stack}/${part}`, facts, privateText });
}
