// The commands on an autoscaled service, against the real API and leader. The rules are in test/sim/autoscaling/.
import { describe, expect, test } from "vitest";

import { checkedCommands, runAdvice } from "../setup/advice.js";
import { ReleasedProject, web } from "../setup/released-project.js";
import { SimulatedSwarm } from "../setup/simulated-swarm.js";
import { setMeasuredLoad } from "./measured-load.js";

const CREATE = "service create --detach --no-resolve-image --name web";
const SCALING = "--autoscale-min 2 --autoscale-max 8 --autoscale-cpu 60%";
const UPDATE = "service update --detach --no-resolve-image";
const REASON = "the load was 90% CPU per task (target 60%)";

/** Makes the write of the autoscaler. */
async function autoscale(swarm: SimulatedSwarm, name: string, to: number): Promise<void> {
  await swarm.api.store.update((tx) => {
    const { frame, id: serviceId } = tx.view.serviceByName(name)!;
    const change = { atMs: tx.atMs, from: frame.Mode!.Replicated!.Replicas!, to, reason: REASON };
    tx.apply({ kind: "scale-service", serviceId, replicas: to, scaling: { changes: [change] } });
  });
  await swarm.clock.advance(1_000);
}

async function replicasOf(swarm: SimulatedSwarm, name = "web"): Promise<number | undefined> {
  return (await swarm.service(name)).Spec.Mode?.Replicated?.Replicas;
}

test("settings that cannot work are refused with their cause", async () => {
  await using swarm = await SimulatedSwarm.start();
  const { refusal, succeed } = checkedCommands((line) => swarm.skep(line));
  const refusals = {
    "--autoscale-cpu 60": "needs a maximum of replicas: add --autoscale-max",
    "--autoscale-max 5": "needs a target",
    "--autoscale-max 5 --autoscale-min 6 --autoscale-cpu 60":
      "the minimum (6) is above the maximum (5)",
    "--autoscale-max 5 --autoscale-min 0 --autoscale-cpu 60": "must be a number from 1",
    "--autoscale-max 5 --autoscale-cpu 0.6": "must be a whole percentage",
    "--autoscale-max 5 --autoscale-requests 0": "must be a number above 0",
    "--autoscale-max 5 --autoscale-requests 4": "it needs a route",
    "--autoscale-max 5 --autoscale-cmd length": "add --autoscale-per-task",
    "--autoscale-max 5 --autoscale-per-task 5": "add --autoscale-cmd",
    "--autoscale-max 5 --autoscale-cpu 95 --limit-cpu 1": "the target must be at most 85%",
    [`${SCALING} --mode global`]: "global services and jobs cannot scale",
    [`${SCALING} --mode replicated-job`]: "global services and jobs cannot scale",
    [`${SCALING} --min-available 3`]: "below the minimum of ready tasks (3)",
    [`${SCALING} --mount source=data,target=/data`]: "its own data in the volume data",
    [`${SCALING} --mount source=data-{{.Task.Slot}},target=/data`]: "its own data in the volume",
  };
  for (const [flags, cause] of Object.entries(refusals))
    expect(await refusal(`${CREATE} ${flags} app`), flags).toContain(cause);
  await succeed(`${CREATE} ${SCALING} --min-available 2 app`);
  expect(await replicasOf(swarm)).toBe(2);
});

test("a rollback to a revision with a volume is refused", async () => {
  await using swarm = await SimulatedSwarm.start();
  const { refusal, succeed } = checkedCommands((line) => swarm.skep(line));
  await succeed(`${CREATE} --mount source=data,target=/data app`);
  await succeed(`${UPDATE} --mount-rm /data ${SCALING} web`);
  expect(await refusal("service rollback --detach --to 1 web")).toContain("its own data");
});

test("a manager of an earlier release prevents an update, but no rollback", async () => {
  await using swarm = await SimulatedSwarm.start();
  const { refusal, succeed } = checkedCommands((line) => swarm.skep(line));
  await succeed(`${CREATE} ${SCALING} app`);
  await succeed(`${UPDATE} --env-add A=1 web`);
  await swarm.api.store.update((tx) => {
    const { description, id: nodeId, status } = tx.view.node(swarm.api.managerId)!;
    const Release = { Version: "0.4.0", StateFormat: 9 };
    tx.apply({ kind: "observe-node", nodeId, status, description: { ...description, Release } });
    tx.apply({ kind: "set-manager", nodeId, manager: { memberId: "1.0", address: "" } });
  });
  expect(await refusal(`${UPDATE} --env-add A=2 web`)).toContain("newer release");
  await succeed("service rollback --detach web");
});

test("`service scale` sets the number within the bounds, and says what follows", async () => {
  await using swarm = await SimulatedSwarm.start();
  const skep = (line: string) => swarm.skep(line);
  const { refusal, succeed } = checkedCommands(skep);
  await succeed(`${CREATE} ${SCALING} app`);
  const refused = await refusal("service scale --detach web=9");
  expect(refused).toContain("scales with its load from 2 to 8 replicas, so it cannot have 9");
  await runAdvice(refused, "service update", skep);
  const scaled = await succeed("service scale --detach web=9");
  expect(scaled).toContain("web goes on scaling with its load from 2 to 9 replicas");

  expect(await succeed("service update --plan --replicas 9 web")).toContain("goes on scaling");

  expect(await succeed("service scale --detach web=0")).toContain("until you scale it up");
  await succeed(`${UPDATE} --image other web`);
  expect(await succeed("service ls")).toContain("/0 (stopped; scales 2-9)");
  await succeed("service scale --detach web=9");
  await runAdvice(scaled, "service update", skep);
  expect(await succeed("service ls")).toContain("scales 9-9");
  await succeed(`${UPDATE} --autoscale-max 0 web`);
  expect(Object.keys((await swarm.service("web")).Spec.Labels ?? {}).join()).not.toContain(
    "autoscale",
  );
  expect(await replicasOf(swarm)).toBe(9);
});

test("an update keeps a number that has changed since the client read it", async () => {
  await using swarm = await SimulatedSwarm.start();
  const { succeed } = checkedCommands((line) => swarm.skep(line));
  await succeed(`${CREATE} ${SCALING} app`);
  const { Spec, Version } = await swarm.service("web");
  await autoscale(swarm, "web", 6);
  const edited = { ...Spec, Labels: { ...Spec.Labels, team: "shop" } };
  const answer = await swarm.api.post(`/services/web/update?version=${Version.Index}`, edited);
  expect([answer.status, await replicasOf(swarm)]).toEqual([200, 6]);

  expect(await succeed(`${UPDATE} --replicas 3 --image next web`)).toContain(
    "so it has 6 and not 3",
  );
  await succeed(`${UPDATE} --autoscale-max 4 web`);
  expect(await replicasOf(swarm)).toBe(4);
});

test("an update that changes nothing does not scale the service", async () => {
  await using swarm = await SimulatedSwarm.start();
  const { succeed } = checkedCommands((line) => swarm.skep(line));
  await succeed(`${CREATE} ${SCALING} app`);
  expect(await succeed(`${UPDATE} --image app web`)).not.toContain("goes on scaling");

  const { Spec, Version } = await swarm.service("web");
  await autoscale(swarm, "web", 6);
  const path = `/services/web/update?version=${Version.Index}&keepReplicas=1`;
  const answer = await swarm.api.post(path, Spec);
  expect([answer.status, await replicasOf(swarm)]).toEqual([200, 6]);
});

test("Docker's command line does not take back a change that it has not read", async () => {
  await using swarm = await SimulatedSwarm.start();
  await checkedCommands((line) => swarm.skep(line)).succeed(`${CREATE} ${SCALING} app`);
  const { Spec } = await swarm.service("web");
  const send = async () => {
    const path = `/services/web/update?version=${(await swarm.service("web")).Version.Index}`;
    return await swarm.api.post(path, Spec, { "user-agent": "Docker-Client/28.2.2 (linux)" });
  };
  await autoscale(swarm, "web", 6);
  expect((await send()).text).toContain("so it has 6 and not 2");
  expect(await replicasOf(swarm)).toBe(6);

  await swarm.clock.advance(10_000);
  await send();
  expect(await replicasOf(swarm)).toBe(2);
});

test("lists, explanations and events show the load, the number and the reason", async () => {
  await using swarm = await SimulatedSwarm.start();
  const { succeed } = checkedCommands((line) => swarm.skep(line));
  await succeed(`${CREATE} ${SCALING} app`);
  await autoscale(swarm, "web", 3);
  expect(await succeed("service ls")).toContain("3/3 (scales 2-8, load unknown)");
  const readings = [{ Kind: "cpu", Total: 135, Target: 60 }] as const;
  setMeasuredLoad(swarm.api, { readings, reason: "the load needs them", points: [] });
  expect(await succeed("service ls")).toContain("3/3 (scales 2-8, load 75%)");
  const explained = await succeed("service explain web");
  expect(explained).toContain(
    "The service scales from 2 to 8 replicas, and has 3: the load needs them.\nIts load is 45% CPU per task (target 60%).",
  );
  expect(explained).toMatch(/UTC +2 to 3 +the load was 90% CPU/);
  expect(await succeed("service explain --format {{.Autoscaling.Max}} web")).toBe("8\n");
  expect(await succeed("events --since 1h --until 0s --filter type=service")).toContain(
    `autoscaled=${REASON}, name=web, replicas.new=3, replicas.old=2`,
  );
});

describe("a Compose file", () => {
  const scaled = (image: string): string =>
    web(image, "x-autoscale: { min: 2, max: 8, cpu: 60% }, scale: 3");

  test("gets a warning for a number outside the bounds", async () => {
    await using swarm = await SimulatedSwarm.start();
    const warningsFor = async (scale: number): Promise<string> => {
      const keys = `x-autoscale: { min: 2, max: 8, cpu: 60% }, deploy: { replicas: ${scale} }`;
      return (await swarm.deploy(web("one", keys), "--plan")).stderr;
    };
    expect(await warningsFor(12)).toContain("from 2 to 8 replicas, so it does not get the 12");
    expect(await warningsFor(1)).toContain("so it does not get the 1");
    expect(await warningsFor(8)).toBe("");
  });

  test("gets a hint for `x-autoscaling`", async () => {
    await using swarm = await SimulatedSwarm.start();
    const { stderr } = await swarm.deploy(web("one", "x-autoscaling: { max: 4 }"), "--plan");
    expect(stderr).toMatch(/x-autoscaling is .*did you mean x-autoscale/);
  });

  test("without `x-autoscale` keeps the present number, and says so", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(web("one", "x-autoscale: { min: 2, max: 8, cpu: 60% }"));
    await autoscale(swarm, "shop_web", 7);
    const withNumber = await swarm.deploy(web("one", "deploy: { replicas: 3 }"), "--plan");
    expect(withNumber.stderr).not.toContain("no longer scales");
    const { stderr } = await swarm.deploy(web("one", ""));
    expect(stderr).toContain("no longer scales with its load, and keeps its 7 replicas");
    await runAdvice(stderr, "service scale", (line) => swarm.skep(`${line} --detach`));
    expect(await replicasOf(swarm, "shop_web")).toBe(2);
  });

  test("gives the first number, which deployments and rollbacks then leave alone", async () => {
    await using shop = await ReleasedProject.start();
    await shop.deployed(scaled("one"));
    expect(await replicasOf(shop.swarm, "myshop_web")).toBe(3);
    await autoscale(shop.swarm, "myshop_web", 7);
    const { Version } = await shop.swarm.service("myshop_web");
    await shop.deployed(scaled("one"));
    expect((await shop.swarm.service("myshop_web")).Version).toEqual(Version);
    await shop.deployed(scaled("two"));
    expect(await replicasOf(shop.swarm, "myshop_web")).toBe(7);
    await shop.output("rollback -p myshop");
    expect(await shop.swarm.tasks("myshop_web")).toHaveLength(7);
  });
});
