import { describe, expect, test } from "vitest";

import {
  NameConflictError,
  NoLeaderError,
  NotFoundError,
  ProposalDroppedError,
  TryAgainError,
  UnimplementedError,
} from "../../shared/errors/cluster-error.js";
import type { ServiceId, TaskId } from "../../shared/model/ids.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import {
  commandOf,
  createNode,
  createService,
  createTask,
  idOf,
  sampleRevision,
  sampleService,
} from "../../test/store/samples.js";
import { change, newStore } from "../../test/store/writes.js";
import { encodeCommand } from "./command-codec.js";
import { createMemoryStore } from "./memory-store.js";
import { RefusedError } from "./proposals.js";
import type { Transaction } from "./store-access.js";

const S1 = idOf<ServiceId>("s1");
const T1 = idOf<TaskId>("t1");

/** The state of a promise after all pending microtasks. */
async function stateOf(promise: Promise<unknown>): Promise<"pending" | "resolved" | "rejected"> {
  let state: "pending" | "resolved" | "rejected" = "pending";
  promise.then(
    () => (state = "resolved"),
    () => (state = "rejected"),
  );
  await new Promise((resolve) => setImmediate(resolve));
  return state;
}

describe("a write", () => {
  test("becomes visible to readers, and resolves, once it is committed", async () => {
    const { store, log } = newStore();
    log.hold();
    const update = store.update((tx) => {
      tx.apply(createService("s1"));
      return tx.view.service(S1)?.version;
    });
    expect(store.committed.services()).toEqual([]);
    expect(await stateOf(update)).toBe("pending");
    log.release();
    expect(await update).toBe(1);
    expect(store.committed.serviceByName("s1")).toMatchObject({ id: S1, version: 1 });
    expect(store.committed.sequence).toBe(1);
  });

  test("is based on earlier writes that are not committed yet", async () => {
    const { store, log } = newStore();
    log.hold();
    const updates = [
      change(store, createService("s1"), createNode("n1")),
      change(store, createTask("t1", "s1")),
      change(store, { kind: "assign-task", taskId: T1, nodeId: idOf("n1"), message: "" }),
    ];
    expect(log.waiting).toBe(3);
    log.commit();
    await Promise.all(updates);
    expect(store.committed.task(T1)).toMatchObject({ version: 2, status: { state: "assigned" } });
  });

  test("has the current wall clock", async () => {
    const clock = new ManualClock(1_000);
    const { store } = createMemoryStore({ clock });
    await clock.advance(500);
    expect(await store.update((tx) => tx.atMs)).toBe(1_500);
    await change(store, createService("s1"));
    expect(store.committed.service(S1)?.createdAtMs).toBe(1_500);
  });

  test("without changes resolves at once and proposes nothing", async () => {
    const { store, log } = newStore();
    log.hold();
    expect(await store.update(() => "nothing")).toBe("nothing");
    expect(log.waiting).toBe(0);
    expect(store.committed.sequence).toBe(0);
  });

  test("that reverts its own changes proposes nothing", async () => {
    const { store, log } = newStore();
    await change(store, createNode("n1"), { kind: "remove-node", nodeId: idOf("n1") });
    expect(log.waiting).toBe(0);
    expect(store.committed.sequence).toBe(0);
    await change(store, createNode("n1"));
    expect(store.committed.sequence).toBe(1);
  });

  test("that reads uncommitted state resolves when that is committed, and fails if it is dropped", async () => {
    const { store, log } = newStore();
    log.hold();
    const made = change(store, createService("s1"));
    const read = store.update((tx) => tx.view.services().length);
    const conflict = change(store, createService("s1"));
    expect(await stateOf(read)).toBe("pending");
    expect(await stateOf(conflict)).toBe("pending");
    log.commit();
    await made;
    expect(await read).toBe(1);
    await expect(conflict).rejects.toThrow("already exists");

    const next = change(store, createService("s2"));
    const lost = store.update((tx) => tx.view.services().length);
    const notFound = change(store, { kind: "remove-service", serviceId: idOf("s3") });
    log.dropWaiting();
    for (const update of [next, lost, notFound])
      await expect(update).rejects.toThrow(ProposalDroppedError);
  });

  test("that throws has no effect", async () => {
    const { store } = newStore();
    const failure = new Error("thought better of it");
    const update = store.update((tx) => {
      tx.apply(createService("s1"));
      throw failure;
    });
    await expect(update).rejects.toBe(failure);
    await change(store, createService("s1"));
    expect(store.committed.sequence).toBe(1);
  });

  test("cannot continue after a failed change", async () => {
    const { store } = newStore();
    const update = store.update((tx) => {
      expect(() => {
        tx.apply(createTask("t1", "s1"));
      }).toThrow(NotFoundError);
      expect(() => {
        tx.apply(createService("s1"));
      }).toThrow(NotFoundError);
      return "went on";
    });
    await expect(update).rejects.toThrow(NotFoundError);
    expect(store.committed.sequence).toBe(0);
  });

  test("ends when the write function returns", async () => {
    const { store } = newStore();
    const kept: Transaction[] = [];
    await store.update((tx) => kept.push(tx));
    expect(() => kept[0]?.apply(createService("s1"))).toThrow(
      "after its write function had returned",
    );
    let nested: Promise<void> | undefined;
    await store.update(() => {
      nested = change(store, createService("s1"));
      nested.catch(() => undefined);
    });
    await expect(nested).rejects.toThrow("must not be nested");
  });

  test("copies a spec, so that the caller can modify its object afterwards", async () => {
    const { store } = newStore();
    const labels: Record<string, string | undefined> = { kept: "yes", absent: undefined };
    const service = { ...sampleService("s1"), frame: { Name: "s1", Labels: labels as never } };
    await change(store, { kind: "create-service", service, revision: sampleRevision("s1") });
    labels["kept"] = "changed later";
    expect(store.committed.service(S1)?.frame).toStrictEqual({
      Name: "s1",
      Labels: { kept: "yes" },
    });
  });
});

describe("a proposal that is dropped", () => {
  test("also drops later proposals, but no earlier ones", async () => {
    const { store, log } = newStore();
    log.hold();
    const first = change(store, createService("s1"));
    const second = change(store, createService("s2"));
    const third = change(store, createTask("t1", "s2"));
    log.dropWaiting(1);
    await expect(second).rejects.toThrow(ProposalDroppedError);
    await expect(third).rejects.toThrow(ProposalDroppedError);
    await expect(change(store, createService("s3"))).rejects.toThrow(TryAgainError);
    log.commit();
    await first;
    log.release();
    await change(store, createService("s2"));
    expect(store.committed.services()).toHaveLength(2);
    expect(store.committed.sequence).toBe(2);
  });

  test("does not affect the next one", async () => {
    const { store, log } = newStore();
    log.hold();
    const lost = change(store, createService("s1"));
    log.dropWaiting();
    await expect(lost).rejects.toThrow(ProposalDroppedError);
    log.release();
    await change(store, createService("s1"));
    expect(store.committed.sequence).toBe(1);
  });
});

describe("leadership", () => {
  test("is required for writes", async () => {
    const { store, log } = newStore();
    log.stepDown();
    await expect(change(store, createService("s1"))).rejects.toThrow(NoLeaderError);
    log.lead();
    await change(store, createService("s1"));
    expect(store.committed.services()).toHaveLength(1);
  });

  test("starts from everything that other managers committed", async () => {
    const { store, log } = newStore();
    log.stepDown();
    log.deliver(encodeCommand(commandOf([createService("s1")])));
    log.lead();
    await expect(change(store, createService("s1"))).rejects.toThrow("already exists");
    await change(store, createTask("t1", "s1"));
    expect(store.committed.task(T1)?.version).toBe(2);
  });

  test("a command that conflicts with one of another manager is rejected by `apply`, with the reason", async () => {
    const { store, log } = newStore();
    log.hold();
    const update = change(store, createService("s1"));
    log.deliver(
      encodeCommand(
        commandOf([
          {
            kind: "create-service",
            service: sampleService("s1", { id: idOf("s2") }),
            revision: sampleRevision("s2"),
          },
        ]),
      ),
    );
    log.commit();
    await expect(update).rejects.toThrow(RefusedError);
    await expect(update).rejects.toMatchObject({
      code: "name-conflict",
      message: "name conflicts with an existing object: service s1 already exists",
      cause: expect.any(NameConflictError) as unknown,
    });
    expect(store.committed.serviceByName("s1")?.id).toBe(idOf("s2"));
  });
});

describe("a log entry", () => {
  test("of Raft itself is ignored", () => {
    const { store, log } = newStore();
    log.deliver(new Uint8Array());
    expect(store.committed.sequence).toBe(0);
    expect(store.snapshot()).toMatchObject({ index: 2, term: 1 });
  });

  test("of a later release stops this manager, which would otherwise diverge from the others", () => {
    const { log } = newStore();
    const present = encodeCommand(commandOf([createNode("n1")]));
    const later = Buffer.concat([present, Buffer.from([1 << 3, 99])]); // its format, again
    expect(() => {
      log.deliver(later);
    }).toThrow(UnimplementedError);
  });

  test("that fails a precondition is rejected, and the next one is applied", () => {
    const { store, log } = newStore();
    log.deliver(encodeCommand(commandOf([createTask("t1", "s1")])));
    log.deliver(encodeCommand(commandOf([createService("s1")])));
    expect(store.committed.services()).toMatchObject([{ version: 2 }]);
  });
});
