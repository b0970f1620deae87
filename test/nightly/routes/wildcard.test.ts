// A wildcard from Pebble through lego and Knot, on three managers. Pebble and Knot are on a fourth host.
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { runProgram } from "../../../deploy/lab/run-program.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { Knot } from "../../routes/knot.js";
import { importLegoImage, knotCredentials } from "../../routes/lego.js";
import { Pebble } from "../../routes/pebble.js";
import { RouteClient } from "../../routes/requests.js";
import { createApp } from "../../routes/routed-app.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { revealed } from "../../setup/revealed.js";

const LONG = { timeout: 5 * 60_000 };
const POLL = { timeout: 3 * 60_000, interval: 500 };
const ZONE = "shop.example.com";
const OUTSIDE = "host4" as Host;
const LIFETIME_S = 120;

describeIf("a wildcard", condaObstacle(CADDY), () => {
  describeWithLab("through a DNS challenge", () => {
    const cluster = useOwnLab({ hosts: 4, managers: 0 });
    const client = new RouteClient(cluster);
    const skep = (...words: string[]) => cluster.skepOn(cluster.manager).output(words);
    const docker = (host: Host, ...words: string[]) =>
      runProgram(["docker", "-H", `unix://${cluster.lab.host(host).dockerSocket}`, ...words]);
    const legoOn = async (host: Host) =>
      (await docker(host, "ps", "-aq", "--filter=name=skep-lego")).trim();
    const route = async () => (await client.list()).Routes[0];
    const records = () => knot.lookUp(`_acme-challenge.${ZONE}`, "TXT");
    const file = (name: string, text: string): string => {
      writeFileSync(join(cluster.dir, name), text);
      return join(cluster.dir, name);
    };
    let knot: Knot;
    let pebble: Pebble;

    /** While it is closed, lego waits with its record in place: only its check is a query without flags. */
    async function setNameServer(state: "closed" | "open"): Promise<void> {
      const rule = `udp dport 53 @th,80,8 0 reject`;
      const closing = `table ip stall { chain in { type filter hook input priority 0; ${rule}; }; }`;
      await cluster.run(OUTSIDE, ["nft", state === "closed" ? closing : "delete table ip stall"]);
    }

    beforeAll(async () => {
      const { address } = cluster.lab.host(OUTSIDE);
      await skep("swarm", "init");
      const token = await skep("swarm", "join-token", "--quiet", "manager");
      for (const host of HOSTS) {
        await importRouterImage(cluster.lab.host(host).dockerSocket);
        await importLegoImage(cluster.lab.host(host).dockerSocket);
        await cluster.run(host, ["sh", "-c", `echo ${address} ns.${ZONE} >>/etc/hosts`]);
        if (host !== "host1")
          await cluster.skepOn(host).output(["swarm", "join", "--token", token, ADDRESS_OF.host1]);
      }
      const prefix = [
        "nsenter",
        `--target=${cluster.lab.daemonsOf(OUTSIDE).pidOf("dockerd")}`,
        "--net",
        "--",
      ];
      knot = await Knot.start({ zone: ZONE, prefix, address, port: 53 });
      const dns = { server: knot.server };
      pebble = await Pebble.start({
        prefix,
        address,
        dns,
        validationPort: 80,
        lifetimeSeconds: LIFETIME_S,
      });
      await client.trust(pebble.issuingRootPem);
      await skep("secret", "create", "dns", file("dns.env", knotCredentials(knot, btoa("wrong"))));
      await skep(
        "router",
        "update",
        `--acme-directory=${pebble.directory}`,
        `--acme-roots=${file("pebble.pem", pebble.rootsPem)}`,
        "--acme-dns=rfc2136",
        "--acme-dns-credentials=dns",
        `--acme-dns-resolver-add=${address}`,
      );
    }, LONG.timeout);
    afterAll(async () => {
      await knot[Symbol.asyncDispose]();
      await pebble[Symbol.asyncDispose]();
    });

    async function expectServedAndClean(): Promise<void> {
      await eventuallyPasses(async () => {
        for (const host of HOSTS) {
          const way = { from: OUTSIDE, to: ADDRESS_OF[host] };
          expect(await client.get(`https://${host}.${ZONE}/`, way)).toMatchObject({ status: 200 });
          expect(await legoOn(host)).toBe("");
        }
      });
      expect(await records()).toEqual([]);
      expect(await skep("service", "ls")).not.toContain("skep-lego");
    }

    test("wrong credentials are reported, also by a retry", LONG, async () => {
      await skep(...createApp("web", ["--replicas=2", `--route=*.${ZONE}:3000`]));
      const problem = "lego cannot create the TXT record";
      await expect
        .poll(async () => JSON.stringify(await cluster.skepOn("host1").run(["route", "ls"])), POLL)
        .toContain(problem);
      expect(await cluster.skepOn("host1").run(["route", "retry", `*.${ZONE}`])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(problem),
      });
      expect(pebble.orders()).toEqual({ unvalidated: 2 });
    });

    test("their rotation brings the certificate", LONG, async () => {
      const right = `${knotCredentials(knot)}RFC2136_PROPAGATION_TIMEOUT=300`;
      await skep("secret", "rotate", "dns", file("dns.env", right));
      await expect.poll(route, POLL).toMatchObject({ State: "ready", Problems: [] });
      await expectServedAndClean();
    });

    test("a new leader finishes the renewal that lego has begun", LONG, async () => {
      const before = (await route())?.Certificate.NotAfter;
      const leader = await cluster.leaderAmong(HOSTS);
      const others = HOSTS.filter((host) => host !== leader);
      cluster.manager = others[0]!;
      await skep("node", "update", "--availability=pause", leader);
      await setNameServer("closed");
      await expect.poll(records, POLL).toHaveLength(1);

      let shown = "";
      for (const host of others) {
        const id = await legoOn(host);
        if (id !== "")
          shown +=
            (await docker(host, "inspect", id)) +
            (await docker(host, "logs", id)) +
            (await docker(host, "exec", id, "ps"));
      }
      expect(shown).toContain("--dns=rfc2136");
      expect(revealed(shown, knot.key.secret, "PRIVATE KEY")).toEqual([]);

      await cluster.lab.cut(leader);
      await cluster.leaderAmong(others);
      expect(pebble.orders()).toEqual({ [ZONE]: 1, unvalidated: 3 });
      await setNameServer("open");
      await expect.poll(async () => (await route())?.Certificate.NotAfter, POLL).not.toBe(before);
      await cluster.lab.mend(leader);
      await skep("node", "update", "--availability=active", leader);
      await expectServedAndClean();
      expect(pebble.orders()).toEqual({ [ZONE]: 2, unvalidated: 2 });
    });

    test("an order is repeated elsewhere if lego's host is lost", LONG, async () => {
      await setNameServer("closed");
      const routes = [`--route-rm=*.${ZONE}:3000`, `--route-add=*.lost.${ZONE}:3000`];
      await skep("service", "update", "--detach", ...routes, "web");
      await expect
        .poll(() => knot.lookUp(`_acme-challenge.lost.${ZONE}`, "TXT"), POLL)
        .toHaveLength(1);
      const lost = HOSTS[(await Promise.all(HOSTS.map(legoOn))).findIndex(Boolean)]!;
      const others = HOSTS.filter((host) => host !== lost);
      cluster.manager = others[0]!;
      await cluster.lab.cut(lost);
      await cluster.leaderAmong(others);
      await setNameServer("open");
      await expect.poll(async () => (await route())?.Certificate.NotAfter, POLL).toBeDefined();
      await cluster.lab.mend(lost);
    });

    test(
      "lego removes its record although its task is stopped, and no container stays",
      LONG,
      async () => {
        await setNameServer("closed");
        await skep("service", "update", "--detach", `--route-add=*.new.${ZONE}:3000`, "web");
        const added = () => knot.lookUp(`_acme-challenge.new.${ZONE}`, "TXT");
        await expect.poll(added, POLL).toHaveLength(1);
        const services = await skep(
          "service",
          "ls",
          "--quiet",
          "--filter=label=skep.dns-challenge",
        );
        await skep("service", "rm", "web", ...services.split("\n"));
        await setNameServer("open");
        await expect.poll(() => Promise.all(HOSTS.map(legoOn)), POLL).toEqual(["", "", ""]);
        expect(await added()).toEqual([]);
      },
    );
  });
});
