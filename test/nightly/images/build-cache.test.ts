/** What `--build-on` leaves on a host does not grow with the number of builds. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { useOwnLab } from "../../e2e/cluster/labs.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";

const DOCKERFILE = `FROM skep/busybox:1 AS first
ENV SHARED=1
COPY version /
RUN grep -v broken /version
FROM skep/busybox:1
COPY --from=first /version /
CMD ["true"]`;
/** The user's image has no name, and Skep's builds use it as their cache. */
const USERS_BUILD = `printf 'FROM skep/busybox:1\\nENV SHARED=1\\nENV OWN=1' | DOCKER_BUILDKIT=0 docker build -q -`;

describeWithLab("builds on a node", () => {
  // host2 has the newest engine, with the containerd image store.
  const cluster = useOwnLab({ hosts: 2, managers: 1, engine: "mixed", imageStore: "mixed" });

  test.each(["host1", "host2"])("%s keeps the last cache and the user's images", async (host) => {
    const folder = join(cluster.dir, `shop-${host}`);
    mkdirSync(folder);
    writeFileSync(join(folder, "Dockerfile"), DOCKERFILE);
    const deploy = (version: string) => {
      const app = { build: { context: ".", tags: [`registry.test/app:${version}`] }, scale: 0 };
      const file = join(folder, "compose.yaml");
      writeFileSync(file, JSON.stringify({ services: { app } }));
      writeFileSync(join(folder, "version"), version);
      return cluster.skepOn("host1").run(["deploy", "-c", file, "--build-on", host]);
    };
    const images = async (): Promise<string[]> => {
      const ids = await cluster.engineOn(host).output(["images", "--all", "--quiet"]);
      return [...new Set(ids.split("\n"))].sort();
    };

    expect(await cluster.lab.exec(host, ["sh", "-c", USERS_BUILD])).toMatchObject({ status: 0 });
    const users = await images();
    expect(await deploy("1")).toMatchObject({ code: 0 });
    expect((await deploy("broken")).stderr).toContain("has failed");
    const before = await images();
    expect(await deploy("2")).toMatchObject({ code: 0 });
    const latest = (await images()).filter((id) => !before.includes(id));
    expect(latest).toHaveLength(4);

    await eventuallyPasses(async () =>
      expect(await images()).toEqual([...users, ...latest].sort()),
    );
    expect((await deploy("2")).stdout).toContain("nothing has changed");
  });
});
