// `skepd &` followed at once by a command: the command line waits for the socket.
import { linkSync, mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { runSkep } from "../../test/setup/run-skep.js";
import { SleepingClock } from "../../test/setup/sleeping-clock.js";

test("a socket that appears while the command waits is used", async () => {
  const socketPath = temporarySocket();
  const clock = new SleepingClock(async (nowMs) => {
    if (nowMs === 500) await listen(socketPath);
  });
  expect(await runSkep(["service", "ls", "-q"], { socketPath, clock })).toEqual({
    status: 0,
    stdout: "",
    stderr: "",
  });
  expect(clock.nowMs()).toBe(500);
});

test("a socket that a killed daemon left behind refuses until the next one listens", async () => {
  const socketPath = temporarySocket();
  await leaveDeadSocket(socketPath);
  const clock = new SleepingClock(async (nowMs) => {
    if (nowMs !== 2000) return;
    rmSync(socketPath);
    await listen(socketPath);
  });
  expect(await runSkep(["service", "ls", "-q"], { socketPath, clock })).toEqual({
    status: 0,
    stdout: "",
    stderr: `Waiting for skepd at unix://${socketPath}: it refuses connections\n`,
  });
});

test("after five seconds the command fails", async () => {
  const socketPath = temporarySocket();
  const clock = new SleepingClock();
  const { status, stderr } = await runSkep(["service", "ls"], { socketPath, clock });
  expect([status, clock.nowMs()]).toEqual([1, 5000]);
  expect(stderr.split("\n")).toEqual([
    `Waiting for skepd at unix://${socketPath}: the socket does not exist yet`,
    expect.stringContaining(`Cannot connect to skepd at unix://${socketPath}.`),
    "",
  ]);
});

test.each([
  ["a remote address", ["-H", "tcp://127.0.0.1:1", "service", "ls"]],
  ["a completion", ["__complete", "service", "rm", ""]],
])("%s is not waited for", async (_name, words) => {
  const clock = new SleepingClock();
  await runSkep(words, { socketPath: temporarySocket(), clock });
  expect(clock.nowMs()).toBe(0);
});

function temporarySocket(): string {
  const folder = mkdtempSync(join(tmpdir(), "skep-wait-"));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  return join(folder, "skep.sock");
}

async function leaveDeadSocket(socketPath: string): Promise<void> {
  const server = await listen(`${socketPath}.old`);
  // A server that closes removes its file, but not a second name of it.
  linkSync(`${socketPath}.old`, socketPath);
  server.close();
}

/** A daemon without services. */
async function listen(socketPath: string): Promise<Server> {
  const server = createServer((_request, response) => {
    response.end("[]");
  });
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  await new Promise<void>((resolve) => {
    server.listen(socketPath, resolve);
  });
  return server;
}
