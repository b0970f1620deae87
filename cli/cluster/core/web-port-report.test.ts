import { expect, test } from "vitest";

import { judgeWebPorts } from "./web-port-report.js";

const SITE = { urls: ["https://a.test"], hasProxy: false };
const NODE = {
  name: "host1",
  connections: [
    { address: "192.0.2.1", port: 80 },
    { address: "192.0.2.1", port: 443, error: "timeout" },
  ],
};
const FINDING = "this machine cannot reach host1 at 192.0.2.1 on 443/tcp (timeout)";

test.each([
  [undefined, "open the port in the firewalls of the host and its provider"],
  ["no image", "its router is not ready: no image"],
])(
  "a port that a route needs is a problem, with the router's problem %s",
  (routerProblem, advice) => {
    expect(judgeWebPorts([{ ...NODE, routerProblem }], SITE).problems).toEqual([
      `${FINDING}: ${advice}`,
    ]);
  },
);

test.each([{ urls: [] }, { urls: ["http://a.test"] }, { hasProxy: true }])(
  "it is only a note with %j",
  (use) => {
    expect(judgeWebPorts([NODE], { ...SITE, ...use })).toEqual({
      lines: ["ports 80 and 443: 1 closed", expect.stringContaining(FINDING)],
      problems: [],
    });
  },
);

test("ports that were not tested are not called ok", () => {
  expect(judgeWebPorts([{ ...NODE, connections: [] }], SITE).lines).toEqual([
    "ports 80 and 443 not tested: host1",
  ]);
});
