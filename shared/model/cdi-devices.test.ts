import { expect, test } from "vitest";

import { gpusAmong } from "./cdi-devices.js";

test("each GPU counts once, whatever other names it has", () => {
  const nvidia = ["0", "0:1", "1", "GPU-6f2a", "GPU-91bc", "all"].map(
    (id) => `nvidia.com/gpu=${id}`,
  );
  const others = ["intel.com/gpu=card0", "intel.com/gpu=all", "acme.com/fpga=0"];
  expect(gpusAmong([...nvidia, ...others])).toEqual([
    "nvidia.com/gpu=0",
    "nvidia.com/gpu=1",
    "intel.com/gpu=card0",
  ]);
});
