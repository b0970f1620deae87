// Other changes and commands during a hold at canaries, against the real API and leader.
import { expect, test } from "vitest";

import { checkConvergence, startConvergence } from "../../../shared/rollout/core/converge.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const CREATE = "service create --no-resolve-image --name web --replicas 2 --canary 1";
const UPDATE = "service update --no-resolve-image --detach";
const ROUTE = "--label-add skep.route=";

async function start(...lines: string[]): Promise<SimulatedSwarm> {
  const swarm = await SimulatedSwarm.start();
  await run(swarm, ...lines);
  return swarm;
}

async function run(swarm: SimulatedSwarm, ...lines: string[]): Promise<void> {
  for (const line of lines) {
    const { status, stderr } = await swarm.skep(line, { input: "data" });
    expect(status, `${line}: ${stderr}`).toBe(0);
    await swarm.clock.advance(1000);
  }
}

async function holds(swarm: SimulatedSwarm, name = "web"): Promise<boolean> {
  return (await swarm.service(name)).UpdateStatus?.Canaries !== undefined;
}

test.each([`${ROUTE}a.test:80`, "--publish-add 8080:80"])("%s begins no hold", async (flag) => {
  await using swarm = await start(`${CREATE} web:1`, `${UPDATE} ${flag} web`);
  expect(await holds(swarm)).toBe(false);
});

test("a first route that only canaries can serve has a warning, and ends with them", async () => {
  await using swarm = await start(`${CREATE} web:1`);
  const { stderr } = await swarm.skep(`${UPDATE} --image web:2 ${ROUTE}a.test:80 web`);
  expect(stderr).toContain("only the canaries join the ingress network");
  await run(swarm, `${UPDATE} ${ROUTE}b.test:80 web`, "service abort -d web");
  expect((await swarm.service("web")).Spec.Labels).toEqual({ "skep.canary": "1" });
});

test.each([
  [`${ROUTE}b.test:80`, { "skep.route": "b.test:80", "skep.canary.share": "5" }],
  ["--label-rm skep.route --canary-share=", {}],
  [`--image web:3 ${ROUTE}b.test:80`, { "skep.route": "a.test:80", "skep.canary.share": "5" }],
])("the routes after %s and an abort", async (flags, labels) => {
  await using swarm = await start(
    "network create -d overlay front",
    `${CREATE} -d --network front --label skep.route=a.test:80 --canary-share 5 web:1`,
    `${UPDATE} --image web:2 web`,
    `${UPDATE} ${flags} web`,
    "service abort -d web",
  );
  expect((await swarm.service("web")).Spec.Labels).toEqual({ "skep.canary": "1", ...labels });
});

test("a rebalance is refused", async () => {
  await using swarm = await start(`${CREATE} web:1`, `${UPDATE} --image web:2 web`);
  const { status, stderr } = await swarm.skep("service rebalance --detach web");
  expect([status, stderr]).toEqual([1, expect.stringContaining("holds at its canaries")]);
});

test("a hold that begins during a rebalance ends the wait for it", async () => {
  await using swarm = await start(`${CREATE} web:1`, `${UPDATE} --image web:2 web`);
  const RebalanceStatus = { State: "rebalancing" } as const;
  const service = { ...(await swarm.service("web")), RebalanceStatus };
  const observation = { service, tasks: [], liveNodes: new Set<string>() };
  const { verdict } = checkConvergence(observation, startConvergence("rebalance", undefined), 0);
  expect(verdict).toMatchObject({ reason: expect.stringContaining("the update holds") as string });
});

test("the stable tasks keep their aliases and virtual IPs until the promotion", async () => {
  await using swarm = await start(
    "network create -d overlay back",
    `${CREATE} --network name=back,alias=old web:1`,
    `${UPDATE} --network-rm back web`,
  );
  expect((await swarm.api.get("/networks/back?verbose=true")).text).toContain('"old"');
  expect((await swarm.service("web")).Endpoint.VirtualIPs).toHaveLength(1);
  await run(swarm, "service promote web");
  expect((await swarm.service("web")).Endpoint.VirtualIPs ?? []).toEqual([]);
});

test.each([
  ["secret", "x -"],
  ["config", "x -"],
  ["network", "-d overlay x"],
])("a hold without replicas keeps the %s of the stable revision", async (kind, args) => {
  await using swarm = await start(
    `${kind} create ${args}`,
    `${CREATE} --${kind} x web:1`,
    `${UPDATE} --${kind}-rm x web`,
    "service scale -d web=0",
  );
  expect((await swarm.skep(`${kind} rm x`)).stderr).toContain("in use by");
});

function compose(web: string, update = ""): string {
  const proxy =
    "{ image: proxy, depends_on: { web: { condition: service_started, restart: true } } }";
  return `services: { web: { ${web}, deploy: { update_config: { canary: 1, ${update} } } }, proxy: ${proxy} }`;
}

test("a canary restarts no service that depends on its own", async () => {
  await using swarm = await start();
  await swarm.deploy(compose("image: v1"), "--detach=false");
  expect((await swarm.deploy(compose("image: v2"))).stdout).toContain("Keeping service shop_proxy");
});

test("the stable template ends a hold in any commit, in the plan too", async () => {
  await using swarm = await start();
  const file = (image: string, commit: string): string =>
    compose(`image: ${image}, labels: [skep.commit=${commit}]`);
  await swarm.deploy(file("v1", "a"), "--detach=false");
  const stable = await swarm.tasks("shop_web");
  await swarm.deploy(file("v2", "b"), "--detach=false");
  // `skep deploy` plans with the commit that the service has.
  expect((await swarm.deploy(file("v1", "b"), "--plan")).stdout).toContain("stopped, 0 created");
  await swarm.deploy(file("v1", "c"), "--detach=false");
  expect(await holds(swarm, "shop_web")).toBe(false);
  expect(await swarm.tasks("shop_web")).toEqual(stable);
});

test("a deployment ends at a canary that is not restarted", async () => {
  await using swarm = await start();
  const file = (image: string): string =>
    compose(`image: ${image}, restart: "no"`, "failure_action: continue");
  await swarm.deploy(file("v1"), "--detach=false");
  const { status, stderr, stdout } = await swarm.deploy(
    file("crash"),
    "--detach=false --timeout 20s",
  );
  expect(status).toBe(1);
  expect(stdout + stderr).toContain("has ended and is not restarted; the update holds");
});
