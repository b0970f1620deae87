/** The rules of the table in docs/design/volumes.md, by their numbers. */
import { expect, test } from "vitest";

import type { Disk } from "../../../../../test/scenarios/volume-world.js";
import {
  buildSketch,
  current,
  describeRecord,
  kept,
  record,
  TASKS_CREATED_MS,
  type VolumeSketch,
} from "../../../../../test/setup/volume-sketch.js";
import { NO_BACKUPS } from "../model/volume-state.js";
import { reconcileVolumes } from "./reconcile-volumes.js";

const disk = (id: string, labels: Disk[string] = {}): Disk => ({ data: { id, ...labels } });

const DB_ON_N1 = record("data", ["db.1"], [current("a", "n1")]);
const SECOND_ON_N2 = record("data@db.2", ["db.2"], [current("b", "n2")]);
const TWO_REPLICAS = [DB_ON_N1, SECOND_ON_N2];
const TWO_SPARES = record("data", ["db.1"], [kept("a", "n1"), kept("b", "n2")]);
const TWO_FOR_ONE_SLOT = { n1: disk("a", { slot: "db.1" }), n2: disk("b", { slot: "db.1" }) };
const WITH_BACKUPS = { backups: { ...NO_BACKUPS, lastGoodMs: 1 } };
const WITH_KEPT = record(
  "data",
  ["db.1"],
  [current("a", "n1"), kept("b", "n2", { replacedAtMs: 1 })],
);
const IN_BACKUP = { busy: ["data"], backingUp: ["data"] };
/** The record was written in another epoch than the cluster's. */
const RESTORED_STATE = { epoch: -1 };
/** The slot has used a new copy on n2, which is not recorded yet. The host of its former copy has joined again. */
const EMPTY_START = {
  nodes: { n1: disk("a"), n2: disk("b", { slot: "db.1" }) },
  joinedAgain: ["n1"],
  tasks: [{ slot: 1, node: "n2" }],
  stored: [DB_ON_N1],
};

const CASES: [rule: string, sketch: VolumeSketch, records: string[]][] = [
  [
    "1a: a copy follows its id to the node that its host has become",
    { nodes: { again: disk("a") }, stored: [DB_ON_N1] },
    ["data [db.1] a@again current"],
  ],
  [
    "1b: a current copy that has lost the name is kept",
    { nodes: { n1: { "data.kept-a": { id: "a" } } }, stored: [DB_ON_N1] },
    ["data [db.1] a@n1 kept"],
  ],
  [
    "1b: a kept copy that has got the name is a candidate",
    {
      nodes: { n2: disk("b") },
      stored: [record("data", ["db.1"], [kept("b", "n2", { name: "data.kept-b" })])],
    },
    ["data [db.1] b@n2 current"],
  ],
  [
    "1c: the copy of a removed node stays",
    { nodes: {}, stored: [DB_ON_N1] },
    ["data [db.1] a@n1 current"],
  ],
  [
    "1c: an unreported copy stays during an operation",
    { nodes: { n1: {} }, stored: [DB_ON_N1], busy: ["data"] },
    ["data [db.1] a@n1 current"],
  ],
  [
    "1c: an unreported kept copy stays during an operation that may return to it",
    { nodes: { n1: disk("a"), n2: {} }, stored: [WITH_KEPT], busy: ["data"] },
    ["data [db.1] a@n1 current, b@n2 kept"],
  ],
  [
    "1c: a backup does not hold an unreported kept copy in the record",
    { nodes: { n1: disk("a"), n2: {} }, stored: [WITH_KEPT], ...IN_BACKUP },
    ["data [db.1] a@n1 current"],
  ],
  [
    "1c: the kept copy of a removed node stays during a backup",
    { nodes: { n1: disk("a") }, stored: [WITH_KEPT], ...IN_BACKUP },
    ["data [db.1] a@n1 current, b@n2 kept"],
  ],
  [
    "1c: the current copy and a scratch copy stay during a backup",
    {
      nodes: { n1: {} },
      stored: [
        record(
          "data",
          ["db.1"],
          [current("a", "n1"), current("b", "n1", { role: "scratch", name: "data.scratch-b" })],
        ),
      ],
      ...IN_BACKUP,
    },
    ["data [db.1] a@n1 current, b@n1 scratch"],
  ],
  [
    "1c: without a current copy, a removed spare stays during a backup, so that 3f applies later",
    { nodes: { n1: disk("a"), n2: {} }, stored: [TWO_SPARES], ...IN_BACKUP },
    ["data [db.1] a@n1 spare, b@n2 spare"],
  ],
  [
    "1d: in a restored state, an unreported current copy is missing",
    { nodes: { n1: {} }, stored: [{ ...DB_ON_N1, ...RESTORED_STATE }] },
    ["data [db.1] a@n1 missing"],
  ],
  [
    "1e: a copy that its node no longer has leaves the record",
    { nodes: { n1: {} }, stored: [DB_ON_N1] },
    ["data [db.1]"],
  ],
  [
    "2a: a copy goes to the volume of the slot in its label",
    {
      nodes: { n1: disk("a"), n2: disk("b"), n3: disk("c", { slot: "db.2" }) },
      stored: TWO_REPLICAS,
    },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] b@n2 current, c@n3 spare"],
  ],
  [
    "2a: a copy goes to the volume of the slot whose task has mounted it",
    { nodes: { n3: disk("c") }, tasks: [{ slot: 2, node: "n3" }], stored: TWO_REPLICAS },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] b@n2 kept, c@n3 current"],
  ],
  [
    "2b: a copy that was created again goes to the volume that its node had",
    { nodes: { n1: disk("a"), n2: disk("c") }, stored: TWO_REPLICAS },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] c@n2 current"],
  ],
  [
    "2c: each new slot gets a volume, and the first slot the plain key",
    { nodes: { n1: disk("a", { slot: "db.2" }), n2: disk("b", { slot: "db.1" }) } },
    ["data [db.1] b@n2 current", "data@db.2 [db.2] a@n1 current"],
  ],
  [
    "2c: a copy that a task uses gets the plain key before that of the first slot",
    { nodes: { n1: disk("a", { slot: "db.1" }), n2: disk("b") }, tasks: [{ slot: 2, node: "n2" }] },
    ["data [db.2] b@n2 current", "data@db.1 [db.1] a@n1 current"],
  ],
  [
    "2c: a record that no slot has used is taken first",
    { nodes: { n1: disk("a", { slot: "db.2" }) }, stored: [record("data", [], [], WITH_BACKUPS)] },
    ["data [db.2] a@n1 current"],
  ],
  [
    "2d: a copy without a slot replaces the only lost volume",
    { nodes: { n1: disk("a"), n3: disk("c") }, stored: TWO_REPLICAS },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] b@n2 kept, c@n3 current"],
  ],
  [
    "2d: it replaces the volume that a host of the same name has lost",
    { nodes: { n3: disk("c"), n4: disk("d") }, hostnames: { n4: "n1" }, stored: TWO_REPLICAS },
    ["data [db.1] a@n1 kept, d@n4 current", "data@db.2 [db.2] b@n2 kept, c@n3 current"],
  ],
  [
    "2d: it replaces the only lost volume with backups",
    { nodes: { n3: disk("c") }, stored: [DB_ON_N1, { ...SECOND_ON_N2, ...WITH_BACKUPS }] },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] b@n2 kept, c@n3 current"],
  ],
  [
    "2e: it is only a spare if it could replace several",
    { nodes: { n3: disk("c") }, stored: TWO_REPLICAS },
    ["data [db.1] a@n1 current, c@n3 spare", "data@db.2 [db.2] b@n2 current"],
  ],
  [
    "2d: a host's name takes precedence over backups, whichever copy comes first",
    {
      nodes: { n3: disk("c"), n4: disk("d") },
      hostnames: { n4: "n1" },
      stored: [{ ...DB_ON_N1, ...WITH_BACKUPS }, SECOND_ON_N2],
    },
    ["data [db.1] a@n1 kept, d@n4 current", "data@db.2 [db.2] b@n2 kept, c@n3 current"],
  ],
  [
    "2e: backups do not say which of two copies is meant",
    {
      nodes: { n3: disk("c"), n4: disk("d") },
      stored: [{ ...DB_ON_N1, ...WITH_BACKUPS }, SECOND_ON_N2],
    },
    ["data [db.1] a@n1 current, c@n3 spare", "data@db.2 [db.2] b@n2 current, d@n4 spare"],
  ],
  [
    "2e: nor does their order, if one replica has lost its volume",
    { nodes: { n1: disk("a"), n3: disk("c"), n4: disk("d") }, replicas: 2, stored: TWO_REPLICAS },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] b@n2 current, c@n3 spare, d@n4 spare"],
  ],
  [
    "2e: two such copies go to different volumes, also from archives",
    {
      nodes: { n3: disk("c", { restoredMs: 1_000 }), n4: disk("d", { restoredMs: 2_000 }) },
      stored: TWO_REPLICAS,
    },
    ["data [db.1] a@n1 current, c@n3 spare", "data@db.2 [db.2] b@n2 current, d@n4 spare"],
  ],
  [
    "2f: if nothing is lost, it goes to the main volume",
    { nodes: { n1: disk("a"), n2: disk("b") }, stored: [DB_ON_N1] },
    ["data [db.1] a@n1 current, b@n2 spare"],
  ],
  [
    "2f: replicas have no main volume",
    { nodes: { n1: disk("a"), n2: disk("b"), n3: disk("c") }, replicas: 2, stored: TWO_REPLICAS },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] b@n2 current", "data@n3 [] c@n3 current"],
  ],
  [
    "2g: a copy that could become current waits for the end of an operation",
    {
      nodes: { n1: disk("a"), n2: disk("b", { restoredMs: 1_000 }) },
      stored: [DB_ON_N1],
      busy: ["data"],
    },
    ["data [db.1] a@n1 current"],
  ],
  [
    "2h: the clone of a disk has a volume of its own",
    { nodes: { n1: disk("a"), n2: disk("a", { slot: "db.1" }) }, stored: [DB_ON_N1] },
    ["data [db.1] a@n1 current", "data@n2 [] a@n2 current"],
  ],
  [
    "3a: the current copy stays, although its node is down and a task uses another",
    {
      nodes: { n1: disk("a"), n2: disk("b", { slot: "db.1" }) },
      down: ["n1"],
      tasks: [{ slot: 1, node: "n2" }],
      stored: [DB_ON_N1],
    },
    ["data [db.1] a@n1 current, b@n2 spare"],
  ],
  [
    "3b: an archive that was restored later replaces it",
    { nodes: { n1: disk("a"), n2: disk("b", { restoredMs: 1_000 }) }, stored: [DB_ON_N1] },
    ["data [db.1] a@n1 kept, b@n2 current"],
  ],
  [
    "3b: an archive that was restored earlier does not",
    {
      nodes: { n1: disk("a", { restoredMs: 2_000 }), n2: disk("b", { restoredMs: 1_000 }) },
      stored: [DB_ON_N1],
    },
    ["data [db.1] a@n1 current, b@n2 spare"],
  ],
  [
    "3c: in a restored state, no copy is current if the slot has begun another",
    {
      nodes: { n1: disk("a"), n2: disk("b", { slot: "db.1" }) },
      stored: [{ ...DB_ON_N1, ...RESTORED_STATE }],
    },
    ["data [db.1] a@n1 kept, b@n2 spare"],
  ],
  [
    "3d: the candidate that was used last becomes current",
    { nodes: TWO_FOR_ONE_SLOT, tasks: [{ slot: 1, node: "n2", endedAtMs: 5 }] },
    ["data [db.1] b@n2 current, a@n1 spare"],
  ],
  [
    "3e: none does if nothing tells the candidates apart",
    { nodes: TWO_FOR_ONE_SLOT },
    ["data [db.1] a@n1 spare, b@n2 spare"],
  ],
  [
    "3f: the last spare becomes current when the others are removed",
    { nodes: { n1: {}, n2: disk("b") }, stored: [TWO_SPARES] },
    ["data [db.1] b@n2 current"],
  ],
  [
    "3g: an empty start stays in use when the host of the lost copy joins again",
    EMPTY_START,
    ["data [db.1] a@n1 kept, b@n2 current"],
  ],
  [
    "3g: it is left out until an operation has ended",
    { ...EMPTY_START, busy: ["data"] },
    ["data [db.1] a@n1 current"],
  ],
  [
    "3g: it does not replace a copy whose host has never left",
    { ...EMPTY_START, joinedAgain: [] },
    ["data [db.1] a@n1 current, b@n2 spare"],
  ],
  [
    "3g: it does not replace a copy that an operation has put in place since",
    {
      ...EMPTY_START,
      stored: [
        record("data", ["db.1"], [current("a", "n1", { restoredMs: TASKS_CREATED_MS + 1 })]),
      ],
    },
    ["data [db.1] a@n1 current, b@n2 spare"],
  ],
  [
    "3g: it does not replace a copy with backups",
    { ...EMPTY_START, stored: [{ ...DB_ON_N1, ...WITH_BACKUPS }] },
    ["data [db.1] a@n1 current, b@n2 spare"],
  ],
  [
    "4a: a task that ended before a move does not claim the moved copy",
    {
      nodes: { n1: disk("a") },
      tasks: [{ slot: 2, node: "n1", endedAtMs: 5 }],
      stored: [
        record(
          "data",
          ["db.1"],
          [current("a", "n1", { origin: { kind: "move", atMs: 6, operationId: "m" } })],
        ),
      ],
    },
    ["data [db.1] a@n1 current"],
  ],
  [
    "4b: a task that runs on a spare chooses it",
    { nodes: TWO_FOR_ONE_SLOT, tasks: [{ slot: 1, node: "n2" }], stored: [TWO_SPARES] },
    ["data [db.1] a@n1 spare, b@n2 current"],
  ],
  [
    "4c: a tied slot keeps its volume",
    {
      nodes: { n1: disk("a"), n2: disk("b") },
      tasks: [{ slot: 1, node: "n2" }],
      stored: TWO_REPLICAS,
    },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] b@n2 current"],
  ],
  [
    "4d: a spare that another slot uses becomes a volume of its own",
    {
      nodes: { n1: disk("a"), n2: disk("b") },
      tasks: [{ slot: 2, node: "n2" }],
      stored: [record("data", ["db.1"], [current("a", "n1"), kept("b", "n2")])],
    },
    ["data [db.1] a@n1 current", "data@db.2 [db.2] b@n2 current"],
  ],
  [
    "4d: a volume that gives up its last copy no longer ties its slot",
    {
      nodes: { n1: disk("b"), n2: disk("a") },
      tasks: [
        { slot: 1, node: "n1" },
        { slot: 3, node: "n2", endedAtMs: 6 },
      ],
      stored: [
        record("data", ["db.1"], [kept("a", "n2")]),
        record("data@db.2", ["db.2"], [current("b", "n1")]),
      ],
    },
    ["data []", "data@db.2 [db.1 db.2] b@n1 current", "data@db.3 [db.3] a@n2 current"],
  ],
  [
    "4e: a new slot shares the volume that its task has mounted",
    { nodes: { n1: disk("a") }, tasks: [{ slot: 2, node: "n1" }], stored: [DB_ON_N1] },
    ["data [db.1 db.2] a@n1 current"],
  ],
  [
    "4e: a slot that is not tied changes its volume",
    {
      nodes: { n1: disk("a"), n2: disk("b") },
      labels: { "skep.volumes.stay": "false" },
      tasks: [{ slot: 1, node: "n2" }],
      stored: TWO_REPLICAS,
    },
    ["data [] a@n1 current", "data@db.2 [db.1 db.2] b@n2 current"],
  ],
  [
    "5a: the slot of a global service loses a volume that has left its node",
    {
      nodes: { n1: disk("a") },
      stored: [{ ...DB_ON_N1, slots: ["agent.n1", "agent.n2", "db.1"] }],
    },
    ["data [agent.n1 db.1] a@n1 current"],
  ],
  [
    "5b: a replaced copy is set aside if another replica could mount it",
    {
      nodes: { n1: disk("a"), n2: disk("b", { restoredMs: 1_000 }) },
      replicas: 2,
      stored: [DB_ON_N1],
    },
    ["data [db.1] a@n1 kept → data.kept-a, b@n2 current"],
  ],
];

test.each(CASES)("rule %s", async (_rule, sketch, records) => {
  const { input, view } = await buildSketch(sketch);
  const volumes = reconcileVolumes(view, input);
  expect(volumes.map(describeRecord)).toEqual(records);
  expect(reconcileVolumes(view, { ...input, stored: volumes }), "a second pass").toEqual(volumes);
});
