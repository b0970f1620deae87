/** Images go to a repository in memory, which lists its snapshots as restic does, and come back. */
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { beforeEach, expect, test } from "vitest";

import { UnavailableError } from "../../../../shared/errors/cluster-error.js";
import { digestOf } from "../../../../shared/images/digest.js";
import type { StoreView } from "../../../store/core/view.js";
import type { StoreAccess } from "../../../store/store-access.js";
import { parseImageSnapshots, unneededSnapshots } from "./core/image-archives.js";
import {
  checkingSink,
  downloadImages,
  type ImageRepository,
  uploadImages,
} from "./image-snapshots.js";
import type { ImageFile } from "./restic.js";

/** The content of each layer is its letter, so `ab` is an image with two layers. */
const LETTERS = new Map(["a", "b", "c"].map((one) => [digestOf(Buffer.from(one)), one]));

let files: Map<string, Omit<ImageFile, "content"> & { bytes: Buffer }>;
let read: string;
let unreadable: string;

beforeEach(() => {
  [files, read, unreadable] = [new Map<string, never>(), "", ""];
});

const restic: ImageRepository = {
  async backUpImageFile({ content, ...file }) {
    const id = digestOf(Buffer.from(file.path + String(file.atMs))).slice(7);
    // restic also stores what it has got of a broken input.
    files.set(id, { ...file, bytes: Buffer.alloc(512) });
    files.set(id, { ...file, bytes: await buffer(Readable.from(content)) });
  },
  dump: (id) => Readable.from([...files.get(id)!.bytes].map((byte) => Buffer.of(byte))),
  imageSnapshots() {
    const listed = [...files].map(([id, { atMs, bytes, path, tags }]) => {
      const summary = { total_bytes_processed: bytes.length };
      return { id, time: new Date(atMs), paths: [path], tags, summary };
    });
    return Promise.resolve(parseImageSnapshots(JSON.stringify(listed)));
  },
};

function viewOf(names: readonly string[]): StoreView {
  const images = names.map((name) => ({
    id: digestOf(Buffer.from(name)),
    names: [name],
    holders: ["manager"],
    blobs: name.split("").map((letter) => ({ digest: digestOf(Buffer.from(letter)), size: 1 })),
  }));
  const image = (digest: string) => images.find(({ id }) => id === digest);
  return { images: () => images, image, node: () => ({ manager: {} }) } as unknown as StoreView;
}

function backUp(atMs: number, ...names: string[]): Promise<string | undefined> {
  const images = {
    read(digest: string) {
      const letter = LETTERS.get(digest)!;
      if (letter === unreadable) throw new UnavailableError("no manager answers");
      read += letter;
      return Readable.from([Buffer.from(letter)]);
    },
  };
  const store = { committed: viewOf(names) } as StoreAccess;
  const { signal } = new AbortController();
  return uploadImages({ images, store, signal, onStep: () => undefined }, restic, atMs);
}

async function restore(atMs: number, ...names: string[]): Promise<string> {
  const letters: string[] = [];
  await downloadImages(restic, { view: viewOf(names), atMs }, async () => {
    const sink = await checkingSink();
    const commit = (digest: string) =>
      sink.commit(digest).then(() => letters.push(LETTERS.get(digest)!));
    return { ...sink, commit };
  });
  return letters.sort().join("");
}

async function keepStates(...times: number[]): Promise<void> {
  const states = times.map((atMs) => ({ atMs }));
  for (const id of unneededSnapshots(await restic.imageSnapshots(), states)) files.delete(id);
}

test("a layer is uploaded once, and unchanged images add no snapshot", async () => {
  await backUp(1, "ab");
  await backUp(2, "ab", "ac");
  const before = files.size;
  await backUp(3, "ab", "ac");
  expect([read, files.size]).toEqual(["abc", before]);
  expect([await restore(1, "ab"), await restore(3, "ab", "ac")]).toEqual(["ab", "abc"]);
});

test("an archive stays while a backup needs one of its layers, also a backup that is not stored yet", async () => {
  await backUp(1, "ab");
  await backUp(2, "ac");
  await keepStates(1);
  await backUp(3, "ac");
  await backUp(4);
  await keepStates(3, 4);
  expect([read, await restore(3, "ac")]).toEqual(["abc", "ac"]);
  await keepStates(4);
  expect([...files.values()].map(({ path }) => path)).toEqual(["/index"]);
});

test("an interrupted archive holds up no other image, and is uploaded again", async () => {
  unreadable = "b";
  expect(await backUp(1, "ab", "c")).toBe("ab: no manager answers");
  expect(await restore(1, "ab", "c")).toBe("c");
  unreadable = "";
  expect(await backUp(2, "ab", "c")).toBeUndefined();
  expect(await restore(2, "ab", "c")).toBe("abc");
});

test("a damaged or lost archive is an error, and a backup from before all archives is none", async () => {
  await backUp(2, "a");
  const [id, { bytes }] = [...files][0]!;
  bytes.write("x", 512);
  await expect(restore(2, "a")).rejects.toThrow("is damaged");
  files.delete(id);
  await expect(restore(2, "a")).rejects.toThrow("has lost the archive");
  expect(await restore(1, "a")).toBe("");
});
