// The health URL of routers while hosts fail and leave. Each test goes on from the one before.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { beforeAll, expect, test } from "vitest";

import { DEFAULT_ROUTER_IMAGE, HEALTH_PATH } from "../../../shared/model/router.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { skepdUnderSystemd } from "../../e2e/skepd-under-systemd.js";
import { RouteClient } from "../../routes/requests.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: 5 * 60_000 };
const MANAGERS = ["host1", "host2", "host3"];
const WORKERS = ["host4", "host5"];
const ALL = [...MANAGERS, ...WORKERS];
/** Several times what a router needs for a verdict. */
const WATCH_MS = 6_000;
const REFUSED = 0;

describeIf("the health of routers", condaObstacle(CADDY), () => {
  describeWithLab("with firewalls that drop the probes of witnesses", () => {
    const cluster = useOwnLab({ hosts: 5, managers: 3, firewall: "ufw" });
    const skep = (line: string) => cluster.skepOn("host1").output(line.split(" "));
    const status = async (host: string, path = HEALTH_PATH, name = "shop.test") => {
      const flags = ["-qs", "--noproxy", "*", "-m20", "-o/dev/null", "-w%{http_code}"];
      const request = [`-HHost: ${name}`, `http://127.0.0.1${path}`];
      return Number((await cluster.lab.exec(host, ["curl", ...flags, ...request])).stdout);
    };
    const answer = (code: number, hosts: string[], path?: string, name?: string) =>
      eventuallyPasses(async () => {
        for (const host of hosts) expect(await status(host, path, name), host).toBe(code);
      });
    const listed = (Hostname: string, HealthReason: string) =>
      eventuallyPasses(async () =>
        expect((await new RouteClient(cluster).list()).Routers).toContainEqual(
          expect.objectContaining({ Hostname, Health: "unhealthy", HealthReason }),
        ),
      );
    const recovered = async (hosts = ALL) => {
      await answer(200, hosts);
      await eventuallyPasses(async () => {
        const { Routers, Routes } = await new RouteClient(cluster).list();
        expect(Routers).toMatchObject(hosts.map(() => ({ State: "ready", Health: "healthy" })));
        expect(Routes.at(-1)).toMatchObject({ Tasks: { length: hosts.length }, Problems: [] });
      });
    };
    /** The log also has what is too short for a request to see. */
    const stayHealthy = async (hosts: string[], change: () => Promise<unknown>) => {
      const alarms = () => hosts.map((host) => cluster.logOf(host).match(/router is unhealthy.*/g));
      const before = alarms();
      await change();
      await sleep(WATCH_MS);
      expect(alarms()).toEqual(before);
      for (const host of hosts) expect(await status(host), host).toBe(200);
    };
    const links = async (action: "cut" | "mend", side: string[]) => {
      for (const other of ALL.filter((host) => !side.includes(host)))
        for (const host of side) await cluster.lab[action](host, other);
    };
    /** The delay lasts until the checks are done. */
    const drains = async (host: string, cause: () => Promise<unknown>, check?: typeof cause) => {
      await skep("router update --drain-delay=1h");
      await eventuallyPasses(async () =>
        expect(
          await cluster.lab.exec(host, ["sh", "-c", "cat /dev/shm/skep.router.*/drain-delay"]),
        ).toMatchObject({ stdout: "3600000" }),
      );
      const caused = cause();
      await answer(503, [host]);
      await listed(host, "it is about to stop");
      await check?.();
      expect([await status(host, "/"), await status(host)]).toEqual([200, 503]);
      await skep("router update --drain-delay=1s");
      await caused;
    };

    beforeAll(async () => {
      for (const host of ALL) await importRouterImage(cluster.lab.host(host).dockerSocket);
      for (const host of WORKERS)
        expect(
          await cluster.lab.exec(host, [
            "sh",
            "-c",
            "iptables -I INPUT -p tcp --dport 2377 -j DROP",
          ]),
        ).toMatchObject({ status: 0 });
    }, LONG.timeout);

    test("they are healthy without a network, and with a broken application", LONG, async () => {
      const redirect = "--label=skep.route=a.test,redirect=https://shop.test,tls=off";
      await cluster.serve("broken", ["--replicas=0", redirect]);
      await answer(200, ALL);
      await skep("service update --detach --route-add=broken.test:80,tls=off broken");
      await skep("network create --driver=overlay --internal shop");
      const route = "--label=skep.route=shop.test:80,tls=off";
      await cluster.serve("web", ["--mode=global", "--network=shop", route]);
      await recovered();
    });

    test("they stay healthy in an update of their image", LONG, async () => {
      for (const host of ALL)
        await cluster.engineOn(host).output(["tag", DEFAULT_ROUTER_IMAGE, "caddy:next"]);
      await stayHealthy(ALL, () => skep("router update --drain-delay=1h --image=caddy:next"));
    });

    test.each([
      ["the leader", async () => [await cluster.leaderAmong(["host1", "host2", "host3"])]],
      ["two hosts of five", () => ["host3", "host5"]],
    ])("a partition makes only %s unhealthy", LONG, async (_, choose) => {
      const side: string[] = await choose();
      const others = ALL.filter((host) => !side.includes(host));
      await stayHealthy(others, () => links("cut", side));
      await answer(503, side);
      await links("mend", side);
      await recovered();
    });

    test("a paused host raises no alarm", LONG, async () => {
      await stayHealthy(ALL, async () => {
        await cluster.lab.pause("host4");
        await sleep(WATCH_MS);
        cluster.lab.resume("host4");
      });
      await recovered();
    });

    test("without the managers' daemons, health still follows the network", LONG, async () => {
      await stayHealthy(ALL, () =>
        Promise.all(MANAGERS.map((host) => cluster.lab.stop(host, "skepd"))),
      );
      await cluster.lab.cut("host4");
      await answer(503, ["host4"]);
      await cluster.lab.kill("host4", "skepd");
      await cluster.lab.mend("host4");
      await cluster.lab.start("host4", "skepd");
      await answer(200, ALL);
      await answer(200, ALL, "/");
      await Promise.all(MANAGERS.map((host) => cluster.lab.start(host, "skepd")));
      await recovered();
    });

    test("the workers stay healthy while the managers' hosts are off", LONG, async () => {
      await stayHealthy(WORKERS, () => Promise.all(MANAGERS.map((host) => cluster.lab.off(host))));
      await answer(200, WORKERS, "/");
      await Promise.all(MANAGERS.map((host) => cluster.lab.on(host)));
      await recovered();
    });

    test("a drained router serves on, also new routes", LONG, async () => {
      await drains(
        "host5",
        () => skep("node drain host5"),
        async () => {
          await skep("service update --detach --route-add=new.test:80,tls=off web");
          await answer(200, ["host5"], "/", "new.test");
          await skep("node update --availability=active host5");
          // The new router does not wait for the old one to stop.
          const list = "service ps --filter=node=host5 --format={{.DesiredState}} skep-router";
          const wanted = async () => /Ready|Running/.exec(await skep(list))?.[0];
          expect(await eventually("a new router", wanted)).toBe("Running");
          await recovered();
          await skep("router update --detach --constraint-add=node.hostname!=host5");
          await answer(503, ["host5"]);
        },
      );
      await answer(REFUSED, ["host5"]);
      await cluster.skepOn("host5").output(["swarm", "leave"]);
    });

    test("a host that shuts down or leaves is unhealthy first", LONG, async () => {
      await cluster.lab.stop("host4", "skepd");
      const skepd = skepdUnderSystemd(join(cluster.dir, "systemd"));
      await cluster.lab.start("host4", "skepd", { skepd });
      await drains("host4", () => cluster.lab.stop("host4", "skepd"));
      await listed("host4", "its node is down");
      await cluster.lab.start("host4", "skepd");
      await recovered([...MANAGERS, "host4"]);
      await drains("host4", () => cluster.skepOn("host4").output(["swarm", "leave"]));
      await answer(REFUSED, ["host4"]);
      await skep("node rm --force host4");
    });

    test("a single manager notices that it is cut off", LONG, async () => {
      await skep("node demote host2 host3");
      await eventuallyPasses(async () => expect(await skep("node ls")).not.toMatch(/eachable/));
      await recovered(MANAGERS);
      await stayHealthy(["host2", "host3"], () => cluster.lab.cut("host1"));
      await listed("host1", "it reaches no other host");
      await cluster.lab.mend("host1");
      await recovered(MANAGERS);
    });

    test("both of two hosts stay healthy without the other", LONG, async () => {
      await cluster.lab.off("host3");
      await listed("host3", "its node is down");
      await sleep(WATCH_MS);
      await stayHealthy(["host1", "host2"], () => cluster.lab.cut("host1"));
      await cluster.lab.mend("host1");
    });

    test("the routers go without a delay when the last route does", LONG, async () => {
      await skep("router update --drain-delay=1h");
      await skep("service update --detach --route-add=last.test:80,tls=off web");
      await answer(200, ["host1", "host2"], "/", "last.test");
      await skep("service rm web broken");
      await answer(REFUSED, ["host1", "host2"]);
    });
  });
});
