import { expect, test } from "vitest";

import { sampleFacts } from "../../../test/samples/host-facts.js";
import { groupProblems, newHostProblems, systemProblems } from "./host-facts.js";

test.each([
  [{}],
  [{ machine: "aarch64" }],
  [{ apt: "", docker: "1.47" }],
  [{ missing: "conntrack nft " }],
  [{ docker: "1.41", skep: "0.3.0", free: "500000" }],
])("a host with %j is fit", (changes) => {
  expect(systemProblems(sampleFacts("a", changes))).toEqual([]);
});

test.each([
  [{ systemd: "" }, "does not run systemd"],
  [{ machine: "armv7l" }, "has the architecture armv7l"],
  [{ glibc: "" }, "lacks glibc 2.28"],
  [{ glibc: "glibc 2.26" }, "lacks glibc 2.28"],
  [{ writable: "" }, "has a read-only /usr"],
  [{ free: "500000" }, "has 488 MiB free for /usr and /var/lib, and needs 2048 MiB"],
  [{ apt: "" }, "has no Docker, and no apt"],
  [{ apt: "", docker: "stopped", missing: "conntrack nft " }, "lacks conntrack, nft"],
  [{ docker: "1.40" }, "has a Docker with API 1.40"],
  [{ skep: "foreign" }, "has a skepd that is not from a package"],
])("a host with %j %s", (changes, problem) => {
  expect(systemProblems(sampleFacts("a", changes))).toEqual([
    expect.stringContaining(`admin@a ${problem}`),
  ]);
});

test("a VM of 512 MB cannot join, but can still be upgraded", () => {
  const small = sampleFacts("a", { memory: "480000" });
  expect(newHostProblems(small)).toEqual([
    expect.stringContaining("admin@a has 468 MiB of memory, and needs 700 MiB"),
  ]);
  expect(systemProblems(small)).toEqual([]);
  // A VM of 1 GB, of which the kernel keeps 192 MiB for crash dumps.
  expect(newHostProblems(sampleFacts("a", { memory: "780000" }))).toEqual([]);
});

test("hosts need different names", () => {
  const hosts = [sampleFacts("a"), sampleFacts("b"), sampleFacts("c", { hostname: "a" })];
  expect(groupProblems(hosts)).toEqual([
    expect.stringContaining("admin@a and admin@c have the same host name, a"),
  ]);
});

test("clocks are compared with each other, beyond what a slow answer explains", () => {
  const at = (name: string, time: number, untilMs = 0) =>
    sampleFacts(name, { time: `${time}` }, untilMs);
  expect(groupProblems([at("a", 5000), at("b", 5011)])).toEqual([]);
  expect(groupProblems([at("a", 5000), at("b", 5030, 20_000)])).toEqual([]);
  expect(groupProblems([at("a", 5000), at("b", 5030)])).toEqual([
    expect.stringContaining("the clock of admin@b is at least 29 s ahead of that of admin@a"),
  ]);
});
