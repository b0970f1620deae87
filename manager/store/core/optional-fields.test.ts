import { expect, test } from "vitest";

import { wasRequestedByUser } from "../../../shared/model/rollback.js";
import { isHeldBack, isReady } from "../../../shared/model/task.js";
import { ProtoWriter } from "../../../shared/rpc/proto-writer.js";
import { sampleNode, sampleService, sampleTask } from "../../../test/samples/objects.js";
import { decodeCommand } from "../command-codec.js";
import { HeadTransaction } from "../transaction.js";
import { Head } from "./head.js";
import { Tables } from "./tables.js";

test.each([
  { state: 9, manager: 9, format: 9 },
  { state: 8, manager: 8, format: 1 },
  { state: 1, manager: 9, format: 1 },
  // This manager has joined, and has not announced its release yet.
  { state: 9, manager: 1, format: 1 },
])(
  "a state of format $state, whose manager reads $manager, stores rollbacks and held tasks in format $format",
  ({ format, manager, state }) => {
    const tables = new Tables();
    const node = sampleNode({ release: { Version: "any", StateFormat: manager } });
    tables.setNode(node.id, undefined, { ...node, manager: { memberId: "1.a", address: "" } });
    tables.raiseFormat(state);
    const wording = (earlier: string) => ({ message: format === 9 ? "any words" : earlier });
    const { revision, service } = sampleService();
    const update = {
      state: "rollback_started",
      cause: "user",
      startedAtMs: 0,
      ...wording("manually requested rollback"),
    } as const;
    const status = {
      state: "new",
      heldBack: true,
      atMs: 0,
      ...wording("waiting for its volumes"),
    } as const;
    const target = { serviceId: service.id, expectedVersion: 1 };

    const tx = new HeadTransaction(new Head(tables), { atMs: 0 }, new ProtoWriter());
    tx.apply({ kind: "create-service", service, revision });
    tx.apply({ kind: "update-service", ...target, frame: service.frame, revision: 1, update });
    tx.apply({ kind: "observe-update", ...target, update });
    tx.apply({ kind: "create-task", task: { ...sampleTask({ node: node.id }), status } });

    expect(wasRequestedByUser(tx.view.service(service.id)!.update!)).toBe(true);
    expect(tx.view.tasksOfService(service.id).map(isHeldBack)).toEqual([true]);
    expect(decodeCommand(tx.finish().data).format).toBe(format);
  },
);

test("a task is not ready also beside a manager that has not announced its release", () => {
  const tables = new Tables();
  const node = sampleNode({ release: { Version: "any", StateFormat: 1 } });
  tables.setNode(node.id, undefined, { ...node, manager: { memberId: "1.a", address: "" } });
  const task = sampleTask({ node: node.id, state: "running" });
  const notReady = { reason: "command", isOverdue: false } as const;

  const tx = new HeadTransaction(new Head(tables), { atMs: 0 }, new ProtoWriter());
  tx.apply({ kind: "create-service", ...sampleService() });
  tx.apply({ kind: "create-task", task });
  tx.apply({
    kind: "observe-task",
    taskId: task.id,
    status: { ...task.status, message: "not ready", notReady },
  });

  expect(tx.view.tasks().map(isReady)).toEqual([false]);
  expect(decodeCommand(tx.finish().data).format).toBe(1);
});

test.each([
  { state: 10, manager: 10, format: 10 },
  { state: 9, manager: 10, format: 1 },
  { state: 10, manager: 9, format: 1 },
])(
  "a state of format $state, whose manager reads $manager, stores an unobserved end in format $format",
  ({ format, manager, state }) => {
    const tables = new Tables();
    const node = sampleNode({ release: { Version: "any", StateFormat: manager } });
    tables.setNode(node.id, undefined, { ...node, manager: { memberId: "1.a", address: "" } });
    tables.raiseFormat(state);
    const task = sampleTask({ node: node.id, state: "running" });
    const status = { ...task.status, state: "failed", endedUnobserved: true } as const;

    const tx = new HeadTransaction(new Head(tables), { atMs: 0 }, new ProtoWriter());
    tx.apply({ kind: "create-service", ...sampleService() });
    tx.apply({ kind: "create-task", task });
    tx.apply({ kind: "observe-task", taskId: task.id, status });

    expect(decodeCommand(tx.finish().data).format).toBe(format);
  },
);
