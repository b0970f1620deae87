import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { chooseEngine } from "./choose-engine.js";

test("a host whose Docker is slow to answer does not run its tasks as plain processes", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skep-engine-"));
  const socketPath = join(folder, "docker.sock");
  const docker = createServer((connection) => connection.resume()).listen(socketPath);
  onTestFinished(() => {
    docker.close();
    rmSync(folder, { recursive: true });
  });
  const clock = new ManualClock();
  const chosen = chooseEngine("auto", socketPath, clock);
  await once(docker, "connection");
  await clock.advance(15_000);
  expect(await chosen).toBe("docker");
});
