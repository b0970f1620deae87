// WordPress moves from Docker Compose on a laptop to a cluster, with its posts and uploads.
import { cpSync } from "node:fs";
import { dirname } from "node:path";

import { expect, test } from "vitest";

import { BLOG_FILE, loadBlogImages } from "../../blog/blog.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { Page } from "../../guides/page.js";
import { Reader, READER_OBSTACLE } from "../../guides/reader.js";
import { condaObstacle, DOCKER_29, provideConda } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const FORM =
  "weblog_title=Blog&user_name=author&admin_password=example&admin_password2=example&admin_email=author@blog.test";

describeIf("the guide from Compose", READER_OBSTACLE ?? condaObstacle(DOCKER_29), () => {
  test("leads to a cluster that has the old data", { timeout: SET_UP_TIMEOUT_MS }, async () => {
    await using reader = await Reader.start(2);
    const page = new Page("guides/from-compose.md");
    for (const name of ["laptop", "host1"]) await loadBlogImages(reader.socketOf(name));
    cpSync(dirname(BLOG_FILE), reader.project, { recursive: true });
    reader.write(".env", "COMPOSE_PROJECT_NAME=blog");
    await reader.run(`mkdir -p ~/.docker/cli-plugins
      ln -s ${await provideConda(DOCKER_29)}/bin/docker-compose ~/.docker/cli-plugins/
      docker compose up --detach nginx
      skep cluster up admin@host1 admin@host2`);
    const old = "curl -fsS http://localhost:8080";
    await eventuallyPasses(() => reader.run(`${old}/wp-admin/install.php | grep weblog_title`));
    await reader.run(`${old}/wp-admin/install.php?step=2 --data '${FORM}' | grep Success`);
    expect(await reader.run(`${old}/note.php?name=before`)).toBe("stored");

    expect(await reader.run(page.next())).toContain("blog_wordpress");
    await reader.run(page.next());
    expect(await reader.run(page.next())).toContain("200 OK");
    page.expectFinished();
    expect(await reader.run("curl -fsS http://host2:8080/note.php")).toContain('"before"');
    expect(await reader.run("curl -fsS http://host2:8080/note.php?name=after")).toBe("stored");
  });
});
