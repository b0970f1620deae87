import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, test } from "vitest";

import { temporaryFolder } from "../../../test/test-host.js";
import { NO_FENCE } from "./core/fence-state.js";
import { fenceFile } from "./fence-file.js";

test("the file has a format, which is no part of the state", async () => {
  const folder = await temporaryFolder();
  const file = fenceFile(folder);
  const state = { ...NO_FENCE, inForce: ["lease1"] };
  expect(await file.read()).toBeUndefined();
  await file.write(state);
  expect(await readFile(join(folder, "fence.json"), "utf8")).toContain('"format":1');
  expect(await file.read()).toEqual(state);
});

test.each([
  ['{"format":2}', "fence.json was written by a newer release of skepd"],
  ['{"format":1,"cop', "fence.json is damaged. Reboot the host"],
])("%s does not count as an empty fence", async (text, message) => {
  const folder = await temporaryFolder();
  await writeFile(join(folder, "fence.json"), text);
  await expect(fenceFile(folder).read()).rejects.toThrow(message);
});
