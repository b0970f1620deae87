import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test, vi } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { Kernel } from "./kernel.js";

test("a deletion of flows goes on after one that another has deleted", async () => {
  const kernel = new Kernel({ path: "" });
  vi.spyOn(kernel, "run")
    .mockResolvedValueOnce({ status: 1, stdout: "first\n", stderr: "such conntrack doesn't exist" })
    .mockResolvedValueOnce({
      status: 0,
      stdout: "second\n",
      stderr: "1 flow entries have been deleted.",
    });
  expect(await kernel.deleteConntrackEntries(["-p", "tcp"])).toBe("first\nsecond\n");
});

test("a program that cannot be started has no output", async () => {
  const tooLarge = "x".repeat(1_000_000);
  const lines = new Kernel({ path: "" }).streamLines(
    ["echo", tooLarge],
    new AbortController().signal,
  );
  expect(await Array.fromAsync(lines)).toEqual([]);
});

test("a link to nft that cannot be created is only a warning", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "skep-nft-"));
  const nft = join(folder.path, "nft");
  writeFileSync(nft, "", { mode: 0o755 });
  const logger = { ...silentLogger, warn: vi.fn() };
  await new Kernel({ path: folder.path }).useNftAlias(join(nft, "below-a-file"), logger);
  expect(logger.warn).toHaveBeenCalledOnce();
});
