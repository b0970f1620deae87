/** Which commands run in which task, and what their failures say, on a node with a stub of an engine. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { json } from "node:stream/consumers";

import { afterEach, beforeEach, expect, test } from "vitest";

import type { Mount } from "../../../../shared/docker-api/mount.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { acceptUpgrade, sendJson } from "../../../../shared/http-proxy.js";
import type { NodeRoom } from "../../../../shared/model/disk-room.js";
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import { seededRandom } from "../../../../shared/ports/random.js";
import {
  addPolicyService,
  CREATE_CLUSTER,
  NODE,
  volumeMount,
} from "../../../../test/backups/policies.js";
import { sampleService, sampleTask } from "../../../../test/samples/objects.js";
import { patientClock } from "../../../../test/setup/patient-clock.js";
import { revealed } from "../../../../test/setup/revealed.js";
import { sampleSecret } from "../../../../test/store/samples.js";
import { change } from "../../../../test/store/writes.js";
import { createMemoryStore } from "../../../store/memory-store.js";
import type { Store } from "../../../store/store.js";
import type { StorageJob, Upload } from "./backup-storage.js";
import { NoRoomError } from "./core/no-room-error.js";
import { RepositoryError } from "./core/repository-error.js";
import { UnchangedError } from "./core/unchanged-error.js";
import type { StorageOptions } from "./job-context.js";
import { putRepository } from "./repository.js";
import { ResticStorage } from "./restic-storage.js";

const DB = "db" as ServiceId;
const JOB: StorageJob = {
  operationId: "1",
  nodeId: NODE,
  signal: new AbortController().signal,
  onStep: () => undefined,
};
const FILES: Upload = {
  key: "data",
  source: { content: "files", name: "data" },
  atMs: 0,
  lineage: "",
  isByOperator: false,
};
const DATA = volumeMount("data");
const HOST: Mount = { Type: "bind", Source: "/", Target: "/host" };
const SECRET = sampleSecret("pw", { data: btoa("hunter6") });
const ENV = ["AZURE_ACCOUNT_SAS=sv=1&sig=hunter3%2B", "AWS_DEFAULT_REGION=north"];

const random = seededRandom("storage");
let store: Store;
let storage: ResticStorage;
/** The host names of the helpers that were created. */
let helpers: (string | undefined)[];
let engine: Server;
/** A command with this word fails, and prints its arguments and variables. The others succeed. */
let failing: string;
let exitCode: number;
/** Where the failing command prints: 1 is the standard output, 2 the error output. */
let failureStream: number;
/** What the node answers about its disk. */
let room: NodeRoom | undefined;
let execs: { Cmd: string[]; Env: string[] }[];

beforeEach(async () => {
  failing = "plain";
  exitCode = 1;
  failureStream = 2;
  execs = [];
  room = undefined;
  helpers = [];
  const execOf = (url = "") => execs[Number(url.split("/")[2])]!;
  // No dump of these tests is confirmed.
  const statusOf = (words: string[]) =>
    words.includes(failing) ? exitCode : Number(words.includes("--stdin-from-command"));
  engine = createServer((request, response) => {
    if (request.url === "/containers/c/json") sendJson(response, 200, {});
    else if (request.method === "GET")
      sendJson(response, 200, {
        ExitCode: statusOf(execOf(request.url).Cmd),
      });
    else
      void json(request).then((exec) =>
        sendJson(response, 201, { Id: execs.push(exec as never) - 1 }),
      );
  }).on("upgrade", (request, socket) => {
    const { Cmd, Env } = execOf(request.url);
    const [stream, text] = Cmd.includes(failing)
      ? [failureStream, [...Cmd.slice(-2), ...Env].join()]
      : [1, Cmd.includes("backup") ? "snapshot 0123abcd saved" : "[]"];
    const frame = (number: number, content: string) =>
      Buffer.from([number, 0, 0, 0, 0, 0, 0, content.length, ...Buffer.from(content)]);
    acceptUpgrade(socket.resume().on("error", () => undefined));
    if (Cmd.includes("--stdin-from-command")) {
      socket.write(frame(1, "reading\n"));
      socket.once("end", () => socket.end(frame(2, "its input is incomplete")));
    } else socket.end(frame(stream, text));
  });
  await once(engine.listen(0, "127.0.0.1"), "listening");
  store = createMemoryStore({ clock: patientClock }).store;
  await change(store, ...CREATE_CLUSTER, { kind: "create-secret", secret: SECRET });
  storage = newStorage();
  await addPolicyService(store, DB, [DATA], {
    data: { dump: "first-dump", load: "load", check: "the-check" },
  });
  await store.update((tx) =>
    putRepository(tx, random, "repository", {
      settings: { repository: "/backups", image: "restic", schedule: "@hourly", keep: "1" },
      ...{ password: "hunter1", nodeKey: "hunter2", env: ENV },
      ...{ sshKey: "", knownHosts: "", caCerts: "" },
    }),
  );
  store.watch(({ events }) => {
    for (const { after, before, type } of events) {
      if (type !== "service") continue;
      if (after && !before) queueMicrotask(() => void runTask(after.id));
      if (before && !after) queueMicrotask(() => void stopTask(before.id));
    }
  });
});
afterEach(() => void engine.close());

function runTask(serviceId: ServiceId): Promise<void> {
  const { revision } = store.committed.service(serviceId)!;
  helpers.push(store.committed.revision(serviceId, revision)!.template.ContainerSpec?.Hostname);
  const task = {
    ...sampleTask({ node: NODE }),
    id: `of-${serviceId}` as TaskId,
    serviceId,
    revision,
  };
  const status = { ...task.status, container: { containerId: "c", pid: 1 } };
  return change(store, { kind: "create-task", task: { ...task, status } });
}

function stopTask(serviceId: ServiceId): Promise<void> {
  const status = { state: "shutdown", atMs: 0, message: "" } as const;
  return change(store, { kind: "observe-task", taskId: `of-${serviceId}` as TaskId, status });
}

function update(Mounts: Mount[], labels = {}): Promise<void> {
  const { frame, revision, version } = store.committed.service(DB)!;
  const present = store.committed.revision(DB, revision)!;
  return change(store, {
    kind: "update-service",
    serviceId: DB,
    expectedVersion: version,
    frame: { ...frame, Labels: { ...frame.Labels, ...labels } },
    revision: revision + 1,
    newRevision: {
      ...present,
      number: revision + 1,
      template: {
        ContainerSpec: { Mounts, Env: ["DB_PASSWORD=hunter4"], Secrets: [{ SecretID: SECRET.id }] },
      },
    },
  });
}

function newStorage(): ResticStorage {
  const open = () => Promise.resolve(connect((engine.address() as AddressInfo).port, "127.0.0.1"));
  const rooms = { read: () => Promise.resolve(room) };
  const options = { clock: patientClock, random, rooms, store, tunnels: { open } };
  return new ResticStorage(options as unknown as StorageOptions);
}

function roomWith(spareBytes: number): NodeRoom {
  const disk = { Path: "/docker", FreeBytes: 100 + spareBytes, ReserveBytes: 100 };
  return { Volumes: disk, Containers: disk };
}

const dump = () => storage.upload(JOB, { ...FILES, source: { content: "dump" } }).catch(String);
const verbs = () => execs.map(({ Cmd }) => Cmd[Cmd.indexOf("restic") + 2]);
const argumentsOf = (verb: string) => execs.find(({ Cmd }) => Cmd.includes(verb))?.Cmd;

test.each([
  ["first-dump", [DATA], [DATA]],
  ["first-dump", [DATA, HOST], [DATA, HOST]],
  ["the earlier tasks mount / of the host", [DATA, HOST], [DATA]],
  ["the earlier tasks do not mount data", [{ ...DATA, Source: "other" }], [DATA]],
])("a dump during an update says %j", async (message, ofTask, ofSpec) => {
  await update(ofTask);
  await runTask(DB);
  await update(ofSpec);
  expect(await dump()).toContain(message);
});

test("a former command in the volume's record does not run in a newer task", async () => {
  await update([DATA, HOST], { "skep.backup.data.dump": "second-dump" });
  await runTask(DB);
  expect(await dump()).toContain("second-dump");
});

test("a failure of restic, which viewers read, quotes no credential", async () => {
  failing = "config";
  const message = await dump();
  expect(revealed(message, "hunter", "north")).toEqual(["north"]);
});

test.each([
  [{}, ["--tag=skep"]],
  [{ isByOperator: true }, ["--tag=skep", "--tag=operator"]],
  [{ lineage: "new" }, ["--tag=skep", "--tag=lineage=new"]],
])("a backup with %j displaces only those with %j", async (request, tags) => {
  expect(await storage.upload(JOB, { ...FILES, ...request })).toEqual({ id: "0123abcd" });
  await storage.expired(JOB, "data", ["--keep-last=3"]);
  expect(argumentsOf("backup")!.filter((one) => one.startsWith("--tag"))).toEqual(tags);
  expect(argumentsOf("forget")).toEqual(
    expect.arrayContaining(["--dry-run", "--group-by=host,tags"]),
  );
});

test.each([
  ["config", 1, true],
  ["config", 10, true],
  ["config", 12, true],
  ["backup", 1, true],
  ["backup", 137, false],
])("restic's %s with status %i blames the repository: %s", async (word, status, blames) => {
  failing = word;
  exitCode = status;
  await expect(storage.upload(JOB, FILES)).rejects.toSatisfy(
    (error) => error instanceof RepositoryError === blames,
  );
});

test("a backup is stored only once its completion mark is", async () => {
  failing = "--stdin-filename=/complete-0123abcd";
  await expect(storage.upload(JOB, FILES)).rejects.toThrow("restic backup failed");
  expect(argumentsOf("backup")).toContain("--exclude=/needs-completion-mark");
});

test("a backup and its retention need one helper", async () => {
  await storage.upload(JOB, FILES);
  await storage.forget(JOB, ["0123abcd"]);
  await storage.list(JOB);
  expect(storage.unclosed()).toEqual(["1"]);
  await storage.close("1", JOB.signal);
  expect([helpers.length, storage.unclosed(), argumentsOf("unlock")]).toEqual([1, [], undefined]);
});

test("the lock of a killed restic is removed under the same host name", async () => {
  [failing, exitCode] = ["backup", 137];
  await expect(storage.upload(JOB, FILES)).rejects.toThrow("status 137");
  await storage.close("1", JOB.signal);
  expect([verbs().at(-1), storage.unclosed()]).toEqual(["unlock", []]);
  expect(helpers).toEqual([expect.stringContaining(NODE), helpers[0]]);
});

test.each(["1", "2"])(
  "a former leader's helper ends before operation %s uploads",
  async (operationId) => {
    await storage.upload(JOB, FILES);
    execs = [];
    await newStorage().upload({ ...JOB, operationId }, FILES);
    expect(verbs()).toEqual(["unlock", "unlock", "cat", "backup", "backup"]);
    expect(store.committed.services()).toHaveLength(2);
  },
);

test("a helper of 0.3.0 is closed", async () => {
  const { revision, service } = sampleService({
    id: "old",
    name: "skep-backup-0123456789-1-restic",
  });
  const frame = { ...service.frame, Labels: { "skep.backup": "data" } };
  await change(store, { kind: "create-service", service: { ...service, frame }, revision });
  for (const id of storage.unclosed()) await storage.close(id, JOB.signal);
  expect(store.committed.services().map(({ id }) => id)).toEqual([DB]);
});

test("a failed check is a result of a verification, and a failed download is none", async () => {
  const snapshot = { id: "0123abcd", atMs: 0, bytes: 1, content: "files" } as const;
  const verify = () => storage.verify(JOB, [{ key: "data", into: "scratch", snapshot }]);
  expect((await verify()).get("data")).toContain("the check failed with status 1: the-check");
  expect(storage.unclosed()).toEqual([]);
  failing = "restore";
  await expect(verify()).rejects.toThrow("restic restore failed");
});

test("a check that its node has stopped is no result of a verification", async () => {
  const snapshot = { id: "0123abcd", atMs: 0, bytes: 1, content: "files" } as const;
  const verify = () => storage.verify(JOB, [{ key: "data", into: "scratch", snapshot }]);
  room = { ...roomWith(0), LastStop: { AgeMs: 0, Reason: "the disk is short" } };
  await expect(verify()).rejects.toThrow(NoRoomError);
  room = { ...roomWith(0), LastStop: { AgeMs: 3_600_000, Reason: "the disk was short" } };
  expect((await verify()).get("data")).toContain("the check failed");
});

test.each([
  [2 ** 30, "writer", []],
  [2 ** 30 - 1, "reader", ["--no-cache", "/tmp"]],
])("with %i bytes to spare, restic is a %s with %j", async (spare, work, inMemory) => {
  room = roomWith(spare);
  await storage.upload(JOB, FILES);
  const helper = store.committed.services().find(({ id }) => id !== DB)!;
  const { Labels, Mounts = [] } = store.committed.revision(helper.id, 1)!.template.ContainerSpec!;
  expect(Labels).toEqual({ "skep.disk-guard": work });
  expect([
    ...argumentsOf("backup")!.filter((word) => word === "--no-cache"),
    ...Mounts.filter(({ Type }) => Type === "tmpfs").map(({ Target }) => Target),
  ]).toEqual(inMemory);
});

test("a failed dump quotes no password of its task or its command", async () => {
  await update([DATA], { "skep.backup.data.dump": "dump hunter4 --pass=hunter5 hunter6 -" });
  await runTask(DB);
  expect(await dump()).toContain("status 1: dump ${DB_PASSWORD} --pass=(hidden) (hidden) -");
});

test("a failed load quotes no password of its task or its command", async () => {
  await update([DATA], { "skep.backup.data.load": "load hunter4 --pass=hunter5 hunter6 -" });
  await runTask(DB);
  const snapshot = { id: "0123abcd", atMs: 0, bytes: 1, content: "dump" } as const;
  const target = { content: "dump", taskId: `of-${DB}` as TaskId } as const;
  await expect(
    storage.overwrite(JOB, { key: "data", snapshot, target, disks: [] }, JOB.signal),
  ).rejects.toThrow(
    "loading the dump failed with status 1: load ${DB_PASSWORD} --pass=(hidden) (hidden) -",
  );
});

test.each([1, 2])("a failed check quotes no password from stream %i", async (stream) => {
  failureStream = stream;
  await update([DATA], { "skep.backup.data.check": "run hunter4 --pass=hunter5 hunter6 -" });
  const snapshot = { id: "0123abcd", atMs: 0, bytes: 1, content: "files" } as const;
  const failures = await storage.verify(JOB, [{ key: "data", into: "scratch", snapshot }]);
  expect(failures.get("data")).toContain("status 1: run ${DB_PASSWORD} --pass=(hidden) (hidden) -");
});

test.each([
  ["config", 1, true],
  ["plain", 86, true],
  ["plain", 1, false],
])(
  "an overwrite that fails at %s with %i is known to have changed nothing: %s",
  async (word, status, isKnown) => {
    [failing, exitCode] = [word, status];
    await runTask(DB);
    const snapshot = { id: "0123abcd", atMs: 0, bytes: 1, content: "dump" } as const;
    const target = { content: "dump", taskId: `of-${DB}` as TaskId } as const;
    await expect(
      storage.overwrite(JOB, { key: "data", snapshot, target, disks: [] }, JOB.signal),
    ).rejects.toSatisfy((error) => error instanceof UnchangedError === isKnown);
  },
);

test("an overwrite that is cancelled before its load has changed nothing", async () => {
  await runTask(DB);
  const snapshot = { id: "0123abcd", atMs: 0, bytes: 1, content: "dump" } as const;
  const target = { content: "dump", taskId: `of-${DB}` as TaskId } as const;
  const cancellation = new AbortController();
  const onStep = (step: string): void => {
    if (step.startsWith("reading")) cancellation.abort(new FailedPreconditionError("cancelled"));
  };
  const overwrite = { key: "data", snapshot, target, disks: [] };
  await expect(
    storage.overwrite({ ...JOB, onStep }, overwrite, cancellation.signal),
  ).rejects.toThrow(UnchangedError);
  expect(argumentsOf("load")).toBeUndefined();
});
