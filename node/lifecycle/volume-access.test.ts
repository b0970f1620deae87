/** Volumes of a scripted node, through a manager's streams and real gRPC. */
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";

import { afterEach, beforeEach, expect, test } from "vitest";

import type { VolumeAccess } from "../../manager/features/volumes/operations/transport/volume-access.js";
import {
  AlreadyExistsError,
  FailedPreconditionError,
  NotFoundError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { NodeOrder } from "../../shared/model/node-order.js";
import type { CopyOrder } from "../../shared/model/volumes/volume-orders.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { NodeAgents } from "../../test/node-agents.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { VolumeHolds } from "../../worker/volumes/volume-holds.js";
import type { VolumeServerOptions } from "../../worker/volumes/volume-server.js";

type Content = VolumeServerOptions["content"];

const NODE = "node1" as NodeId;
const OTHER = "node2" as NodeId;
const COPY = { name: "data", id: "c1" };
const MOVE: CopyOrder = {
  kind: "copy",
  from: { ...COPY, nodeId: OTHER },
  to: { name: "new", id: "c2" },
};
const NEVER = new AbortController().signal;
const CHUNK = Buffer.alloc(64 * 1024, "x");
const CHUNKS = 200;

let access: VolumeAccess;
let agents: NodeAgents;
let carryOut: VolumeServerOptions["copies"]["carryOut"];
/** What the node does; tests replace single operations. */
let node: { -readonly [Operation in keyof Content]: Content[Operation] };
let chunksRead: number;
let readsClosed: number;
let written: { readonly order: object; bytes: number; outcome: string } | undefined;

beforeEach(async () => {
  [chunksRead, readsClosed, written] = [0, 0, undefined];
  node = {
    removeLeftovers: () => Promise.resolve(),
    copy: ({ from }) => Promise.reject(new NotFoundError("volume", from)),
    findPath: (path) => Promise.reject(new NotFoundError("path", path)),
    import: (_volume, path) => Promise.reject(new NotFoundError("path", path)),
    remove: (name) => Promise.reject(new NotFoundError("volume", name)),
    async *read() {
      try {
        for (; chunksRead < CHUNKS; chunksRead++) yield await Promise.resolve(CHUNK);
      } finally {
        readsClosed++;
      }
    },
    async write(order, content) {
      const seen = { order, bytes: 0, outcome: "writing" };
      written = seen;
      try {
        for await (const chunk of content) seen.bytes += chunk.length;
        seen.outcome = "complete";
      } catch (error) {
        seen.outcome = (error as Error).message;
        throw error;
      }
    },
  };
  agents = await NodeAgents.start();
  access = agents.volumes;
  for (const nodeId of [NODE, OTHER])
    await agents.serveVolumes(nodeId, {
      content: {
        read: (...args) => node.read(...args),
        write: (...args) => node.write(...args),
        copy: (...args) => node.copy(...args),
        findPath: (...args) => node.findPath(...args),
        import: (...args) => node.import(...args),
        remove: (...args) => node.remove(...args),
        removeLeftovers: (signal) => node.removeLeftovers(signal),
      },
      copies: { carryOut: (...args) => carryOut(...args), finishRenames: () => Promise.resolve() },
      holds: new VolumeHolds({ clock: patientClock }),
    });
});

afterEach(() => agents[Symbol.asyncDispose]());

async function* chunks(count: number, failure?: Error): AsyncIterable<Uint8Array> {
  for (let i = 0; i < count; i++) yield await Promise.resolve(CHUNK);
  if (failure !== undefined) throw failure;
}

test("content is read only as fast as it is consumed, and the rest not at all", async () => {
  const order = { kind: "read", name: "data", unused: false } as const;
  const content = (await access.read(NODE, order, NEVER))[Symbol.asyncIterator]();
  await content.next();
  await sleep(300);
  const ahead = chunksRead;
  expect(ahead).toBeLessThan(CHUNKS / 2);
  await content.return?.();
  await waitFor(() => expect(readsClosed).toBe(1));
  expect(chunksRead).toBeLessThan(CHUNKS);
});

test("all of the content arrives", async () => {
  const order = { kind: "read", name: "data", unused: true } as const;
  let bytes = 0;
  for await (const chunk of await access.read(NODE, order, NEVER)) bytes += chunk.length;
  expect(bytes).toBe(CHUNKS * CHUNK.length);
});

test("the node's error arrives with its code", async () => {
  const failure = { code: "not-found", message: "volume data not found" };
  await expect(access.remove(NODE, "data", NEVER)).rejects.toMatchObject(failure);
});

test("a volume is written, and its content reported as incomplete if its source fails", async () => {
  const order = { kind: "write", name: "data", slot: "db.1", restoredAt: "" } as const;
  await access.write(NODE, order, chunks(100), NEVER);
  expect(written).toMatchObject({ order, bytes: 100 * CHUNK.length, outcome: "complete" });
  const failure = new Error("the client has disconnected");
  await expect(access.write(NODE, order, chunks(3, failure), NEVER)).rejects.toBe(failure);
  await waitFor(() => expect(written?.outcome).toContain("incomplete"));
});

test("a node that refuses need not read the content", async () => {
  node.write = ({ name }) => Promise.reject(new AlreadyExistsError("volume", name));
  const order = { kind: "write", name: "data", slot: "", restoredAt: "" } as const;
  await expect(access.write(NODE, order, chunks(10_000), NEVER)).rejects.toMatchObject({
    code: "already-exists",
    message: "volume data already exists",
  });
});

test.each<NodeOrder>([
  { kind: "create", copy: COPY, labels: { a: "b" } },
  { kind: "rename", copy: COPY, to: "kept", labels: { a: "" } },
  { kind: "discard", copy: COPY },
  { kind: "discard", copy: COPY, holdId: "h1" },
  MOVE,
  { ...MOVE, holdId: "h1" },
  { ...MOVE, isPooled: true },
  { kind: "create", copy: COPY, labels: {}, isPooled: true },
  {
    kind: "clone",
    copies: [{ from: { key: "data@db.1", id: "s1" }, to: COPY, labels: { a: "b" } }],
  },
  { kind: "snapshot", copies: [{ key: "data", from: COPY, to: MOVE.to }] },
])("an order arrives unchanged: %j", async (order) => {
  const orders: unknown[] = [];
  carryOut = (one) => Promise.resolve(void orders.push(one));
  await access.carryOut(OTHER, order, { signal: NEVER });
  expect(orders).toEqual([order]);
});

test.each<NodeOrder>([
  { kind: "moments" },
  { kind: "drop-snapshots", key: "data" },
  { kind: "round", receiverId: NODE, keys: ["data"] },
  { kind: "round", receiverId: NODE, keys: ["data"], holdId: "h1", cloneIds: { data: "c2" } },
  { kind: "take-over", revokedBy: "op", volumes: [{ key: "data", copyId: "c1", leaseId: "l1" }] },
])("an order for the rounds arrives unchanged, and so does its answer: %j", async (order) => {
  const volume = { key: "data", copyId: "c1", snapshotId: "s1" };
  const moments = [{ volumes: [volume, { ...volume, leaseId: "l1" }], ageMs: 1.5 }];
  const answer = { moments, transfers: [{ key: "new", bytes: 2 ** 40 }] };
  const seen: unknown[] = [];
  const standby = "node3" as NodeId;
  await agents.serveVolumes(standby, {
    content: node,
    copies: { carryOut, finishRenames: () => Promise.resolve() },
    holds: new VolumeHolds({ clock: new ManualClock() }),
    rounds: {
      carryOut(given) {
        seen.push(given);
        return Promise.resolve(answer);
      },
    },
  });
  await access.carryOut(standby, order, { signal: NEVER, onMoments: (got) => seen.push(got) });
  expect(seen).toEqual([order, answer]);
});

test("a hold can be sealed only after its order", async () => {
  const order = (one: NodeOrder) => access.carryOut(NODE, one, { signal: NEVER });
  const seal = { kind: "hold", holdId: "h1", names: ["data"], limitMs: "sealed" } as const;
  await expect(order(seal)).rejects.toMatchObject({ code: "failed-precondition" });
  await order({ ...seal, limitMs: 60_000 });
  await order(seal);
});

test("a copy is relayed only as fast as its target reads", async () => {
  const count = 1_000;
  let [sent, ahead, bytes] = [0, 0, 0];
  function* content() {
    for (; sent < count; sent++) yield CHUNK;
  }
  carryOut = async (order, { connect, offer }, signal) => {
    if (order.kind === "send") {
      offer({});
      await pipeline(content, await connect(order.connectionId, signal));
    } else if (order.kind === "receive") {
      const socket = await connect(order.connectionId, signal);
      await sleep(300);
      ahead = sent;
      bytes = (await buffer(socket)).length;
    }
  };
  await access.carryOut(NODE, MOVE, { signal: NEVER });
  expect(ahead).toBeLessThan(count / 2);
  expect(bytes).toBe(count * CHUNK.length);
});

test("a copy fails with its cause, even if the other side reports the effect first", async () => {
  carryOut = async ({ kind }, { offer }) => {
    if (kind === "receive") throw await sleep(50, new FailedPreconditionError("No space left"));
    offer({});
    throw new UnavailableError("broken pipe");
  };
  await expect(access.carryOut(NODE, MOVE, { signal: NEVER })).rejects.toThrow("No space left");
});
