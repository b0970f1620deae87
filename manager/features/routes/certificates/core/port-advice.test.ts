import { expect, test } from "vitest";

import { ROUTER_MARK, ROUTER_SERVICE } from "../../../../../shared/model/router.js";
import { sampleNode, sampleTask } from "../../../../../test/samples/objects.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { FailedAttempt } from "./attempts.js";
import { judgeAnswers, judgeRouters } from "./check-verdict.js";
import { withPortAdvice } from "./port-advice.js";

const [A, B, LOST, IDLE] = ["192.0.2.1", "192.0.2.12", "192.0.2.3", "192.0.2.4"];
const VIEW = {
  nodes: () =>
    Object.entries({ a: A, b: B, lost: LOST, idle: IDLE }).map(([id, address]) => ({
      ...sampleNode({ id, labels: id === "b" ? { "skep.public-address": "203.0.113.2" } : {} }),
      status: { address, state: id === "lost" ? "down" : "ready" },
    })),
  serviceByName: () => ({
    id: "service",
    frame: { Name: ROUTER_SERVICE, Labels: { [ROUTER_MARK]: "" } },
  }),
  tasksOfNode: (id: string) => (id === "idle" ? [] : [sampleTask()]),
  tasksOfService: () => [sampleTask()],
} as unknown as StoreView;

test.each<[string, Partial<FailedAttempt>, string]>([
  [`${B}: Fetching http://n/x: Timeout`, {}, `open port 80 of b (${B}) to`],
  [`${B}: Fetching https://n/x: Timeout`, {}, `open port 443 of b (${B}) to`],
  [`dial tcp ${A}:80: refused`, { dead: [B] }, `open port 80 of a (${A}) to`],
  [`dial tcp ${A}:80: refused`, { addresses: [] }, `open port 80 of a (${A}) to`],
  [
    "dial tcp [2001:db8::1]:80",
    { addresses: [A, "2001:db8::1"] },
    "open port 80 of 2001:db8::1 to",
  ],
  ["timeout", { dead: [B] }, `open port 80 of b (${B}) to`],
  ["timeout", { dead: ["203.0.113.2"] }, "open port 80 of b (203.0.113.2) to"],
  ["timeout", {}, `open port 80 of a (${A}), b (${B}) to`],
  ["timeout", { addresses: [] }, "open port 80 of the routers' hosts"],
  ["timeout", { dead: [LOST, IDLE] }, `lost (${LOST}) is down; idle (${IDLE}) has no router`],
])("the advice for %s with %j", (problem, more, advice) => {
  const failed = { kind: "invalid", problem, isUnreached: true, addresses: [A, B] } as const;
  expect(withPortAdvice(VIEW, { ...failed, ...more }).problem).toContain(`${problem}; ${advice}`);
});

test("a failure with another cause gets none", () => {
  expect(withPortAdvice(VIEW, { kind: "invalid", problem: "CAA", addresses: [A] }).problem).toBe(
    "CAA",
  );
});

test("a check that reaches no address names the hosts", () => {
  const checked = judgeAnswers("n", 80, [{ address: A, kind: "dead", detail: "timeout" }]);
  expect(judgeRouters(VIEW, checked, 0)).toEqual({
    problem: `n points to ${A} (timeout), where nothing answers on port 80; open port 80 of a (${A}) to the internet in each firewall`,
  });
});
