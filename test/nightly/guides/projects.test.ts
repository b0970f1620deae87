// The commands of the guides about deployments, one page after the other on one cluster.
import { cpSync } from "node:fs";
import { dirname } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { BLOG_FILE, loadBlogImages } from "../../blog/blog.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { Page } from "../../guides/page.js";
import { Reader, READER_OBSTACLE } from "../../guides/reader.js";
import { CADDY, importRouterImage } from "../../routes/router-image.js";
import { condaObstacle, DOCKER_29, provideConda } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

/** The cluster's own authority serves these names, so nothing asks a public one. */
const LOCAL_NAMES = { ".example.com": ".test" };
const SERVER = `FROM busybox\nSTOPSIGNAL SIGKILL\nCMD ["httpd", "-f", "-p", "80", "-h", "/www"]`;
const serving = (text: string) => `${SERVER}\nRUN echo ${text} >/www/index.html\n`;
const BLOG_FORM =
  "weblog_title=Blog&user_name=author&admin_password=example&admin_password2=example&admin_email=author@blog.test";

/** The page about releases begins with this many blocks of commands for a pipeline. */
const PIPELINE_BLOCKS = 3;

const obstacle = READER_OBSTACLE ?? condaObstacle(CADDY) ?? condaObstacle(DOCKER_29);

describeIf("the guides about deployments", obstacle, () => {
  let reader: Reader;
  const run = (script: string) => reader.run(script);
  const pageAt = (name: string) => run(`curl -fsSk --connect-to ::host2: https://${name}`);

  beforeAll(async () => {
    reader = await Reader.start(3);
    for (const name of reader.names) {
      await importRouterImage(reader.socketOf(name));
      const build = ["build", "--quiet", "--network=none", "--tag=nginx:alpine", "-"];
      expect(await reader.engineOf(name).run(build, serving("alpine"))).toMatchObject({ code: 0 });
    }
    await run(`skep cluster up admin@host1 admin@host2 admin@host3
      skep swarm update --silence-limit 20s`);
  }, SET_UP_TIMEOUT_MS);

  afterAll(() => reader[Symbol.asyncDispose]());

  describe("on three hosts", { timeout: SET_UP_TIMEOUT_MS }, () => {
    test("staging, production and a branch run side by side, and the branch leaves nothing", async () => {
      const page = new Page("guides/environments.md", LOCAL_NAMES);
      reader.write(
        "compose.yaml",
        page.blocks("yaml")[0]!.replace("build: .", "build: .\n    x-watch: 1m"),
      );
      reader.write("Dockerfile", serving("first"));
      reader.write(".dockerignore", "*");
      await run(page.next());
      expect(await run(page.next())).toMatch(/web\.1 [^]*(watched|succeeded)/);
      const runForBranch = (script: string) => run(`BRANCH=Feature/New_Cart\n${script}`);
      await runForBranch(page.next());
      for (const name of ["shop", "staging", "preview-feature-new-cart.preview"])
        expect(await pageAt(`${name}.test`)).toBe("first");
      await runForBranch(page.next());
      page.expectFinished();
      const left = await run("for kind in stack volume image network; do skep $kind ls; done");
      expect(left).toContain("shop-staging_cache");
      expect(left).not.toContain("new-cart");
    });

    test("a pipeline builds and deploys with an operator's certificate, until that is revoked", async () => {
      const page = new Page("guides/releases.md");
      const setUp =
        "echo 'api: tcp://0.0.0.0:2376' >>/etc/skep/skepd.yaml; systemctl restart skepd";
      await reader.hosts.on("host1", setUp);
      await eventuallyPasses(async () => expect(await run("skep node ls")).not.toMatch(/Unreach/));
      await run(page.next());
      const variables = `export CI_CA=$(cat ~/skep-ci/ca.pem) CI_CERT=$(cat ~/skep-ci/cert.pem)
        export CI_KEY=$(cat ~/skep-ci/key.pem) HOME=/run/runner TMPDIR=/run DOMAIN=shop.test`;
      const pipeline = `${variables}\n${page.next()}`;
      reader.write("Dockerfile", serving("second"));
      await run(pipeline);
      const laterJob = new Page("reference/release-details.md").next();
      expect(await run(laterJob)).toContain("shop is still at release 2");
      expect(await pageAt("shop.test")).toBe("second");
      expect(await run("skep history -p shop")).toMatch(/ ci .*succeeded/);
      expect(await run(page.next())).toMatch(/ ci .* service +shop_web/);
      await expect(run(pipeline)).rejects.toThrow(/revoked/);
    });

    test("a bad release is undone", async () => {
      const page = new Page("guides/releases.md");
      for (let skipped = 0; skipped < PIPELINE_BLOCKS; skipped++) page.next();
      await run("cp production.env .env");
      reader.write("Dockerfile", `${serving("third")}CMD ["sh", "-c", "echo broken; exit 3"]`);
      await expect(run("skep deploy --rollback=false")).rejects.toThrow("broken");
      expect(await run(page.next())).toMatch(/\n3 .* failed /);
      expect(await run(page.next())).toContain("a rollback to release 2");
      expect(await run("skep service ls")).toMatch(/shop_web +replicated +1\/1/);
      expect(await pageAt("shop.test")).toBe("second");
      await run(page.next());
      expect(await pageAt("shop.test")).toBe("first");
      await run("skep rollback 2");
      expect(await pageAt("shop.test")).toBe("second");
      page.expectFinished();
      await run("skep stack rm --detach=false shop shop-staging");
    });

    test("a trusted load balancer gets the page instead of a redirect", async () => {
      const page = new Page("guides/address.md", { "192.168.77.4": "192.0.2.254" });
      const [health, trust] = [page.next(), page.next()];
      const request = new Page("reference/address-details.md").next();
      await run("skep service create --name web --replicas 3 --route shop.test:80 nginx:alpine");
      await run(health);
      expect(await run(request)).toContain(" 308 ");
      await run(trust);
      expect(await run(request)).toContain(" 200 ");
    });

    test("WordPress moves from Compose on the laptop to the cluster, with its data", async () => {
      const page = new Page("guides/from-compose.md");
      for (const name of ["laptop", "host1"]) await loadBlogImages(reader.socketOf(name));
      cpSync(dirname(BLOG_FILE), reader.project, { recursive: true });
      reader.write(".env", "COMPOSE_PROJECT_NAME=blog");
      await run(`mkdir -p ~/.docker/cli-plugins
        ln -s ${await provideConda(DOCKER_29)}/bin/docker-compose ~/.docker/cli-plugins/
        docker compose up --detach nginx`);
      const old = "curl -fsS http://localhost:8080";
      await eventuallyPasses(() => run(`${old}/wp-admin/install.php | grep weblog_title`));
      await run(`${old}/wp-admin/install.php?step=2 --data '${BLOG_FORM}' | grep Success`);
      expect(await run(`${old}/note.php?name=before`)).toBe("stored");

      expect(await run(page.next())).toContain("blog_wordpress");
      await run(page.next());
      expect(await run(page.next())).toContain("200 OK");
      page.expectFinished();
      expect(await run("curl -fsS http://host2:8080/note.php")).toContain('"before"');
      expect(await run("curl -fsS http://host2:8080/note.php?name=after")).toBe("stored");
    });
  });
});
