/** A real Caddy behind HAProxy, with certificates from Pebble, on the loopback interface. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { beforeAll, expect, test } from "vitest";

import { hasApt } from "../../../deploy/provision/apt.mjs";
import { routeTable } from "../../../manager/features/routes/route-table.js";
import { CHALLENGE_PATH } from "../../../shared/model/router.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { provideHaproxy, redirectingProxy, startHaproxy } from "../../routes/haproxy.js";
import { KeeperWorld } from "../../routes/keeper-world.js";
import { Pebble } from "../../routes/pebble.js";
import { describeWithCaddy, served, startCaddy, startTask } from "../../routes/real-caddy.js";
import { selfSigned } from "../../routes/self-signed.js";
import { describeIf } from "../../setup/requirements.js";

const HOST = "shop.example.com";
const [PROXY, VISITOR] = ["127.0.0.2", "127.0.0.3"];
/** The proxy's ports, on Caddy's address. */
const [EDGE, STRICT_EDGE] = [21_443, 22_443];
const HTTPS = { scheme: "https" } as const;
const LOCKED = { ...HTTPS, accounts: [{ username: "a", password: `$2y$05$${"a".repeat(53)}` }] };

const startEcho = () =>
  startTask(({ headers }, response) =>
    response.end([headers["x-forwarded-proto"], headers["x-real-ip"]].join(" ")),
  );

const claiming = (scheme: string, localAddress: string) => ({
  localAddress,
  headers: { "x-forwarded-proto": scheme },
});

describeIf("behind a proxy", hasApt() ? undefined : "there is no apt", () => {
  beforeAll(async () => {
    await provideHaproxy();
  }, 300_000);

  describeWithCaddy("a router", () => {
    test.each(["https", "http"] as const)(
      "gets a certificate through a redirect, and serves a proxy that uses %s",
      async (scheme) => {
        const [caddy, task] = [await startCaddy(), await startEcho()];
        const { address, ports } = caddy;
        await using world = await KeeperWorld.create(systemClock);
        await using pebble = await Pebble.start({
          validationPort: world.port,
          dns: { all: address },
        });
        const tls = scheme === "https" ? "ssl verify none" : "";
        const root = join(caddy.folder, "root.pem");
        writeFileSync(root, pebble.issuingRootPem);
        await startHaproxy(
          redirectingProxy(
            address,
            [world.port, EDGE],
            `${address}:${ports[scheme]} source ${PROXY} ${tls}`,
          ),
        );
        await startHaproxy(
          redirectingProxy(
            address,
            [STRICT_EDGE + 1, STRICT_EDGE],
            `${address}:${ports.https} ssl verify required ca-file ${root}`,
          ),
        );
        world.addresses = [address];
        world.httpsPort = EDGE;
        await world.configure({
          acmeDirectory: pebble.directory,
          acmeRoots: pebble.rootsPem,
          trustedProxies: `${PROXY}/32`,
        });
        await world.route(`${HOST}:${task.port}`);
        const publish = () => caddy.load(routeTable(world.store.committed, Date.now()));
        const visit = (port: number) =>
          caddy.ask(`https://${HOST}/`, { port, localAddress: VISITOR });
        await publish();
        expect((await visit(STRICT_EDGE)).status).toBe(503);

        await world.elect();
        await eventuallyPasses(async () => {
          await publish();
          expect(world.status(`${HOST}:80`).problem).toBeUndefined();
          expect((await visit(STRICT_EDGE)).status).toBe(200);
        });
        expect(pebble.orders()).toEqual({ [HOST]: 1 });
        expect(await visit(EDGE)).toMatchObject({ status: 200, text: `https ${VISITOR}` });
      },
    );

    test("answers a challenge over HTTPS before passwords and redirects", async () => {
      const caddy = await startCaddy();
      const routes = [served("a.test:1", LOCKED), served("b.test,redirect=https://a.test", HTTPS)];
      await caddy.load({ routes, challengeSuffix: "s" });
      await eventuallyPasses(async () => {
        await caddy.ask("https://a.test/");
      });
      for (const [host, status] of Object.entries({ "a.test": 401, "b.test": 308 })) {
        expect((await caddy.ask(`https://${host}${CHALLENGE_PATH}t`)).text).toBe("t.s");
        expect((await caddy.ask(`https://${host}${CHALLENGE_PATH}t/x`)).status).toBe(status);
      }
      await expect(caddy.ask("https://unrouted.test/")).rejects.toThrow("alert");
    });

    test("prefers a certificate that covers the name to the placeholder", async () => {
      const [caddy, { port }] = [await startCaddy(), await startEcho()];
      const { certificatePem: ca, keyPem } = await selfSigned(["*.shop.test"]);
      const certificates = [{ id: "c", chainPem: ca, keyPem }];
      await caddy.load({
        routes: [served(`a.shop.test:${port}`, HTTPS), served(`b.test:${port}`, HTTPS)],
        certificates,
      });
      await eventuallyPasses(async () => {
        await caddy.ask("https://b.test/");
      });
      expect(
        (await caddy.ask("https://a.shop.test/", { ca, rejectUnauthorized: true })).status,
      ).toBe(200);
    });

    test("believes only a trusted proxy that TLS has ended", async () => {
      const [caddy, { port }] = [await startCaddy(), await startEcho()];
      const routes = [
        served(`a.test/app:${port}`, HTTPS),
        served(`*.b.test:${port}`, LOCKED),
        served(`plain.b.test:${port}`),
      ];
      await caddy.load({ routes, trustedProxies: [`${PROXY}/32`] });
      for (const [url, scheme, from, answer] of [
        ["a.test/app", "https", PROXY, { text: `https ${PROXY}` }],
        ["a.test/app", "http, HTTPS", PROXY, { text: `https ${PROXY}` }],
        ["a.test/app", "https, http", PROXY, { status: 308 }],
        ["a.test/app", "http", PROXY, { status: 308 }],
        ["a.test/app", "https", VISITOR, { status: 308 }],
        ["a.test/other", "https", PROXY, { status: 404 }],
        ["x.b.test/", "https", PROXY, { status: 401 }],
        ["plain.b.test/", "https", PROXY, { text: `https ${PROXY}` }],
        ["plain.b.test/", "https", VISITOR, { text: `http ${VISITOR}` }],
      ] as const)
        expect(
          await caddy.ask(`http://${url}`, claiming(scheme, from)),
          `${url} ${scheme} ${from}`,
        ).toMatchObject(answer);

      await startHaproxy(`listen balancer
        bind ${caddy.address}:${EDGE}
        server router ${caddy.address}:${caddy.ports.http} source ${PROXY} send-proxy-v2`);
      const balanced = { ...claiming("https", VISITOR), port: EDGE };
      expect((await caddy.ask("http://a.test/app", balanced)).status).toBe(308);
      expect((await caddy.ask("http://plain.b.test/", balanced)).text).toBe(`http ${VISITOR}`);
    });
  });
});
