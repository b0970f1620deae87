/** What the engine is asked to do, and what is left after an interruption. */
import { setTimeout as delay } from "node:timers/promises";

import { afterEach, beforeEach, expect, test } from "vitest";

import { EngineClient } from "../../shared/engine/engine-client.js";
import type { ClusterId, NodeId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { seededRandom } from "../../shared/ports/random.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { BLOCK_BYTES } from "../../shared/tar/tar-header.js";
import { FakeDisk } from "../../test/fake-disk.js";
import { poolOn } from "../../test/pool-on.js";
import { reply, ScriptedEngine } from "../../test/scripted-engine.js";
import { VolumeList } from "../engine/docker/volume-list.js";
import { checkUnwritten } from "./host-paths.js";
import { hostVolumes } from "./host-volumes.js";
import type { VolumeContent } from "./volume-content.js";
import { VolumeEngine } from "./volume-engine.js";
import { VolumeHolds } from "./volume-holds.js";

const NEVER = new AbortController().signal;
const TASK = { "skep.cluster.id": "c1", "skep.node.id": "n1", "skep.task.id": "t1" };

let engine: ScriptedEngine;
let containers: object[];
let content: VolumeContent;
let disk: FakeDisk;

beforeEach(async () => {
  containers = [];
  disk = new FakeDisk(systemClock);
  engine = await ScriptedEngine.listen((request, response) => {
    const path = (request.url ?? "").replace(/\?.*/, "");
    if (path === "/containers/json") reply(response, 200, containers);
    else if (path === "/volumes/missing") reply(response, 404, { message: "no such volume" });
    else if (path === "/volumes/disk") reply(response, 200, { Options: { device: "/dev/sdb1" } });
    else reply(response, 200, {});
  });
  const client = new EngineClient(() => engine.socketPath, systemClock);
  const list = new VolumeList({ client, onChange: () => undefined, logger: silentLogger });
  const identity = { clusterId: "c1" as ClusterId, nodeId: "n1" as NodeId, hostname: "host1" };
  ({ content } = hostVolumes({
    ...{ client, identity, list, clock: systemClock, logger: silentLogger },
    guard: disk.guard,
    pool: poolOn(disk, { client, identity, list, dataDir: `${engine.socketPath}-data` }),
    holds: new VolumeHolds({ clock: systemClock }),
    dataDir: `${engine.socketPath}-data`,
    random: seededRandom("content"),
    isShutDown: (id) => id === "stopped",
  }));
});
afterEach(() => engine.close());

const removals = (): string[] => engine.requests.filter((one) => one.startsWith("DELETE"));

test("leftovers are removed: a volume only if its content is incomplete", async () => {
  containers = [
    { Id: "reader", Labels: { "skep.volume.node": "n1" } },
    { Id: "writer", Labels: { "skep.volume.node": "n1", "skep.volume.unfinished": "half" } },
  ];
  await content.removeLeftovers(NEVER);
  expect(engine.requests[0]).toContain('"skep.volume.node=n1"'); // other agents share the engine
  expect(removals()).toEqual([
    "DELETE /containers/reader?force=true&v=true",
    "DELETE /containers/writer?force=true&v=true",
    "DELETE /volumes/half",
  ]);
});

test.each([
  ["that has ended", "exited", TASK],
  ["that is being removed", "removing", TASK],
  ["that was stopped before it started", "created", { ...TASK, "skep.task.id": "stopped" }],
])("a volume is removed with the container of a task %s", async (_what, State, Labels) => {
  containers = [{ Id: "ended", Names: ["/db.1.t1"], State, Labels }];
  await content.remove("data", NEVER);
  expect(removals()).toEqual([
    "DELETE /containers/ended?force=true&v=true",
    "DELETE /volumes/data",
  ]);
});

test.each([
  ["a running task", "running", TASK],
  ["a task that is about to start", "created", TASK],
  ["a stopped container of a user", "exited", {}],
  ["a task of another cluster", "exited", { ...TASK, "skep.cluster.id": "c2" }],
])("it is not removed while it has %s", async (_what, State, Labels) => {
  containers = [{ Id: "x", Names: ["/other"], State, Labels }];
  await expect(content.remove("data", NEVER)).rejects.toMatchObject({
    code: "failed-precondition",
    message: "volume data is in use by container other",
  });
  expect(removals()).toEqual([]);
});

test("a missing volume is not created by reading it", async () => {
  const read = content.read("missing", "any", NEVER)[Symbol.asyncIterator]();
  await expect(read.next()).rejects.toThrow("volume missing not found");
  expect(engine.requests).toEqual(["GET /volumes/missing"]);
});

test("a volume on a device of its own is not copied in order to be replaced", async () => {
  const copy = { from: "disk", name: "former", slot: "", restoredAt: "", replacesOriginal: true };
  await expect(content.copy(copy, NEVER)).rejects.toThrow("has options of its driver");
});

test("a volume is written by an engine that answers as soon as it has the archive's end", async () => {
  const others = engine.answer;
  engine.answer = (request, response) => {
    if (request.method !== "PUT") return others(request, response);
    const answer = () => response.end(() => request.socket.destroy());
    let bytes = 0;
    return request.on("end", answer).on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes === 2 * BLOCK_BYTES) answer();
    });
  };
  async function* emptyArchive() {
    yield Buffer.alloc(2 * BLOCK_BYTES);
    await delay(50);
  }
  const volume = { name: "missing", slot: "", restoredAt: "" };
  await content.write(volume, emptyArchive(), NEVER);
  expect(removals()).not.toContain("DELETE /volumes/missing");
});

test("a volume is not written beyond the reserve of its disk, and is removed", async () => {
  const others = engine.answer;
  engine.answer = (request, response) => {
    if (request.method !== "PUT") return others(request, response);
    disk.freeBytes = 0;
    return request.resume();
  };
  async function* slowArchive() {
    yield Buffer.alloc(2 * BLOCK_BYTES);
    while (!removals().includes("DELETE /volumes/missing")) await delay(10);
  }
  const volume = { name: "missing", slot: "", restoredAt: "" };
  await expect(content.write(volume, slowArchive(), NEVER)).rejects.toThrow(
    "the restore was stopped for lack of room",
  );
  expect(removals()).toContain("DELETE /volumes/missing");
});

test("a directory counts as written to if a container has started and ended since the first look", async () => {
  const volumes = new VolumeEngine(
    new EngineClient(() => engine.socketPath, systemClock),
    "n1" as NodeId,
  );
  const Mounts = [{ Type: "bind", Source: "/srv/app/queue", RW: true }];
  containers = [{ Id: "earlier", Names: ["/earlier"], State: "exited", Mounts }];
  const before = await checkUnwritten(volumes, "/srv/app", undefined, NEVER);
  await checkUnwritten(volumes, "/srv/app", before, NEVER);
  containers.push({ Id: "job", Names: ["/job"], State: "exited", Mounts });
  await expect(checkUnwritten(volumes, "/srv/app", before, NEVER)).rejects.toThrow(
    "container job writes to /srv/app",
  );
});
