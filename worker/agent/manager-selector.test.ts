import { describe, expect, test } from "vitest";

import { seededRandom } from "../../shared/ports/random.js";
import { ManagerSelector } from "./manager-selector.js";

function searchOf(...managers: string[]): ManagerSelector {
  return new ManagerSelector(
    seededRandom("search"),
    () => managers,
    () => new Set(managers).size,
  );
}

function attempts(search: ManagerSelector, count: number) {
  return Array.from({ length: count }, () => search.next()!);
}

describe("selecting a manager", () => {
  test("tries each known one once per round, in any order", () => {
    const search = searchOf("a", "b", "c", "b");
    for (let round = 0; round < 3; round++) {
      const asked = attempts(search, 3).map(({ address }) => address);
      expect(asked.sort()).toEqual(["a", "b", "c"]);
    }
  });

  test("waits longer for the first message in a large cluster", () => {
    const search = searchOf("a");
    search.setClusterSize(1_000);
    expect(search.next()?.firstMessageTimeoutMs).toBe(53_000);
  });

  test.each([
    [["a", "b", "c"], 4_000, 5_100],
    [["a"], 0, 100],
  ])("a thousand agents that lose one of %j spread over %i to %i ms", (managers, least, most) => {
    const search = searchOf(...managers);
    search.setClusterSize(1_000);
    const delays = Array.from({ length: 100 }, () => {
      search.connected("a");
      search.disconnected();
      return search.next()!.delayMs;
    });
    expect(Math.max(...delays)).toBeGreaterThan(least);
    expect(Math.max(...delays)).toBeLessThan(most);
  });

  test("never waits a second, and hardly within a round", () => {
    const all = attempts(searchOf("a", "b", "c"), 60);
    all.forEach(({ delayMs }, index) => {
      expect(delayMs).toBeLessThan(index % 3 === 0 ? 1_000 : 100);
    });
    expect(Math.max(...all.map(({ delayMs }) => delayMs))).toBeGreaterThan(400);
  });

  test("doubles the timeout of a manager that accepted the connection but did not respond", () => {
    const search = searchOf("a");
    const limits = Array.from({ length: 4 }, () => {
      const { firstMessageTimeoutMs } = search.next()!;
      search.timedOut("a");
      return firstMessageTimeoutMs;
    });
    expect(limits).toEqual([3_000, 6_000, 12_000, 12_000]);
  });

  test("keeps the timeout of an unreachable manager, and of the others", () => {
    const search = searchOf("a", "b");
    search.timedOut("b");
    const limits = attempts(search, 6).filter(({ address }) => address === "a");
    expect(limits.map(({ firstMessageTimeoutMs }) => firstMessageTimeoutMs)).toEqual([
      3_000, 3_000, 3_000,
    ]);
  });

  test("tries the manager of the broken session last", () => {
    const search = searchOf("a", "b", "c");
    search.connected("b");
    search.disconnected();
    expect(
      attempts(search, 3)
        .map(({ address }) => address)
        .at(-1),
    ).toBe("b");
  });

  test("retries a single manager at once when its session broke", () => {
    const search = searchOf("a");
    search.timedOut("a");
    search.connected("a");
    search.disconnected();
    expect(search.next()).toMatchObject({ address: "a", firstMessageTimeoutMs: 3_000 });
  });

  test("doubles the silence timeout of a single manager that becomes silent, until a session lasts", () => {
    const search = searchOf("a");
    expect(search.next()!.timeoutFactor).toBe(1);
    expect(Array.from({ length: 4 }, () => search.extendTimeout())).toEqual([2, 4, 8, 8]);
    search.connected("a");
    search.disconnected();
    expect(search.next()!.timeoutFactor).toBe(8);
    search.resetTimeout();
    expect(search.next()!.timeoutFactor).toBe(1);
  });

  test("always extends the silence timeout of one of several managers", () => {
    const search = searchOf("a", "b");
    expect(search.next()!.timeoutFactor).toBe(3);
    expect([search.extendTimeout(), search.extendTimeout()]).toEqual([3, 3]);
  });

  test("includes new managers in the next round", () => {
    const managers = ["a"];
    const search = new ManagerSelector(
      seededRandom("search"),
      () => managers,
      () => managers.length,
    );
    search.next();
    managers.push("b");
    expect(
      attempts(search, 2)
        .map(({ address }) => address)
        .sort(),
    ).toEqual(["a", "b"]);
  });

  test("returns nothing if no manager is known", () => {
    expect(searchOf().next()).toBeUndefined();
  });
});
