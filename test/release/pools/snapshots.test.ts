/** Snapshots of real pools: when they are taken, that they are sound, and their transfer. */
import { PassThrough } from "node:stream";

import { expect, test } from "vitest";

import type { SnapshotName } from "../../../shared/model/standby/moment.js";
import { NO_POOL, PoolHost, signal } from "../../e2e/one-host/pool/pool-hosts.js";
import { describeIf, describeWithEngine } from "../../setup/requirements.js";
import { waitFor } from "../../setup/wait-for.js";

const FILL = `head -c 5000000 /dev/urandom > large; cp --reflink large shared; mkfifo fifo; mknod null c 1 3
  echo run > program; chown 12:34 program; chmod 6750 program; ln program linked; ln -s /etc/passwd link
  setfattr -n trusted.id -v 1 program; setfacl -m u:1234:rw large`;
const DESCRIBE = `find . -printf '%p %y %m %U:%G %n %l\\n' | sort; find . -type f -exec md5sum {} + | sort
  getfattr -d -m - -e hex program large`;

/** Stores an upload in one volume without a sync, and then commits its row in the other. */
const APPLICATION = `sqlite3 db 'pragma journal_mode=wal; create table uploads(id, body)'
  i=0; while i=$((i + 1)); echo $i > /1/$i; do
    sqlite3 db "pragma synchronous=off; insert into uploads values($i, randomblob(3000))"
  done`;
const CHECK = `sqlite3 db 'pragma integrity_check'
  last=$(sqlite3 db 'select max(id) from uploads'); echo "$last"
  [ "$(cat /1/"$last")" = "$last" ] && [ ! -e /1/$((last + 2)) ]`;

const INODE = attribute(3, Buffer.alloc(8, 1));

/** The offsets at which the commands of a stream end. Each has a length, a type and a checksum. */
function commandEnds(stream: Buffer): number[] {
  const ends = ["btrfs-stream\0".length + 4];
  while (ends.at(-1)! < stream.length)
    ends.push(ends.at(-1)! + 10 + stream.readUInt32LE(ends.at(-1)));
  return ends;
}

describeWithEngine("snapshots", (socket) => {
  describeIf("take", NO_POOL, () => {
    test("uses the last snapshot again until the copy changes", async () => {
      await using host = new PoolHost(socket);
      const [copy, other] = [await host.create("echo one > file"), await host.create()];
      const first = await host.take(copy);
      await host.inside([copy, other], "cat file; touch /1/changed");
      expect(await host.take(copy, first)).toEqual(first);
      const ofOther = await host.take(other, first);
      expect(ofOther).not.toEqual(first);
      await host.inside(copy, "rm file");
      const second = await host.take(copy, first);
      expect(await host.pool.snapshots.list(signal)).toEqual([first, ofOther, second]);
      await host.pool.snapshots.remove([first, ofOther, { ...first, id: "../../copies" }], signal);
      expect(await host.pool.snapshots.list(signal)).toEqual([second]);
      expect(await host.inside(other, "ls")).toBe("changed");
    });

    test("counts a write to a mapped file, and then renews each copy of the set", async () => {
      await using host = new PoolHost(socket);
      const [mapped, idle] = [await host.create("truncate -s 4096 file"), await host.create()];
      const script = `import mmap, os, signal
memory = mmap.mmap(os.open("file", os.O_RDWR), 4096)
def write(*_): memory[0] += 1; print(memory[0], flush=True)
signal.signal(signal.SIGUSR1, write); write(); open("ready", "w").close()
while True: signal.pause()`;
      const writer = await host.startWriter([mapped, idle], `exec python3 -c '${script}'`);
      await waitFor(() => host.inside(mapped, "test -e ready"));
      const before = [
        await host.take(mapped, undefined, "a"),
        await host.take(idle, undefined, "b"),
      ];
      expect(await host.take(mapped, before[0], "a")).toEqual(before[0]);
      await writer.kill({ signal: "SIGUSR1" });
      await waitFor(async () =>
        expect(await host.inside(mapped, "od -An -N1 -tu1 file")).toContain("2"),
      );
      const wanted = [mapped, idle].map((copy, index) => ({
        key: before[index]!.key,
        copyId: copy.id,
        newId: "next",
        previousId: before[index]!.id,
      }));
      const after = await host.pool.snapshots.take(wanted, signal);
      expect(after).toEqual(before.map(({ key }) => ({ key, id: "next" })));
      expect(await host.inside(await host.clone(after[0]!), "od -An -N1 -tu1 file")).toContain("2");
    });

    test("fails for a copy with a subvolume in it, and leaves nothing", async () => {
      await using host = new PoolHost(socket);
      const copy = await host.create("mkdir sub; btrfs subvolume create sub/inner");
      await expect(host.take(copy)).rejects.toThrow(
        `volume ${copy.name} contains the btrfs subvolume sub/inner,`,
      );
      expect(await host.inPool("find snapshots -mindepth 2")).toBe("");
    });

    test("gives one moment of SQLite and its uploads under writes, also on the standby", async () => {
      await using primary = new PoolHost(socket);
      await using standby = new PoolHost(socket);
      const set = [await primary.create(), await primary.create()];
      await primary.startWriter(set, APPLICATION);
      await waitFor(() => primary.inside(set, "test -e /1/2"));
      let previous: readonly SnapshotName[] = [];
      const rows: number[] = [];
      for (let round = 0; round < 8; round++) {
        const wanted = set.map(({ id, name }) => ({ key: name, copyId: id, newId: `r${round}` }));
        const moment = await primary.pool.snapshots.take(wanted, signal);
        for (const [index, snapshot] of moment.entries())
          await standby.receive(snapshot, await primary.streamOf(snapshot, previous[index]));
        for (const host of [primary, standby]) await host.pool.snapshots.remove(previous, signal);
        previous = moment;
        const clones = await standby.cloneAll(moment);
        const [verdict, last] = (await standby.inside(clones, CHECK)).split("\n");
        expect(verdict).toBe("ok");
        rows.push(Number(last));
        for (const copy of clones) await standby.order({ kind: "discard", copy });
      }
      expect(rows.at(-1)).toBeGreaterThan(rows[0]!);
    });
  });

  describeIf("a transfer", NO_POOL, () => {
    test("keeps everything, and needs only the difference in both directions", async () => {
      await using a = new PoolHost(socket);
      await using b = new PoolHost(socket);
      let [from, to] = [a, b];
      let copy = await a.create(FILL);
      let parent = await a.take(copy);
      const whole = await a.streamOf(parent);
      expect(whole.length).toBeGreaterThan(5_000_000);
      await b.receive(parent, whole);
      await b.receive(parent, whole);
      for (const turn of [1, 2, 3]) {
        [from, to] = [to, from];
        copy = await from.clone(parent);
        await from.inside(copy, `echo ${turn} >> program; cp --reflink large again${turn}`);
        const next = await from.take(copy, parent);
        const difference = await from.streamOf(next, parent);
        expect(difference.length).toBeLessThan(100_000);
        await to.receive(next, difference);
        expect(await to.inside(await to.clone(next), DESCRIBE)).toBe(
          await from.inside(copy, DESCRIBE),
        );
        for (const host of [a, b]) await host.pool.snapshots.remove([parent], signal);
        parent = next;
      }
      expect(await b.pool.snapshots.list(signal)).toEqual([parent]);
    });

    test("leaves nothing if its stream is cut, lost or not a stream", async () => {
      await using host = new PoolHost(socket);
      const snapshot = await host.take(await host.create(FILL));
      const stream = await host.streamOf(snapshot);
      const arriving = { key: "other", id: "new" };
      const ends = commandEnds(stream);
      for (const length of [0, ends[0], ends[1], ends.at(-2), 1_000_000])
        await expect(host.receive(arriving, stream.subarray(0, length))).rejects.toThrow(
          "failed to receive",
        );
      await expect(host.receive(arriving, Buffer.alloc(1_000_000, 7))).rejects.toThrow(
        "failed to receive",
      );
      const lost = new PassThrough();
      const receiving = host.pool.snapshots.receive(arriving, lost, signal);
      lost.write(stream.subarray(0, 1_000_000), () => lost.destroy());
      await expect(receiving).rejects.toThrow("interrupted");
      expect(await host.pool.snapshots.list(signal)).toEqual([snapshot]);
      expect(await host.inPool("ls incoming")).toBe("");
    });

    test("that cannot be sent does not end its stream, and one that is aborted frees its snapshot", async () => {
      await using host = new PoolHost(socket);
      const snapshot = await host.take(await host.create(FILL));
      const stalled = new PassThrough();
      await expect(host.pool.snapshots.send(snapshot, "gone", stalled, signal)).rejects.toThrow(
        "failed to send",
      );
      expect(stalled.writableEnded).toBe(false);
      const stopping = new AbortController();
      const sending = host.pool.snapshots.send(snapshot, undefined, stalled, stopping.signal);
      await waitFor(() => expect(stalled.writableNeedDrain).toBe(true));
      stopping.abort(new Error("stopped"));
      await expect(sending).rejects.toThrow("stopped");
      await host.pool.snapshots.remove([snapshot], signal);
      expect(await host.pool.snapshots.list(signal)).toEqual([]);
    });

    test.each([
      [
        "a path upwards",
        (id: string) => [command(3, path(`../../../copies/${id}/planted`), INODE)],
      ],
      [
        "a symbolic link",
        (id: string) => [
          command(8, path("link"), INODE, attribute(17, Buffer.from(`/helper/pool/copies/${id}`))),
          command(3, path("link/planted"), INODE),
        ],
      ],
    ])("cannot write to a copy through %s", async (_name, commandsFor) => {
      await using host = new PoolHost(socket);
      const copy = await host.create();
      const streamWith = (commands: readonly Buffer[]): Buffer =>
        Buffer.concat([
          Buffer.from("btrfs-stream\0\x01\0\0\0"),
          command(
            1,
            path("data"),
            attribute(1, Buffer.alloc(16, 1)),
            attribute(2, Buffer.alloc(8, 1)),
          ),
          ...commands,
          command(21),
        ]);
      await host.receive(
        { key: "k", id: "harmless" },
        streamWith([command(3, path("planted"), INODE)]),
      );
      await expect(
        host.receive({ key: "k", id: "bad" }, streamWith(commandsFor(copy.id))),
      ).rejects.toThrow("planted");
      expect(await host.inside(copy, "ls")).toBe("");
    });
  });
});

function attribute(type: number, value: Buffer): Buffer {
  const header = Buffer.alloc(4);
  header.writeUInt16LE(type);
  header.writeUInt16LE(value.length, 2);
  return Buffer.concat([header, value]);
}

function path(text: string): Buffer {
  return attribute(15, Buffer.from(text));
}

/** The numbers are those of the kernel's `send.h`: 1 begins a subvolume, 3 makes a file, 8 a link, and 21 ends. */
function command(type: number, ...attributes: Buffer[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(10), ...attributes]);
  bytes.writeUInt32LE(bytes.length - 10);
  bytes.writeUInt16LE(type, 4);
  let crc32c = 0;
  for (const byte of bytes) {
    crc32c ^= byte;
    for (let bit = 0; bit < 8; bit++) crc32c = (crc32c >>> 1) ^ (crc32c & 1 ? 0x82f63b78 : 0);
  }
  bytes.writeInt32LE(crc32c, 6);
  return bytes;
}
