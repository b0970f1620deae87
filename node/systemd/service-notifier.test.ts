import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { SleepingClock } from "../../test/setup/sleeping-clock.js";
import { ServiceNotifier } from "./service-notifier.js";

let folder: string;
let messages: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skep-notifier-"));
  messages = join(folder, "messages");
  writeFileSync(messages, "");
  const program = join(folder, "systemd-notify");
  writeFileSync(program, '#!/bin/sh\necho "$1" >>"$NOTIFY_SOCKET"\n');
  chmodSync(program, 0o755);
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

/** @returns the messages while `isAlive` resolved to each of `answers` */
async function sent(env: NodeJS.ProcessEnv, answers: readonly boolean[]): Promise<string[]> {
  const notifier = new ServiceNotifier({ env, clock: systemClock, logger: silentLogger });
  const stop = new AbortController();
  const left = [...answers];
  const isAlive = (): Promise<boolean> => {
    const answer = left.shift() ?? false;
    if (left.length === 0) stop.abort();
    return Promise.resolve(answer);
  };
  await notifier.run(isAlive, stop.signal);
  return readFileSync(messages, "utf8").split("\n").slice(0, -1);
}

test("the watchdog gets messages only while the daemon is alive", async () => {
  const env = { PATH: folder, NOTIFY_SOCKET: messages, WATCHDOG_USEC: "3000" };
  expect(await sent(env, [true, false, true, false])).toEqual([
    "READY=1",
    "WATCHDOG=1",
    "WATCHDOG=1",
  ]);
  expect(env).toEqual({ PATH: folder });
});

test("without a watchdog only the start is reported, and without systemd nothing", async () => {
  expect(await sent({ PATH: folder, NOTIFY_SOCKET: messages }, [true])).toEqual(["READY=1"]);
  writeFileSync(messages, "");
  expect(await sent({ PATH: folder }, [true])).toEqual([]);
});

test("a check that has timed out is repeated before the watchdog's minute ends", async () => {
  const env = { PATH: folder, NOTIFY_SOCKET: messages, WATCHDOG_USEC: "60000000" };
  const clock = new SleepingClock();
  const stop = new AbortController();
  const checksMs: number[] = [];
  const isAlive = async (limitMs: number): Promise<boolean> => {
    checksMs.push(clock.nowMs());
    if (checksMs.length === 3) stop.abort();
    if (checksMs.length !== 2) return true;
    await clock.advance(limitMs);
    return false;
  };
  await new ServiceNotifier({ env, clock, logger: silentLogger }).run(isAlive, stop.signal);
  expect(checksMs).toEqual([0, 20_000, 42_000]);
});
