// Runs the commands of `docs/tutorial.md` on three hosts. The hosts reach no registry, so they get the
// public images from packages. Only the installation of Skep is left to the tests of the package.
import { readFileSync } from "node:fs";

import { beforeAll, expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { HOSTS } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { archivesObstacle, SHOP_FOLDER } from "../../shop/archives.js";
import { importImages } from "../../shop/images.js";
import { SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const PAGE = readFileSync(new URL("../../../docs/tutorial.md", import.meta.url), "utf8");

/** By the number of their section. The first line of a block says where it runs. */
const STEPS = PAGE.split(/^## (?=\d)/m).map((section) =>
  [...section.matchAll(/^```sh\n(# on (.*)\n[^`]*)```$/gm)].map(([, script, where]) => ({
    script: script!,
    hosts: HOSTS.filter((host) => where === "each host" || where!.includes(host)),
  })),
);

describeWithLab("the tutorial", () => {
  describeIf("with images made from packages", archivesObstacle(), () => {
    const cluster = useOwnLab({ hosts: 3, managers: 0 });
    let token = "";

    beforeAll(async () => {
      for (const host of HOSTS)
        await importImages(cluster.engineOn(host), ["node", "etcd", "proxy", "db", "cache"]);
    }, SET_UP_TIMEOUT_MS);

    /** @returns what the commands of this section have printed */
    async function follow(step: number): Promise<string> {
      let printed = "";
      for (const { hosts, script } of STEPS[step]!) {
        expect(hosts).not.toEqual([]);
        for (const host of hosts) {
          const line = `cd "$0"; ${script.replace("TOKEN", token)}`;
          const result = await cluster.lab.exec(host, [
            "bash",
            "-eo",
            "pipefail",
            "-c",
            line,
            SHOP_FOLDER,
          ]);
          expect(result.status, script + result.stdout + result.stderr).toBe(0);
          token = /SWMTKN-\S+/.exec(result.stdout)?.[0] ?? token;
          printed += result.stdout;
        }
      }
      return printed;
    }

    test(
      "leads from three empty hosts to a shop that survives one of them",
      async () => {
        expect(STEPS).toHaveLength(8);
        expect((await follow(1)).match(/Ready +Active +(Leader|Reachable)/g)).toHaveLength(3);
        await follow(2);
        expect(await follow(3)).toContain('{"version":"1","order":1,');
        expect(await follow(4)).toContain('"version":"2"');

        const database = await cluster.docker(["service", "ps", "--format={{.Node}}", "shop_db"]);
        const lost = database.includes("host3") ? "host2" : "host3";
        await cluster.lab.off(lost);
        await eventuallyPasses(async () => {
          const printed = await follow(5);
          expect(printed).toMatch(new RegExp(`${lost} +Down`));
          expect(printed).toMatch(/shop_web +replicated +3\/3/);
          expect(printed).toContain('"version":"2"');
        });

        await cluster.lab.on(lost);
        await cluster.converged();
        expect(await follow(6)).toMatch(new RegExp(`shop_web.\\d .* ${lost} +Running +Running`));
        await follow(7);
        expect(await cluster.docker(["service", "ls", "--quiet"])).toBe("");
      },
      SET_UP_TIMEOUT_MS,
    );
  });
});
