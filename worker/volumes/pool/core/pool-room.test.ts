import { expect, test } from "vitest";

import { GIB, MIB } from "../../../../shared/core/bytes.js";
import {
  type Allocation,
  type Backing,
  firstSize,
  planResize,
  poolUsage,
  roomState,
  writerFloor,
} from "./pool-room.js";

/** A pool of 10 GiB whose free room is all unallocated. */
function allocation(freeGib: number): Allocation {
  const usedBytes = (10 - freeGib) * GIB;
  return {
    sizeBytes: 10 * GIB,
    allocatedBytes: usedBytes,
    data: { totalBytes: usedBytes, usedBytes },
    metadata: { totalBytes: 0, usedBytes: 0 },
  };
}

function disk(spareGib: number, holeGib = 0): Backing {
  const room = { Path: "/", FreeBytes: (7 + spareGib) * GIB, ReserveBytes: 7 * GIB };
  return { room, diskBytes: 100 * GIB, holeBytes: holeGib * GIB };
}

test("room for data does not count without room for its metadata", () => {
  const usage = poolUsage({
    sizeBytes: 10 * GIB,
    allocatedBytes: 10 * GIB,
    data: { totalBytes: 9 * GIB, usedBytes: 4 * GIB },
    metadata: { totalBytes: GIB, usedBytes: GIB - MIB },
  });
  expect(usage.freeBytes).toBe(16 * MIB);
});

test("holes that the disk cannot fill do not count as room", () => {
  expect(poolUsage(allocation(3), disk(-6, 3)).freeBytes).toBe(GIB);
});

test.each([
  ["stays with its headroom", 2, disk(50), undefined],
  ["grows back to its headroom", 1, disk(50), ["grow", 11]],
  ["grows only to the disk's reserve", 1, disk(0.5), ["grow", 10.5]],
  ["does not grow into that reserve", 0, disk(-1), undefined],
  ["fills its holes, also from that reserve", 2, disk(-1, 2), ["grow", 10]],
  ["leaves holes that would fill the disk", 2, disk(-6, 2), undefined],
  ["keeps twice its headroom", 4, disk(50), undefined],
  ["shrinks by one step", 8, disk(50), ["shrink", 9]],
])("the file %s", (_name, freeGib, backing, expected) => {
  const resize = planResize(poolUsage(allocation(freeGib), backing), backing);
  expect(resize && [resize.kind, resize.sizeBytes / GIB]).toEqual(expected);
});

test.each([
  [50, 2 * GIB],
  [0.5, 512 * MIB],
  [0.2, undefined],
])("with %d GiB to spare, a new pool has %s bytes", (spareGib, expected) => {
  expect(firstSize(disk(spareGib))).toBe(expected);
});

test.each([
  [1, 50, undefined, undefined],
  [1, 0, undefined, "low"],
  [1.6, 0, undefined, undefined],
  [1.6, 0, "low", "low"],
  [0.4, 0, "low", "full"],
  [0.6, 0, "full", "full"],
  [0.7, 0, "full", "low"],
] as const)("%d GiB free and %d to spare, after %s, is %s", (freeGib, spareGib, before, state) => {
  expect(roomState(poolUsage(allocation(freeGib), disk(spareGib)), before)).toBe(state);
});

test("a writer stops at the reserve, unless it begins there", () => {
  expect(writerFloor(poolUsage(allocation(2), disk(0)))).toBe(GIB);
  expect(writerFloor(poolUsage(allocation(1), disk(0)))).toBe(512 * MIB);
});
