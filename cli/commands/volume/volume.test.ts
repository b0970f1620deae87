/** Archives and their routes, with nodes of an earlier release whose volumes are in memory. */
import { execFileSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";

import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { AlreadyExistsError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { ApiFixture, type VolumesOfNodes } from "../../../test/setup/api-fixture.js";
import { runSkep, type SkepRun } from "../../../test/setup/run-skep.js";
import { waitFor } from "../../../test/setup/wait-for.js";

const ONE = "node-one" as NodeId;
const TWO = "node-two" as NodeId;

let folder: string;
let api: ApiFixture;
/** Archives by `NODE/VOLUME`. */
let stored: Map<string, Buffer>;

const volumes: VolumesOfNodes = {
  carryOut: () => Promise.reject(new UnavailableError("the node knows no orders")),
  read: (nodeId, { name }) => Promise.resolve(piecesOf(stored.get(`${nodeId}/${name}`))),
  async write(nodeId, { name, slot }, content) {
    if (stored.has(`${nodeId}/${name}`)) throw new AlreadyExistsError("volume", name);
    const copy = await buffer(content);
    await setVolume(nodeId, name, copy, slot);
  },
  async remove(nodeId, name) {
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
  stored = new Map();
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
    stderr:
      "standard output: 10KiB written.\nThe archive lacks ACLs and most extended attributes. `skep volume move` and `skep backup` keep them.\n",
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

test("a restore that cannot send its file closes it", async () => {
  const file = join(folder, "backup.tar");
  writeFileSync(file, Buffer.alloc(2 ** 24));
  const { dev, ino } = statSync(file);
  const isOpen = () =>
    readdirSync("/dev/fd").some((fd) => {
      const found = statSync(`/dev/fd/${fd}`, { throwIfNoEntry: false });
      return found?.dev === dev && found.ino === ino;
    });
  const own = openSync(file, "r");
  expect(isOpen()).toBe(true);
  closeSync(own);
  using warn = vi.spyOn(process, "emitWarning");
  expect((await skep("restore", "--node", "nowhere", "x", file)).status).toBe(1);
  await waitFor(() => expect(isOpen()).toBe(false));
  // The garbage collector closes it too, with a warning. In Node 26 that is an error.
  await setImmediate();
  expect(JSON.stringify(warn.mock.calls)).not.toContain("on garbage collection");
});
