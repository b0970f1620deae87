import { expect, test, vi } from "vitest";

import { Kernel } from "./kernel.js";

test("a deletion of flows goes on after one that another has deleted", async () => {
  const kernel = new Kernel({ path: "" });
  vi.spyOn(kernel, "run")
    .mockResolvedValueOnce({ status: 1, stdout: "", stderr: "such conntrack doesn't exist" })
    .mockResolvedValueOnce({ status: 0, stdout: "", stderr: "2 flow entries have been deleted." });
  expect(await kernel.deleteConntrackEntries(["-p", "tcp"])).toBe(2);
});
