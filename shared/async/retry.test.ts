import { describe, expect, test } from "vitest";

import { ManualClock } from "../ports/manual-clock.js";
import { seededRandom } from "../ports/random.js";
import { type Failure, retry } from "./retry.js";

const NEVER = new AbortController().signal;

function failing(times: number): () => Promise<string> {
  let left = times;
  return () => (left-- > 0 ? Promise.reject(new Error("not yet")) : Promise.resolve("done"));
}

async function retried(times: number, signal = NEVER): Promise<readonly Failure[]> {
  const failures: Failure[] = [];
  const options = {
    clock: new ManualClock(),
    random: seededRandom("retry"),
    firstMs: 100,
    limitMs: 1_000,
    onFailure: (_cause: unknown, failure: Failure) => void failures.push(failure),
    wait: () => Promise.resolve(),
  };
  expect(await retry(failing(times), options, signal)).toBe("done");
  return failures;
}

test("the delays double up to the limit, each with jitter of a half", async () => {
  const failures = await retried(7);
  expect(failures.map(({ count }) => count)).toEqual([1, 2, 3, 4, 5, 6, 7]);
  for (const [index, upperMs] of [100, 200, 400, 800, 1_000, 1_000, 1_000].entries()) {
    expect(failures[index]?.delayMs).toBeGreaterThanOrEqual(upperMs / 2);
    expect(failures[index]?.delayMs).toBeLessThan(upperMs);
  }
});

describe("it ends early", () => {
  const clock = new ManualClock();
  const options = { clock, random: seededRandom("end"), firstMs: 100, limitMs: 100 };

  test("with the error that onFailure throws", async () => {
    const onFailure = (cause: unknown): never => {
      throw new Error("gave up", { cause });
    };
    await expect(retry(failing(3), { ...options, onFailure }, NEVER)).rejects.toThrow("gave up");
  });

  test("with the signal's reason, also during the delay", async () => {
    const stop = new AbortController();
    const onFailure = (): void => {
      queueMicrotask(() => {
        stop.abort(new Error("stopped"));
      });
    };
    const retrying = retry(failing(3), { ...options, onFailure }, stop.signal);
    await expect(retrying).rejects.toThrow("stopped");
  });
});
