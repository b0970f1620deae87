/** The plan of an automatic undo that leaves some services as they are. */
import { expect, test } from "vitest";

import { FEATURES } from "../../../../../node/features.js";
import { runAtOnce } from "../../../../../shared/core/steps.js";
import { seededRandom } from "../../../../../shared/ports/random.js";
import { ReleasedProject } from "../../../../../test/setup/released-project.js";
import { NO_OBSERVATIONS } from "../../../../orchestration/orchestrator/core/leader-observations.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";
import { planRollback } from "./rollback-plan.js";

const DATA = "volumes: [data:/data]";

async function plan(releases: readonly string[], kept: string) {
  await using shop = await ReleasedProject.start();
  const { api, clock } = shop.swarm;
  shop.swarm.keepRouters();
  for (const services of releases) {
    await shop.deployed(`services: { ${services} }\nvolumes: { data: {}, next: {} }`, "--prune");
    await clock.advance(60_000);
  }
  return runAtOnce(
    planRollback({
      copyState: () => api.store.fork(),
      time: { nowMs: clock.nowMs(), atMs: clock.wallMs() },
      features: FEATURES,
      observations: NO_OBSERVATIONS,
      client: { name: "me", role: "admin", address: "" },
      random: seededRandom(1),
      target: releasesOf(shop.state, "myshop")[0]!,
      allowsOutdatedVolumes: false,
      keeps: [`myshop_${kept}`],
    }),
  );
}

test("a kept service stays on its new volume, and holds up no other", async () => {
  const releases = [
    `db: { image: "db:1", ${DATA} }, web: { image: "web:1", depends_on: [db] }`,
    `db: { image: "db:2", volumes: [next:/data] }, web: { image: "web:2", depends_on: [db] }`,
  ];
  expect(await plan(releases, "db")).toMatchObject({
    Services: [{ Name: "myshop_web", Do: "update", DependsOn: [] }],
    GainedSources: [],
  });
});

test("a kept service that was added is not removed, and keeps its route", async () => {
  const route = 'x-route: "shop.test:80,tls=off"';
  const releases = [`a: { image: a, ${route} }`, `a: { image: a }, b: { image: b, ${route} }`];
  expect(await plan(releases, "b")).toMatchObject({ Remove: [], RouteMoves: [] });
  expect((await plan(releases, "a")).Warnings).toContainEqual(
    expect.stringContaining("does not return"),
  );
});

test("no second database returns to the volume of a kept one", async () => {
  const releases = [`db: { image: "db:1", ${DATA} }`, `pg: { image: "db:2", ${DATA} }`];
  await expect(plan(releases, "pg")).rejects.toThrow(
    "service myshop_db: it would write to myshop_data, which stays with myshop_pg",
  );
});
