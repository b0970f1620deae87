import { expect, test } from "vitest";

import { type AuditEntry, limitedEntry } from "../../../shared/model/audit-entry.js";
import { ProtoWriter } from "../../../shared/rpc/proto-writer.js";
import { auditConverter } from "../state-codec.js";
import { AuditLog, CHANGES_KEPT, OTHERS_KEPT } from "./audit-log.js";

const entry = (atMs: number, changes: Partial<AuditEntry> = {}): AuditEntry => ({
  ...{ atMs, user: "alice", role: "admin", address: "192.0.2.1", agent: "docker" },
  ...{ action: "update", objectType: "service", objectId: "s1", objectName: "web" },
  ...{ fields: "Labels", outcome: "done", attempts: 1 },
  ...changes,
});

test("the newest entries are kept, and refused attempts displace no change", () => {
  const log = new AuditLog();
  for (let at = 0; at < CHANGES_KEPT + 5; at++) log.add(entry(at));
  for (let at = 0; at < 3 * OTHERS_KEPT; at++) log.add(entry(at, { outcome: "refused" }));
  const kept = log.entries();
  expect(kept).toHaveLength(CHANGES_KEPT + OTHERS_KEPT);
  expect(kept.filter(({ outcome }) => outcome === "done").at(0)?.atMs).toBe(5);
});

test("entries of the same moment keep their order", () => {
  const log = new AuditLog();
  const outcomes = ["refused", "done", "refused", "done"] as const;
  for (const outcome of outcomes) log.add(entry(7, { outcome }));
  expect(log.entries().map(({ outcome }) => outcome)).toEqual(outcomes);
});

/** Release 0.1.0 takes a longer object in a snapshot for damage. */
const FRAME_BYTES_MAX = 4 * 2 ** 20;

test("the longest entries fit into the header of a snapshot", () => {
  const long = "é".repeat(10_000);
  const texts = { user: long, role: long, address: long, agent: long, action: long, fields: long };
  const objects = { objectType: long, objectId: long, objectName: long };
  const writer = new ProtoWriter();
  auditConverter.append(writer, limitedEntry(entry(1.5, { ...texts, ...objects })));
  expect(writer.length * (CHANGES_KEPT + OTHERS_KEPT)).toBeLessThan(FRAME_BYTES_MAX * 0.9);
});
