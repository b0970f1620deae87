// `skep cluster upgrade` from the package of release 0.2.0, while customers order in the shop.
import { copyFileSync, cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { archivesObstacle, SHOP_FOLDER } from "../../../deploy/demo/shop/archives.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { PrivateSystem } from "../../e2e/private-system.js";
import { releaseMissing, releasePackage } from "../../e2e/release-package.js";
import { SshHosts } from "../../e2e/ssh-hosts.js";
import { type Answers, requestCommand } from "../../network/requests.js";
import { commandLine } from "../../setup/command-line.js";
import { describeIf } from "../../setup/requirements.js";
import { appImage, buildApp, importImages, SINGLE_DATABASE_FOLDER } from "../../shop/images.js";
import { expectSuccess } from "../../shop/running-shop.js";

const RELEASE = "df63b63";
const NAMES = ["host1", "host2", "host3"];
const LOGINS = NAMES.map((name) => `admin@${name}`);
const LONG = { timeout: 30 * 60_000 };
const INSTALLED = "dpkg-query --show --showformat '${Version}' skep";
/** With health checks, release 0.2.0 fails the migration, and the members of etcd cannot find each other. */
const DEPLOY = `cd /mnt/shop
off='{ healthcheck: !override { disable: true } }'
echo "services: { etcd: $off, migrate: $off }" >old.yaml
echo secret | skep secret create shop_db_password -
APP_IMAGE=${appImage("1")} skep stack deploy --resolve-image never -c compose.yaml -c traefik.yaml -c old.yaml shop`;
/** With it, the new daemon ends at its start. */
const BREAK = "echo 'no-such-key: 1' >>/etc/skep/skepd.yaml";

const obstacle =
  PrivateSystem.obstacle ??
  PrivateSystem.dockerObstacle ??
  archivesObstacle() ??
  releaseMissing(RELEASE);

describeIf("a cluster of release 0.2.0 with the shop", obstacle, () => {
  let hosts: SshHosts;
  const onAll = (script: string): Promise<string[]> =>
    Promise.all(NAMES.map((name) => hosts.on(name, script)));

  beforeAll(async () => {
    const oldPackage = await releasePackage(RELEASE);
    hosts = await SshHosts.start(3);
    for (const name of NAMES) {
      const host = hosts.host(name);
      copyFileSync(oldPackage, join(host.share, "old.deb"));
      await hosts.on(name, "systemctl start docker; dpkg --install /mnt/old.deb");
      const engine = commandLine(["docker", "--host", `unix://${host.dockerSocket}`], process.env);
      await importImages(engine, ["node", "etcd", "proxy", "db", "cache"]);
      await buildApp(engine, "1");
    }
    const token = await hosts.on(
      "host1",
      "skep swarm init >/dev/null; skep swarm join-token --quiet manager",
    );
    for (const name of NAMES.slice(1))
      await hosts.on(name, `skep swarm join --token ${token} 192.0.2.1:2377`);
    for (const folder of [SHOP_FOLDER, SINGLE_DATABASE_FOLDER])
      cpSync(folder, join(hosts.host("host1").share, "shop"), { recursive: true });
    await hosts.on("host1", DEPLOY);
  }, LONG.timeout);
  afterAll(() => hosts[Symbol.asyncDispose]());

  test("is upgraded without a failed request or a replaced task", LONG, async () => {
    const containers = "docker ps --quiet --no-trunc | sort";
    const before = await onAll(containers);
    const urls = [1, 2, 3].flatMap((n) =>
      [8080, 3000].map((port) => `http://192.0.2.${n}:${port}/orders?item=honey`),
    );
    const orders = {
      url: urls.join(" "),
      method: "POST",
      count: Infinity,
      perSecond: 30,
      until: "/mnt/done",
    } as const;
    const ordering = hosts.program(...requestCommand(orders)).output([]);
    try {
      expectSuccess(await hosts.cluster("upgrade", ...LOGINS));
    } finally {
      writeFileSync(join(hosts.laptop.share, "done"), "");
    }
    const { answers, failures, sent } = JSON.parse(await ordering) as Answers;
    const refused = Object.keys(answers).filter((answer) => !answer.startsWith("201 "));
    expect({ failures, refused }).toEqual({ failures: {}, refused: [] });
    expect(sent).toBeGreaterThan(orders.perSecond);
    console.log(`${sent} orders were placed during the upgrade`);
    expect(await onAll(containers)).toEqual(before);
    expect(await onAll("skep version --format '{{.Server.Version}}'")).not.toContain("0.1.0");
    expect(await hosts.on("host1", "skep swarm upgrade --format '{{.Upgrade}}'")).toBe(
      "Upgraded\nUpgraded\nUpgraded",
    );
    expect((await hosts.cluster("upgrade", ...LOGINS)).stdout).toMatch(
      /^(admin@host\d: checking\n){3}There is nothing to change.\n$/,
    );
  });

  test("stops at the first failure, continues later, and unlocks its managers", LONG, async () => {
    await hosts.on("host1", "skep stack rm shop; skep swarm update --autolock=true");
    writeFileSync(join(hosts.laptop.share, "bundle", "newer"), "");
    const [old] = await onAll(INSTALLED);
    const { stdout: plan } = await hosts.cluster("upgrade", "--plan", ...LOGINS);
    const [, first = ""] = /^ {2}admin@(\w+): upgrade/m.exec(plan) ?? [];
    await hosts.on(first, BREAK);
    expect(await hosts.cluster("upgrade", "--timeout", "10s", ...LOGINS)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(
        `The upgrade has stopped at admin@${first}, and has not changed`,
      ),
    });
    expect((await onAll(INSTALLED)).filter((version) => version === old)).toHaveLength(2);

    await hosts.on(first, "sed -i /no-such-key/d /etc/skep/skepd.yaml");
    expectSuccess(await hosts.cluster("upgrade", ...LOGINS));
    expect(await onAll(INSTALLED)).not.toContain(old);
    await eventuallyPasses(async () => expectSuccess(await hosts.cluster("check", ...LOGINS)));
  });
});
