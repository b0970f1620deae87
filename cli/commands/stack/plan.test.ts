// The plan of a deployment is what the deployment does.
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { patienceMs } from "../../../test/setup/patience.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";
import { byTier } from "../../../test/setup/tier.js";

test("--plan shows what would change, and changes nothing", async () => {
  await using swarm = await SimulatedSwarm.start();
  const web = "{ image: web, depends_on: { db: { condition: service_healthy, restart: true } } }";
  await swarm.deploy(`services: { web: ${web}, db: { image: db:1 } }`);
  const before = swarm.api.changeCount;
  const compose = `
services:
  web: ${web}
  db: { image: db:2, networks: [back, default] }
  cache: { image: cache, configs: [settings] }
networks: { back: }
configs: { settings: { content: a } }
`;
  const { status, stdout, stderr } = await swarm.deploy(compose, "--plan");
  expect([status, stderr]).toEqual([0, ""]);
  expect(stdout.split("\n\n").slice(0, 2).join("\n")).toBe(
    `This deployment would:
create network shop_back
create config shop_settings
create service shop_cache
update service shop_db
  ~ image: db:1 → db:2
  + networks: shop_back
update service shop_web
  its tasks are started again`,
  );
  expect(swarm.api.changeCount).toBe(before);
});

test.each([
  ["networks: [x]", "networks: { x: { external: true } }", 'network "x" is declared as external'],
  ["secrets: [x]", "secrets: { x: { external: true } }", "secret not found: x"],
  ["configs: [x]", "configs: { x: { external: true } }", "config not found: x"],
  ["networks: [x]", "networks: { x: { driver: bridge } }", "bridge"],
  ["ports: ['80:80']", "", "port '80' is already in use"],
  ["deploy: { placement: { constraints: [nonsense] } }", "", "nonsense"],
  ["configs: [x]", "configs: { x: { name: theirs, content: other } }", "is not of this stack"],
])("both refuse %s %s, before anything changes or is pruned", async (key, top, message) => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.skep("config create theirs -", { input: "text" });
  await swarm.skep("service create --no-resolve-image --name theirs --publish 80:80 web");
  await swarm.deploy("services: { a: { image: a:1 }, old: { image: old } }");
  const before = swarm.api.changeCount;
  const compose = `services: { a: { image: a:2 }, z: { image: z, ${key} } }\n${top}`;
  const plan = await swarm.deploy(compose, "--prune --plan");
  expect(plan).toEqual({
    status: 1,
    stdout: "",
    stderr: expect.stringContaining(message) as string,
  });
  expect(await swarm.deploy(compose, "--prune")).toEqual(plan);
  // The only write keeps a script's rollback from taking back the release that runs.
  expect(swarm.api.changeCount).toBe(before + 1);
  expect((await swarm.service("shop_a")).Spec.TaskTemplate?.ContainerSpec?.Image).toBe("a:1");
});

const SERVICES = ["a", "b"] as const;

const service = fc.record({
  image: fc.constantFrom("web:1", "web:1", "web:2"),
  environment: fc.constantFrom({}, {}, { A: "1" }),
  configs: fc.constantFrom([], ["site"]),
  ports: fc.constantFrom([], [], ["80"]),
  networks: fc.constantFrom(["default"], ["default"], ["default", "back"]),
  deploy: fc.record({
    replicas: fc.nat(3),
    labels: fc.constantFrom({}, { note: "x" }),
    update_config: fc.record({ order: fc.constantFrom("stop-first", "start-first") }),
    placement: fc.record({
      constraints: fc.subarray([
        "node.role==worker",
        "node.hostname!=n1",
        "node.platform.os==linux",
      ]),
    }),
  }),
});
const version = fc.record({ a: service, b: service, site: fc.constantFrom("one", "one", "two") });

/** Most changes of a file are of one key, so each key is taken from the former version or anew. */
function mixed<T extends object>(former: T, next: T, changes: () => boolean): T {
  const entries = Object.entries<unknown>(next as Record<string, unknown>).map(([key, value]) => {
    const old = former[key as keyof T] as object;
    if (["a", "b", "deploy"].includes(key)) return [key, mixed(old, value as object, changes)];
    return [key, changes() ? value : old];
  });
  return Object.fromEntries(entries) as T;
}

test(
  "for every change: the wait ends, the plan holds, and a second deployment does nothing",
  async () => {
    const story = fc.record({
      versions: fc.array(version, { minLength: 2, maxLength: 4 }),
      changes: fc.iterator(fc.nat(3).map((draw) => draw === 0)),
      mode: fc.constantFrom("replicated", "global"),
    });
    const property = fc.property(story, async ({ changes, mode, versions }) => {
      await using swarm = await SimulatedSwarm.start();
      let [current] = versions as [(typeof versions)[number]];
      let before: string[][] = [[], []];
      for (const next of versions) {
        current = mixed(current, next, () => changes.next().value === true);
        const { a, b, site } = current;
        const deploy = mode === "global" ? { ...b.deploy, mode, replicas: undefined } : b.deploy;
        const compose = JSON.stringify({
          services: { a, b: { ...b, deploy, depends_on: ["a"] } },
          networks: { back: {} },
          configs: { site: { content: site } },
        });
        const { stdout: plan } = await swarm.deploy(compose, "--plan");
        expect(await swarm.deploy(compose), compose).toMatchObject({ status: 0, stderr: "" });
        const lists = await Promise.all(SERVICES.map((name) => swarm.tasks(`shop_${name}`)));
        for (const { Status } of lists.flat()) expect(Status.State).toBe("running");
        const after = lists.map((tasks) => tasks.map(({ ID }) => ID));
        for (const [at, name] of SERVICES.entries()) {
          const created = after[at]!.filter((id) => !before[at]!.includes(id));
          const stopped = before[at]!.filter((id) => !after[at]!.includes(id));
          expect([created.length, stopped.length], plan).toEqual(planned(plan, name));
        }
        before = after;

        await swarm.clock.advance(60_000);
        const { changeCount } = swarm.api;
        expect((await swarm.deploy(compose)).stdout).not.toMatch(/Creating|Updating|Rotating/);
        expect(swarm.api.changeCount).toBe(changeCount);
      }
    });
    await fc.assert(property, { numRuns: byTier({ gate: 6, release: 100 }), endOnFailure: true });
  },
  patienceMs(5 * 60_000),
);

/** How many tasks of the service the plan creates and stops. */
function planned(plan: string, name: string): [created: number, stopped: number] {
  const [, page = ""] = plan.split(new RegExp(`^shop_${name}: plan `, "m"));
  const [own = ""] = page.split(/^shop_\w+: plan /m);
  const [, stopped = 0, created = 0] = /(\d+) tasks? stopped, (\d+) created/.exec(own) ?? [];
  return [Number(created), Number(stopped)];
}
