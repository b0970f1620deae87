// `skep cluster upgrade` from the package of the last release, while a service gets requests.
// The nightly tier also starts from release 0.2.0.
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { ensureImage, IMAGE } from "../../../deploy/provision/image.mjs";
import { WITH_NODE } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { PrivateSystem } from "../../e2e/private-system.js";
import { LAST_RELEASE, releaseMissing, releasePackage } from "../../e2e/release-package.js";
import { SshHosts } from "../../e2e/ssh-hosts.js";
import { type Answers, requestCommand } from "../../network/requests.js";
import { describeIf } from "../../setup/requirements.js";
import { expectSuccess } from "../../shop/running-shop.js";

const RELEASE = process.env["SKEP_TEST_UPGRADE_FROM"] ?? LAST_RELEASE;
/** Release 0.2.0 has no such flag, and always packs this machine's Node.js. */
const PACKAGE_FLAGS = RELEASE === "df63b63" ? [] : ["--node=own"];
const NAMES = ["host1", "host2", "host3"];
const LOGINS = NAMES.map((name) => `admin@${name}`);
const LONG = { timeout: 30 * 60_000 };
const INSTALLED = "dpkg-query --show --showformat '${Version}' skep";
const SERVER = `require("http").createServer((_, response) =>
  response.end(require("fs").readFileSync("/run/secrets/word"))).listen(80)`;
const DEPLOY = `echo honey | skep secret create word -
skep network create --driver overlay back
skep service create --name web --mode global --network back --publish 8080:80 --secret word \\
  --mount source=data,target=/data --no-resolve-image --stop-signal SIGKILL ${WITH_NODE.join(" ")} ${IMAGE} ${process.execPath} -e '${SERVER}'`;
const URLS = [1, 2, 3].map((number) => `http://192.0.2.${number}:8080/`).join(" ");
const CONTAINER_OF_WEB = "docker ps --quiet --filter label=com.docker.swarm.service.name=web";
const COUNT_TASKS_IN_DNS = `docker exec $(${CONTAINER_OF_WEB}) nslookup tasks.web | grep -c '^Address: 10'`;
/** With it, the new daemon ends at its start. */
const BREAK = "echo 'no-such-key: 1' >>/etc/skep/skepd.yaml";

const obstacle = PrivateSystem.obstacle ?? PrivateSystem.dockerObstacle ?? releaseMissing(RELEASE);

describeIf(`a cluster of release ${RELEASE}`, obstacle, () => {
  let hosts: SshHosts;
  const onAll = (script: string): Promise<string[]> =>
    Promise.all(NAMES.map((name) => hosts.on(name, script)));

  beforeAll(async () => {
    const oldPackage = await releasePackage(RELEASE, ...PACKAGE_FLAGS);
    hosts = await SshHosts.start(3);
    for (const name of NAMES) {
      const host = hosts.host(name);
      copyFileSync(oldPackage, join(host.share, "old.deb"));
      await hosts.on(name, "systemctl start docker; dpkg --install /mnt/old.deb");
      await ensureImage(host.dockerSocket);
    }
    const token = await hosts.on(
      "host1",
      "skep swarm init >/dev/null; skep swarm join-token --quiet manager",
    );
    for (const name of NAMES.slice(1))
      await hosts.on(name, `skep swarm join --token ${token} 192.0.2.1:2377`);
    await hosts.on("host1", DEPLOY);
    await onAll(`hostname | docker exec --interactive $(${CONTAINER_OF_WEB}) tee /data/host`);
    // Without a health check, a task counts as running before it listens.
    await eventuallyPasses(async () => {
      const probe = hosts.program(...requestCommand({ url: URLS, count: 30, perSecond: 0 }));
      expect(JSON.parse(await probe.output([]))).toMatchObject({ answers: { "200 honey": 30 } });
    });
  }, LONG.timeout);
  afterAll(() => hosts[Symbol.asyncDispose]());

  test("is upgraded without a failed request or a replaced task", LONG, async () => {
    const containers = "docker ps --quiet --no-trunc | sort";
    const before = await onAll(containers);
    const [old] = await onAll(INSTALLED);
    const requests = { url: URLS, count: Infinity, perSecond: 30, until: "/mnt/done" };
    const load = hosts.program(...requestCommand(requests)).output([]);
    try {
      expectSuccess(await hosts.cluster("upgrade", ...LOGINS));
    } finally {
      writeFileSync(join(hosts.laptop.share, "done"), "");
    }
    const { answers, failures, sent } = JSON.parse(await load) as Answers;
    expect({ answers, failures }).toEqual({ answers: { "200 honey": sent }, failures: {} });
    expect(sent).toBeGreaterThan(requests.perSecond);
    expect(await onAll(COUNT_TASKS_IN_DNS)).toEqual(["3", "3", "3"]);
    expect(await onAll(containers)).toEqual(before);
    expect(await onAll(INSTALLED)).not.toContain(old);
    expect(await onAll("skep version --format '{{.Server.Version}}'")).not.toContain("0.1.0");
    expect(await hosts.on("host1", "skep swarm upgrade --format '{{.Upgrade}}'")).toBe(
      "Upgraded\nUpgraded\nUpgraded",
    );
    expect((await hosts.cluster("upgrade", ...LOGINS)).stdout).toMatch(
      /^(admin@host\d: checking\n){3}There is nothing to change.\n$/,
    );
  });

  test("starts new tasks on the volumes of the former release", LONG, async () => {
    const before = await onAll(CONTAINER_OF_WEB);
    await hosts.on("host1", "skep service update --quiet --force --update-parallelism 0 web");
    for (const container of await onAll(CONTAINER_OF_WEB)) expect(before).not.toContain(container);
    expect(await onAll(`docker exec $(${CONTAINER_OF_WEB}) cat /data/host`)).toEqual(NAMES);
  });

  test("stops at the first failure, continues later, and unlocks its managers", LONG, async () => {
    await hosts.on("host1", "skep service rm web; skep swarm update --autolock=true");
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
