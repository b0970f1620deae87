// Reloads and replacements of routers under requests. A reload takes a client that is silent for a second
// for idle, so these tests need a machine that does not stall the clients. Each test goes on from the one before.
import { beforeAll, expect, test } from "vitest";

import { DEFAULT_ROUTER_IMAGE } from "../../../shared/model/router.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { withClients } from "../../routes/clients.js";
import { RouteClient } from "../../routes/requests.js";
import { createApp } from "../../routes/routed-app.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: 5 * 60_000 };
const HEALTH = [
  "--health-cmd=nc -w 1 127.0.0.1 3000 </dev/null",
  "--health-interval=1s",
  "--health-start-period=30s",
];

describeIf("a router under requests", condaObstacle(CADDY), () => {
  describeWithLab("on hosts with mixed engines behind firewalls", () => {
    const cluster = useOwnLab({ hosts: 3, managers: 1, engine: "mixed", firewall: "ufw" });
    const client = new RouteClient(cluster);
    const skep = (...words: string[]) => cluster.skepOn("host1").output(words);
    const sh = (host: Host, script: string) => cluster.run(host, ["sh", "-ec", script]);
    const update = (...words: string[]) => skep("service", "update", "--quiet", ...words);
    const versions = async (count: number) =>
      (await client.described(`https://shop.test/?[1-${count}]`)).map(({ version }) => version);
    const during = (change: () => Promise<unknown>) =>
      withClients(
        {
          lab: cluster.lab,
          from: "host1",
          routers: HOSTS,
          name: "shop.test",
          rootFile: client.rootFile,
          hasSlowClients: true,
        },
        change,
      );

    beforeAll(async () => {
      for (const host of HOSTS) {
        await importRouterImage(cluster.lab.host(host).dockerSocket);
        await sh(host, "iptables -I INPUT -i eth0 -p tcp -m multiport --dports 80,443 -j ACCEPT");
      }
      for (const name of ["shop", "other"])
        await skep("network", "create", "--driver=overlay", "--internal", name);
      const flags = [
        "--network=shop",
        "--replicas=2",
        "--update-order=start-first",
        "--constraint=node.role==worker",
      ];
      await skep(...createApp("web", [...flags, ...HEALTH, "--route=shop.test:3000"]));
      await skep(...createApp("other", ["--network=other", "--route=other.test:3000"]));
      await client.trust();
      await cluster.converged();
    }, LONG.timeout);

    test("no request and no WebSocket is lost to 5 changes of other routes", LONG, async () => {
      const result = await during(async () => {
        for (let count = 0; count < 5; count++)
          await update(`--route-add=other${count}.test:3000`, "other");
      });
      expect(result).toMatchObject({ failures: [], openSockets: HOSTS.length });
    });

    test("no request is lost to an update, or to an upgrade of the router", LONG, async () => {
      for (const host of HOSTS)
        await cluster.engineOn(host).output(["tag", DEFAULT_ROUTER_IMAGE, "caddy:next"]);
      const result = await during(async () => {
        await update("--env-add=VERSION=2", "web");
        await skep("router", "update", "--image=caddy:next");
      });
      expect(result).toMatchObject({
        failures: [],
        versions: { 1: expect.any(Number), 2: expect.any(Number) },
      });
      for (const host of HOSTS)
        expect(await sh(host, "docker ps --format '{{.Image}}' | grep caddy")).toBe("caddy:next");
    });

    test("an image without Caddy leaves the routers serving", LONG, async () => {
      const result = await during(async () => {
        expect(
          await cluster.skepOn("host1").run(["router", "update", "--image=skep/busybox:1"]),
        ).toMatchObject({ code: 1 });
        expect(await skep("router", "inspect")).toContain("caddy:next");
        await cluster.converged();
      });
      expect(result).toMatchObject({ failures: [], openSockets: HOSTS.length });
    });

    test("canaries get their share, and a blue-green switch loses no request", LONG, async () => {
      await update(
        "--canary=2",
        "--canary-share=0",
        "--canary-max-errors=1",
        "--env-add=VERSION=3",
        "web",
      );
      expect(await versions(100)).not.toContain("3");
      await update("--canary-share=25", "web");
      const share = (await versions(1_000)).filter((version) => version === "3").length;
      // Five standard deviations.
      expect(Math.abs(share - 250)).toBeLessThan(69);
      await eventuallyPasses(async () =>
        expect(await skep("service", "explain", "web")).toMatch(new RegExp(`\\b${share}\\b`)),
      );
      await update("--canary-share=0", "web");
      expect(await during(() => skep("service", "promote", "--quiet", "web"))).toMatchObject({
        failures: [],
      });
      expect(new Set(await versions(20))).toEqual(new Set(["3"]));
    });
  });
});
