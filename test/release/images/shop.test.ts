/** The shop is deployed from its folder without a registry, and outlives the host that has built it. */
import { expect, test } from "vitest";

import { archivesObstacle } from "../../../deploy/demo/shop/archives.js";
import { IMAGE_NAMES } from "../../../deploy/demo/shop/recipes.js";
import { useOwnLab } from "../../e2e/cluster/labs.js";
import { developerOn } from "../../e2e/developer.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeIf, describeWithLab } from "../../setup/requirements.js";
import { BEHIND_TRAEFIK, importImages } from "../../shop/images.js";
import { expectSuccess, SET_UP_TIMEOUT_MS } from "../../shop/running-shop.js";

const PUBLIC = ["etcd", "proxy", "db", "cache"] as const;
/** Those with data stay off the host that is switched off. */
const AWAY = { deploy: { placement: { constraints: ["node.hostname != host1"] } } };

describeIf("the shop", archivesObstacle(), () => {
  describeWithLab("on hosts with mixed engines and image stores", () => {
    const cluster = useOwnLab({ hosts: 4, engine: "mixed", imageStore: "mixed" });
    const skep = (...args: string[]): Promise<string> => cluster.skepOn("host2").output(args);

    async function join(host: string, role: string): Promise<void> {
      const token = await skep("swarm", "join-token", "--quiet", role);
      await cluster
        .skepOn(host)
        .output(["swarm", "join", "--token", token, cluster.lab.host("host2").address]);
    }

    test(
      "runs on a fresh host after the host that built it is off",
      { timeout: SET_UP_TIMEOUT_MS },
      async () => {
        const { lab } = cluster;
        await skep("swarm", "init");
        for (const host of ["host1", "host3"]) await join(host, "manager");
        // The laboratory reaches no registry, so the public images are shipped too.
        await importImages(cluster.engineOn("host1"), ["node", ...PUBLIC]);
        const developer = developerOn(lab, { engine: "host1" });
        for (const kind of PUBLIC) await developer.output(["image", "push", IMAGE_NAMES[kind]]);
        expectSuccess(await developer.run(["secret", "create", "shop_db_password", "-"], "secret"));
        const services = {
          db: AWAY,
          cache: AWAY,
          web: { build: { network: "none" } },
          migrate: { build: { network: "none" } },
        };
        const line = ["deploy", ...BEHIND_TRAEFIK, "-c", "-"];
        expectSuccess(await developer.run(line, JSON.stringify({ services })));
        const running = async (): Promise<string> =>
          await skep("service", "ps", "--format", "{{.Node}} {{.CurrentState}}", "shop_web");
        for (const host of ["host1", "host2", "host3"])
          expect(await running()).toContain(`${host} Running`);

        await lab.off("host1");
        await eventuallyPasses(() => join("host4", "worker"));
        await skep(
          "service",
          "update",
          "--detach",
          "--constraint-add",
          "node.hostname==host4",
          "shop_web",
        );
        await eventuallyPasses(async () => {
          expect((await running()).match(/^host4 Running/gm)).toHaveLength(3);
          const url = `http://${lab.host("host4").address}:3000/orders?item=honey`;
          const order = { url, method: "POST", count: 1, perSecond: 0 } as const;
          const { answers } = await cluster.answersTo("host2", order);
          expect(Object.keys(answers)).toEqual([expect.stringMatching(/^201 /)]);
        });
      },
    );
  });
});
