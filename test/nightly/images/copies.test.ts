/** Three managers keep images. Each test goes on from the one before. */
import { readdirSync, writeFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { request } from "node:http";
import { join as joinPath } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { digestOf } from "../../../shared/images/digest.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { expectManagers, joinAsManager } from "../../e2e/nodes.js";
import { STEADY_LEADER, useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { askRegistry, pushSample, sampleImage } from "../../samples/images.js";

const start = useDaemons();
const [first, second] = [sampleImage(3_000_000), sampleImage()];
let a: SkepdProcess;
let b: SkepdProcess;
let c: SkepdProcess;

const list = (): Promise<string> =>
  a.skep.output(["image", "ls", "--format", "{{.Name}} {{.Holders}}"]);
const folderOf = ({ dataDir }: SkepdProcess): string => joinPath(dataDir, "manager", "images");
const hexOf = (blob: Buffer): string => digestOf(blob).slice("sha256:".length);

beforeAll(async () => {
  const limit = ["--image-store-limit", "0.01"];
  [a, b, c] = await Promise.all([start("a", ...limit), start("b"), start("c")]);
  await a.init(...STEADY_LEADER);
});

test("a new manager copies the images that the cluster has", async () => {
  await pushSample(a.socketPath, "shop/app:1", first);
  expect(await list()).toBe("skep.internal/shop/app:1 a");
  for (const joiner of [b, c]) await joinAsManager(joiner, a);
  await expectManagers([a, b, c]);
  await eventuallyPasses(async () => expect(await list()).toBe("skep.internal/shop/app:1 a, b, c"));
  const read = await askRegistry(c.socketPath, `GET /v2/x/blobs/${digestOf(first.blobs[1])}`);
  expect(read.body.equals(first.blobs[1])).toBe(true);
});

test("what is wrong or too large is refused, and leaves nothing", async () => {
  const before = readdirSync(folderOf(a));
  const answerTo = async (line: string, body: Buffer): Promise<string> =>
    String((await askRegistry(a.socketPath, line, body)).body);
  const upload = `POST /v2/x/blobs/uploads/?digest=${digestOf(second.blobs[1])}`;
  expect(await answerTo(upload, Buffer.from("other"))).toContain("the content has the digest");
  expect(await answerTo("PUT /v2/x/manifests/1", Buffer.from("[]"))).toContain("no manifest");
  expect(await answerTo("PUT /v2/X/manifests/1", second.manifest)).toContain("no valid name");
  await expect(pushSample(a.socketPath, "big:1", sampleImage(20_000_000))).rejects.toThrow(
    "would exceed their limit of 10.2 MiB",
  );
  expect(readdirSync(folderOf(a))).toEqual(before);
  expect(await answerTo("PUT /v2/x/manifests/1", second.manifest)).toContain("was not pushed");
  expect(await list()).toBe("skep.internal/shop/app:1 a, b, c");
});

test("services name an image by its digest, and keep it for a rollback", async () => {
  const create = ["service", "create", "--detach", "--no-resolve-image", "--replicas", "0"];
  expect((await a.skep.run([...create, "skep.internal/none"])).stderr).toContain(
    "the cluster has no image skep.internal/none",
  );
  await b.skep.output([...create, "--name", "web", "skep.internal/shop/app:1", "sleep", "9"]);
  await pushSample(b.socketPath, "shop/app:1", second);
  await a.skep.output([
    "service",
    "update",
    "--detach",
    "--image",
    "skep.internal/shop/app:1",
    "web",
  ]);
  const image = (spec: string): string => `{{.${spec}.TaskTemplate.ContainerSpec.Image}}`;
  const format = `${image("PreviousSpec")} ${image("Spec")}`;
  expect(await a.skep.output(["service", "inspect", "--format", format, "web"])).toBe(
    [first, second].map(({ digest }) => `skep.internal/shop/app:1@${digest}`).join(" "),
  );
  expect((await a.skep.run(["image", "rm", first.digest])).stderr).toContain("is in use by web");
});

test("a removed image leaves the disks, except for what another one needs", async () => {
  await a.skep.output(["service", "rm", "web"]);
  await eventuallyPasses(async () => {
    await c.skep.output(["image", "rm", first.digest.slice(7, 19)]);
  });
  const needed = [second.manifest, ...second.blobs].map(hexOf).sort();
  await eventuallyPasses(async () => {
    for (const manager of [a, b, c]) expect(readdirSync(folderOf(manager)).sort()).toEqual(needed);
    await Promise.resolve();
  });
});

test("a damaged blob is not given out, and is copied again", async () => {
  const [, layer] = second.blobs;
  writeFileSync(joinPath(folderOf(c), hexOf(layer)), Buffer.alloc(layer.length));
  const read = () => askRegistry(c.socketPath, `GET /v2/x/blobs/${digestOf(layer)}`);
  await expect(read()).rejects.toThrow();
  await eventuallyPasses(async () => expect((await read()).body.equals(layer)).toBe(true));
});

test("a large upload reaches the others while it arrives, and leaves nothing if it is given up", async () => {
  const countOn = async (one: SkepdProcess): Promise<number> =>
    (await readdir(folderOf(one))).filter((name) => name.startsWith("upload-")).length;
  const begun = (): Promise<number[]> => Promise.all([a, b, c].map(countOn));
  const path = `/v2/x/blobs/uploads/?digest=${second.digest}`;
  const upload = request({ socketPath: b.socketPath, method: "POST", path });
  upload.on("error", () => undefined).write(Buffer.alloc(4_000_000));
  await eventuallyPasses(async () => expect(await begun()).toEqual([1, 1, 1]));
  upload.destroy();
  await eventuallyPasses(async () => expect(await begun()).toEqual([0, 0, 0]));
});

test("a push needs a majority of the managers, and the others catch up", async () => {
  await c.kill();
  await pushSample(b.socketPath, "two:1", sampleImage(4_000_000));
  expect(await list()).toContain("skep.internal/two:1 a, b\n");
  await b.kill();
  await expect(pushSample(a.socketPath, "one:1", sampleImage())).rejects.toThrow(
    /2 managers must store the image: [bc]: cannot connect/,
  );
  await Promise.all([b.start(), c.start()]);
  await eventuallyPasses(async () => {
    expect(await list()).toBe("skep.internal/two:1 a, b, c\nskep.internal/shop/app:1 a, b, c");
  });
});
