// Routes with real Caddy. Each test goes on from the one before.
import { execFileSync } from "node:child_process";

import { beforeAll, expect, test } from "vitest";

import { useCalmLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { RouteClient } from "../../routes/requests.js";
import { createApp } from "../../routes/routed-app.js";
import { CADDY, importRouterImage, provideCaddy } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { patienceMs } from "../../setup/patience.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

describeIf("routes", condaObstacle(CADDY), () => {
  describeWithLab("on three hosts", () => {
    const cluster = useCalmLab("rt-");
    const client = new RouteClient(cluster);
    const skep = (...words: string[]) => cluster.skepOn("host1").output(words);
    const store = async (kind: string, name: string, text: string, verb = "create") =>
      expect(await cluster.skepOn("host1").run([kind, verb, name, "-"], text)).toMatchObject({
        code: 0,
      });
    const reloads = async () =>
      (await cluster.skepOn("host1").run(["service", "logs", "skep-router"])).stderr.match(
        /server running/g,
      )?.length;

    beforeAll(async () => {
      await provideCaddy();
      await Promise.all(
        cluster.lab.hosts.map(({ dockerSocket }) => importRouterImage(dockerSocket)),
      );
      await skep("network", "create", "--driver=overlay", "rt-net");
    }, patienceMs(300_000));

    test("one flag gives a service an HTTPS address on every host", async () => {
      const flags = ["--network=rt-net", "--replicas=2", "--route=shop.test:3000"];
      await skep(...createApp("rt-web", flags));
      await client.trust();
      for (const host of HOSTS) {
        const seen = await client.described("https://shop.test/?[1-40]", { to: ADDRESS_OF[host] });
        expect(new Set(seen.map(({ task }) => task)).size, host).toBe(2);
        expect(seen[0]?.headers).toMatchObject({
          host: "shop.test",
          "x-forwarded-for": ADDRESS_OF.host1,
          "x-forwarded-proto": "https",
        });
      }
      expect(await client.get("https://shop.test/")).toMatchObject({ protocol: "2" });
      const [overIpv6] = await client.described("https://shop.test/", { to: "[::1]" });
      expect(overIpv6?.headers["x-real-ip"]).toBe("::1");
      expect(await client.get("http://shop.test/a?b")).toMatchObject({
        status: 308,
        location: "https://shop.test/a?b",
      });
      expect(await client.get("http://other.test/")).toMatchObject({ status: 404 });
      expect(await skep("route", "ls")).toMatch(/https:\/\/shop.test +rt-web .*ready/);
    });

    test(
      "a maintenance page outlasts an update and its rollback on every host",
      async () => {
        const statuses = () =>
          Promise.all(
            HOSTS.map(
              async (host) =>
                (await client.get("https://shop.test/", { to: ADDRESS_OF[host] })).status,
            ),
          );
        await skep("route", "maintenance", "on", "rt-web");
        await skep("service", "update", "--quiet", "--env-add=VERSION=next", "rt-web");
        await skep("service", "rollback", "--quiet", "rt-web");
        expect(await statuses()).toEqual(HOSTS.map(() => 503));
        expect(await skep("route", "ls")).toMatch(/https:\/\/shop.test +rt-web .*maintenance/);
        await skep("route", "maintenance", "off", "shop.test");
        expect(await statuses()).toEqual(HOSTS.map(() => 200));
      },
      patienceMs(180_000),
    );

    test("paths, wildcards, redirects, passwords and directives", async () => {
      const hashing = ["hash-password", "--bcrypt-cost=4", "--plaintext=sesame"];
      await store(
        "secret",
        "rt-users",
        `ann:${String(execFileSync(await provideCaddy(), hashing))}`,
      );
      await store("config", "rt-caddy", 'request_header X-Added "by {host}"\nrespond /gone 410\n');
      const routes = [
        "shop.test/api:3000,strip,caddy=rt-caddy",
        "shop.test/admin:3000,auth=rt-users",
        "*.shop.test:3001,h2c",
        "www.shop.test/old,redirect=https://shop.test/new",
        "plain.test:3000,tls=off",
      ];
      // It has no network, so routers reach it on the ingress network.
      await skep(
        ...createApp("rt-api", ["--env=VERSION=api", ...routes.map((one) => `--route=${one}`)]),
      );
      const one = async (url: string, ...flags: string[]) =>
        (await client.described(url, { flags }))[0];
      expect(await one("https://shop.test/api/a?b")).toMatchObject({
        version: "api",
        url: "/a?b",
        headers: { "x-added": "by shop.test", "x-forwarded-prefix": "/api" },
      });
      expect(await one("https://shop.test/apis")).toMatchObject({ version: "1", url: "/apis" });
      expect(await one("https://any.shop.test/")).toMatchObject({ httpVersion: "2.0" });
      expect(await one("http://plain.test/")).toMatchObject({ version: "api" });
      expect(await client.get("https://www.shop.test/old/a?b")).toMatchObject({
        location: "https://shop.test/new/a?b",
      });
      const { location } = await client.get("https://www.shop.test/old.evil.test/..%2fold/");
      expect(location).toMatch(/^https:\/\/shop.test\/new\//);
      for (const path of ["/admin", "/ADMIN/a", "//admin", "/a/../admin", "/%61dmin"])
        expect(await client.get(`https://shop.test${path}`), path).toMatchObject({ status: 401 });
      expect(await one("https://shop.test/admin", "--user", "ann:sesame")).toMatchObject({
        version: "api",
      });
      const stream = await client.get("https://shop.test/stream", {
        flags: ["--no-buffer", "--max-time", "2"],
      });
      expect(stream.body).toBe("data: first\n\n");
    });

    test("directives with an error are reported, and the former ones stay", async () => {
      await store("config", "rt-caddy", "reverse_proxy 127.0.0.1:1\n", "rotate");
      await eventuallyPasses(async () =>
        expect(await skep("route", "ls")).toContain("the handler reverse_proxy is not allowed"),
      );
      const [seen] = await client.described("https://shop.test/api/");
      expect(seen?.headers["x-added"]).toBe("by shop.test");
    });

    test("docker keeps the route, and a change of tasks causes no reload", async () => {
      const before = await reloads();
      expect(before).toBeGreaterThan(0);
      await cluster.docker(["service", "update", "--detach", "--env-add=VERSION=2", "rt-web"]);
      await eventuallyPasses(async () => {
        const seen = await client.described("https://shop.test/?[1-6]");
        expect(seen.map(({ version }) => version).join("")).toBe("222222");
      });
      expect(await reloads()).toBe(before);
    });

    test("a canary gets the requests with its header, and is aborted when it answers 500", async () => {
      await cluster.converged();
      const canary = ["--canary=1", "--canary-header=X-Try=yes", "--canary-max-errors=5"];
      await skep(
        "service",
        "update",
        "--quiet",
        ...canary,
        "--env-add=VERSION=3",
        "--env-add=STATUS=500",
        "--ready-compare=off",
        "rt-web",
      );
      const way = { flags: ["--header", "X-Try: yes"] };
      await eventuallyPasses(async () =>
        expect(await client.get("https://shop.test/", way)).toMatchObject({ status: 500 }),
      );
      const others = await client.described("https://shop.test/?[1-9]");
      expect(others.map(({ version }) => version).join("")).toBe("222222222");
      await client.all("https://shop.test/?[1-30]", way);
      await eventuallyPasses(async () => {
        const state = await skep(
          "service",
          "inspect",
          "--format={{.UpdateStatus.State}}",
          "rt-web",
        );
        expect(state).toBe("rollback_completed");
      });
      expect(await client.described("https://shop.test/", way)).toMatchObject([{ version: "2" }]);
    });

    test("the router ends with the last route, and leaves nothing behind", async () => {
      await skep("service", "rm", "rt-web", "rt-api");
      await eventuallyPasses(async () => {
        for (const host of HOSTS)
          expect(
            await cluster.run(host, [
              "sh",
              "-c",
              "ss -Hlnt sport 443; ls /dev/shm; nft list tables",
            ]),
          ).not.toMatch(/443|router/);
      });
    });
  });
});
