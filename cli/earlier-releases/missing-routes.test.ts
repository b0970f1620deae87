import { expect, test } from "vitest";

import { ErrorResponse, FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";

test("a plan through a manager that cannot carry out deployments advises the upgrade", async () => {
  await using daemon = await FakeDaemon.start({
    "GET /info": () => ({ Swarm: { ControlAvailable: true, LocalNodeState: "active" } }),
    "GET /nodes": () => [],
    "GET /services": () => [],
    "GET /networks": () => [],
    "POST /skep/v1/stacks/shop/deployments/plan": () => new ErrorResponse(404, "page not found"),
  });
  const { status, stderr } = await runSkep(
    ["stack", "deploy", "--plan", "--resolve-image=never", "-c", "/app/compose.yaml", "shop"],
    {
      socketPath: daemon.socketPath,
      files: { "/app/compose.yaml": "services: { web: { image: web } }" },
    },
  );
  expect(stderr).toContain("cannot carry out deployments: run `skep cluster upgrade`");
  expect(status).not.toBe(0);
});
