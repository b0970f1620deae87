/** The size of a real pool, and what happens when it cannot grow. */
import { execFileSync } from "node:child_process";
import { statSync } from "node:fs";

import { expect, test } from "vitest";

import { MIB } from "../../../shared/core/bytes.js";
import { MINUTE_MS } from "../../../shared/core/time.js";
import { newCopy, NO_POOL, PoolHost, signal } from "../../e2e/one-host/pool/pool-hosts.js";
import { describeIf, describeWithEngine } from "../../setup/requirements.js";
import { waitFor } from "../../setup/wait-for.js";

const write = (name: string, mebibytes: number): string =>
  `dd if=/dev/zero of=${name} bs=1M count=${mebibytes} conv=fsync 2>&1`;

/** The disk is at its reserve. */
function stopGrowth({ disk }: PoolHost): void {
  disk.freeBytes = 256 * MIB;
}

describeWithEngine("the room of a pool", (socket) => {
  describeIf("on a disk with room", NO_POOL, () => {
    test("grows ahead of an application, and is given back later", async () => {
      await using host = new PoolHost(socket);
      const copy = await host.create("echo kept > small");
      expect(host.fileBytes).toBe(256 * MIB);
      for (const name of ["a", "b", "c"]) {
        await host.inside(copy, write(name, 100));
        await waitFor(() => expect(host.pool.usage?.sizeBytes).toBe(host.fileBytes));
      }
      await waitFor(() => expect(host.fileBytes).toBeGreaterThan(440 * MIB));
      const grownBytes = host.fileBytes;
      expect(host.pool.description).toEqual({});
      await host.inside(copy, "rm a b c");
      await waitFor(async () => {
        await host.inPool("btrfs filesystem sync .");
        host.skippedMs += MINUTE_MS;
        expect(host.fileBytes).toBeLessThan(grownBytes - 100 * MIB);
      });
      expect(await host.inside(copy, `${write("d", 50)} >/dev/null; cat small`)).toContain("kept");
    });

    test("is allocated again after fstrim", async () => {
      await using host = new PoolHost(socket);
      await host.create();
      await host.stop();
      execFileSync("fallocate", ["--punch-hole", "-o", "200M", "-l", "50M", host.file]);
      host.start();
      await waitFor(() =>
        expect(statSync(host.file).blocks * 512).toBeGreaterThanOrEqual(256 * MIB),
      );
    });
  });

  describeIf("on a full disk", NO_POOL, () => {
    test("stops a transfer and a copy while an application can still write", async () => {
      await using host = new PoolHost(socket);
      // The pool has 192 MiB free, and stops a writer at 96. Both writers must go on for several measurements beyond that.
      const [application, plain] = [await host.create(write("file", 150)), newCopy()];
      const stream = await host.streamOf(await host.take(application));
      await host.order({ kind: "create", copy: plain, labels: {} });
      await host.inside(plain, write("file", 130).replace("/dev/zero", "/dev/urandom"));
      stopGrowth(host);
      await expect(host.receive({ key: "other", id: "s" }, stream)).rejects.toThrow(
        "the transfer was stopped for lack of room",
      );
      await host.inside(application, write("more", 20));
      const [from, to] = [{ ...plain, nodeId: host.identity.nodeId }, newCopy()];
      await expect(host.order({ kind: "copy", from, to, isPooled: true })).rejects.toThrow(
        /the copy was stopped for lack of room: .*pool\.btrfs/,
      );
      await host.inside(application, write("most", 10));
      expect(host.pool.description.Room).toBeDefined();
    });

    test("refuses snapshots, damages nothing, and recovers when data is deleted", async () => {
      await using host = new PoolHost(socket);
      const copy = await host.create("head -c 1000000 /dev/urandom > kept; md5sum kept > sum");
      stopGrowth(host);
      await host.startWriter(copy, "sleep 600");
      await host.inside(copy, write("pinned", 150));
      const first = await host.take(copy);
      await expect(host.inside(copy, write("rest", 200).replace(" 2>&1", ""))).rejects.toThrow(
        "No space left",
      );
      await expect(host.take(copy, first)).rejects.toThrow("the pool is too full for a snapshot");
      const copies = [{ key: "k", from: copy, to: newCopy() }];
      await expect(host.order({ kind: "snapshot", copies })).rejects.toThrow("too full");
      expect(host.pool.description).toEqual({ Room: "full" });
      // The snapshot keeps what is deleted, until the next one replaces it.
      await host.inside(copy, "md5sum -c sum; rm pinned");
      host.skippedMs += MINUTE_MS;
      await host.take(copy, first);
      await host.pool.snapshots.remove([first], signal);
      await waitFor(async () => {
        await host.inPool("btrfs filesystem sync .");
        expect(host.pool.description.Room).not.toBe("full");
      });
      await host.inside(copy, `${write("new", 50)}; md5sum -c sum`);
    });
  });
});
