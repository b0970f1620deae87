import { expect, test } from "vitest";

import { whyUnfenceable } from "./unfenceable.js";

test.each([
  [["overlay-id"], "detached", undefined],
  [[], "attached", undefined],
  [["none"], "detached", undefined],
  [[], "detached", "it is on no network of the cluster"],
  [["bridge"], "detached", "it is on no network of the cluster"],
  [["host"], "detached", "it uses the host's network"],
] as const)("networks %j with ingress %s: %s", (targets, ingress, reason) => {
  const Networks = targets.map((Target) => ({ Target }));
  expect(whyUnfenceable({ Networks }, ingress)?.split(",")[0]).toBe(reason);
});
