/** Which commands a backup runs in which task, and what its failure says, on a node with a stub of an engine. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { json } from "node:stream/consumers";

import { afterEach, beforeEach, expect, test } from "vitest";

import type { Mount } from "../../shared/docker-api/mount.js";
import { acceptUpgrade, sendJson } from "../../shared/http-proxy.js";
import type { BackupRequest } from "../../shared/model/backup.js";
import type { ServiceId, TaskId } from "../../shared/model/ids.js";
import { BackupWorld, DB, N1 } from "../../test/backups/backup-world.js";
import { sampleTask } from "../../test/samples/objects.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import { revealed } from "../../test/setup/revealed.js";
import { Backups } from "./back-up.js";
import { policyOf, repositorySettings } from "./core/policies.js";
import { withRun } from "./core/records.js";
import { type BackupOptions, Operation } from "./operation.js";
import { putRepository } from "./repository.js";

const DATA: Mount = { Type: "volume", Source: "data", Target: "/data" };
const HOST: Mount = { Type: "bind", Source: "/", Target: "/host" };
const ENV = ["AZURE_ACCOUNT_SAS=sv=1&sig=hunter3%2B", "AWS_DEFAULT_REGION=north"];

let world: BackupWorld;
let engine: Server;
/** A command with this word fails, and prints its arguments and variables. The others succeed. */
let failing: string;
let execs: { Cmd: string[]; Env: string[] }[];

beforeEach(async () => {
  failing = "plain";
  execs = [];
  const execOf = (url = "") => execs[Number(url.split("/")[2])]!;
  engine = createServer((request, response) => {
    if (request.method === "GET")
      sendJson(response, 200, { ExitCode: Number(execOf(request.url).Cmd.includes(failing)) });
    else
      void json(request).then((exec) =>
        sendJson(response, 201, { Id: execs.push(exec as never) - 1 }),
      );
  }).on("upgrade", (request, socket) => {
    const { Cmd, Env } = execOf(request.url);
    const [stream, text] = Cmd.includes(failing)
      ? [2, [...Cmd.slice(3), ...Env].join()]
      : [1, Cmd.includes("backup") ? "snapshot 0123abcd saved" : "[]"];
    acceptUpgrade(socket.resume().on("error", () => undefined));
    if (Cmd.includes("/dump")) return;
    socket.end(Buffer.from([stream, 0, 0, 0, 0, 0, 0, text.length, ...Buffer.from(text)]));
  });
  await once(engine.listen(0, "127.0.0.1"), "listening");
  world = await BackupWorld.start({ dump: "first-dump", load: "load" });
  await world.store.update((tx) =>
    putRepository(tx, world.random, "repository", {
      settings: repositorySettings(tx.view)!,
      ...{ password: "hunter1", nodeKey: "hunter2", env: ENV },
      ...{ sshKey: "", knownHosts: "", caCerts: "" },
    }),
  );
  world.store.watch(({ events }) => {
    for (const { after, before, type } of events) {
      if (type !== "service") continue;
      if (after && !before) queueMicrotask(() => void runTask(after.id));
      if (before && !after) queueMicrotask(() => void stopTask(before.id));
    }
  });
});
afterEach(() => void engine.close());

function runTask(serviceId: ServiceId): Promise<void> {
  const { revision } = world.store.committed.service(serviceId)!;
  const task = {
    ...sampleTask({ node: N1 }),
    id: `of-${serviceId}` as TaskId,
    serviceId,
    revision,
  };
  const status = { ...task.status, container: { containerId: "c", pid: 1 } };
  return world.apply({ kind: "create-task", task: { ...task, status } });
}

function stopTask(serviceId: ServiceId): Promise<void> {
  const status = { state: "shutdown", atMs: 0, message: "" } as const;
  return world.apply({ kind: "observe-task", taskId: `of-${serviceId}` as TaskId, status });
}

function update(Mounts: Mount[], labels = {}): Promise<void> {
  const { frame, revision, version } = world.store.committed.service(DB)!;
  const present = world.store.committed.revision(DB, revision)!;
  return world.apply({
    kind: "update-service",
    serviceId: DB,
    expectedVersion: version,
    frame: { ...frame, Labels: { ...frame.Labels, ...labels } },
    revision: revision + 1,
    newRevision: { ...present, number: revision + 1, template: { ContainerSpec: { Mounts } } },
  });
}

async function backUp(
  owned = policyOf(world.store.committed, "data")!,
  request: Partial<BackupRequest> = {},
): Promise<string> {
  await world.put(
    withRun(world.record, { id: "1", operation: "backup", by: "user", startedAtMs: 0, ...request }),
  );
  const open = () => Promise.resolve(connect((engine.address() as AddressInfo).port, "127.0.0.1"));
  const { random, record, store } = world;
  const options = {
    clock: patientClock,
    random,
    store,
    tunnels: { open },
  } as unknown as BackupOptions;
  const operation = new Operation(options, "data", record.run!, new AbortController().signal);
  return await new Backups().take(operation, owned).catch(String);
}

test.each([
  ["first-dump", [DATA], [DATA]],
  ["first-dump", [DATA, HOST], [DATA, HOST]],
  ["the earlier tasks mount / of the host", [DATA, HOST], [DATA]],
  ["the earlier tasks do not mount data", [{ ...DATA, Source: "other" }], [DATA]],
])("a dump during an update says %j", async (message, ofTask, ofSpec) => {
  await update(ofTask);
  await runTask(DB);
  await update(ofSpec);
  expect(await backUp()).toContain(message);
});

test("a backup that has waited does not run a former command in a newer task", async () => {
  const former = policyOf(world.store.committed, "data");
  await update([DATA, HOST], { "skep.backup.data.dump": "second-dump" });
  await runTask(DB);
  expect(await backUp(former)).toContain("second-dump");
});

test("a failure of restic, which viewers read, quotes no credential", async () => {
  failing = "snapshots";
  const message = await backUp();
  expect(revealed(message, "hunter", "north")).toEqual(["north"]);
});

test.each([
  [{}, ["--tag=skep"]],
  [{ isByOperator: true }, ["--tag=skep", "--tag=operator"]],
] as const)("a backup with %j displaces only those with %j", async (request, tags) => {
  await update([DATA], { "skep.backup.data.dump": "", "skep.backup.data.keep": "3" });
  expect(await backUp(undefined, request)).toBe("backup 0123abcd is stored");
  const argumentsOf = (verb: string) => execs.find(({ Cmd }) => Cmd.includes(verb))!.Cmd;
  expect(argumentsOf("backup").filter((one) => one.startsWith("--tag"))).toEqual(tags);
  expect(argumentsOf("forget")).toContain("--group-by=host,tags");
});
