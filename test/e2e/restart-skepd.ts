/** Changes the release of `skepd` on the hosts of a cluster. */
import { expect } from "vitest";

import { form } from "./cluster/labs.js";
import { HOSTS, type TestCluster } from "./cluster/test-cluster.js";
import { eventuallyPasses } from "./eventually.js";
import { releaseSkepd } from "./release-package.js";

/** Without a program, the host gets this checkout's. */
export async function restartSkepd(
  { lab }: TestCluster,
  host: string,
  program: { skepd?: string } = {},
): Promise<void> {
  await lab.stop(host, "skepd");
  await lab.start(host, "skepd", program);
}

export async function formOnRelease(cluster: TestCluster, commit: string): Promise<void> {
  const skepd = await releaseSkepd(commit);
  await Promise.all(HOSTS.map((host) => restartSkepd(cluster, host, { skepd })));
  await form(cluster, { managers: 3 });
}

export async function upgradeHosts(cluster: TestCluster): Promise<void> {
  for (const host of HOSTS.toReversed()) {
    await restartSkepd(cluster, host);
    await eventuallyPasses(async () => {
      const hosts = await cluster.skepOn("host1").output(["swarm", "upgrade", "--check"]);
      expect(hosts).not.toContain("Down");
    });
  }
}
