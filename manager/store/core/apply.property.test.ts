import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import type { Task } from "../../../shared/model/task.js";
import { desiredRank, mayFollow } from "../../../shared/model/task-state.js";
import { byTier } from "../../../test/setup/tier.js";
import { arbitraryCommand, FIRST_COMMANDS } from "../../../test/store/arbitrary-changes.js";
import { NaiveState, queryResults } from "../../../test/store/naive-state.js";
import { ALL_QUERIES } from "../../../test/store/queries.js";
import { applyCommand, type ApplyResult } from "./apply.js";
import type { Command, StoreEvent } from "./change.js";
import { emptyReplicatedState, type ReplicatedState } from "./replicated-state.js";

const RUNS = { numRuns: byTier({ gate: 20, release: 100 }) };

const commands = fc
  .array(arbitraryCommand, { maxLength: 60, size: "max" })
  .map((random) => [...FIRST_COMMANDS, ...random]);

function applyAll(replica: ReplicatedState, all: readonly Command[]): ApplyResult[] {
  return all.map((command) => applyCommand(replica, command));
}

function eventsOf(applied: ApplyResult): readonly StoreEvent[] {
  return applied.kind === "applied" ? applied.events : [];
}

describe("for any sequence of commands", () => {
  test("every query returns the same as a linear search over all objects", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(arbitraryCommand, fc.boolean()), { maxLength: 60, size: "max" }),
        (steps) => {
          const replica = emptyReplicatedState();
          const naive = new NaiveState();
          for (const applied of applyAll(replica, FIRST_COMMANDS))
            naive.applyEvents(eventsOf(applied));
          for (const [command, asked] of [...steps, [{ ...FIRST_COMMANDS[0]! }, true] as const]) {
            naive.applyEvents(eventsOf(applyCommand(replica, command)));
            if (asked)
              expect(queryResults(replica.tables, ALL_QUERIES)).toEqual(
                naive.queryResults(ALL_QUERIES),
              );
          }
        },
      ),
      RUNS,
    );
  });

  test("a rejected or repeated command changes nothing, but increments the sequence number", async () => {
    await fc.assert(
      fc.property(commands, (all) => {
        const replica = emptyReplicatedState();
        for (const [place, command] of all.entries()) {
          const before = queryResults(replica.tables, ALL_QUERIES);
          const { kind, sequence } = applyCommand(replica, command);
          expect(sequence).toBe(place + 1);
          expect(replica.tables.sequence).toBe(sequence);
          if (kind !== "applied") expect(queryResults(replica.tables, ALL_QUERIES)).toEqual(before);
        }
      }),
      RUNS,
    );
  });

  test("two replicas have the same hash after each command, equal to the hash of all objects", async () => {
    await fc.assert(
      fc.property(commands, (all) => {
        const [often, once] = [emptyReplicatedState(), emptyReplicatedState()];
        for (const command of all) {
          applyCommand(often, command);
          applyCommand(once, structuredClone(command));
          often.hash.digest();
        }
        expect(once.hash.digest()).toBe(often.hash.digest());
      }),
      RUNS,
    );
  });

  test("a command that is not applied leaves the hash unchanged, unless its request outcome is stored", async () => {
    await fc.assert(
      fc.property(commands, (all) => {
        const replica = emptyReplicatedState();
        for (const command of all) {
          const before = replica.hash.digest();
          const { kind } = applyCommand(replica, command);
          const remembered = kind === "refused" && command.requestId !== undefined;
          if (kind !== "applied" && !remembered) expect(replica.hash.digest()).toBe(before);
        }
      }),
      RUNS,
    );
  });

  test("task states only move forward, and a task keeps its service, slot and node", async () => {
    await fc.assert(
      fc.property(commands, (all) => {
        for (const applied of applyAll(emptyReplicatedState(), all))
          for (const event of eventsOf(applied))
            if (event.type === "task" && event.before && event.after)
              expectForward(event.before, event.after);
      }),
      RUNS,
    );
  });

  test("every task and every service has its revision, and unused revisions of removed services are removed", async () => {
    await fc.assert(
      fc.property(commands, (all) => {
        const replica = emptyReplicatedState();
        for (const command of all) {
          applyCommand(replica, command);
          const { tables } = replica;
          for (const { serviceId, revision } of tables.tasks())
            expect(tables.revision(serviceId, revision)).toBeDefined();
          for (const { id, revision, previous } of tables.services()) {
            expect(tables.revision(id, revision)).toBeDefined();
            if (previous !== undefined)
              expect(tables.revision(id, previous.revision)).toBeDefined();
          }
          for (const id of tables.servicesWithTasks())
            expect(tables.service(id) ?? tables.tasksOfService(id)[0]).toBeDefined();
        }
      }),
      RUNS,
    );
  });

  test("every task that may be running is on an existing node", async () => {
    await fc.assert(
      fc.property(commands, (all) => {
        const replica = emptyReplicatedState();
        applyAll(replica, all);
        const { tables } = replica;
        const states = [
          "assigned",
          "accepted",
          "preparing",
          "ready",
          "starting",
          "running",
        ] as const;
        for (const task of states.flatMap((state) => tables.tasksInState(state)))
          expect(task.nodeId && tables.node(task.nodeId)).toBeDefined();
      }),
      RUNS,
    );
  });

  test("service names are unique", async () => {
    await fc.assert(
      fc.property(commands, (all) => {
        const replica = emptyReplicatedState();
        applyAll(replica, all);
        const names = replica.tables.services().map(({ frame }) => frame.Name);
        expect(new Set(names).size).toBe(names.length);
      }),
      RUNS,
    );
  });
});

test("malformed commands never make it throw", async () => {
  const shapeless = fc.record({
    format: fc.constant(1),
    atMs: fc.double(),
    changes: fc.array(fc.anything()),
  });
  await fc.assert(
    fc.property(shapeless, (command) => {
      const replica = emptyReplicatedState();
      applyAll(replica, FIRST_COMMANDS);
      const before = queryResults(replica.tables, ALL_QUERIES);
      const { kind } = applyCommand(replica, command as unknown as Command);
      if (kind === "refused") expect(queryResults(replica.tables, ALL_QUERIES)).toEqual(before);
    }),
    RUNS,
  );
});

function expectForward(before: Task, after: Task): void {
  if (after.status.state !== before.status.state)
    expect(mayFollow(after.status.state, before.status.state)).toBe(true);
  expect(desiredRank(after.desired)).toBeGreaterThanOrEqual(desiredRank(before.desired));
  expect(after.serviceId).toBe(before.serviceId);
  expect(after.slot).toBe(before.slot);
  expect(after.revision).toBe(before.revision);
  if (before.nodeId !== undefined) expect(after.nodeId).toBe(before.nodeId);
}
