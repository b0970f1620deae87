import { existsSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, test } from "vitest";

import { type RecordKind, recordProblem, type StoredRecord } from "../../shared/records/record.js";
import {
  readDescription,
  readInterface,
  releaseNames,
  RELEASES_FOLDER,
  sampleNames,
} from "./releases.js";
import { lostRecords } from "./stored-records.js";

function recordsOf(release: string): StoredRecord[] {
  const folder = join(RELEASES_FOLDER, release);
  return sampleNames(folder).flatMap((name) => readDescription(join(folder, name)).records ?? []);
}

const RECORDED = releaseNames().flatMap(recordsOf);

// A kind needs its sample once a release has it.
test("each kind of record that a release has is in a sample", () => {
  const released = releaseNames()
    .map((release) => join(RELEASES_FOLDER, release))
    .filter((folder) => existsSync(join(folder, "interface.json")))
    .flatMap((folder) => (readInterface(folder) as { recordKinds?: string[] }).recordKinds ?? []);
  const sampled = new Set<string>(RECORDED.map(({ kind }) => kind));
  expect(released).not.toEqual([]);
  expect(released.filter((kind) => !sampled.has(kind))).toEqual([]);
});

test("the facts of all recorded records fit the present schemas", () => {
  expect(RECORDED.map(recordProblem).filter((problem) => problem !== undefined)).toEqual([]);
});

describe("an operation on volumes", () => {
  const sample = RECORDED.find(({ kind }) => kind === "volume-operation")!;
  const start = { id: "o", startedAtMs: 1, epoch: 1, step: "waiting", volumes: ["a"] };
  const problemOf = (facts: object): string | undefined =>
    recordProblem({ ...sample, facts: { ...start, ...facts } } as StoredRecord);
  const named = ["a"];
  const access = { failures: [] };

  // The samples have only moves. These are the fewest fields with which releases 0.4.0 and 0.5.0 stored each kind.
  test.each([
    { operation: "backup", by: "schedule", named },
    { operation: "backup", by: "user", named, access },
    { operation: "restore", by: "user", named },
    { operation: "restore", by: "user", named, access },
    { operation: "restore", by: "recovery", nodeId: "n1" },
    { operation: "restore", by: "recovery", access },
    { operation: "revert", by: "user", named },
    { operation: "revert", by: "recovery", named, nodeId: "n1", copy: "c" },
    { operation: "revert", by: "user", named, access },
    { operation: "move", by: "user", named, nodeId: "n1" },
    { operation: "verify", by: "schedule", named },
    { operation: "verify-archive", by: "schedule", isAutomatic: true, policies: "p" },
    { operation: "restore-beside", by: "user", named },
    { operation: "set-up", by: "user", named },
    { operation: "list", by: "schedule" },
  ])("fits the present schema as %j", (facts) => {
    expect(problemOf(facts)).toBeUndefined();
  });

  test.each([
    { operation: "move", by: "user", named },
    { operation: "restore", by: "recovery" },
    { operation: "backup", by: "user", named, access: {} },
  ])("lacks what its kind needs as %j", (facts) => {
    expect(problemOf(facts)).toContain("invalid record");
  });
});

describe("the comparison", () => {
  const records = recordsOf("4c473b3a");
  const first = <Kind extends RecordKind>(kind: Kind): StoredRecord<Kind> =>
    records.find((record) => record.kind === kind) as StoredRecord<Kind>;

  test("finds a record of any kind that is gone", () => {
    for (const record of records)
      expect(lostRecords([record], [])).toEqual([`record ${record.id} is gone`]);
  });

  test("finds a changed private part", () => {
    const release = first("release");
    expect(lostRecords([release], [{ ...release, data: "" }])).toEqual([
      expect.stringContaining(`${release.id}.data`),
    ]);
  });

  test("finds a kept copy that is gone", () => {
    const volume = records
      .filter((record) => record.kind === "volume")
      .find(({ facts }) => facts.copies.some(({ role }) => role === "kept"))!;
    const copies = volume.facts.copies.filter(({ role }) => role !== "kept");
    const changed = { ...volume, facts: { ...volume.facts, copies } };
    expect(lostRecords([volume], [changed])).toEqual([expect.stringContaining("facts.copies")]);
  });

  test("accepts an order that has ended only with the failure of its own name", () => {
    const order = first("dns-order");
    const failure = first("certificate-status");
    expect(lostRecords([order], [{ ...failure, key: order.key }])).toEqual([]);
    expect(lostRecords([order], [failure])).toHaveLength(1);
  });
});
