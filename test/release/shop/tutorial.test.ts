// Runs the commands of the tutorials on a laptop, and compares what they print with what the pages show.
// The three hosts reach no registry, so they get the public images from packages, and Pebble stands in for Let's Encrypt.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { SHOP_FOLDER, whyNoArchives } from "../../../deploy/demo/shop/archives.js";
import { buildOnDebian } from "../../../deploy/lab/images/build-on-debian.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { Page } from "../../guides/page.js";
import { Reader, READER_OBSTACLE } from "../../guides/reader.js";
import { DATABASE_IMAGE, OFFLINE_MEMBERS, RECIPE_FOLDER } from "../../postgres/images.js";
import { Pebble } from "../../routes/pebble.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { condaObstacle } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";
import { importImages } from "../../shop/images.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const NAMES = ["host1", "host2", "host3"];
const NAME = "shop.example.com";
const addressOf = (host: string): string => `192.0.2.${host.slice(-1)}`;
const DNS = `printf '%s ${NAME}\\n' ${NAMES.map(addressOf).join(" ")} >>/etc/hosts; echo 'multi on' >/etc/host.conf`;
const IN_SHOP = "cd /mnt/examples/shop; export CURL_CA_BUNDLE=/mnt/issuer.pem";
const SWITCH_OFF =
  "nft 'table inet off { chain in { type filter hook prerouting priority -400; iifname eth0 drop; }; }'";

/** Stands in for nginx, and answers with its tag. */
const webServer = (tag: string): string => `FROM busybox
STOPSIGNAL SIGKILL
RUN echo ${tag} >/www/index.html
CMD ["httpd", "-f", "-p", "80", "-h", "/www"]`;

/** `skep status` exits with 2 if there are warnings. */
const toleratingWarnings = (script: string): string => `${script.trim()} || [ $? -eq 2 ]`;

/** In the output of `skep ps db`. */
function hostsWith(role: string, printed: string): string[] {
  const rows = printed.split("\n").filter((line) => / db\.\d /.test(line) && line.includes(role));
  return rows.map((row) => /host\d/.exec(row)![0]);
}

const obstacle = READER_OBSTACLE ?? whyNoArchives() ?? condaObstacle(CADDY);

describeIf("the tutorials", obstacle, () => {
  let reader: Reader;
  let pebble: Pebble;
  const run = (script: string): Promise<string> => reader.run(`${IN_SHOP}\n${script}`);
  const runInTerminal = (script: string): Promise<string> =>
    reader.runInTerminal(`${IN_SHOP}\n${script}`);

  /** Runs the page's next commands, whose output it must show. */
  async function show(page: Page, runScript = runInTerminal): Promise<string> {
    const printed = await runScript(page.next());
    page.expectOutput(printed);
    return printed;
  }

  /** As `show`, for commands that are repeated until their output passes the check. */
  async function showWhen(
    page: Page,
    check: (printed: string) => void,
    runScript = runInTerminal,
  ): Promise<string> {
    const script = page.next();
    let printed = "";
    await eventuallyPasses(async () => {
      printed = await runScript(script);
      check(printed);
    });
    page.expectOutput(printed);
    return printed;
  }

  const showStatus = (page: Page, problem: RegExp): Promise<string> =>
    showWhen(
      page,
      (printed) => {
        expect(printed).toMatch(problem);
        expect(printed).not.toMatch(/^Pending:|Its cause is gone/m);
      },
      (script) => runInTerminal(toleratingWarnings(script)),
    );

  beforeAll(async () => {
    reader = await Reader.start(NAMES.length);
    const { laptop } = reader.hosts;
    for (const name of NAMES) {
      await reader.hosts.on(name, DNS);
      await importImages(reader.engineOf(name), ["cache"]);
      await importRouterImage(reader.socketOf(name));
      for (const tag of ["1.27", "1.28"]) {
        const build = ["build", "--quiet", "--network=none", `--tag=nginx:${tag}`, "-"];
        expect(await reader.engineOf(name).run(build, webServer(tag))).toMatchObject({ code: 0 });
      }
    }
    await importImages(reader.engineOf("laptop"), ["node"]);
    await buildOnDebian([laptop], RECIPE_FOLDER, DATABASE_IMAGE);
    cpSync(SHOP_FOLDER, join(laptop.share, "examples/shop"), { recursive: true });
    const file = join(laptop.share, "examples/shop/compose.yaml");
    const offline = `x-postgres: { members: ${OFFLINE_MEMBERS} }`;
    writeFileSync(file, readFileSync(file, "utf8").replace("x-postgres: true", offline));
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
    await reader[Symbol.asyncDispose]();
  });

  describe("one step after the other", { timeout: SET_UP_TIMEOUT_MS }, () => {
    const shop = new Page("tutorial/shop.md");
    let lost = "";

    test("three empty hosts become a cluster", async () => {
      // The laptop has the shop's files already.
      expect(shop.next()).toContain("skep docs --export");
      await run(shop.next());
      expect((await show(shop)).match(/Ready +Active +(Leader|Reachable)/g)).toHaveLength(3);
    });

    test("a service is created, scaled, updated and rolled back", async () => {
      const page = new Page("tutorial/services.md");
      const version = () => run("curl -fsS http://host2:8080");
      await show(page);
      expect(await show(page)).toMatch(/web +replicated +3\/3/);
      expect(await run(page.next())).toContain("200 OK");
      await run(page.next());
      expect(await show(page)).toContain("5 tasks stopped, 5 created");
      expect(await version()).toBe("1.27");
      await show(page);
      expect(await version()).toBe("1.28");
      expect(await show(page)).toMatch(/web +replicated +5\/5 +nginx:1.27/);
      await run(page.next());
      page.expectFinished();
      page.expectAllOutputChecked();
      expect(await run("skep service ls --quiet")).toBe("");
    });

    test("the shop is deployed, and takes an order", async () => {
      await run(
        `skep router update --acme-directory ${pebble.directory} --acme-roots /mnt/roots.pem`,
      );
      await show(shop);
      expect(await show(shop, run)).toContain('{"version":"1","order":1,');
      await show(shop);
      expect(await run(shop.next())).toMatch(/ honey\n\(1 row\)\s+db$/);
      for (const name of NAMES)
        expect(await run(`curl --connect-to ::${addressOf(name)}: https://${NAME}/health`)).toBe(
          '{"version":"1"}',
        );
      await showStatus(shop, /^WARNING: .*repository/m);
    });

    test("an update leaves the database running", async () => {
      const members = await run("skep service ps --quiet shop_db shop_db-etcd");
      await show(shop);
      expect(await show(shop, run)).toContain('"version":"2"');
      expect(await run("skep service ps --quiet shop_db shop_db-etcd")).toBe(members);
    });

    test("the shop survives the loss of its primary's host, as the drill predicts", async () => {
      const predicted = await show(shop);
      expect(predicted.match(/shop_db +survives/g)).toHaveLength(3);
      expect(predicted).toMatch(/shop_cache +returns/);
      [lost = ""] = hostsWith("primary", await show(shop));
      await reader.hosts.on(lost, SWITCH_OFF);
      await showWhen(shop, (printed) => {
        expect(printed).toMatch(new RegExp(`${lost} +Down`));
        expect(printed).toMatch(/shop_web +replicated +3\/3/);
        expect(printed).toMatch(/shop_cache +replicated +1\/1/);
        expect(printed).toMatch(/shop_db +replicated +2\/3/);
        expect(printed).toMatch(/ Lost +volume "/);
        expect(hostsWith("primary", printed)).toEqual([expect.not.stringMatching(lost)]);
      });
      const hasAllOrders = (printed: string): void =>
        expect(printed).toMatch(/"version":"2".* honey\n wax\n candle\n/s);
      await showWhen(shop, hasAllOrders, run);
      await showStatus(shop, new RegExp(`^WARNING: Host ${lost} is down`, "m"));
    });

    test("the host returns, and the shop is removed", async () => {
      await reader.hosts.on(lost, "nft delete table inet off");
      await eventuallyPasses(async () =>
        expect(await run("skep node ls")).not.toMatch(/Down|Unreachable/),
      );
      expect(await run(shop.next())).toMatch(new RegExp(` web.\\d .* ${lost} +Running +Running`));
      await eventuallyPasses(async () =>
        expect(hostsWith("standby", await run("skep ps db"))).toContain(lost),
      );
      await run(shop.next());
      shop.expectFinished();
      shop.expectAllOutputChecked();
      await eventuallyPasses(async () => expect(await run("skep service ls --quiet")).toBe(""));
      expect(pebble.orders()).toEqual({ [NAME]: 1 });
    });
  });
});
