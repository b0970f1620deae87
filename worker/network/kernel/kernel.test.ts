import { expect, test, vi } from "vitest";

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
