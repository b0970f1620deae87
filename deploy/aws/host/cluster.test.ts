import { expect, test } from "vitest";

import type { Swarm } from "../../../shared/docker-api/swarm-spec.js";
import { routerSettings } from "../../../shared/model/settings/table/router.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";
import { DrillFixture, mounting } from "../../../test/setup/drill-fixture.js";
import { Cluster } from "./cluster.js";

test("routers trust the load balancer, unless they already trust something", async () => {
  await using api = await ApiFixture.start();
  const env = { SKEP_HOST: `unix://${api.socketPath}` };
  const cluster = new Cluster(env, new AbortController().signal);
  const trustedAfter = async (ranges: readonly string[]): Promise<readonly string[]> => {
    await cluster.trustProxiesByDefault(ranges);
    return routerSettings(((await api.get("/swarm")).json as Swarm).Spec).trustedProxies;
  };
  const subnets = ["10.0.0.0/18", "10.0.64.0/18"];
  expect(await trustedAfter([])).toEqual([]);
  expect(await trustedAfter(subnets)).toEqual(subnets);
  expect(await trustedAfter(["10.1.0.0/16"])).toEqual(subnets);
  cluster.client.close();
});

test("a node that is down is not kept for a member whose group has its minimum elsewhere", async () => {
  const fixture = await DrillFixture.start();
  await using api = fixture.api;
  await fixture.runMembers({ "skep.min-available": "2", "skep.volumes.replicated": "true" });
  await fixture.setVolumes("b1", { data: "db.3", posts: "blog.1" });
  await fixture.run("blog", ["b1"], mounting("volume", "posts"));
  const env = { SKEP_HOST: `unix://${api.socketPath}` };
  const cluster = new Cluster(env, new AbortController().signal);
  const disposableAfterLoss = async (host?: string): Promise<string[]> => {
    if (host !== undefined) await fixture.setState(host, "down");
    const nodes = await cluster.withVolumes(await cluster.nodes());
    const { volumes } = nodes.find(({ hostname }) => hostname === "b1")!;
    return volumes.flatMap(({ isDisposable, name }) => (isDisposable ? name : []));
  };
  expect(await disposableAfterLoss()).toEqual([]);
  expect(await disposableAfterLoss("b1")).toEqual(["data"]);
  expect(await disposableAfterLoss("a2")).toEqual([]);
  cluster.client.close();
});
