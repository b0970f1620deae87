/**
 * A host loses power at random moments while services are changed. What is left is the content of
 * its disk at that moment: a copy of the image that its file system is mounted from. The daemon starts
 * from each copy, no acknowledged change is missing, and the next cut hits this daemon.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { labUnsupportedReason } from "../../../deploy/lab/machine.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import { type DiskImage, DiskImages } from "../../e2e/disk-images.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { readServices, RecordedWriter, type Services } from "../../e2e/recorded-writer.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeIf } from "../../setup/requirements.js";

const CUTS = Number(process.env["SKEP_E2E_CUTS"] ?? 3);
const WRITERS = 4;
/** Of each writer, before a cut is planned: on a busy machine the first ones take a second. */
const FIRST_ANSWERS = 2;
/** The writers then run for a random time up to this. */
const LIFE_MAX_MS = 1_000;
/** A round takes two seconds; the rest is for busy machines. */
const CUT_LIMIT_MS = 30_000;
/** Low, so that cuts also hit snapshots and the removal of segments. */
const SNAPSHOT_EVERY = 250;

const seed = process.env["SKEP_E2E_SEED"] ?? String(systemRandom().below(2 ** 32));
const replay = `SKEP_E2E_SEED=${seed} SKEP_E2E_CUTS=${CUTS} npm test -- power-cuts`;

describeIf("power cuts", labUnsupportedReason(), () => {
  test.each(["ext4", "xfs", "btrfs"] as const)(
    `${CUTS} on %s (replay: ${replay})`,
    { timeout: (CUTS + 2) * CUT_LIMIT_MS },
    async (fileSystem) => {
      const random = seededRandom(seed);
      await using images = await DiskImages.create();
      let disk = await images.format(fileSystem);
      await initWithSnapshots(disk);
      let answers = 0;
      for (let cut = 1; cut <= CUTS; cut++) {
        const { left, possible } = await cutWhileWriting(disk, images, random.fork(`cut${cut}`));
        await images.remove(disk);
        disk = left;
        await expectRecovery(disk, possible, cut);
        answers += possible.reduce((sum, { answered }) => sum + answered, 0);
      }
      console.log(`${answers} changes acknowledged before ${CUTS} cuts`);
      // Otherwise the test would prove nothing.
      expect(answers).toBeGreaterThan(CUTS * WRITERS);
    },
  );
});

async function initWithSnapshots(disk: DiskImage): Promise<void> {
  await using skepd = await startOn(disk);
  const Raft = { SnapshotInterval: SNAPSHOT_EVERY, LogEntriesForSlowFollowers: 10 };
  const body = { ListenAddr: "0.0.0.0:2377", Spec: { Raft } };
  expect(await skepd.call({ path: "/swarm/init", body })).toMatchObject({ status: 200 });
  await skepd.kill();
}

interface PossibleServices {
  readonly writer: string;
  readonly answered: number;
  /** Before and after the request that was in progress. */
  readonly states: readonly Services[];
}

/** @returns what is left on the disk, and which services of each writer it may contain. */
async function cutWhileWriting(
  disk: DiskImage,
  images: DiskImages,
  random: Random,
): Promise<{ left: DiskImage; possible: readonly PossibleServices[] }> {
  await using skepd = await startOn(disk);
  await eventuallyPasses(async () => {
    for (const { id } of (await readServices(skepd.socketPath)).values())
      await skepd.call({ method: "DELETE", path: `/services/${id}` });
    expect(await readServices(skepd.socketPath)).toEqual(new Map());
  });
  const writers = Array.from({ length: WRITERS }, (_, i) => {
    // The cluster remembers the request ids of earlier writers.
    const name = `${random.below(2 ** 32)}w${i}`;
    const { socketPath } = skepd;
    return new RecordedWriter({ name, socketPath, random: random.fork(name) });
  });
  const writing = writers.map((writer) => writer.writeUntilDisconnected());
  await eventually("every writer has its first answers", () => {
    const haveAnswers = writers.every(({ answers }) => answers >= FIRST_ANSWERS);
    return Promise.resolve(haveAnswers ? "answered" : undefined);
  });
  await sleep(random.below(LIFE_MAX_MS));
  const answered = writers.map((writer) => writer.answers);
  // Blocks this process, so that each writer has at most one more request in progress.
  const left = images.copy(disk);
  await eventually("every request in progress is answered", () => {
    const areAnswered = writers.every(({ answers }, i) => answers > answered[i]!);
    return Promise.resolve(areAnswered ? "answered" : undefined);
  });
  await skepd.kill();
  await Promise.all(writing);
  const possible = writers.map((writer, i) => {
    const states = [0, 1].map((more) => writer.servicesAfter(answered[i]! + more)!);
    return { writer: writer.name, answered: answered[i]!, states };
  });
  return { left, possible };
}

async function expectRecovery(
  disk: DiskImage,
  possible: readonly PossibleServices[],
  cut: number,
): Promise<void> {
  await using skepd = await startOn(disk);
  await eventuallyPasses(async () => {
    const { json } = await skepd.call({ path: "/nodes" });
    expect(json, `after cut ${cut}`).toMatchObject([{ Status: { State: "ready" } }]);
  });
  const seen = await readServices(skepd.socketPath);
  for (const { writer, states } of possible) {
    const own = [...seen].filter(([name]) => name.startsWith(`${writer}-`));
    const asObjects = states.map((services) => Object.fromEntries(services));
    expect(asObjects, `after cut ${cut}`).toContainEqual(Object.fromEntries(own));
  }
  await skepd.kill();
}

/** With processes and addresses of its own, as a host that was switched on again. */
async function startOn(disk: DiskImage): Promise<SkepdProcess> {
  return await SkepdProcess.start({ engine: "process", launcher: disk.launcher });
}
