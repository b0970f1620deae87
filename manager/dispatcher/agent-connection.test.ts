import { expect, test, vi } from "vitest";

import { LOWEST_FENCE } from "../../shared/model/fence.js";
import type { NodeId, TaskId } from "../../shared/model/ids.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { Tables } from "../store/core/tables.js";
import { AgentConnection, type AgentConnectionOptions } from "./agent-connection.js";
import { BURST_SETS, sendPaces } from "./core/send-pace.js";

/** A session that has sent its complete set, after so many sets of other sessions. */
async function sessionAfter(
  otherSets: number,
  whenCurrent = (then: () => void) => then(),
  images?: AgentConnectionOptions["images"],
) {
  const clock = new ManualClock();
  const paces = sendPaces();
  const sets: (readonly string[])[] = [];
  const connection = new AgentConnection(
    {
      nodeId: "n1" as NodeId,
      address: "10.0.0.1",
      accepts: [],
      root: undefined,
      images,
      clock,
      paces,
      stream: {
        messages: (async function* () {})(),
        send: (message) => {
          if (message.kind === "assignments") sets.push(message.set.removed);
        },
        backlog: 0,
        drained: () => Promise.resolve(),
        ended: new AbortController().signal,
      },
      draining: () => [],
      whenCurrent,
      currentState: () => ({ view: new Tables(), fence: LOWEST_FENCE, networks: undefined }),
      nodeState: () => "up",
    },
    new AbortController(),
  );
  connection.start();
  await clock.advance(0);
  expect(sets.splice(0)).toHaveLength(1);
  for (let set = 0; set < otherSets; set++) paces.tasks.reserve(clock.nowMs());
  return { clock, connection, paces, sets };
}

test("a changed task is sent at once within the burst", async () => {
  const { clock, connection, sets } = await sessionAfter(BURST_SETS - 1);
  connection.taskChanged("t1" as TaskId);
  await clock.advance(3);
  expect(sets).toEqual([["t1"]]);
});

test("beyond the burst, a session waits for its turn and sends all changes as one set", async () => {
  const { clock, connection, sets } = await sessionAfter(BURST_SETS + 249);
  connection.taskChanged("t1" as TaskId);
  await clock.advance(999);
  connection.taskChanged("t2" as TaskId);
  expect(sets).toEqual([]);
  await clock.advance(1);
  expect(sets).toEqual([["t1", "t2"]]);
  await clock.advance(10_000);
  connection.taskChanged("t3" as TaskId);
  await clock.advance(3);
  expect(sets).toEqual([["t1", "t2"], ["t3"]]);
});

test("changed networks have turns of their own, and removals do not wait for additions", async () => {
  const { clock, connection, paces, sets } = await sessionAfter(2 * BURST_SETS);
  connection.taskChanged("t1" as TaskId);
  connection.networksChanged("additions");
  await clock.advance(0);
  expect(sets.splice(0)).toEqual([["t1"]]);
  while (paces.additions.reserve(clock.nowMs()) < 1_000);
  connection.networksChanged("additions");
  await clock.advance(500);
  expect(sets).toEqual([]);
  connection.networksChanged("removals");
  await clock.advance(0);
  expect(sets).toHaveLength(1);
  await clock.advance(10_000);
  expect(sets).toHaveLength(1);
});

test("additions that removals take along do not lengthen the queue", async () => {
  const { clock, connection, paces } = await sessionAfter(0);
  while (paces.additions.reserve(clock.nowMs()) < 1_000);
  for (let change = 0; change < 500; change++) {
    connection.networksChanged("additions");
    connection.networksChanged("removals");
    await clock.advance(0);
  }
  expect(paces.additions.reserve(clock.nowMs())).toBeLessThan(1_020);
});

test("a set waits until the networks that it contains are computed", async () => {
  const waiting: (() => void)[] = [];
  let isCurrent = true;
  const { clock, connection, sets } = await sessionAfter(0, (then) =>
    isCurrent ? then() : void waiting.push(then),
  );
  isCurrent = false;
  connection.taskChanged("t1" as TaskId);
  await clock.advance(1_000);
  expect(sets).toEqual([]);
  for (const then of waiting) then();
  expect(sets).toEqual([["t1"]]);
});

test.each([
  [undefined, 0],
  ["prefetch", 2],
  ["prefetch-with-options", 4],
] as const)("an agent with %s is asked for %i of four images", async (images, count) => {
  const { connection } = await sessionAfter(0, undefined, images);
  const send = vi.spyOn(connection, "send");
  for (const options of [{}, { pull: "always" }, { pull: "missing" }, { platform: "linux/386" }])
    connection.prefetch({ image: "web", revision: "s/1", ...options });
  expect(send).toHaveBeenCalledTimes(count);
});
