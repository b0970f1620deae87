/** Pooled copies with a real engine and real btrfs: their orders, their tasks, and what a crash leaves. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test, vi } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import type { ServiceId, TaskId } from "../../../shared/model/ids.js";
import { silentLogger as logger } from "../../../shared/ports/logger.js";
import { systemClock as clock } from "../../../shared/ports/system-clock.js";
import { DockerEngine } from "../../../worker/engine/docker/docker-engine.js";
import type { TaskRun } from "../../../worker/engine/engine.js";
import { VolumeEngine } from "../../../worker/volumes/volume-engine.js";
import { volumeSize } from "../../../worker/volumes/volume-size.js";
import { newCopy, NO_POOL, PoolHost, signal } from "../../e2e/one-host/pool/pool-hosts.js";
import { describeIf, describeWithEngine } from "../../setup/requirements.js";
import { waitFor } from "../../setup/wait-for.js";

const detailOf = (host: PoolHost, name: string) => host.list.reported?.VolumeDetails?.[name];

function engineOf(host: PoolHost, socketPath: string): DockerEngine {
  const { identity, list: volumes, pool } = host;
  const network = { kind: "unavailable", reason: "a test" } as const;
  return new DockerEngine({
    identity,
    socketPath,
    network,
    volumes,
    provider: pool.tasks,
    clock,
    logger,
  });
}

function runWith(names: readonly string[], Image = "skep/busybox:1"): TaskRun {
  const serviceId = "service1" as ServiceId;
  const Mounts = names.map((Source, index) => ({
    Type: "volume" as const,
    Source,
    Target: index === 0 ? "/etc" : `/${index}`,
  }));
  const template = {
    serviceId,
    revision: 1,
    serviceName: "db",
    serviceLabels: { [`skep.standby.${names[0]}.enabled`]: "true" },
    template: { ContainerSpec: { Image, Command: ["sleep", "600"], Mounts } },
  };
  return { taskId: newCopy().id as TaskId, serviceId, slot: 1, template, hostPorts: [] };
}

/** The kernel removes the loop device with the last mount, which the helper has. */
async function reboot(host: PoolHost): Promise<void> {
  await host.stop();
  await waitFor(() => expect(host.loopDevices).toEqual([]));
  host.start();
}

describeWithEngine("pooled copies", (socket) => {
  describeIf("the orders", NO_POOL, () => {
    test("convert, rename, read, measure and remove a copy, and the empty pool goes", async () => {
      await using host = new PoolHost(socket);
      const [plain, pooled, back] = [newCopy(), newCopy(), newCopy()];
      await host.order({ kind: "create", copy: plain, labels: { team: "blue" } });
      await host.inside(plain, "yes | head -c 3000000 > file; chown 12:34 .");
      expect(await host.helpers()).toEqual([]);
      const { nodeId } = host.identity;
      await host.order({ kind: "copy", from: { ...plain, nodeId }, to: pooled, isPooled: true });
      const renamed = { ...pooled, name: `${pooled.name}-new` };
      await host.order({ kind: "rename", copy: pooled, to: renamed.name, labels: { a: "b" } });
      expect(detailOf(host, pooled.name)).toBeUndefined();
      expect(detailOf(host, renamed.name)).toEqual({
        ID: pooled.id,
        Labels: { team: "blue", a: "b", "skep.copy": pooled.id },
        Options: {},
        Pooled: true,
      });
      await reboot(host);
      const archive: Uint8Array[] = [];
      for await (const bytes of host.volumes.content.read(renamed.name, "any", signal))
        archive.push(bytes);
      expect(Buffer.concat(archive).length).toBeGreaterThan(3_000_000);
      const engine = new VolumeEngine(host.client, nodeId);
      expect(await volumeSize(engine, renamed.name, signal)).toBeGreaterThan(2_900_000);
      await host.order({ kind: "copy", from: { ...renamed, nodeId }, to: back });
      expect(
        await host.inside([renamed, back], "cmp file /1/file; stat -f -c %T .; stat -c %u:%g ."),
      ).toBe("btrfs\n12:34");
      await host.pool.upkeep(signal);
      expect(existsSync(host.file)).toBe(true);
      await host.volumes.content.remove(renamed.name, signal);
      await waitFor(async () => {
        await host.pool.upkeep(signal);
        expect(existsSync(host.file)).toBe(false);
      });
      expect(await host.pool.snapshots.list(signal)).toEqual([]);
      expect(await host.helpers()).toEqual([]);
    });

    test("refuse to discard a copy in use, and discard one with a subvolume in it", async () => {
      await using host = new PoolHost(socket);
      const copy = await host.create("btrfs subvolume create 'a b'; echo x > 'a b/file'");
      const user = await host.docker.createContainer({
        Image: "skep/busybox:1",
        Cmd: ["true"],
        HostConfig: { Binds: [`${copy.name}:/data`] },
      });
      await expect(host.order({ kind: "discard", copy })).rejects.toThrow("is in use");
      await user.remove();
      expect(await host.inside(copy, "cat 'a b/file'")).toBe("x");
      await host.order({ kind: "discard", copy });
      await host.order({ kind: "discard", copy });
      expect(await host.inPool("find copies names unfinished -mindepth 1")).toBe("");
    });

    test("take one moment of several copies, and a repetition keeps it", async () => {
      await using host = new PoolHost(socket);
      const from = [await host.create("echo one > file"), await host.create("echo two > file")];
      const to = [newCopy(), newCopy()];
      const copies = from.map((one, index) => ({ key: one.name, from: one, to: to[index]! }));
      await host.order({ kind: "snapshot", copies });
      await host.inside(from, "echo later > file; echo later > /1/file");
      await host.order({ kind: "snapshot", copies });
      expect(await host.inside(to, "touch writable; cat file /1/file")).toBe("one\ntwo");
      expect(detailOf(host, to[0]!.name)).toMatchObject({ Labels: { team: "blue" }, Pooled: true });
      await host.order({ kind: "discard", copy: to[1]! });
      await expect(host.order({ kind: "snapshot", copies })).rejects.toThrow("outdated");
      expect(await host.inside(to[0]!, "cat file")).toBe("one");
    });

    test("leave a pool of a later format alone", async () => {
      await using host = new PoolHost(socket);
      await host.create();
      await host.inPool("echo 2 > format");
      await reboot(host);
      await expect(host.create()).rejects.toThrow("a newer release of skepd (format 2;");
      await host.pool.upkeep(signal).catch(() => undefined);
      expect(host.pool.description.Error).toContain("start that release again");
      expect(existsSync(host.file)).toBe(true);
    });

    test("leave no volume that could not be synced", async () => {
      await using host = new PoolHost(socket);
      const sync = vi.spyOn(VolumeEngine.prototype, "syncVolume");
      onTestFinished(() => sync.mockRestore());
      sync.mockRejectedValueOnce(new Error("spawn sync EAGAIN"));
      await expect(host.create()).rejects.toThrow("EAGAIN");
      await host.list.refresh(signal);
      expect(detailOf(host, sync.mock.calls[0]![0].Name)).toBeUndefined();
    });

    test("leave no subvolume if another copy has the name", async () => {
      await using host = new PoolHost(socket);
      const first = await host.create();
      const copy = { ...newCopy(), name: first.name };
      await expect(
        host.order({ kind: "create", copy, labels: {}, isPooled: true }),
      ).rejects.toThrow("already exists");
      expect(await host.inPool("ls copies")).toBe(first.id);
    });
  });

  describeIf("a subvolume without a volume", NO_POOL, () => {
    test("returns as a kept copy after docker volume rm", async () => {
      await using host = new PoolHost(socket);
      const copy = await host.create("echo precious > file");
      await host.docker.getVolume(copy.name).remove();
      await host.pool.upkeep(signal);
      const kept = { ...copy, name: `${copy.name}.kept-${copy.id.slice(0, 8)}` };
      await waitFor(() =>
        expect(detailOf(host, kept.name)).toMatchObject({ ID: copy.id, Pooled: true }),
      );
      expect(await host.inside(kept, "cat file")).toBe("precious");
    });

    test("that a crash has left unfinished is replaced by the repeated order, or else deleted", async () => {
      await using host = new PoolHost(socket);
      const [kept, repeated, abandoned] = [await host.create(), newCopy(), newCopy()];
      await host.inPool(`for id in ${repeated.id} ${abandoned.id}; do
        touch unfinished/$id; btrfs subvolume create copies/$id; touch copies/$id/partial; done`);
      await host.order({ kind: "create", copy: repeated, labels: {}, isPooled: true });
      expect(await host.inside(repeated, "ls")).toBe("");
      await host.pool.upkeep(signal);
      await host.pool.upkeep(signal);
      expect(await host.inPool("ls copies; ls unfinished")).toBe(`${kept.id}\n${repeated.id}`);
    });
  });

  describeIf("a task", NO_POOL, () => {
    test("gets a new volume with a standby in the pool, with the image's files", async () => {
      await using host = new PoolHost(socket);
      const [pooled, plain] = [newCopy(), newCopy()];
      const run = runWith([pooled.name, plain.name]);
      await engineOf(host, socket).prepare(run, signal);
      expect(detailOf(host, pooled.name)).toMatchObject({
        Labels: { "skep.slot": "db.1" },
        Pooled: true,
      });
      expect(detailOf(host, plain.name)).not.toHaveProperty("Pooled");
      await host.stop();
      await waitFor(() => expect(host.loopDevices).toEqual([]));
      host.start();
      expect(await engineOf(host, socket).start(run.taskId, signal)).toMatchObject({
        kind: "running",
      });
      expect(await host.inside(pooled, "ls")).toContain("passwd");
    });

    test("gets a copy that a crash has left unfinished only after its volume is synced", async () => {
      await using host = new PoolHost(socket);
      const [finished, unfinished] = [await host.create(), await host.create()];
      await host.inPool(`touch unfinished/${unfinished.id}`);
      await reboot(host);
      const sync = vi.spyOn(VolumeEngine.prototype, "syncVolume");
      onTestFinished(() => sync.mockRestore());
      await engineOf(host, socket).prepare(runWith([finished.name, unfinished.name]), signal);
      expect(sync.mock.calls.map(([{ Name }]) => Name)).toEqual([unfinished.name]);
    });

    test("keeps its loop device, which the next helper uses again", async () => {
      await using host = new PoolHost(socket);
      const copy = await host.create();
      await host.startWriter(copy, "sleep 600");
      const before = host.loopDevices;
      expect(readFileSync(`/sys/block/${before[0]}/loop/autoclear`, "utf8")).toBe("1\n");
      const [helper] = await host.helpers();
      await helper!.kill();
      await waitFor(async () => {
        const [next] = await host.helpers();
        expect(next?.id ?? helper!.id).not.toBe(helper!.id);
      });
      await host.take(copy);
      expect(host.loopDevices).toEqual(before);
    });

    test("whose image is missing leaves no volume", async () => {
      await using host = new PoolHost(socket);
      const { name } = newCopy();
      await expect(
        engineOf(host, socket).prepare(runWith([name], "skep/none:1"), signal),
      ).rejects.toThrow();
      await host.list.refresh(signal);
      expect(detailOf(host, name)).toBeUndefined();
    });

    test("gets a plain volume if the disk has no room for a pool", async () => {
      await using host = new PoolHost(socket);
      host.disk.freeBytes = 400 * MIB;
      const { name } = newCopy();
      await engineOf(host, socket).prepare(runWith([name]), signal);
      expect(detailOf(host, name)).not.toHaveProperty("Pooled");
      expect(host.pool.description.Error).toContain("a pool needs 256MiB");
    });

    test("does not start on an empty directory if the pool's file is gone", async () => {
      await using host = new PoolHost(socket);
      const copy = await host.create("touch file");
      await host.stop();
      await waitFor(() => expect(host.loopDevices).toEqual([]));
      rmSync(host.file);
      host.start();
      await expect(engineOf(host, socket).prepare(runWith([copy.name]), signal)).rejects.toThrow(
        "pool",
      );
    });
  });

  describeIf("a disk of its own", NO_POOL, () => {
    test.each([
      ["is formatted once if it is blank", "true", undefined],
      ["is refused if it has a file system", 'mkfs.ext4 -q "$1"', "is not blank (ext4)"],
      ["is refused if it has another btrfs", 'mkfs.btrfs -q "$1"', "is not blank (btrfs)"],
      [
        "is refused if it has data",
        'echo data | dd of="$1" conv=notrunc',
        "its first MiB has data",
      ],
    ])("%s", async (_name, prepare, refusal) => {
      await using holder = new PoolHost(socket);
      const image = join(holder.dataDir, "disk.img");
      writeFileSync(image, "");
      truncateSync(image, 300 * MIB);
      execFileSync("sh", ["-ec", prepare, "sh", image], { stdio: "ignore" });
      const head = (): string =>
        execFileSync("sh", ["-c", 'head -c 2M "$1" | md5sum', "sh", image], { encoding: "utf8" });
      const before = head();
      const device = execFileSync("losetup", ["--find", "--show", image], {
        encoding: "utf8",
      }).trim();
      try {
        await using host = new PoolHost(socket, device);
        if (refusal === undefined) {
          const copy = await host.create("echo kept > file");
          await host.stop();
          host.start();
          await host.pool.upkeep(signal);
          expect(await host.inside(copy, "cat file")).toBe("kept");
          expect(host.pool.description).toEqual({ Device: device });
          expect(existsSync(host.file)).toBe(false);
        } else {
          await expect(host.create()).rejects.toThrow(refusal);
          expect(host.pool.description.Error).toContain(refusal);
          expect(head()).toBe(before);
        }
      } finally {
        execFileSync("losetup", ["--detach", device]);
      }
    });
  });
});
