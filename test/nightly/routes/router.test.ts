// The router on bad days. Each test goes on from the one before.
import { randomUUID } from "node:crypto";

import { beforeAll, expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { withClients } from "../../routes/clients.js";
import { RouteClient } from "../../routes/requests.js";
import { createApp } from "../../routes/routed-app.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { selfSigned } from "../../routes/self-signed.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf, describeWithLab } from "../../setup/requirements.js";

const LONG = { timeout: 5 * 60_000 };

describeIf("the router", condaObstacle(CADDY), () => {
  describeWithLab("on hosts with mixed engines behind firewalls", () => {
    const cluster = useOwnLab({ hosts: 3, managers: 1, engine: "mixed", firewall: "ufw" });
    const client = new RouteClient(cluster);
    const skep = (...words: string[]) => cluster.skepOn("host1").output(words);
    const sh = (host: Host, script: string) => cluster.run(host, ["sh", "-ec", script]);
    const update = (...words: string[]) => skep("service", "update", "--quiet", ...words);
    const updateFails = async (...words: string[]) =>
      expect(await cluster.skepOn("host1").run(["service", "update", ...words])).toMatchObject({
        code: 1,
        stderr: expect.stringContaining("Caddy refuses"),
      });
    const store = async (kind: string, name: string, text: string) =>
      expect(await cluster.skepOn("host1").run([kind, "create", name, "-"], text)).toMatchObject({
        code: 0,
      });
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
    }, LONG.timeout);

    test(
      "the command names the program that has a port, and the router starts once it is free",
      LONG,
      async () => {
        const listen = `${process.execPath} -e 'net.createServer().listen(443)' >/dev/null 2>&1 & echo $!`;
        const pids = await Promise.all(HOSTS.map((host) => sh(host, listen)));
        const flags = ["--network=shop", "--replicas=2", "--constraint=node.role==worker"];
        expect(
          await cluster.skepOn("host1").run(createApp("web", [...flags, "--route=shop.test:3000"])),
        ).toMatchObject({
          code: 1,
          stderr: expect.stringMatching(/port 443 is in use by node \(pid \d+\)/),
        });
        await Promise.all(HOSTS.map((host, at) => sh(host, `kill ${pids[at]!}`)));
        await eventuallyPasses(async () =>
          expect((await client.list()).Routes).toMatchObject([{ State: "ready", Problems: [] }]),
        );
        await client.trust();
        expect(await client.get("https://shop.test/", { to: ADDRESS_OF.host1 })).toMatchObject({
          status: 200,
        });
      },
    );

    test("a routed task reaches neither another stack nor the administration", LONG, async () => {
      await skep(
        ...createApp("other", ["--network=other", "--mode=global", "--route=other.test:3000"]),
      );
      const [web] = await cluster.containersOf("web", "shop");
      const others = await cluster.containersOf("other", "other");
      const reaches = (address: string) =>
        cluster.within(web!, `nc -w 1 ${address} 3000 </dev/null && echo yes || echo no`);
      expect(await reaches("web")).toBe("yes");
      for (const { address } of others) expect(await reaches(address), address).toBe("no");
      const sockets = await sh("host2", "ss -Hlntup | grep caddy");
      expect(sockets.match(/:\d+ /g)?.toSorted()).toEqual([":443 ", ":80 "]);
      expect(await sh("host2", "stat -c '%a %U' /dev/shm/skep.router.*")).toBe("700 root");
    });

    test(
      "directives that fail only when they are loaded close their own route alone",
      LONG,
      async () => {
        await store("config", "good", "respond /teapot 418");
        await store("config", "bad", "@a path_regexp (\nrespond @a 403");
        await updateFails(
          "--route-add=good.test:3000,caddy=good",
          "--route-add=bad.test:3000,caddy=bad",
          "other",
        );
        expect(await skep("route", "ls")).toMatch(
          /bad.test .*failing .*Caddy refuses its directives: .*missing closing \)/,
        );
        expect(await client.get("https://good.test/teapot")).toMatchObject({ status: 418 });
        expect(await client.get("https://bad.test/")).toMatchObject({ status: 503 });
        await update("--route-rm=bad.test", "other");
      },
    );

    test(
      "a certificate of one's own replaces the local one, and reaches no disk of a worker",
      LONG,
      async () => {
        const { certificatePem, keyPem } = await selfSigned(["other.test"]);
        await store("secret", "own", certificatePem + keyPem);
        await update("--route-add=other.test:3000,cert=own", "other");
        expect(await client.get("https://other.test/")).toMatchObject({ status: 0 });
        await client.trust(certificatePem);
        expect(await client.get("https://other.test/")).toMatchObject({ status: 200 });
        const holders = (host: Host) =>
          sh(
            host,
            `grep -rlF -- '${keyPem.split("\n")[2]!}' ${cluster.dir}/${host}/skep* /dev/shm || true`,
          );
        expect(await holders("host2")).toBe("");
        await sh("host2", `echo '${keyPem}' >/dev/shm/${randomUUID()}`);
        expect(await holders("host2")).not.toBe("");
      },
    );

    test("a certificate that Caddy cannot read holds up no other route", LONG, async () => {
      const request =
        "req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=odd.test -addext subjectAltName=DNS:odd.test";
      await store(
        "secret",
        "odd",
        await sh("host1", `openssl ${request} -addext subjectKeyIdentifier=critical,hash`),
      );
      await updateFails(
        "--route-add=odd.test:3000,cert=odd",
        "--route-add=later.test:3000",
        "other",
      );
      expect(await skep("route", "ls")).toMatch(
        /odd.test .*failing .*Caddy refuses its certificate: x509/,
      );
      expect(await client.get("https://later.test/")).toMatchObject({ status: 200 });
      await update("--route-rm=odd.test", "other");
    });

    test("an error is logged without the client's tokens", LONG, async () => {
      await update("--route-add=closed.test:3000", "other");
      const flags = ["--header", "X-Api-Key: sesame"];
      expect(await client.get("https://closed.test/drop?token=sesame", { flags })).toMatchObject({
        status: 502,
      });
      const log = await sh("host2", "docker logs $(docker ps -qf name=skep-router) 2>&1");
      expect(log).toMatch(/"host":"closed.test","path":"\/drop"/);
      expect(log).not.toContain("sesame");
    });

    test("a router that is restarted behind Skep's back serves again", LONG, async () => {
      await sh("host2", "docker restart $(docker ps -qf name=skep-router)");
      await eventuallyPasses(async () =>
        expect(await client.get("https://shop.test/")).toMatchObject({ status: 200 }),
      );
      await cluster.converged();
    });

    test("the client's address is believed only from a trusted load balancer", LONG, async () => {
      const seen = async (from: Host, ...flags: string[]) =>
        (await client.described("https://shop.test/", { from, flags }))[0]?.headers["x-real-ip"];
      const forwarded = ["--header", "X-Forwarded-For: 192.0.2.7"];
      await skep("router", "update", `--trusted-proxy-add=${ADDRESS_OF.host3}/32`);
      await eventuallyPasses(async () =>
        expect(await seen("host3", ...forwarded)).toBe("192.0.2.7"),
      );
      expect(await seen("host1", ...forwarded)).toBe(ADDRESS_OF.host1);
      const proxied = `const socket = net.connect(443, "${ADDRESS_OF.host2}");
        socket.write("PROXY TCP4 192.0.2.8 192.0.2.1 1234 443\\r\\n", () => {
          const createConnection = () => tls.connect({ socket, servername: "shop.test", rejectUnauthorized: false });
          https.get("https://shop.test/", { createConnection }, (r) => r.pipe(process.stdout)).on("error", () => console.log("refused"));
        });`;
      expect(await cluster.run("host3", [process.execPath, "-e", proxied])).toContain(
        '"x-forwarded-for":"192.0.2.8"',
      );
      expect(await cluster.run("host1", [process.execPath, "-e", proxied])).toBe("refused");
    });

    test(
      "it serves without managers and without skepd, and does not reload when they return",
      LONG,
      async () => {
        const reloads = () =>
          sh(
            "host2",
            "docker logs $(docker ps -qf name=skep-router) 2>&1 | grep -c 'server running'",
          );
        const before = await reloads();
        const result = await during(async () => {
          for (const host of HOSTS) await cluster.lab.kill(host, "skepd");
          expect(await versions(5)).toHaveLength(5);
          for (const host of HOSTS.toReversed()) await cluster.lab.start(host, "skepd");
          await cluster.converged();
          await eventuallyPasses(async () =>
            expect((await client.list()).Routes.at(-1)).toMatchObject({ State: "ready" }),
          );
        });
        expect(result).toMatchObject({ failures: [], openSockets: HOSTS.length });
        expect(await reloads()).toBe(before);
      },
    );

    test("it runs on chosen nodes only, and returns after a power cut", LONG, async () => {
      await skep("router", "update", "--drain-delay=1s", "--constraint-add=node.hostname==host2");
      await eventuallyPasses(async () =>
        expect(await sh("host3", "ss -Hlnt sport 443; ls /dev/shm")).not.toMatch(/443|router/),
      );
      await cluster.lab.off("host2");
      await cluster.lab.on("host2");
      await eventuallyPasses(async () =>
        expect(await client.get("https://shop.test/", { from: "host2" })).toMatchObject({
          status: 200,
        }),
      );
    });
  });
});
