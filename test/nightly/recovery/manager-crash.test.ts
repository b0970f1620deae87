/**
 * A single manager is killed at random moments. After each restart no acknowledged change is lost,
 * and its state equals the replayed log.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { readServices, RecordedWriter } from "../../e2e/recorded-writer.js";
import { type ReplayedState, replayState, type StateMark } from "../../e2e/replayed-state.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands, taskProcesses } from "../../e2e/task-processes.js";
import { patienceMs } from "../../setup/patience.js";

const KILLS = Number(process.env["SKEP_E2E_KILLS"] ?? 10);
const WRITERS = 4;
/** The manager runs for a random time up to this before it is killed. */
const LIFE_MAX_MS = 400;
/** About the duration of a start, so that some kills happen during startup. */
const START_MAX_MS = 600;
/** One in this many kills is followed by another one during startup. */
const KILLED_AT_START_ONE_IN = 5;
/** Low, so that recovery also uses snapshots. */
const SNAPSHOT_EVERY = 250;
const WATCH_EVERY_MS = 10;
/** A round takes a second or two; the rest is for busy machines. */
const KILL_LIMIT_MS = patienceMs(30_000);

const seed = process.env["SKEP_E2E_SEED"] ?? String(systemRandom().below(2 ** 32));
const replay = `SKEP_E2E_SEED=${seed} SKEP_E2E_KILLS=${KILLS} npm test -- recovery/manager-crash`;

test(
  `${KILLS} kills of a manager under write load (replay: ${replay})`,
  { timeout: KILLS * KILL_LIMIT_MS },
  async () => {
    const random = seededRandom(seed);
    await using skepd = await SkepdProcess.start({ engine: "process" });
    await skepd.init(
      `--snapshot-interval=${SNAPSHOT_EVERY}`,
      "--log-entries-for-slow-followers=10",
    );
    const writers = Array.from({ length: WRITERS }, (_, i) => {
      const name = `w${i}`;
      return new RecordedWriter({ name, socketPath: skepd.socketPath, random: random.fork(name) });
    });

    let comparedStates = 0;
    let hasSnapshot = false;
    const answers = (): number => writers.reduce((sum, writer) => sum + writer.answers, 0);
    // With less the test would prove nothing. A slow machine needs more rounds for it.
    const isEnough = (): boolean =>
      answers() > KILLS * WRITERS && comparedStates > KILLS && hasSnapshot;
    for (let kill = 1; kill <= KILLS || !isEnough(); kill++) {
      const marks = await writeAndKill(skepd, writers, random);
      if (kill % KILLED_AT_START_ONE_IN === 0) await killDuringStartup(skepd, random);
      const replayed = await replayState(skepd.dataDir);
      comparedStates += compare(marks, replayed, kill);
      hasSnapshot = Math.min(...replayed.hashes.keys()) > 1;
      await skepd.start();
      const { sequence, stateHash } = skepd.logged("state recovered").at(-1) ?? {};
      expect({ sequence, stateHash }, `recovered after kill ${kill}`).toEqual(replayed.last);
      await expectNothingLost(skepd, writers, kill);
    }
    console.log(`${answers()} changes acknowledged, ${comparedStates} states compared`);
    await expectMatchingTasks(skepd, writers);
  },
);

/** @returns the states observed while the manager was running. */
async function writeAndKill(
  skepd: SkepdProcess,
  writers: readonly RecordedWriter[],
  random: Random,
): Promise<StateMark[]> {
  const writing = writers.map((writer) => writer.writeUntilDisconnected());
  const watching = watchState(skepd);
  await sleep(random.below(LIFE_MAX_MS));
  await skepd.kill();
  await Promise.all(writing);
  return await watching;
}

async function killDuringStartup(skepd: SkepdProcess, random: Random): Promise<void> {
  skepd.startWithoutWaiting();
  await sleep(random.below(START_MAX_MS));
  await skepd.kill();
}

async function watchState(skepd: SkepdProcess): Promise<StateMark[]> {
  const marks: StateMark[] = [];
  for (;;) {
    const answer = await skepd.call({ path: "/skep/v1/state" }).catch(() => undefined);
    if (answer?.status !== 200) return marks;
    marks.push(answer.json as StateMark);
    await sleep(WATCH_EVERY_MS);
  }
}

/** @returns the number of compared states. States before the newest snapshot cannot be replayed. */
function compare(marks: readonly StateMark[], replayed: ReplayedState, kill: number): number {
  const last = marks.at(-1)?.sequence ?? 0;
  expect(
    replayed.last.sequence,
    `kill ${kill}: observed states are durable`,
  ).toBeGreaterThanOrEqual(last);
  const comparable = marks.filter(({ sequence }) => replayed.hashes.has(sequence));
  for (const { sequence, stateHash } of comparable) {
    expect(replayed.hashes.get(sequence), `kill ${kill}, sequence ${sequence}`).toBe(stateHash);
  }
  return comparable.length;
}

async function expectNothingLost(
  skepd: SkepdProcess,
  writers: readonly RecordedWriter[],
  kill: number,
): Promise<void> {
  const contradictions = async (): Promise<string[]> => {
    const seen = await eventually("a read is answered", () => readServices(skepd.socketPath));
    return writers.flatMap((writer) => writer.contradictions(seen));
  };
  expect(await contradictions(), `after kill ${kill}`).toEqual([]);
  await Promise.all(writers.map((writer) => writer.retryUnanswered()));
  expect(await contradictions(), `after kill ${kill}, unanswered requests sent again`).toEqual([]);
}

/** The running tasks match the acknowledged services; removing these removes all tasks. */
async function expectMatchingTasks(
  skepd: SkepdProcess,
  writers: readonly RecordedWriter[],
): Promise<void> {
  const services = writers.flatMap((writer) => [...writer.acknowledged.values()]);
  const expected = services.reduce((sum, { replicas }) => sum + replicas, 0);
  await eventuallyPasses(async () => {
    expect(await taskCommands(skepd.dataDir)).toHaveLength(expected);
  });
  for (const { id } of services) await skepd.call({ method: "DELETE", path: `/services/${id}` });
  await eventuallyPasses(async () => {
    expect(await taskProcesses(skepd.dataDir)).toEqual([]);
  });
}
