import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";

import { expect, onTestFinished, test, vi } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { isHostShuttingDown } from "./host-shutdown.js";

async function askSystemd(script: string) {
  const folder = mkdtempSync(join(tmpdir(), "skep-systemctl-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "systemctl"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const env = { INVOCATION_ID: "1", PATH: [folder, process.env["PATH"]].join(delimiter) };
  const warn = vi.fn();
  const isShutdown = await isHostShuttingDown(env, { ...silentLogger, warn });
  return { isShutdown, warnings: warn.mock.calls.length };
}

test("a shutdown is noticed although it keeps systemd busy for a while", async () => {
  const answer = await askSystemd("sleep 1.5; echo stopping; exit 1");
  expect(answer).toEqual({ isShutdown: true, warnings: 0 });
});

test("a failed unit is no shutdown", async () => {
  expect(await askSystemd("echo degraded; exit 1")).toEqual({ isShutdown: false, warnings: 0 });
});

test("without an answer, the daemon stops as for a restart, and says so", async () => {
  expect(await askSystemd("exit 1")).toEqual({ isShutdown: false, warnings: 1 });
});
