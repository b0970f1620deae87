import { expect, onTestFinished, test } from "vitest";

import { UnavailableError } from "../../shared/errors/cluster-error.js";
import type { NodeId, ServiceId, TaskId } from "../../shared/model/ids.js";
import type { Endpoint } from "../../shared/model/node-networks.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { RequestDrain } from "./request-drain.js";

/** A router with the tasks `a` and `b`, whose addresses are their names. */
async function router(busyAddresses: () => Promise<string[]>, revisionOfB = 1) {
  const [clock, ended] = [new ManualClock(), new AbortController()];
  const confirmed: string[] = [];
  const retained = new Set<TaskId>();
  let endpoints: Endpoint[] = [];
  const drain = new RequestDrain({
    networks: () => [{ endpoints }],
    caddies: () => [{ busyAddresses }],
    retained: () => retained,
    clock,
    logger: testLogger,
  });
  const running = drain.run(ended.signal);
  onTestFinished(async () => {
    ended.abort();
    await running;
  });
  const serve = async (serving: string, forMs: number): Promise<void> => {
    endpoints = ["a", "b"].map((id) => ({
      taskId: id as TaskId,
      nodeId: "node" as NodeId,
      mac: "",
      names: [],
      addresses: [id],
      state: serving.includes(id) ? "serving" : "silent",
      routed: {
        serviceId: "web" as ServiceId,
        revision: id === "b" ? revisionOfB : 1,
        pool: "main",
      },
    }));
    drain.follow((busy) => confirmed.push(`serving [${serving}], busy [${busy.join("")}]`));
    await clock.advance(forMs);
  };
  await serve("ab", 1);
  expect(confirmed.splice(0)).toEqual(["serving [ab], busy []"]);
  return { clock, confirmed, retained, serve };
}

test("a task is reported as busy until its last request ends", async () => {
  let busy = ["a", "b"];
  const { clock, confirmed, serve } = await router(() => Promise.resolve(busy));
  await serve("b", 5_000);
  busy = ["b"];
  await clock.advance(200);
  expect(confirmed).toEqual(["serving [b], busy [a]", "serving [b], busy []"]);
});

test("an idle task waits only for Caddy's cache, also when the next one leaves", async () => {
  const { clock, confirmed, serve } = await router(() => Promise.resolve([]));
  await serve("b", 300);
  await serve("", 49);
  expect(confirmed).toEqual([]);
  await clock.advance(1);
  expect(confirmed).toEqual(["serving [b], busy []"]);
});

test("a Caddy that does not answer holds up no stop", async () => {
  const { confirmed, serve } = await router(() => Promise.reject(new UnavailableError("ended")));
  await serve("b", 350);
  expect(confirmed).toEqual(["serving [b], busy []"]);
});

test("the last task of a replaced version stays for the assets of its pages", async () => {
  const { clock, confirmed, serve } = await router(() => Promise.resolve([]), 2);
  await serve("b", 1_999);
  expect(confirmed).toEqual(["serving [b], busy [a]"]);
  await clock.advance(200);
  expect(confirmed.at(-1)).toBe("serving [b], busy []");
});

test("an idle task is busy for as long as the router retains it", async () => {
  const { clock, confirmed, retained, serve } = await router(() => Promise.resolve([]), 2);
  retained.add("a" as TaskId);
  await serve("b", 8_000);
  retained.clear();
  await clock.advance(1_000);
  expect(confirmed).toEqual(["serving [b], busy [a]"]);
  await clock.advance(1_200);
  expect(confirmed.at(-1)).toBe("serving [b], busy []");
});
