import { appendFileSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { RequestLog } from "./request-log.js";

test("each line is read once, also across a rotation", async () => {
  const folder = mkdtempSync(join(tmpdir(), "skep-log-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "log");
  const log = new RequestLog(path);
  expect(await log.read()).toEqual([]);
  appendFileSync(path, "one\ntw");
  expect(await log.read()).toEqual(["one"]);
  appendFileSync(path, "o\n");
  renameSync(path, `${path}.1`);
  appendFileSync(path, "three\n");
  expect([...(await log.read()), ...(await log.read()), ...(await log.read())]).toEqual([
    "two",
    "three",
  ]);
  await log.close();
});
