import { expect, test } from "vitest";

import { SECOND_MS } from "../../../../shared/core/time.js";
import { Damping } from "./damping.js";
import type { Finding } from "./finding.js";

const ROUTE: Finding = {
  kind: "route.failing",
  subject: { Type: "service", Name: "web" },
  severity: "critical",
  cause: "",
  remedy: "",
  opensAfterMs: 0,
  outlastsCause: true,
};

test.each([
  [0, 90],
  [40, 40],
])("a stored verdict that a leader first sees after %i s opens after %i s", (seen, opens) => {
  const damping = new Damping([], 0);
  for (let second = 0; second <= opens; second += 5) {
    const groups = second < seen ? [] : [{ root: ROUTE, effects: [] }];
    damping.observe(groups, new Set(), second * SECOND_MS);
    expect(damping.mayOpen(ROUTE)).toBe(second === opens);
  }
});
