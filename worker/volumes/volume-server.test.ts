import { expect, test, vi } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { testLogger as logger } from "../../test/setup/bug-watch.js";
import { VolumeServer, type VolumeServerOptions } from "./volume-server.js";

test("the clean-up at the start is repeated after a system error", async () => {
  const clock = new ManualClock();
  const finishRenames = vi.fn(() => Promise.resolve());
  finishRenames.mockRejectedValueOnce(new Error("EIO: i/o error"));
  const parts = {
    content: { removeLeftovers: () => Promise.resolve() },
    copies: { finishRenames },
  } as unknown as VolumeServerOptions;
  const server = new VolumeServer({ ...parts, clock, logger, random: seededRandom(1) });
  const stop = new AbortController();
  const ended = server.run(stop.signal).catch((error: unknown) => error);
  await clock.advance(2_000);
  stop.abort();
  expect(await ended).toBeUndefined();
  expect(finishRenames).toHaveBeenCalledTimes(2);
});
