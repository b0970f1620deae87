/** Managers are killed at random moments, one or two at a time. No acknowledged change is lost. */
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { seededRandom } from "../../../shared/ports/random.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import { eventually, eventuallyPasses } from "../eventually.js";
import { managerAddress } from "../nodes.js";
import { readServices, RecordedWriter } from "../recorded-writer.js";
import type { StateMark } from "../replayed-state.js";
import { SkepdProcess } from "../skepd-process.js";

const KILLS = Number(process.env["SKEP_E2E_KILLS"] ?? 10);
const WRITERS = 6;
/** All managers accept writes for a random time up to this before a kill. */
const LIFE_MAX_MS = 600;
/**
 * The remaining managers run alone for a random time up to this, about the duration of an election.
 */
const ABSENCE_MAX_MS = 1_500;
/** One in this many kills hits two managers, which loses the quorum. */
const TWO_AT_ONCE_ONE_IN = 4;
/** A round takes some seconds; the rest is for busy machines. */
const KILL_LIMIT_MS = 30_000;
/** Low, so that snapshots are also transferred between managers. */
const SNAPSHOT_EVERY = 250;

type Managers = readonly [SkepdProcess, SkepdProcess, SkepdProcess];

const seed = process.env["SKEP_E2E_SEED"] ?? String(systemRandom().below(2 ** 32));
const replay = `SKEP_E2E_SEED=${seed} SKEP_E2E_KILLS=${KILLS} npx vitest run --project e2e test/e2e/managers-crash`;

test(
  `${KILLS} kills of managers under write load (replay: ${replay})`,
  { timeout: KILLS * KILL_LIMIT_MS },
  async () => {
    const random = seededRandom(seed);
    await using first = await manager();
    await using second = await manager();
    await using third = await manager();
    const managers = [first, second, third] as const;
    await formCluster(managers);
    const any = (): SkepdProcess => managers[random.below(managers.length)]!;
    const writers = Array.from({ length: WRITERS }, (_, i) => {
      const name = `w${i}`;
      const { socketPath } = any();
      return new RecordedWriter({ name, socketPath, random: random.fork(name) });
    });
    for (let kill = 1; kill <= KILLS; kill++) {
      const stop = new AbortController();
      for (const writer of writers) writer.socketPath = any().socketPath;
      const writing = writers.map((writer) => writer.writeUntilDisconnected(stop.signal));
      await sleep(random.below(LIFE_MAX_MS));
      const victims = new Set([any()]);
      if (random.below(TWO_AT_ONCE_ONE_IN) === 0) victims.add(any());
      await Promise.all([...victims].map((victim) => victim.kill()));
      await sleep(random.below(ABSENCE_MAX_MS));
      await Promise.all([...victims].map((victim) => victim.start()));
      stop.abort();
      await Promise.all(writing);
      await expectNothingLost(any(), writers, kill);
    }
    const answers = writers.reduce((sum, writer) => sum + writer.answers, 0);
    const { sequence } = await sameState(managers);
    console.log(`${answers} changes acknowledged, all managers the same at ${sequence}`);
    // Otherwise the test would prove nothing.
    expect(answers).toBeGreaterThan(KILLS * WRITERS);
  },
);

async function manager(): Promise<SkepdProcess> {
  const flags = ["--listen-addr", "127.0.0.1:0"];
  return await SkepdProcess.start({ engine: "process", flags });
}

async function formCluster([first, ...others]: Managers): Promise<void> {
  const Raft = { SnapshotInterval: SNAPSHOT_EVERY, LogEntriesForSlowFollowers: 10 };
  await first.call({ path: "/swarm/init", body: { ListenAddr: "0.0.0.0:2377", Spec: { Raft } } });
  const token = await first.skep.output(["swarm", "join-token", "--quiet", "manager"]);
  const address = await managerAddress(first);
  for (const other of others) await other.skep.output(["swarm", "join", "--token", token, address]);
  await eventuallyPasses(async () => {
    const raft = await first.skep.output(["swarm", "raft", "--format", "{{.Role}}"]);
    expect(raft.split("\n").sort()).toEqual(["Follower", "Follower", "Leader"]);
  });
}

async function expectNothingLost(
  manager: SkepdProcess,
  writers: readonly RecordedWriter[],
  kill: number,
): Promise<void> {
  const contradictions = async (): Promise<string[]> => {
    const seen = await eventually("a read is answered", () =>
      readServices(manager.socketPath).catch(() => undefined),
    );
    return writers.flatMap((writer) => writer.contradictions(seen));
  };
  expect(await contradictions(), `after kill ${kill}`).toEqual([]);
  for (const writer of writers) writer.socketPath = manager.socketPath;
  await eventuallyPasses(async () => {
    await Promise.all(writers.map((writer) => writer.retryUnanswered()));
  });
  expect(await contradictions(), `after kill ${kill}, unanswered requests sent again`).toEqual([]);
}

/**
 * Waits until all managers have applied the same entries, and compares their state. Managers may
 * still write entries of their own.
 */
async function sameState(managers: Managers): Promise<StateMark> {
  return await eventually("all managers have applied the same entries", async () => {
    const marks = await Promise.all(
      managers.map(async (manager) => {
        const { json } = await manager.call({ path: "/skep/v1/state" });
        return json as StateMark;
      }),
    );
    const [first, ...others] = marks;
    if (others.some(({ sequence }) => sequence !== first?.sequence)) return undefined;
    for (const { stateHash } of others) expect(stateHash).toBe(first?.stateHash);
    return first;
  });
}
