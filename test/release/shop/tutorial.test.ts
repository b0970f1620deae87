// Runs the commands of `docs/tutorial/shop.md` on a laptop, with three fresh hosts that have only Docker. They
// reach no registry, so they get the public images from packages, and Pebble stands in for Let's Encrypt.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { archivesObstacle, SHOP_FOLDER } from "../../../deploy/demo/shop/archives.js";
import { buildOnDebian } from "../../../deploy/lab/images/build-on-debian.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { PrivateSystem } from "../../e2e/private-system.js";
import { SshHosts } from "../../e2e/ssh-hosts.js";
import { copyRecipe, DATABASE_IMAGE, RECIPE_FOLDER } from "../../postgres/images.js";
import { Pebble } from "../../routes/pebble.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { commandLine } from "../../setup/command-line.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";
import { importImages } from "../../shop/images.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const PAGE = readFileSync(new URL("../../../docs/tutorial/shop.md", import.meta.url), "utf8");
/** By the number of their section. */
const STEPS = PAGE.split(/^## (?=\d)/m).map((section) =>
  [...section.matchAll(/^```sh\n([^`]*)```$/gm)].map(([, script]) => script!).join(""),
);

const NAMES = ["host1", "host2", "host3"];
const NAME = "shop.example.com";
const addressOf = (host: string): string => `192.0.2.${host.slice(-1)}`;
const DNS = `printf '%s ${NAME}\\n' ${NAMES.map(addressOf).join(" ")} >>/etc/hosts; echo 'multi on' >/etc/host.conf`;
/** A user types the password, and the laptop cannot download Node.js. */
const SHELL = `cd /mnt/examples/shop; export DOCKER_BUILDKIT=0 CURL_CA_BUNDLE=/mnt/issuer.pem
skep() {
  [ "$1" != cluster ] || set -- "$@" --sudo-password-file /mnt/password --node own
  ${process.execPath} /mnt/bundle/cli/main.js "$@"
}`;

/** In the output of `skep ps db`. */
function hostsWith(role: string, printed: string): string[] {
  const rows = printed.split("\n").filter((line) => / db\.\d /.test(line) && line.includes(role));
  return rows.map((row) => /host\d/.exec(row)![0]);
}

const obstacle =
  PrivateSystem.obstacle ??
  PrivateSystem.dockerObstacle ??
  archivesObstacle() ??
  condaObstacle(CADDY);

describeIf("the tutorial", obstacle, () => {
  let hosts: SshHosts;
  let pebble: Pebble;
  const engineOf = ({ dockerSocket }: PrivateSystem) =>
    commandLine(["docker", "--host", `unix://${dockerSocket}`], process.env);
  const run = (script: string): Promise<string> =>
    hosts.program("bash").output(["-eo", "pipefail", "-c", `${SHELL}\n${script}`]);
  const follow = (step: number): Promise<string> => run(STEPS[step]!);

  beforeAll(async () => {
    hosts = await SshHosts.start(3);
    const { laptop } = hosts;
    for (const name of NAMES) {
      await hosts.on(name, `${DNS}; systemctl start docker`);
      await importImages(engineOf(hosts.host(name)), ["cache"]);
      await importRouterImage(hosts.host(name).dockerSocket);
    }
    await laptop.startDocker();
    await importImages(engineOf(laptop), ["node"]);
    await buildOnDebian([laptop], RECIPE_FOLDER, DATABASE_IMAGE);
    copyRecipe(join(laptop.share, "recipes/postgres"));
    cpSync(SHOP_FOLDER, join(laptop.share, "examples/shop"), { recursive: true });
    await run(DNS);
    const dns = { all: addressOf("host2") };
    pebble = await Pebble.start({
      prefix: laptop.inNetwork,
      address: "192.0.2.254",
      validationPort: 80,
      dns,
    });
    writeFileSync(join(laptop.share, "roots.pem"), pebble.rootsPem);
    writeFileSync(join(laptop.share, "issuer.pem"), pebble.issuingRootPem);
  }, SET_UP_TIMEOUT_MS);

  afterAll(async () => {
    await pebble[Symbol.asyncDispose]();
    await hosts[Symbol.asyncDispose]();
  });

  test(
    "leads from three empty hosts to a shop that survives that of its primary",
    { timeout: SET_UP_TIMEOUT_MS },
    async () => {
      expect(STEPS).toHaveLength(8);
      expect((await follow(1)).match(/Ready +Active +(Leader|Reachable)/g)).toHaveLength(3);
      await run(
        `skep router update --acme-directory ${pebble.directory} --acme-roots /mnt/roots.pem`,
      );
      const deployed = await follow(2);
      console.log(deployed);
      expect(deployed).toContain('{"version":"1","order":1,');
      expect(deployed).toMatch(/ honey\n\(1 row\)\s+db$/);
      for (const name of NAMES)
        expect(await run(`curl --connect-to ::${addressOf(name)}: https://${NAME}/health`)).toBe(
          '{"version":"1"}',
        );
      const members = await run("skep service ps --quiet shop_db shop_db-etcd");
      expect(await follow(3)).toContain('"version":"2"');
      expect(await run("skep service ps --quiet shop_db shop_db-etcd")).toBe(members);

      const predicted = await follow(4);
      console.log(predicted);
      expect(predicted.match(/shop_db +survives/g)).toHaveLength(3);
      expect(predicted).toMatch(/shop_cache +returns/);
      const [lost = ""] = hostsWith("primary", predicted);
      await hosts.on(
        lost,
        "nft 'table inet off { chain in { type filter hook prerouting priority -400; iifname eth0 drop; }; }'",
      );
      await eventuallyPasses(async () => {
        const printed = await follow(5);
        expect(printed).toMatch(new RegExp(`${lost} +Down`));
        expect(printed).toMatch(/shop_web +replicated +3\/3/);
        expect(printed).toMatch(/shop_db +replicated +2\/3/);
        expect(hostsWith("primary", printed)).toEqual([expect.not.stringMatching(lost)]);
        expect(printed).toMatch(/"version":"2".* honey\n wax\n candle\n/s);
      });

      await hosts.on(lost, "nft delete table inet off");
      await eventuallyPasses(async () =>
        expect(await run("skep node ls")).not.toMatch(/Down|Unreachable/),
      );
      expect(await follow(6)).toMatch(new RegExp(` web.\\d .* ${lost} +Running +Running`));
      await eventuallyPasses(async () =>
        expect(hostsWith("standby", await run("skep ps db"))).toContain(lost),
      );
      await follow(7);
      await eventuallyPasses(async () => expect(await run("skep service ls --quiet")).toBe(""));
      expect(pebble.orders()).toEqual({ [NAME]: 1 });
    },
  );
});
