import { lstatSync, lutimesSync, mkdirSync, mkdtempSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { systemClock as clock } from "../../shared/ports/system-clock.js";
import { testLogger as logger } from "../../test/setup/bug-watch.js";
import { ApiSocket } from "./api-socket.js";

let folder: string;
let link: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "skep-api-socket-"));
  link = join(folder, "skepd.sock");
});
afterEach(() => rmSync(folder, { recursive: true }));

function resume(daemonSocket: string): Promise<void> {
  const options = { folder, daemonSocket, engineSocket: "/no/engine.sock", clock, logger };
  return new ApiSocket({ ...options, command: ["false"] }).resume();
}

test("a start writes the link to the daemon only if it has changed, because the disk may be full", async () => {
  await resume("/first.sock");
  lutimesSync(link, 0, 0);
  await resume("/first.sock");
  expect(lstatSync(link).mtimeMs).toBe(0);
  await resume("/second.sock");
  expect(readlinkSync(link)).toBe("/second.sock");
});

test("the daemon starts although the link cannot be written", async () => {
  mkdirSync(link);
  await expect(resume("/first.sock")).resolves.toBeUndefined();
});
