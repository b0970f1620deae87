// A disk that fills up, with a fake engine and managers that name some of the images.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";

import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { EngineClient } from "../../shared/engine/engine-client.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { reply, ScriptedEngine } from "../../test/scripted-engine.js";
import { BuiltImages } from "./built-images.js";
import { DiskMonitor } from "./disk-monitor.js";
import { ImageCleaner } from "./image-cleaner.js";
import { PulledImages } from "./pulled-images.js";
import { StoredMap } from "./stored-map.js";

const IMAGES = ["one:1", "two:1", "three:1", "four:1"];
const CONTAINERS = [
  { Id: "c1", ImageID: "one:1", State: "exited", Labels: {} }, // the user's
  { Id: "c2", ImageID: "three:1", State: "exited", Labels: { task: "t" } },
];
const BLOCKS = 100;

let folder: string;
let engine: ScriptedEngine;
let clock: ManualClock;
let pulled: PulledImages;
let built: BuiltImages;
let images: ImageCleaner;
let present: Set<string>;
let othersUse: number;
let logsUse: number;
let daemonUses: number;
let usedInodes: number;
let named: (images: readonly string[]) => Promise<readonly string[]>;
let changes: number;
let monitor: DiskMonitor;
let stop: AbortController;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-disk-"));
  clock = new ManualClock();
  present = new Set(IMAGES);
  othersUse = 0;
  logsUse = 0;
  daemonUses = 0;
  usedInodes = 0;
  changes = 0;
  named = (images) => Promise.resolve(images.filter((image) => image === "two:1"));
  engine = await ScriptedEngine.listen((request, response) => {
    const url = decodeURIComponent(request.url ?? "");
    if (request.method === "DELETE") {
      const image = url.replace(/^.*\/images\/|\?.*/g, "");
      reply(response, present.delete(image) ? 200 : 404, []);
    } else if (url.includes("/images/json")) {
      reply(
        response,
        200,
        [...present].map((name) =>
          !IMAGES.includes(name)
            ? { Id: name }
            : { Id: name, RepoTags: [name], RepoDigests: [`${name}@d`] },
        ),
      );
    } else if (url.includes("/containers/json")) reply(response, 200, CONTAINERS);
    else reply(response, 200, {});
  });
  const path = join(folder, "pulled-images.json");
  pulled = new PulledImages({ path, clock, logger: silentLogger });
  for (const image of IMAGES) await pulled.pulled(image, [`${image}@d`]);
  built = new BuiltImages(new StoredMap(join(folder, "built.json"), silentLogger), pulled, clock);
  images = new ImageCleaner({
    client: new EngineClient(() => engine.socketPath, systemClock),
    pulled: new PulledImages({ path, clock, logger: silentLogger }), // as after a restart
    folders: () => ["/data"],
    built,
    clock,
    isTask: (labels) => "task" in labels,
    findNamed: (names) => named(names),
    logger: silentLogger,
  });
  const logs = {
    folders: () => ["/data"],
    clean: () => {
      const removed = logsUse;
      logsUse = 0;
      return Promise.resolve(removed);
    },
  };
  monitor = new DiskMonitor({
    engineFolders: () => ["/data"],
    dataDir: "/skep",
    states: new StoredMap(join(folder, "disks.json"), silentLogger),
    limits: { cleanAbove: 85, fullAbove: 95 },
    cleaners: [logs, images],
    onChange: () => changes++,
    clock,
    logger: silentLogger,
    disks: {
      find: () =>
        Promise.resolve(
          ["/data", "/skep"].map((at, device) => ({ folder: at, mountPoint: at, device })),
        ),
      isMounted: () => Promise.resolve(true),
      measure: (at) =>
        Promise.resolve({
          Path: at,
          UsedBytes: at === "/data" ? othersUse + logsUse + present.size * 10 : daemonUses,
          TotalBytes: BLOCKS,
          UsedInodes: usedInodes,
          TotalInodes: 100,
        }),
    },
  });
  stop = new AbortController();
});

afterEach(async () => {
  stop.abort(new Error("done"));
  await engine.close();
  await rm(folder, { recursive: true });
});

/** Runs until the part waits for its next round. */
async function round(part: DiskMonitor | ImageCleaner = monitor): Promise<void> {
  let settled = false;
  const running = part.run(stop.signal);
  while (!settled) {
    await new Promise(setImmediate);
    settled = clock.pending > 0;
  }
  stop.abort(new Error("the round is over"));
  await running;
  stop = new AbortController();
}

test("unused images are removed until there is space; used and named ones stay", async () => {
  othersUse = 45; // with 40 of images: at the limit
  await round();
  expect([...present]).toEqual(["one:1", "two:1", "four:1"]);
  const removed = engine.requests.filter((request) => request.startsWith("DELETE"));
  expect(removed).toEqual([
    expect.stringContaining("/containers/c2"),
    expect.stringContaining("/images/three:1"),
    expect.stringContaining("/images/three:1@d"),
  ]);
  othersUse = 90;
  await round();
  expect([...present]).toEqual(["one:1", "two:1"]);
});

test("a full disk is described until there is space again", async () => {
  othersUse = 75;
  await round();
  expect(monitor.description).toMatchObject({ Full: "the disk of /data is more than 95% full" });
  othersUse = 0;
  await round();
  expect([monitor.description, changes]).toEqual([undefined, 2]);
});

test("logs go before images, and a disk that cleaning has relieved is not reported", async () => {
  logsUse = 58;
  await round();
  expect([logsUse, present.size, changes]).toEqual([0, IMAGES.length, 0]);
});

test("a lack of inodes is handled like a lack of space", async () => {
  usedInodes = 96;
  await round();
  expect([...present]).toEqual(["one:1", "two:1"]);
  expect(monitor.description?.Full).toBe("the disk of /data has used more than 95% of its inodes");
});

test("a separate disk of the daemon is reported, but costs no images and stops no tasks", async () => {
  daemonUses = 99;
  await round();
  expect(present.size).toBe(IMAGES.length);
  expect(monitor.description).toEqual({
    Shortages: [
      { Path: "/skep", MountPoint: "/skep", HasImages: false, Resource: "space", Level: "full" },
    ],
  });
  expect(await monitor.readUsage()).toMatchObject([{ Path: "/skep" }, { UsedBytes: 40 }]);
});

test("an idle host does not call its engine", async () => {
  await round(images);
  await round();
  expect(engine.requests).toEqual([]);
});

test("a build replaces the cache of the build before, but only if it succeeds", async () => {
  const build = async (digit: string, result: "built" | "failed"): Promise<void> => {
    const id = digit.repeat(12);
    present.add(id);
    const texts = ["Step 2/3 : COPY . /", ` ---> ${id}\n`];
    if (result === "built") texts.push(`Successfully built ${id}\n`);
    await built.record(
      "web",
      texts.map((stream) => ({ stream })),
    );
  };
  const cacheAfterRound = async (): Promise<string> => {
    await round(images);
    return [...present]
      .slice(IMAGES.length)
      .map((id) => id[0])
      .join("");
  };
  await build("1", "built");
  await build("2", "failed");
  await build("3", "failed");
  expect(await cacheAfterRound()).toBe("13");

  await build("4", "built");
  const output = new PassThrough();
  const running = built.record("other", output);
  expect(await cacheAfterRound()).toBe("134");
  output.end();
  await running;
  expect(await cacheAfterRound()).toBe("4");
});

test("a record that cannot be written fails no pull", async () => {
  const path = join(folder, "later", "pulled-images.json");
  const unwritable = new PulledImages({ path, clock, logger: silentLogger });
  expect(await unwritable.times).toEqual(new Map());
  await writeFile(join(folder, "later"), ""); // no folder can be made there
  await expect(unwritable.pulled("five:1", [])).resolves.toBeUndefined();
});

test("nothing is removed while no manager answers", async () => {
  named = () => Promise.reject(new UnavailableError("no manager answers"));
  othersUse = 50;
  await round();
  expect(present.size).toBe(IMAGES.length);
});

test("a system error ends only the cleaning", async () => {
  const failing = vi.fn(() => Promise.reject(new Error("EIO: i/o error")));
  named = failing;
  othersUse = 50;
  await round();
  expect(failing).toHaveBeenCalled();
});

test("images go too if the logs leave the disk just below the limit", async () => {
  othersUse = 44;
  logsUse = 2;
  await round();
  expect(present.size).toBe(3);
});
