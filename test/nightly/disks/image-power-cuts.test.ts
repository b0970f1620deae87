/** A manager loses power, or runs out of room, while images are pushed. */
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { labUnsupportedReason } from "../../../deploy/lab/machine.js";
import type { ClusterImage } from "../../../shared/docker-api/stored-images.js";
import { digestOf } from "../../../shared/images/digest.js";
import { type DiskImage, DiskImages } from "../../e2e/disk-images.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { askRegistry, pushSample, type SampleImage, sampleImage } from "../../samples/images.js";
import { describeIf } from "../../setup/requirements.js";

/** After the first acknowledged push of each round. A push takes some tens of milliseconds. */
const CUTS_MS = [0, 7, 19, 43, 101];
const LONG = { timeout: 300_000 };

function startOn(disk: DiskImage): Promise<SkepdProcess> {
  return SkepdProcess.start({ engine: "process", launcher: disk.launcher });
}

async function init(skepd: SkepdProcess): Promise<void> {
  const body = { ListenAddr: "0.0.0.0:2377" };
  expect(await skepd.call({ path: "/swarm/init", body })).toMatchObject({ status: 200 });
}

describeIf("pushes", labUnsupportedReason(), () => {
  test.each(["ext4", "xfs", "btrfs"] as const)(
    "leave no incomplete image after power cuts on %s",
    LONG,
    async (fileSystem) => {
      await using disks = await DiskImages.create();
      let disk = await disks.format(fileSystem);
      const sent = new Map<string, SampleImage>();
      const durable: string[] = [];
      for (const cutMs of [...CUTS_MS, undefined]) {
        await using skepd = await startOn(disk);
        if (sent.size === 0) await init(skepd);
        await eventuallyPasses(async () => {
          const listed = (await skepd.request<ClusterImage[]>("/skep/v1/images")).map(
            ({ ID }) => ID,
          );
          expect(listed).toEqual(expect.arrayContaining(durable));
          for (const { blobs, manifest } of listed.map((id) => sent.get(id)!))
            for (const digest of [manifest, ...blobs].map(digestOf))
              expect(
                digestOf((await askRegistry(skepd.socketPath, `GET /v2/a/blobs/${digest}`)).body),
              ).toBe(digest);
        });
        if (cutMs === undefined) {
          await skepd.kill();
          break;
        }
        const acknowledged: string[] = [];
        const pushUntilKilled = async (): Promise<void> => {
          for (;;) {
            const image = sampleImage(300_000);
            sent.set(image.digest, image);
            await pushSample(skepd.socketPath, `a:${sent.size}`, image);
            acknowledged.push(image.digest);
          }
        };
        const pushing = Promise.allSettled([1, 2, 3].map(pushUntilKilled));
        await eventually("a push is acknowledged", () => Promise.resolve(acknowledged[0]));
        await sleep(cutMs);
        durable.push(...acknowledged);
        const left = disks.copy(disk);
        await skepd.kill();
        await pushing;
        await disks.remove(disk);
        disk = left;
      }
    },
  );

  test("are refused before the disk is full, and the manager goes on", LONG, async () => {
    await using disks = await DiskImages.create();
    await using skepd = await startOn(await disks.format("ext4"));
    await init(skepd);
    const fill = async (): Promise<void> => {
      for (let tag = 0; tag < 100; tag++)
        await pushSample(skepd.socketPath, `a:${tag}`, sampleImage(20_000_000));
    };
    await expect(fill()).rejects.toThrow("the manager's disk is too full for the image");
    await skepd.skep.output(["image", "rm", "a:0", "a:1"]);
    await eventuallyPasses(() => pushSample(skepd.socketPath, "a:again", sampleImage(20_000_000)));
    await skepd.kill();
  });
});
