// Floating addresses with real keepalived, and a client outside the cluster. Each test goes on from the one before.
import { setTimeout as sleep } from "node:timers/promises";

import { beforeAll, expect, test } from "vitest";

import {
  DEFAULT_FLOATING_IMAGE,
  FLOATING_SERVICE,
} from "../../../shared/model/floating-address.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { withVisitor } from "../../routes/clients.js";
import { hostFaults } from "../../routes/host-faults.js";
import { importKeepalivedImage } from "../../routes/keepalived-image.js";
import { RouteClient } from "../../routes/requests.js";
import { createApp } from "../../routes/routed-app.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: 8 * 60_000 };
const CLIENT = "host4";
const ADDRESS = "192.168.77.50";
const IPV6 = "fd00:77::50";
const ADD = `--floating-address-add=${ADDRESS}`;
const KEEPALIVED = `$(docker ps --quiet --filter name=${FLOATING_SERVICE})`;

describeIf("a floating address", condaObstacle(CADDY), () => {
  describeWithLab("on three managers", () => {
    const cluster = useOwnLab({ hosts: 4 });
    const routes = new RouteClient(cluster);
    const skep = (...words: string[]) => cluster.skepOn("host1").output(words);
    const update = (...flags: string[]) => skep("router", "update", ...flags);
    const updateFails = async (flag: string, message: string) =>
      expect(await cluster.skepOn("host1").run(["router", "update", flag])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(message),
      });
    const sh = (host: Host | typeof CLIENT, script: string) =>
      cluster.run(host as Host, ["sh", "-ec", script]);
    const holders = async (address = ADDRESS, hosts: readonly Host[] = HOSTS) => {
      const shown = await Promise.all(
        hosts.map((host) => sh(host, `ip address show to ${address}`)),
      );
      return hosts.filter((_, at) => shown[at] !== "");
    };
    const holder = async (address = ADDRESS, hosts: readonly Host[] = HOSTS) => {
      const all = await holders(address, hosts);
      expect(all).toHaveLength(1);
      return all[0]!;
    };
    const visit = (flags = "") =>
      sh(
        CLIENT,
        `curl -fsS -m 3 --noproxy '*' --cacert ${routes.rootFile} ${flags} 'https://shop.test/?[1-6]'`,
      );
    const outcomesDuring = async (change: () => Promise<unknown>) => {
      const site = { lab: cluster.lab, from: CLIENT, name: "shop.test", rootFile: routes.rootFile };
      return [...new Set((await withVisitor(site, change)).map(({ outcome }) => outcome))];
    };
    /** A connection that is open while the address moves is lost. Its reset can arrive before the client sees it open. */
    const refusesNothing = async (change: () => Promise<unknown>) =>
      expect(
        (await outcomesDuring(change)).filter(
          (one) => !["interrupted", "ECONNRESET"].includes(one),
        ),
      ).toEqual(["200"]);
    const settle = async () => {
      await eventuallyPasses(async () =>
        expect(await routes.list()).toMatchObject({
          Routers: HOSTS.map(() => ({ State: "ready", Health: "healthy" })),
          FloatingAddresses: [{ State: "ready" }],
        }),
      );
      return await update(ADD);
    };

    beforeAll(async () => {
      await skep("swarm", "init");
      const token = (await skep("swarm", "join-token", "--quiet", "manager")).trim();
      for (const host of HOSTS) {
        await importRouterImage(cluster.lab.host(host).dockerSocket);
        await importKeepalivedImage(cluster.lab.host(host).dockerSocket);
        if (host !== "host1")
          await sh(host, `skep swarm join --token ${token} ${ADDRESS_OF.host1}`);
      }
      for (const [at, host] of ([...HOSTS, CLIENT] as const).entries())
        await sh(host, `ip address add fd00:77::${at + 1}/64 dev eth0 nodad`);
      await sh("host2", "ip address add 192.168.78.2/24 dev eth0");
      await sh(CLIENT, `echo ${ADDRESS} shop.test >>/etc/hosts`);
    }, LONG.timeout);

    test("waits for the first route, and then one host has it", LONG, async () => {
      await updateFails(`--floating-address-add=${ADDRESS_OF.host2}`, "of the node host2");
      await updateFails("--floating-address-add=192.0.2.1", "192.168.77.0/24");
      expect(await update(ADD)).toContain("waits for the first route");
      await skep(...createApp("web", ["--mode=global", "--route=shop.test:3000"]));
      await routes.trust();
      expect(await settle()).toContain(`${ADDRESS} is on ${await holder()}`);
      expect(await skep("router", "ls")).toMatch(
        new RegExp(`${ADDRESS} +${await holder()} +ready`),
      );
      await visit();
    });

    test(
      "further addresses come and go without a failed request, and none is a source",
      LONG,
      async () => {
        const before = await holder();
        const further = [IPV6, "192.168.77.51", "192.168.78.50"];
        const outcomes = await outcomesDuring(async () => {
          await update(...further.map((one) => `--floating-address-add=${one}`));
          await visit(`--connect-to '::[${IPV6}]:'`);
          await visit("--connect-to ::192.168.77.51:");
          expect(await holder("192.168.78.50")).toBe("host2");
          expect(await sh(await holder(IPV6), "ip route get fd00:77::51")).toMatch(
            /src fd00:77::\d /,
          );
          expect(await sh(before, "ip route get 192.168.77.4")).toContain(
            `src ${ADDRESS_OF[before]} `,
          );
          await update(...further.map((one) => `--floating-address-rm=${one}`));
          for (const one of further) expect(await holders(one)).toEqual([]);
        });
        expect([outcomes, await holder()]).toEqual([["200"], before]);
      },
    );

    test("a killed keepalived leaves no address, also if no other starts there", LONG, async () => {
      const host = await holder();
      await sh(
        host,
        `docker tag ${DEFAULT_FLOATING_IMAGE} kept; docker rmi ${DEFAULT_FLOATING_IMAGE}`,
      );
      await sh(host, `docker kill ${KEEPALIVED}`);
      await eventuallyPasses(async () => {
        expect(await holder()).not.toBe(host);
        await visit();
      });
      await sh(host, `docker tag kept ${DEFAULT_FLOATING_IMAGE}`);
      await settle();
    });

    test("a firewall that drops VRRP fails the command", LONG, async () => {
      for (const host of HOSTS) await sh(host, "iptables -I INPUT -p 112 -j DROP");
      await updateFails(ADD, "host1, host2, host3 have it at the same time; allow VRRP");
      for (const host of HOSTS) await sh(host, "iptables -D INPUT -p 112 -j DROP");
      await settle();
    });

    test("a drain refuses no connection", LONG, async () => {
      const host = await holder();
      await refusesNothing(async () => {
        await skep("node", "update", "--availability=drain", host);
        await eventuallyPasses(async () => expect(await sh(host, "docker ps --quiet")).toBe(""));
      });
      await skep("node", "update", "--availability=active", host);
      await settle();
      expect(await holder()).not.toBe(host);
    });

    test("nor does a constraint that excludes the holder", LONG, async () => {
      const host = await holder();
      await refusesNothing(() => update(`--constraint-add=node.hostname!=${host}`));
      await update(`--constraint-rm=node.hostname!=${host}`);
      await settle();
      expect(await holder()).not.toBe(host);
    });

    test("nor does another image, or one that cannot check the health", LONG, async () => {
      for (const host of HOSTS) {
        await sh(host, `docker tag ${DEFAULT_FLOATING_IMAGE} keepalived:next`);
        await sh(
          host,
          "docker run --name edit --network none keepalived:next busybox rm /usr/bin/wget",
        );
        await sh(host, "docker commit edit keepalived:no-wget");
      }
      await refusesNothing(async () => {
        await update("--floating-image=keepalived:next");
        await updateFails(
          "--floating-image=keepalived:no-wget",
          "return to the image keepalived:next",
        );
        await settle();
      });
    });

    test("it stays while the daemons of all managers are stopped", LONG, async () => {
      const before = await holder();
      const outcomes = await outcomesDuring(async () => {
        await Promise.all(HOSTS.map((host) => cluster.lab.stop(host, "skepd")));
        await sleep(10_000);
      });
      expect([outcomes, await holder()]).toEqual([["200"], before]);
      await Promise.all(HOSTS.map((host) => cluster.lab.start(host, "skepd")));
      await settle();
    });

    test.each([
      ["the holder", "cut off from its peers"],
      ["another host", "cut off from its peers"],
      ["the holder", "switched off"],
    ] as const)(
      "the site answers with %s %s, and the address does not move back",
      LONG,
      async (who, fault) => {
        const { begin, end } = hostFaults(cluster.lab, HOSTS)[fault];
        const before = await holder();
        const host = who === "the holder" ? before : HOSTS.find((one) => one !== before)!;
        const running = HOSTS.filter((one) => one !== host || fault !== "switched off");
        await begin(host);
        // A host that loses its peers takes the address for a moment.
        await sleep(5_000);
        await eventuallyPasses(async () => {
          expect(await holder(ADDRESS, running)).not.toBe(host);
          await visit();
        });
        const next = await holder(ADDRESS, running);
        await end(host);
        await settle();
        expect(await holder()).toBe(next);
        await visit();
      },
    );

    test("its removal leaves nothing", LONG, async () => {
      await update(`--floating-address-rm=${ADDRESS}`);
      expect(await holders()).toEqual([]);
      for (const host of HOSTS)
        await eventuallyPasses(async () =>
          expect(await sh(host, "docker ps; ls /dev/shm")).not.toContain("floating"),
        );
    });
  });
});
