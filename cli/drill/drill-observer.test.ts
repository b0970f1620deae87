// The requests of a live drill, against a simulated site with one worker, and a real server.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { expect, test } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { requestGapMs } from "../report/core/figure-table.js";
import { DrillObserver, type DrillSubject } from "./drill-observer.js";
import { type Probe, urlProbe } from "./probe-url.js";

const TIMEOUT_MS = 2_000;
/** A client repeats an unanswered SYN after this time. */
const SYN_RETRY_MS = 1_000;

interface Site {
  readonly workMs: (atMs: number) => number;
  readonly isUnreachable?: (atMs: number) => boolean;
  readonly hangs?: (request: number) => boolean;
}

/** Probes for 20 s. The site also finishes the requests that the client has given up. */
async function drill({ hangs, isUnreachable, workMs }: Site) {
  const clock = new ManualClock();
  const fromMs = clock.nowMs();
  const now = () => clock.nowMs() - fromMs;
  let requests = 0;
  let busyUntilMs = 0;
  const probe: Probe = (_url, maySend = () => true) =>
    new Promise((resolve) => {
      clock.after(TIMEOUT_MS, () => resolve("no answer"));
      const connect = (): void => {
        if (isUnreachable?.(now())) return;
        if (!maySend()) return resolve("not sent");
        if (hangs?.(++requests)) return;
        busyUntilMs = Math.max(busyUntilMs, now()) + workMs(now());
        clock.after(busyUntilMs - now(), () => resolve(undefined));
      };
      clock.after(isUnreachable?.(now()) ? SYN_RETRY_MS : 1, connect);
    });
  const client = { request: () => Promise.resolve({}) };
  const subject = { client, clock, probe, node: {}, loss: { Services: [] }, urls: [{ url: "a" }] };
  const observer = new DrillObserver(subject as unknown as DrillSubject);
  const end = new AbortController();
  const running = observer.run(end.signal);
  await clock.advance(20_000);
  end.abort();
  await clock.advance(TIMEOUT_MS);
  await running;
  const isolation = { kind: "isolation", host: "", wasLeader: false, atMs: 0, untilMs: 0 } as const;
  const { run } = observer.record(isolation, fromMs + 20_000);
  const failures = run.requests.filter(({ isAnswered }) => !isAnswered);
  const lastFailureMs = Math.max(0, ...failures.map(({ sentAtMs }) => sentAtMs - fromMs));
  return { gapMs: requestGapMs(run), lastFailureMs };
}

const isOutage = (atMs: number) => atMs >= 2_000 && atMs < 9_450;

test("a slow site is not overloaded", async () => {
  expect(await drill({ workMs: () => 1_500 })).toMatchObject({ lastFailureMs: 0 });
});

test("a site that returns slower than it was is not overloaded", async () => {
  const workMs = (atMs: number) => (atMs < 2_000 ? 10 : 1_200);
  const { lastFailureMs } = await drill({ workMs, isUnreachable: isOutage });
  expect(lastFailureMs).toBeLessThan(9_450);
});

test("the gap of a fast site exceeds its outage by two periods at most", async () => {
  const { gapMs } = await drill({ workMs: () => 10, isUnreachable: isOutage });
  expect(gapMs).toBeGreaterThan(7_450);
  expect(gapMs).toBeLessThan(7_650);
});

test("a request that hangs does not hide that others are answered", async () => {
  const { gapMs } = await drill({ workMs: () => 10, hangs: (request) => request % 3 === 0 });
  expect(gapMs).toBeLessThan(350);
});

test("a probe sends its request only if it may", async () => {
  const paths: unknown[] = [];
  const server = createServer(({ url }, response) => response.end(String(paths.push(url))));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const probe = urlProbe(undefined);
  const failures = [await probe(`${url}/refused`, () => false), await probe(`${url}/sent`)];
  server.close();
  expect([failures, paths]).toEqual([[expect.any(String), undefined], ["/sent"]]);
});
