/** The commands and their routes, with nodes whose volumes are in memory. */
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { buffer } from "node:stream/consumers";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import {
  AlreadyExistsError,
  FailedPreconditionError,
  NotFoundError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import type { Task } from "../../../shared/model/task.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { ApiFixture, TASK_TEMPLATE, type VolumesOfNodes } from "../../../test/setup/api-fixture.js";
import { runSkep, type SkepRun } from "../../../test/setup/run-skep.js";

const ONE = "node-one" as NodeId;
const TWO = "node-two" as NodeId;

let folder: string;
let api: ApiFixture;
/** Archives by `NODE/VOLUME`. */
let stored: Map<string, Buffer>;
/** Changes what the nodes do. */
let faults: { damage?: (copy: Buffer) => Buffer; removal?: Error };

const volumes: VolumesOfNodes = {
  read: (nodeId, { name }) => Promise.resolve(piecesOf(stored.get(`${nodeId}/${name}`))),
  async write(nodeId, { name, slot }, content) {
    if (stored.has(`${nodeId}/${name}`)) throw new AlreadyExistsError("volume", name);
    const copy = await buffer(content);
    await setVolume(nodeId, name, faults.damage?.(copy) ?? copy, slot);
  },
  async remove(nodeId, name) {
    if (faults.removal !== undefined && nodeId === ONE) throw faults.removal;
    stored.delete(`${nodeId}/${name}`);
    await report(nodeId, ({ [name]: _, ...others }) => others);
  },
};

async function* piecesOf(archive: Buffer = Buffer.alloc(0)): AsyncIterable<Uint8Array> {
  for (let at = 0; at < archive.length; at += 1_000)
    yield await Promise.resolve(archive.subarray(at, at + 1_000));
}

async function setVolume(id: NodeId, name: string, archive: Buffer, slot = ""): Promise<void> {
  stored.set(`${id}/${name}`, archive);
  await report(id, (known) => ({ ...known, [name]: slot }));
}

async function report(
  nodeId: NodeId,
  change: (known: Record<string, string>) => Record<string, string>,
): Promise<void> {
  await api.store.update((tx) => {
    const { description, status } = tx.view.node(nodeId)!;
    const Volumes = change({ ...description?.Volumes });
    tx.apply({ kind: "observe-node", nodeId, status, description: { ...description, Volumes } });
  });
}

const skep = (...args: readonly string[]): Promise<SkepRun> =>
  runSkep(["volume", ...args], { socketPath: api.socketPath });

function archiveOf(text: string): Buffer {
  writeFileSync(join(folder, "volume/file"), text);
  return execFileSync("tar", ["-c", "-C", folder, "volume"]);
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "skep-volumes-"));
  mkdirSync(join(folder, "volume"));
  [stored, faults] = [new Map(), {}];
  api = await ApiFixture.start({ volumes });
  await api.addNode("host1", {}, ONE);
  await api.addNode("host2", {}, TWO);
  for (const node of [ONE, TWO]) await report(node, (none) => none);
});
afterEach(async () => {
  await api[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

test("a volume is saved and restored; an unfinished file is not kept", async () => {
  await setVolume(ONE, "data", archiveOf("hello"));
  const file = join(folder, "backup.tar");
  const size = "10KiB";
  expect(await skep("backup", "data", file)).toMatchObject({
    stdout: `${file}: ${size} written.\n`,
  });
  expect(readFileSync(file)).toEqual(stored.get(`${ONE}/data`));
  const restored = await skep("restore", "--node", "host2", "copy", file);
  expect(restored.stdout).toBe("volume copy created on host2\n");
  expect(stored.get(`${TWO}/copy`)).toEqual(stored.get(`${ONE}/data`));

  await setVolume(ONE, "broken", archiveOf("hello").subarray(0, 1_500));
  const other = join(folder, "other.tar");
  expect((await skep("backup", "broken", other)).stderr).toContain("incomplete");
  expect([existsSync(other), existsSync(`${other}.part`)]).toEqual([false, false]);
});

test("a backup goes to the standard output, through a link, and into a device", async () => {
  const archive = archiveOf("hello");
  await setVolume(ONE, "data", archive);
  expect(await skep("backup", "data", "-")).toEqual({
    ...{ status: 0, stdout: archive.toString() },
    stderr: "standard output: 10KiB written.\n",
  });
  const options = { socketPath: api.socketPath, input: archive };
  await runSkep(["volume", "restore", "--node", "host2", "copy", "-"], options);
  expect(stored.get(`${TWO}/copy`)).toEqual(archive);

  for (const target of ["target.tar", "/dev/null"]) {
    const link = join(folder, `to-${basename(target)}`);
    symlinkSync(target, link);
    expect((await skep("backup", "data", link)).status).toBe(0);
    expect(readlinkSync(link)).toBe(target);
  }
  expect(readFileSync(join(folder, "target.tar"))).toEqual(archive);
});

test("volumes that do not exist, or not only once, are named", async () => {
  const file = join(folder, "backup.tar");
  expect((await skep("backup", "data", file)).stderr).toContain("volume data not found");
  await setVolume(ONE, "data", archiveOf("1"));
  await setVolume(TWO, "data", archiveOf("2"));
  expect((await skep("backup", "data", file)).stderr).toContain(
    "2 nodes have a volume data: host1, host2",
  );
  expect((await skep("rm", "--node", "host2", "data")).stdout).toBe("data\n");
  expect([...stored.keys()]).toEqual([`${ONE}/data`]);
  expect((await skep("restore", "--node", "manager1", "x", "/dev/null")).status).toBe(1);
  expect((await skep("restore", "x", join(folder, "volume/file"))).stderr).toContain(
    "node manager1 has no volumes",
  );
});

describe("a move", () => {
  const MOVE = ["move", "--to", "host2", "data"] as const;
  const status = { state: "running", atMs: 0, message: "started" } as const;

  test("removes the original once the copy is the same, and keeps its slot", async () => {
    const archive = archiveOf("hello");
    await setVolume(ONE, "data", archive, "db.1");
    expect(await skep(...MOVE)).toMatchObject({
      stderr: "",
      stdout: "volume data moved from host1 to host2: 5B, compared\n",
    });
    expect([...stored]).toEqual([[`${TWO}/data`, archive]]);
    expect((await skep("ls")).stdout).toMatch(/^data +host2 +db\.1 *$/m);
    expect((await skep(...MOVE)).stderr).toContain("host2 has a volume data already");
  });

  test("keeps only the original if the copy differs", async () => {
    await setVolume(ONE, "data", archiveOf("hello"));
    const damaged = archiveOf("jello");
    faults.damage = () => damaged;
    expect((await skep(...MOVE)).stderr).toContain("the copy of volume data differs");
    expect([...stored.keys()]).toEqual([`${ONE}/data`]);
  });

  test("keeps only the original if a container has started to use it", async () => {
    await setVolume(ONE, "data", archiveOf("hello"));
    faults.removal = new FailedPreconditionError("volume data is in use by container x");
    expect((await skep(...MOVE)).stderr).toContain("in use by container x");
    expect([...stored.keys()]).toEqual([`${ONE}/data`]);
  });

  test.each([
    new UnavailableError("the agent has disconnected"),
    new NotFoundError("volume", "data"),
  ])("keeps the copy if the original may be gone: $message", async (error) => {
    await setVolume(ONE, "data", archiveOf("hello"));
    faults.removal = error;
    expect((await skep(...MOVE)).stderr).toContain("host2 has a copy now");
    expect([...stored.keys()].sort()).toEqual([`${ONE}/data`, `${TWO}/data`]);
  });

  async function addUser(task: Partial<Task> = {}): Promise<TaskId> {
    await setVolume(ONE, "data", archiveOf("hello"), "db.1");
    const Mounts = [{ Type: "volume", Source: "data", Target: "/data" }];
    const ContainerSpec = { ...TASK_TEMPLATE.ContainerSpec, Mounts };
    await api.create("db", {
      TaskTemplate: { ContainerSpec },
      Mode: { Replicated: { Replicas: 2 } },
    });
    return await api.addTask("db", { nodeId: ONE, status, ...task });
  }

  test("waits for a task that is stopping, as after a drain", async () => {
    const taskId = await addUser({ desired: "shutdown" });
    const sleep = async (): Promise<void> => {
      expect([...stored.keys()]).toEqual([`${ONE}/data`]);
      await api.store.update((tx) =>
        tx.apply({ kind: "observe-task", taskId, status: { ...status, state: "shutdown" } }),
      );
    };
    const options = { socketPath: api.socketPath, clock: { ...systemClock, sleep } };
    const { stdout } = await runSkep(["volume", ...MOVE], options);
    expect(stdout).toMatch(/^waiting for db.1 to stop\nvolume data moved/);
    expect([...stored.keys()]).toEqual([`${TWO}/data`]);
  });

  test.each([[], ["--stop"]])("does not wait for a node that is down (%s)", async (...flags) => {
    await addUser({ desired: "shutdown" });
    await api.store.update((tx) => {
      const down = { ...tx.view.node(ONE)!.status, state: "down" } as const;
      tx.apply({ kind: "observe-node", nodeId: ONE, status: down });
    });
    const services = api.store.committed.services();
    expect((await skep(...MOVE, ...flags)).stderr).toContain("is on host1, which is down");
    expect(api.store.committed.services()).toEqual(services);
  });

  test("stops the services that use the volume only if asked to, and starts them again", async () => {
    const taskId = await addUser();
    const refused = await skep(...MOVE);
    expect(refused.stderr).toContain("volume data on host1 is in use by db.1: stop it first");

    const scales: unknown[] = [];
    const watch = api.store.watch(({ events }) => {
      for (const event of events) {
        if (event.type !== "service") continue;
        const replicas = event.after?.frame.Mode?.Replicated?.Replicas;
        scales.push([replicas, [...stored.keys()].join()]);
        const ended = { ...status, state: "shutdown" } as const;
        if (replicas === 0)
          void api.store.update((tx) => tx.apply({ kind: "observe-task", taskId, status: ended }));
      }
    });
    const { stdout } = await skep(...MOVE, "--stop");
    watch.close();
    expect(stdout).toContain("skep service scale db=2");
    expect(scales).toEqual([
      [0, `${ONE}/data`],
      [2, `${TWO}/data`],
    ]);
  });
});
