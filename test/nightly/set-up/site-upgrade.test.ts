// `skep cluster upgrade` from the package of release 0.3.0, with routes, a webhook and backups.
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { DEFAULT_RESTIC_IMAGE } from "../../../shared/model/backup.js";
import { DEFAULT_ROUTER_IMAGE } from "../../../shared/model/router.js";
import { importResticImage, RESTIC } from "../../backups/restic-image.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { PrivateSystem } from "../../e2e/private-system.js";
import { releaseMissing, releasePackage } from "../../e2e/release-package.js";
import { SshHosts } from "../../e2e/ssh-hosts.js";
import { Pebble } from "../../routes/pebble.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { adviceIn } from "../../setup/advice.js";
import { commandLine } from "../../setup/command-line.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";
import { expectSuccess } from "../../shop/running-shop.js";

const RELEASE = "35840bd";
const NAMES = ["host1", "host2", "host3"];
const LONG = { timeout: 30 * 60_000 };

/** The image of restic has busybox, too. */
const SHELL = `--quiet --no-resolve-image --stop-signal SIGKILL --entrypoint sh ${DEFAULT_RESTIC_IMAGE} -c`;
const RECEIVE = `http.createServer((request, response) => request.pipe(fs.createWriteStream("/run/posted" +
  request.url, { flags: "a" })).on("close", () => response.end())).listen(9000, "192.0.2.1")`;
const SERVERS = `mkdir /run/posted
systemd-run ${process.execPath} -e '${RECEIVE}'
/usr/sbin/sshd -p 2222 -o 'Subsystem sftp internal-sftp' -E /run/sftp.log </dev/null
echo "[192.0.2.1]:2222 $(cat /run/sshd/key.pub)" >/run/known-hosts`;
const SITE = `skep service create --name web --route shop.example.com:80 --route shop.test:80 \\
  --mount source=pages,target=/pages --label skep.backup.pages.keep=3 ${SHELL} 'httpd -f -h /pages'
skep exec web -- sh -c 'echo honey >/pages/index.html'
echo http://192.0.2.1:9000/token | skep webhook create --url-stdin --event job.failed ops
echo word | skep backup setup sftp://admin@192.0.2.1:2222/repository --password-file - \\
  --ssh-key /mnt/key --known-hosts /run/known-hosts --schedule @yearly
skep backup run pages
skep route ca >>/mnt/issuers.pem`;

const obstacle =
  PrivateSystem.obstacle ??
  PrivateSystem.dockerObstacle ??
  condaObstacle(CADDY) ??
  condaObstacle(RESTIC) ??
  releaseMissing(RELEASE);

describeIf("a site on release 0.3.0", obstacle, () => {
  let hosts: SshHosts;
  let pebble: Pebble;
  const run = (script: string) => hosts.on("host1", script);
  const secrets = () => run("skep secret ls --format '{{.Name}}'");
  /** The page and the certificates from each router. */
  const visit = (...names: string[]) =>
    run(`for name in ${names.join(" ")}; do for n in 1 2 3; do
      curl -fsS --noproxy '*' --cacert /mnt/issuers.pem --connect-to ::192.0.2.$n: -w '%{certs}' https://$name
    done; done`);
  const failJob = async (name: string) => {
    await run(`skep service create --name ${name} --schedule @yearly --restart-condition none ${SHELL} false
      skep service run --detach ${name}`);
    await eventuallyPasses(async () => expect(await notified()).toContain(name));
  };
  const notified = async () => (await run("cat /run/posted/token")).match(/(?<="name":")\w+/g);

  beforeAll(async () => {
    const oldPackage = await releasePackage(RELEASE, "--node=own");
    hosts = await SshHosts.start(3);
    for (const name of NAMES) {
      const { dockerSocket, share } = hosts.host(name);
      copyFileSync(oldPackage, join(share, "old.deb"));
      await hosts.on(name, "echo 192.0.2.2 shop.example.com new.example.com >>/etc/hosts");
      await hosts.on(name, "systemctl start docker; dpkg --install /mnt/old.deb");
      await importRouterImage(dockerSocket);
      await importResticImage(commandLine(["docker", "-H", `unix://${dockerSocket}`], process.env));
    }
    const token = await run("skep swarm init >/dev/null; skep swarm join-token --quiet manager");
    for (const name of NAMES.slice(1))
      await hosts.on(name, `skep swarm join --token ${token} 192.0.2.1:2377`);
    pebble = await Pebble.start({
      prefix: hosts.laptop.inNetwork,
      address: "192.0.2.254",
      validationPort: 80,
      dns: { all: "192.0.2.2" },
    });
    const { share } = hosts.host("host1");
    writeFileSync(join(share, "roots.pem"), pebble.rootsPem);
    writeFileSync(join(share, "issuers.pem"), pebble.issuingRootPem);
    copyFileSync(join(hosts.laptop.share, "key"), join(share, "key"));
    await run(
      `skep router update --acme-directory ${pebble.directory} --acme-roots /mnt/roots.pem`,
    );
    await run(`${SERVERS}\n${SITE}`);
    await eventuallyPasses(async () => expect(await visit("shop.example.com")).toContain("honey"));
    await failJob("before");
  }, LONG.timeout);

  afterAll(async () => {
    await hosts[Symbol.asyncDispose]();
    await pebble[Symbol.asyncDispose]();
  });

  test("keeps its routes and their certificates, and orders none", LONG, async () => {
    const before = await visit("shop.example.com", "shop.test");
    expect(before).toContain("BEGIN CERTIFICATE");
    expect(await secrets()).toContain("skep.webhook.ops");
    expectSuccess(await hosts.cluster("upgrade", ...NAMES.map((name) => `admin@${name}`)));
    await eventuallyPasses(async () => {
      expect(await secrets()).toBe("skep-backup.repository");
      expect(await run("skep route ls --format '{{.State}}'")).toBe("ready\nready");
    });
    expect(await visit("shop.example.com", "shop.test")).toBe(before);
    expect(pebble.orders()).toEqual({ "shop.example.com": 1 });
  });

  test("keeps its webhook, which repeats nothing", async () => {
    await failJob("after");
    expect(await notified()).toEqual(["before", "after"]);
  });

  test("restores the earlier backup, and takes another", async () => {
    await run("skep exec web -- rm /pages/index.html; skep backup restore pages");
    await eventuallyPasses(async () => expect(await visit("shop.test")).toContain("honey"));
    expect(await run("skep backup run pages")).toMatch(/is stored\n.* was restored/s);
  });

  test("gets the newer router when its administrator follows the warning", async () => {
    const routes = () => run("skep route ls 2>&1");
    const advice = adviceIn(await routes()).find(({ line }) => line.startsWith("router update"));
    await run(`skep ${advice!.line}`);
    expect(await run("skep service ls")).toContain(DEFAULT_ROUTER_IMAGE);
    expect(await routes()).not.toContain("router update");
    expect(await visit("shop.test")).toContain("honey");
  });

  test("orders for a new name with the same account", async () => {
    await run("skep service update --detach --route-add new.example.com:80 web");
    await eventuallyPasses(async () => expect(await visit("new.example.com")).toContain("honey"));
    expect(pebble.orders()).toEqual({ "shop.example.com": 1, "new.example.com": 1 });
    expect(pebble.log.match(/accounts in memory/g)).toHaveLength(1);
  });
});
