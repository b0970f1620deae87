import { expect, test } from "vitest";

import { systemClock } from "../../../shared/ports/system-clock.js";
import { HostRoutes } from "../../../worker/network/kernel/host-routes.js";
import { Kernel } from "../../../worker/network/kernel/kernel.js";
import { namespacePath, Namespaces, PATH } from "../../network/namespaces.js";
import { describeWithLab } from "../../setup/requirements.js";

describeWithLab("a host with the policy routes of a VPN", () => {
  test("reports their subnets, but not the routes that take everything", async () => {
    using spaces = new Namespaces();
    const host = spaces.addHost("host", spaces.addSwitch(), "192.0.2.1/24");
    const kernel = new Kernel({ path: PATH, namespace: namespacePath(host) });
    await kernel.ipBatch([
      "rule add lookup 52",
      "route add 10.240.0.0/14 dev eth0 table 52",
      "route add throw 10.250.0.0/16 table 52",
      "route add 0.0.0.0/1 dev eth0 table 52",
      "rule add to 10.244.0.0/16 lookup 100",
      "route add default dev eth0 table 100",
      "rule add to 10.0.0.0/8 lookup main",
      "rule add not to 172.16.0.0/12 lookup 100",
    ]);
    const { Routes } = await new HostRoutes({ kernel, clock: systemClock }).describe();
    expect(Routes).toEqual(["10.240.0.0/14", "10.244.0.0/16", "192.0.2.0/24"]);
  });
});
