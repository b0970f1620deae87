/** A stored service publishes the port to which `skepd` moves: the daemon keeps its connections. */
import { expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";

describeWithLab("a port of skepd in the stored state", () => {
  const cluster = useOwnLab({ hosts: 1, managers: 1 });

  test("is not redirected, also after a restart, and an update of the service says so", async () => {
    const skep = cluster.skepOn("host1");
    const expectChains = (ports: readonly string[]): Promise<void> =>
      eventuallyPasses(async () => {
        const { stdout } = await cluster.lab.exec("host1", ["nft", "list", "table", "ip", "skep"]);
        expect(stdout.match(/(?<=chain tcp_)\d+/g)?.sort()).toEqual(ports);
      });
    await cluster.serve("web", ["--publish", "2390:80", "--publish", "8080:80"]);
    await expectChains(["2390", "8080"]);

    await skep.output(["swarm", "init", "--force-new-cluster", "--listen-addr", "0.0.0.0:2390"]);
    await expectChains(["8080"]);
    await cluster.lab.kill("host1", "skepd");
    await cluster.lab.start("host1", "skepd");
    await eventuallyPasses(async () => {
      const { stderr } = await skep.run([
        "service",
        "update",
        "--detach",
        "--label-add=a=b",
        "web",
      ]);
      expect(stderr).toContain("port 2390/tcp is not published, because skepd uses it");
    });
    await expectChains(["8080"]);
  });
});
