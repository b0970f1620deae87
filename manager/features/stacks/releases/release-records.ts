/** Stores a release with the specs of its services, and reads them again. */
import { gunzipSync, gzipSync } from "node:zlib";

import type { Release } from "../../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../../shared/docker-api/service-spec.js";
import { assert } from "../../../../shared/errors/assert.js";
import type { Facts } from "../../../../shared/records/record.js";
import type { StoreView } from "../../../store/core/view.js";
import { COMMAND_BYTES_MAX } from "../../../store/limits.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { releaseKey } from "../../../store/records/core/read-releases.js";
import { createRecord, updateRecord } from "../../../store/records/write-records.js";
import type { Transaction } from "../../../store/store-access.js";
import type { StackContent } from "./core/stack-content.js";

/** These limits let one command hold the content of a release, and the sources of two releases. */
const CONTENT_BYTES_MAX = COMMAND_BYTES_MAX / 2;
export const SOURCE_BYTES_MAX = COMMAND_BYTES_MAX / 6;

/** A deployment must be able to end, so a stack that is too large is stored without its content. */
export function storeRelease(
  tx: Transaction,
  facts: Omit<Facts<"release">, "digest">,
  { digest, Files, Services, specs }: StackContent,
): void {
  const data = gzipSync(JSON.stringify(specs));
  const fits =
    Buffer.byteLength(JSON.stringify([Files, Services, data.toString("base64")])) <=
    CONTENT_BYTES_MAX;
  const release = { ...facts.release, ...(fits ? { Files, Services } : { IsTooLarge: true }) };
  createRecord(tx, {
    kind: "release",
    key: releaseKey(release),
    facts: { ...facts, digest, release },
    ...(fits && { privateText: data }),
  });
}

export function releasedSpecs(view: StoreView, release: Release): ServiceSpec[] {
  const record = findRecord(view, "release", releaseKey(release));
  assert(record !== undefined, `release ${releaseKey(release)} is not stored`);
  return JSON.parse(gunzipSync(Buffer.from(record.data, "base64")).toString()) as ServiceSpec[];
}

/** Does nothing if the release is no longer stored. */
export function changeRelease(
  tx: Transaction,
  key: Pick<Release, "Number" | "Stack">,
  changed: (release: Release) => Release,
): void {
  const record = findRecord(tx.view, "release", releaseKey(key));
  if (record !== undefined)
    updateRecord<"release">(tx, record, { release: changed(record.facts.release) });
}
