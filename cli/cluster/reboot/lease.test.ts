/** When a command renews the lease of a reboot, and when the next command may take it over. */
import { expect, test } from "vitest";

import { SECOND_MS } from "../../../shared/core/time.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import type { CommandContext } from "../../context.js";
import type { Managers } from "../managers.js";
import type { Progress } from "../progress.js";
import { Lease, readIdleReboot } from "./lease.js";

const NEVER = new AbortController().signal;

/** @returns the seconds at which the command has sent renewals, within 10 s of holding the lease and 10 s after */
async function renewalSeconds(answer: (clock: ManualClock) => Promise<void>): Promise<number[]> {
  const clock = new ManualClock();
  const startMs = clock.nowMs();
  const seconds: number[] = [];
  const managers = {
    request: () => Promise.resolve(),
    requestOnce(_route: string, { body }: { body: { Action: string } }) {
      if (body.Action !== "renew") return Promise.resolve();
      seconds.push((clock.nowMs() - startMs) / SECOND_MS);
      return answer(clock);
    },
  } as unknown as Managers;
  const context = { clock, interrupted: NEVER } as unknown as CommandContext;
  const lease = new Lease(context, managers, { Done: [], Commands: {} });
  await lease.acquire(0);
  await clock.advance(10 * SECOND_MS);
  await lease[Symbol.asyncDispose]();
  await clock.advance(10 * SECOND_MS);
  return seconds;
}

test("renewals go on after a failure, and end with the command", async () => {
  const fail = (): Promise<void> => Promise.reject(new UnavailableError("no leader"));
  expect(await renewalSeconds(fail)).toEqual([3, 6, 9]);
});

test("no renewal is sent while another waits for its answer", async () => {
  expect(await renewalSeconds((clock) => clock.sleep(4 * SECOND_MS, NEVER))).toEqual([3, 9]);
});

test.each([
  ["is taken over after 20 s without a renewal", Infinity, 0, "taken over"],
  ["is refused after a renewal in its last second", 20, 0, "is running"],
  ["does not expire while the managers do not answer", 40, 30, "is running"],
])("a held lease %s", async (_what, renewedAtSecond, electionSeconds, expected) => {
  const clock = new ManualClock();
  const startMs = clock.nowMs();
  let requests = 0;
  const managers = {
    async request() {
      requests += 1;
      if (requests === 2) await clock.sleep(electionSeconds * SECOND_MS, NEVER);
      const isRenewed = clock.nowMs() - startMs >= renewedAtSecond * SECOND_MS;
      return { IsHeld: true, Version: isRenewed ? 2 : 1 };
    },
  } as unknown as Managers;
  const progress = { context: { clock, interrupted: NEVER }, print: () => undefined };
  let outcome = "waiting";
  readIdleReboot(progress as unknown as Progress, managers).then(
    () => (outcome = "taken over"),
    (error: unknown) => (outcome = String(error)),
  );
  await clock.advance((electionSeconds + 20) * SECOND_MS);
  expect(outcome).toContain(expected);
});
