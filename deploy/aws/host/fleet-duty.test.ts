// The leader's rounds against the real API, with volumes in memory and a stand-in for AWS on loopback.
import { execFileSync } from "node:child_process";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import { AwsServices } from "../../../test/aws/aws-services.js";
import { keepDrains } from "../../../test/aws/keep-drains.js";
import { ApiFixture, type VolumesOfNodes } from "../../../test/setup/api-fixture.js";
import { awsAccess } from "./aws-access.js";
import { Cluster } from "./cluster.js";
import { FleetDuty } from "./fleet-duty.js";
import { InstanceGroups } from "./instance-groups.js";
import { InstanceMetadata } from "./instance-metadata.js";

const OLD = "i-0000000a" as NodeId;
const NEW = "i-0000000b" as NodeId;
const [CONTENT, OTHER_CONTENT] = ["cluster.ts", "main.ts"].map((file) =>
  execFileSync("tar", ["-c", "-C", import.meta.dirname, "--transform=s,^,volume/,", file]),
) as [Buffer, Buffer];

let api: ApiFixture;
let aws: AwsServices;
let duty: FleetDuty;
let nowMs: number;
let warnings: string[];
/** The content of the volume `data`, by node. */
let stored: Map<NodeId, Buffer>;
/** A copy is stored once this has resolved. */
let transfer: Promise<void>;

const volumes: VolumesOfNodes = {
  read: (nodeId) => Promise.resolve(Readable.from([stored.get(nodeId)])),
  async write(nodeId, _request, content) {
    const copy = await buffer(content);
    await transfer;
    await setVolume(nodeId, copy);
  },
  carryOut: () => Promise.reject(new Error("no leader carries operations out here")),
  remove: (nodeId) => setVolume(nodeId, undefined),
};

async function observe(nodeId: NodeId, change: (node: Node) => Partial<Node>): Promise<void> {
  await api.store.update((tx) => {
    const node = tx.view.node(nodeId)!;
    const { description = {}, status } = { ...node, ...change(node) };
    tx.apply({ kind: "observe-node", nodeId, status, description });
  });
}

async function setVolume(nodeId: NodeId, content: Buffer | undefined): Promise<void> {
  if (content === undefined) stored.delete(nodeId);
  else stored.set(nodeId, content);
  const Volumes = content === undefined ? {} : { data: "db.1" };
  await observe(nodeId, ({ description }) => ({ description: { ...description, Volumes } }));
}

const stateOfOld = (): string | undefined => aws.groups.get("workers")!.get(OLD);

async function attendUntil(isDone: () => boolean): Promise<void> {
  await expect.poll(() => duty.attend().then(isDone)).toBe(true);
}

/** Starts the termination of the old instance, and runs the rounds up to its drain. */
async function terminateOld(): Promise<void> {
  await setVolume(OLD, CONTENT);
  aws.groups.get("workers")!.set(OLD, "Terminating:Wait");
  await attendUntil(() => api.store.committed.node(OLD)?.spec.Availability === "drain");
}

beforeEach(async () => {
  [nowMs, warnings, stored, transfer] = [0, [], new Map<NodeId, Buffer>(), Promise.resolve()];
  [api, aws] = [await ApiFixture.start({ volumes }), await AwsServices.start()];
  await api.addNode(OLD, { Labels: { db: "1", "skep.aws.archives": "true" } }, OLD);
  await api.addNode(NEW, {}, NEW);
  await setVolume(NEW, undefined);
  aws.groups.set("workers", new Map([OLD, NEW].map((id) => [id, "InService"])));
  const metadata = new InstanceMetadata(aws.metadataUrl("i-1"));
  duty = new FleetDuty({
    cluster: new Cluster({ SKEP_HOST: `unix://${api.socketPath}` }, new AbortController().signal),
    groups: new InstanceGroups(await awsAccess({ awsEndpoint: aws.url }, metadata), ["workers"]),
    instanceId: "i-1",
    clock: { ...systemClock, nowMs: () => nowMs },
    logger: {
      ...silentLogger,
      warn: ({ error }, message) => warnings.push(error instanceof Error ? error.message : message),
    },
  });
});
afterEach(async () => {
  await api[Symbol.asyncDispose]();
  await aws[Symbol.asyncDispose]();
});

test.each([
  [STATE_FORMAT, `the move of the volume a to ${NEW} has failed: it was cancelled`],
  [9, "the move failed: it was cancelled"],
])(
  "with format %i, volumes move before the drain, and again after a failure",
  async (format, warning) => {
    keepDrains(api.store);
    const Mounts = ["a", "b"].map((Source) => ({ Type: "volume", Source, Target: `/${Source}` }));
    await api.create("db", { TaskTemplate: { ContainerSpec: { Image: "db", Mounts } } });
    for (const { id } of api.store.committed.nodes()) {
      const names = id === OLD ? ["a", "b"] : [];
      const reported = {
        Release: { Version: "test", StateFormat: format },
        Volumes: Object.fromEntries(names.map((name) => [name, "db.1"])),
        VolumeDetails: Object.fromEntries(names.map((ID) => [ID, { ID, Labels: {}, Options: {} }])),
      };
      await observe(id, ({ description }) => ({ description: { ...description, ...reported } }));
    }
    aws.groups.get("workers")!.set(OLD, "Terminating:Wait");
    const statuses = async () => (await api.get("/skep/v1/volume-status")).json;
    for (const failures of [1, 2]) {
      const Running = { Operation: "move", Volumes: ["a", "b"], NodeID: NEW };
      await expect
        .poll(() => duty.attend().then(statuses))
        .toMatchObject([{ Running }, { Running }]);
      await api.post("/skep/v1/volumes/a/cancel", {});
      await attendUntil(() => warnings.length === failures);
      nowMs += MINUTE_MS;
    }
    expect(warnings[0]).toContain(warning);
    expect(api.store.committed.node(OLD)?.spec.Availability).toBe("active");
    expect(stateOfOld()).toBe("Terminating:Wait");
  },
);

test("an instance of an earlier release is held while its volume moves, and ends afterwards", async () => {
  let finish = (): void => undefined;
  transfer = new Promise((resolve) => (finish = resolve));
  await terminateOld();
  for (const minutes of [0, 0.5, 1, 2]) {
    nowMs = minutes * MINUTE_MS;
    await duty.attend();
  }
  expect(aws.hookCalls).toEqual([0, 1, 2].map(() => `${OLD} HEARTBEAT`));
  finish();
  await attendUntil(() => stateOfOld() === undefined);
  expect([...stored]).toEqual([[NEW, CONTENT]]);
  expect(api.store.committed.node(NEW)?.spec.Labels).toEqual({ db: "1" });
  expect(warnings).toEqual([]);
});

test("a task that waits for the node does not keep its instance", async () => {
  await api.create("db");
  await api.addTask("db", { nodeId: OLD });
  await terminateOld();
  await attendUntil(() => stateOfOld() === undefined);
});

test("a move that was interrupted after the copy is completed", async () => {
  await terminateOld();
  await setVolume(NEW, CONTENT);
  transfer = new Promise(() => undefined);
  await attendUntil(() => stateOfOld() === undefined);
  expect([...stored]).toEqual([[NEW, CONTENT]]);
});

test("if the original cannot be removed, the copy stays for the next attempt", async () => {
  vi.spyOn(volumes, "remove").mockRejectedValueOnce(new FailedPreconditionError("it is busy"));
  await terminateOld();
  await attendUntil(() => warnings.length > 0);
  expect(Object.fromEntries(stored)).toEqual({ [OLD]: CONTENT, [NEW]: CONTENT });
  nowMs += MINUTE_MS;
  await attendUntil(() => stateOfOld() === undefined);
  expect([...stored]).toEqual([[NEW, CONTENT]]);
});

test("if the copy differs, both stay, and so does the instance", async () => {
  await terminateOld();
  await setVolume(NEW, OTHER_CONTENT);
  await attendUntil(() => warnings.length > 0);
  expect(warnings).toEqual(["the copy of volume data differs: try again"]);
  nowMs += HOUR_MS;
  await attendUntil(() => warnings.length > 2);
  expect(stateOfOld()).toBe("Terminating:Retained");
  expect(Object.fromEntries(stored)).toEqual({ [OLD]: CONTENT, [NEW]: OTHER_CONTENT });

  await setVolume(NEW, undefined);
  nowMs += MINUTE_MS;
  await attendUntil(() => api.store.committed.node(OLD) === undefined);
  expect([...stored]).toEqual([[NEW, CONTENT]]);
});

test("hosts that stay down are replaced one at a time", async () => {
  for (const id of [OLD, NEW])
    await observe(id, ({ status }) => ({ status: { ...status, state: "down" } }));
  const unhealthy = [];
  for (const minutes of [0, 4, 5, 7]) {
    nowMs = minutes * MINUTE_MS;
    await duty.attend();
    unhealthy.push([...aws.unhealthy]);
  }
  expect(unhealthy).toEqual([[], [], [OLD], [OLD]]);
});
