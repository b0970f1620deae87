// Pools on small disks. host2 has the file of a pool, and host3 has a disk for its pool. Each test goes on
// from the one before.
import { closeSync, openSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { scratchFolder } from "../../../deploy/lab/record.js";
import { runProgram } from "../../../deploy/lab/run-program.js";
import { GIB, MIB } from "../../../shared/core/bytes.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { SmallDisk } from "../../e2e/small-disk.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithLab } from "../../setup/requirements.js";
import { useNotesSite } from "../../standbys/lab/notes-site.js";

const LONG = { timeout: patienceMs(6 * 60_000) };

describeWithLab("pools", () => {
  const cluster = useOwnLab({ hosts: 3, managers: 1, data: "ext4", dataSize: 2 });
  const site = useNotesSite(cluster);
  const disk = new SmallDisk(cluster, "host2");
  let device: { readonly path: string; readonly descriptor: number } | undefined;

  const poolFileOf = (host: "host2" | "host3") =>
    cluster.run(host, ["find", cluster.lab.host(host).skepData, "-name", "pool.btrfs"]);

  async function restartWithDevice(): Promise<void> {
    await cluster.lab.stop("host3", "skepd");
    await cluster.lab.start("host3", "skepd", { flags: [`--pool-device=${device!.path}`] });
    await cluster.converged();
  }

  beforeAll(async () => {
    const image = join(scratchFolder(cluster.dir), "pool.img");
    writeFileSync(image, "");
    truncateSync(image, GIB);
    const path = (await runProgram(["losetup", "--find", "--show", image])).trim();
    device = { path, descriptor: openSync(path, "r") };
    // A device that is open is detached only with its last user.
    await runProgram(["losetup", "--detach", path]);
    await restartWithDevice();
  });

  afterAll(() => {
    if (device !== undefined) closeSync(device.descriptor);
  });

  test("on a disk of its own takes a standby and a move, and outlasts a restart of skepd", async () => {
    await site.open("host2", { standby: "true" });
    await site.shell(
      "web",
      `head -c ${32 * MIB} /dev/urandom >/files/video; md5sum /files/video >/files/sum`,
    );
    await site.protected({ primary: "host2", standby: "host3" });
    await site.withoutLoss(() => site.skep("volume move notes_rows"));
    await site.protected({ primary: "host3", standby: "host2" });
    expect(await site.shell("db", "grep /rows /proc/mounts")).toContain(`${device!.path} `);
    expect(await poolFileOf("host2")).not.toBe("");
    expect(await poolFileOf("host3")).toBe("");

    await site.withoutStop("host3", restartWithDevice);
    await site.withoutLoss(() => site.skep("volume move notes_rows"));
    await site.protected({ primary: "host2", standby: "host3" });
  });

  test("goes on while its host's disk is full", LONG, async () => {
    await site.withoutStop("host2", async () => {
      await disk.leave(0);
      await site.shell("web", `head -c ${16 * MIB} /dev/urandom >/files/more; sync /files/more`);
      await site.problem("node.disk");
      await site.protected({ primary: "host2", standby: "host3" });
    });
  });

  test("that is full damages nothing, and grows once its disk has room", LONG, async () => {
    const fill = "exec notes_web -- dd if=/dev/zero of=/files/flood bs=1M count=1024";
    expect((await site.attempt(fill.split(" "))).stderr).toContain("No space left on device");
    const { Cause, Remedy } = await site.problem("node.pool");
    expect(Cause).toContain("The pool of host2 is full");
    expect(Remedy).toContain("Free or enlarge the disk of host2");

    await disk.leave(1_200 * MIB);
    await site.served();
    await site.protected({ primary: "host2", standby: "host3" });
    await site.withoutProblems();
    await site.withoutLoss(() => site.skep("volume move notes_rows"));
    await site.shell("web", "md5sum -c /files/sum");
  });
});
