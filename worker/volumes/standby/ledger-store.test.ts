import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { temporaryFolder } from "../../../test/test-host.js";
import { EMPTY_LEDGER } from "./core/ledger.js";
import { ledgerFiles } from "./ledger-store.js";

test.each([
  ["durable", "moments.json"],
  ["soon", "recent-moments.json"],
] as const)("the %s file has a format, and a later one is refused", async (safety, name) => {
  const folder = await temporaryFolder();
  const path = join(folder, name);
  const files = ledgerFiles(folder, silentLogger);
  const content = { ...EMPTY_LEDGER, version: 7 };
  await files.write(safety, content);
  expect(await readFile(path, "utf8")).toContain('"format":1');
  expect(await files.read(safety)).toMatchObject(content);

  await writeFile(path, '{"format":1,"mom');
  expect(await files.read(safety)).toBeUndefined();
  await writeFile(path, '{"format":2,"version":8}');
  await expect(files.read(safety)).rejects.toThrow(`${name} was written by a newer release`);
});
