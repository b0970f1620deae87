/** The orders for copies of volumes, with a real engine and rsync. Two nodes share the engine. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import Docker from "dockerode";
import { afterAll, beforeAll, expect, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import type { ClusterId, NodeId } from "../../../shared/model/ids.js";
import type { NodeOrder } from "../../../shared/model/node-order.js";
import type {
  CopyName,
  CopyOrder,
  CopyProgress,
} from "../../../shared/model/volumes/volume-orders.js";
import { silentLogger as logger } from "../../../shared/ports/logger.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { systemClock as clock } from "../../../shared/ports/system-clock.js";
import { VolumeList } from "../../../worker/engine/docker/volume-list.js";
import { hostVolumes } from "../../../worker/volumes/host-volumes.js";
import { VolumeHolds } from "../../../worker/volumes/volume-holds.js";
import { FakeDisk } from "../../fake-disk.js";
import { NodeAgents } from "../../node-agents.js";
import { poolOn } from "../../pool-on.js";
import { describeIf, describeWithEngine } from "../../setup/requirements.js";
import { waitFor } from "../../setup/wait-for.js";

const PREFIX = `copies-${process.pid}`;
const [A, B] = [`a${process.pid}` as NodeId, `b${process.pid}` as NodeId];
const TASK = { "skep.cluster.id": PREFIX, "skep.node.id": "former", "skep.task.id": "t1" };
const NOT_ROOT = process.getuid?.() === 0 ? undefined : "only root can read the engine's volumes";
const signal = new AbortController().signal;

const FILL = `
  mkdir sub gone; echo one > same-size; echo two > linked; ln linked sub/linked; ln linked parted
  echo run > program; chown 1234:5678 program .; chmod 6750 program; chmod 2710 .
  setfattr -n security.capability -v 0x0100000200040000000000000000000000000000 program
  for name in user.id user.rsync.%stat trusted.id; do setfattr -n $name -v 0x00ff same-size .; done
  setfacl -m u:1234:rw,g::- same-size; setfacl -d -m g:99:rx sub .
  ln -s /etc/passwd absolute; ln -s ../../up relative; mkfifo fifo; mknod null c 1 3
  touch "$(printf 'line\\nbreak\\377')"; truncate -s 8M holes; yes | head -c 100000 > hole-at-end
  touch -d @1000.123456789 same-size fifo .`;
/** Most of these changes keep sizes and times. */
const CHANGE = `
  echo uno > same-size; touch -d @1000.123456789 same-size; touch -d @1000.5 fifo; rmdir gone
  setfattr -x user.id same-size; cp -p parted new; mv new parted
  echo ran > program; setfattr -n security.capability -v 0x0100000200040000000000000000000000000000 program
  truncate -s 10 hole-at-end; truncate -s 100000 hole-at-end`;
const DESCRIBE = `
  find . -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort
  find . -type f -exec md5sum {} + | sort
  find . -print0 | sort -z | xargs -0 getfattr -h -d -m - -e hex
  stat -c %t:%T null; [ "$(stat -c %b holes)" -lt 100 ]`;

let docker: Docker;
let agents: NodeAgents;
let list: VolumeList;
let folder: string;
let disk: FakeDisk;
let local: ReturnType<typeof hostVolumes>;
let holds: VolumeHolds;
let count = 0;

const order = (one: NodeOrder, nodeId = A) => agents.volumes.carryOut(nodeId, one, { signal });
const newCopy = (): CopyName => ({ name: `${PREFIX}-${++count}`, id: `${PREFIX}-id${count}` });
const copyOrder = (from: CopyName, to = newCopy()): CopyOrder => ({
  kind: "copy",
  from: { ...from, nodeId: A },
  to,
});
const pathOf = async (name: string) => (await docker.getVolume(name).inspect()).Mountpoint;
const containersOf = (name: string) =>
  docker.listContainers({ all: true, filters: { volume: [name] } });

async function inside({ name }: Pick<CopyName, "name">, script: string): Promise<string> {
  return execFileSync("sh", ["-ec", script], { cwd: await pathOf(name), encoding: "latin1" });
}

/** The volume is made by hand, so its id is a fingerprint. */
async function volumeWith(script: string, DriverOpts = {}): Promise<CopyName> {
  const { name } = newCopy();
  await docker.createVolume({ Name: name, Labels: { team: "blue" }, DriverOpts });
  await inside({ name }, script);
  await list.refresh(signal);
  return { name, id: list.reported?.VolumeDetails?.[name]?.ID ?? "" };
}

function hold({ name }: CopyName): string {
  holds.hold({ kind: "hold", holdId: name, names: [name], limitMs: 600_000 });
  holds.confirm([name]);
  return name;
}

function containerWith({ name }: CopyName, Labels = {}): Promise<Docker.Container> {
  const HostConfig = { Binds: [`${name}:/data`], NetworkMode: "none" };
  return docker.createContainer({ Image: "skep/busybox:1", Cmd: ["true"], Labels, HostConfig });
}

async function start(socketPath: string): Promise<void> {
  docker = new Docker({ socketPath });
  folder = mkdtempSync(join(tmpdir(), "skep-copies-"));
  const client = new EngineClient(() => socketPath, clock);
  list = new VolumeList({ client, onChange: () => undefined, logger });
  holds = new VolumeHolds({ clock });
  disk = new FakeDisk(clock);
  agents = await NodeAgents.start();
  for (const nodeId of [B, A]) {
    const identity = { clusterId: PREFIX as ClusterId, nodeId, hostname: nodeId };
    const host = { client, identity, list, dataDir: join(folder, nodeId) };
    local = hostVolumes({
      ...{ ...host, clock, holds, logger, random: seededRandom(nodeId) },
      pool: poolOn(disk, host),
      guard: disk.guard,
      isShutDown: () => false,
    });
    await agents.serveVolumes(nodeId, { ...local, holds });
  }
}

async function stop(): Promise<void> {
  await agents[Symbol.asyncDispose]();
  holds.close();
  for (const { Name } of (await docker.listVolumes({ filters: { name: [PREFIX] } })).Volumes) {
    for (const { Id } of await containersOf(Name))
      await docker.getContainer(Id).remove({ force: true });
    await docker.getVolume(Name).remove();
  }
  rmSync(folder, { recursive: true });
}

describeWithEngine("copies of volumes", (socket) => {
  beforeAll(() => start(socket));
  afterAll(stop);

  describeIf("a copy", NOT_ROOT, () => {
    test.each([
      ["to another node", B],
      ["within a node", A],
    ])("%s keeps everything, and its last pass finds every change", async (_where, nodeId) => {
      const [from, to] = [await volumeWith(FILL), newCopy()];
      const progress: CopyProgress[] = [];
      await agents.volumes.carryOut(nodeId, copyOrder(from, to), {
        signal,
        onProgress: (one) => progress.push(one),
      });
      expect(await inside(to, DESCRIBE)).toBe(await inside(from, DESCRIBE));
      expect(progress.at(-1)?.bytes).toBeGreaterThan(8_000_000);
      await inside(from, CHANGE);
      await containerWith(from, TASK);
      await order({ ...copyOrder(from, to), holdId: hold(from) }, nodeId);
      expect(await inside(to, DESCRIBE)).toBe(await inside(from, DESCRIBE));
      expect(list.reported?.VolumeDetails?.[to.name]).toMatchObject({
        ID: to.id,
        Labels: { team: "blue" },
      });
    });

    test("for a manager of an earlier release keeps everything too", async () => {
      const [from, to] = [await volumeWith(FILL), newCopy()];
      await local.content.copy(
        { from: from.name, name: to.name, slot: "", restoredAt: "" },
        signal,
      );
      expect(await inside(to, DESCRIBE)).toBe(await inside(from, DESCRIBE));
    });

    test.each([
      ["tmpfs -o size=64k", "No space left on device"],
      ["ramfs", "Operation not supported"],
    ])("onto %s fails with the cause", async (type, cause) => {
      const from = await volumeWith("yes | head -c 5000000 > f; setfattr -n trusted.id -v 1 f");
      const to = await volumeWith(`mount -t ${type} none "$PWD"`);
      try {
        await expect(order(copyOrder(from, to), B)).rejects.toThrow(cause);
      } finally {
        await inside(to, 'umount -l "$PWD"');
      }
    });

    test.each<[string, string, (from: CopyName, cancel: AbortController) => unknown]>([
      ["it is cancelled", "cancelled", (_from, cancel) => cancel.abort(new Error("cancelled"))],
      ["the disk runs short", "was stopped for lack of room", () => (disk.freeBytes = 0)],
      ["its hold ends", "was ended", () => holds.confirm([])],
      [
        "a container starts",
        "is in use",
        async (from): Promise<unknown> => (await containerWith(from, TASK)).start(),
      ],
      ["a later order arrives", "", (copy) => order({ kind: "discard", copy })],
    ])("fails and leaves no process when %s", async (_when, message, interrupt) => {
      const [from, cancel] = [await volumeWith("truncate -s 1T endless"), new AbortController()];
      const helpers = async () =>
        (await docker.listContainers({ all: true }))
          .filter(({ Labels }) => [A, B].includes(Labels["skep.volume.node"] as NodeId))
          .map(({ State }) => State);
      const last = { ...copyOrder(from), holdId: hold(from) };
      const failure = agents.volumes.carryOut(B, last, cancel).catch(String);
      await waitFor(async () => expect(await helpers()).toEqual(["running", "running"]));
      await interrupt(from, cancel);
      expect(await failure).toContain(message);
      disk.freeBytes = disk.totalBytes;
      await waitFor(async () => expect(await helpers()).toEqual([]));
    });
  });

  describeIf("a rename", NOT_ROOT, () => {
    test("keeps the files themselves, the id and the labels, and can be repeated", async () => {
      const [copy, to] = [await volumeWith("touch f"), newCopy()];
      const inodes = await inside(copy, "stat -c %i . f");
      await containerWith(copy, TASK);
      const rename = { kind: "rename", copy, to: to.name, labels: { more: "x" } } as const;
      await order(rename);
      await order(rename);
      expect(await inside(to, "stat -c %i . f")).toBe(inodes);
      expect(list.reported?.Volumes).not.toHaveProperty(copy.name);
      expect(list.reported?.VolumeDetails?.[to.name]).toMatchObject({
        ID: copy.id,
        Labels: { team: "blue", more: "x" },
      });
      await expect(order({ kind: "create", copy, labels: {} })).rejects.toThrow("has the name");
    });

    test.each(["before", "after"])("that was interrupted %s the move is finished", async (when) => {
      const [copy, to] = [await volumeWith("touch f"), newCopy()];
      const Labels = { "skep.copy": copy.id, "skep.renamed": `1:${copy.name}` };
      await docker.createVolume({ Name: to.name, Labels });
      if (when === "after") renameSync(await pathOf(copy.name), await pathOf(to.name));
      await local.copies.finishRenames(signal);
      expect(await inside(to, "ls")).toBe("f\n");
      expect(list.reported?.VolumeDetails?.[to.name]?.ID).toBe(copy.id);
    });
  });

  describeIf("an order", NOT_ROOT, () => {
    test("changes neither another copy of the same name, nor a user's container", async () => {
      const [copy, other] = [await volumeWith("touch f"), await volumeWith("")];
      const outdated = { ...copy, id: "outdated" };
      await order({ kind: "discard", copy: outdated });
      await expect(order(copyOrder(other, outdated), B)).rejects.toThrow("already exists");
      await expect(order(copyOrder(outdated), B)).rejects.toThrow("not found");
      await expect(
        order({ kind: "rename", copy: other, to: copy.name, labels: {} }),
      ).rejects.toThrow("already exists");
      await expect(order({ kind: "discard", copy, holdId: "lost" })).rejects.toThrow("interrupted");
      await containerWith(copy);
      await expect(order({ kind: "discard", copy })).rejects.toThrow("is in use by container");
      expect(await inside(copy, "ls")).toBe("f\n");
    });

    test("does not move a volume that has a device of its own", async () => {
      const copy = await volumeWith("", { type: "ext4", device: "/dev/none" });
      await expect(order(copyOrder(copy), B)).rejects.toThrow("has options of its driver");
    });
  });
});
