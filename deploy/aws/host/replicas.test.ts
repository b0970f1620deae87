// An instance with a replica ends only if the others have its data. The leader's rounds run against a
// simulated swarm, and a stand-in for AWS on loopback.
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";

import { HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { AwsServices } from "../../../test/aws/aws-services.js";
import { runAdvice } from "../../../test/setup/advice.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";
import { awsAccess } from "./aws-access.js";
import { Cluster } from "./cluster.js";
import { FleetDuty, type FleetDutyOptions } from "./fleet-duty.js";
import { InstanceGroups } from "./instance-groups.js";
import { InstanceMetadata } from "./instance-metadata.js";
import { LeaderlessDuty } from "./leaderless-duty.js";

const REPLICATED = "--label skep.volumes.replicated=true --mount source=data,target=/data";
const THREE = "--replicas 3 --replicas-max-per-node 1";
const CHECK = "--ready-port 8008 --ready-path /synced";

let swarm: SimulatedSwarm;
let aws: AwsServices;
let options: FleetDutyOptions;
let duty: FleetDuty;
/** The reasons for which instances were kept. */
let reasons: string[];

beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  aws = await AwsServices.start();
  aws.groups.set("hosts", new Map(["manager1", "n1", "n2"].map((id) => [id, "InService"])));
  const metadata = new InstanceMetadata(aws.metadataUrl("i-1"));
  const env = { SKEP_HOST: `unix://${swarm.api.socketPath}` };
  reasons = [];
  const log = ({ reason }: Readonly<Record<string, unknown>>): void => {
    if (typeof reason === "string") reasons.push(reason);
  };
  options = {
    cluster: new Cluster(env, new AbortController().signal),
    groups: new InstanceGroups(await awsAccess({ awsEndpoint: aws.url }, metadata), ["hosts"]),
    instanceId: "manager1",
    clock: swarm.clock,
    logger: { ...silentLogger, info: log, warn: log },
  };
  duty = new FleetDuty(options);
});
afterEach(async () => {
  options.cluster.client.close();
  await swarm[Symbol.asyncDispose]();
  await aws[Symbol.asyncDispose]();
});

async function skep(line: string): Promise<void> {
  const { status, stderr } = await swarm.skep(line);
  expect(status, stderr).toBe(0);
  await swarm.clock.advance(MINUTE_MS);
}

function create(flags: string): Promise<void> {
  return skep(`service create -d --no-resolve-image --name db ${REPLICATED} ${flags} db`);
}

async function taskOn(host: string): Promise<TaskId> {
  const tasks = await swarm.tasks("db");
  return tasks.find(({ NodeID }) => NodeID === swarm.nodeId(host))!.ID as TaskId;
}

async function loseFirstHost(): Promise<void> {
  await swarm.report("n1", {}, "down");
  await swarm.clock.advance(MINUTE_MS);
}

/** @returns the state of the instance of `n1` some rounds after its termination has begun */
async function terminate(): Promise<string> {
  const instances = aws.groups.get("hosts")!;
  if (instances.get("n1") === "InService") instances.set("n1", "Terminating:Wait");
  for (let round = 0; round < 4; round++) {
    await duty.attend();
    await swarm.clock.advance(10_000);
  }
  return instances.get("n1") ?? "ended";
}

describe("the instance of a replica whose node is down", () => {
  test("ends if a majority was ready beside it, and still is", async () => {
    await create(`${THREE} ${CHECK}`);
    await loseFirstHost();
    expect(await terminate()).toBe("ended");
  });

  test("waits for the volume of another service", async () => {
    await create(`${THREE} ${CHECK}`);
    await skep(
      "service create -d --no-resolve-image --constraint node.hostname==n1 --mount source=posts,target=/posts blog",
    );
    await loseFirstHost();
    expect(await terminate()).toBe("Terminating:Wait");
  });

  test.each([
    [
      `--replicas 2 --constraint node.role==worker ${CHECK}`,
      "needs 2 ready replicas on other nodes, and has 1",
    ],
    [`${THREE} --min-available 2`, "has no readiness check with a path or a command"],
    [`${THREE} --ready-port 5432`, "has no readiness check with a path or a command"],
  ])("waits with %s", async (flags, reason) => {
    await create(flags);
    await loseFirstHost();
    expect(await terminate()).toBe("Terminating:Wait");
    expect(reasons.at(-1)).toContain(`may lack data of its volume data: service db ${reason}`);
  });

  test("waits for a replica that has fallen behind, until that is ready again", async () => {
    await create(`${THREE} ${CHECK}`);
    swarm.hosts.probes.closed.add(await taskOn("n2"));
    await loseFirstHost();
    expect(await terminate()).toBe("Terminating:Wait");
    swarm.hosts.probes.closed.clear();
    await swarm.clock.advance(MINUTE_MS);
    expect(await terminate()).toBe("ended");
  });

  test("waits if a ready replica has started empty since, is retained, and ends by the advised command", async () => {
    await create(`${THREE} --min-available 2 ${CHECK}`);
    await loseFirstHost();
    await swarm.report("n2", { Volumes: {} });
    await swarm.hosts.end(await taskOn("n2"), 1);
    await swarm.clock.advance(MINUTE_MS);
    // A change of the node must not pass for the time of its loss.
    await skep("node update --label-add skep.aws.successor=n2 n1");
    expect(await terminate()).toBe("Terminating:Wait");
    expect(reasons.at(-1)).toContain(
      "ready with their present volumes while this one ran, and has 1",
    );

    await swarm.clock.advance(HOUR_MS);
    expect(await terminate()).toBe("Terminating:Retained");
    await runAdvice(reasons.at(-1)!, "node rm", (line) => swarm.skep(line));
    expect(await options.cluster.nodes()).toHaveLength(2);
  });

  test("waits while the others have no primary", async () => {
    await create(`${THREE} ${CHECK} --primary-port 8008`);
    await loseFirstHost();
    for (const host of ["manager1", "n2"]) swarm.hosts.disconnect(swarm.nodeId(host));
    const taskIds = [await taskOn("manager1"), await taskOn("n2")];
    const claim = (taskId: TaskId, claimed: "primary" | "standby"): Promise<void> =>
      swarm.api.store.update((tx) => {
        const status = { ...tx.view.task(taskId)!.status, role: { claim: claimed } };
        tx.apply({ kind: "observe-task", taskId, status });
      });
    for (const taskId of taskIds) await claim(taskId, "standby");
    expect(await terminate()).toBe("Terminating:Wait");
    expect(reasons.at(-1)).toContain("service db has no primary");
    await claim(taskIds[0]!, "primary");
    expect(await terminate()).toBe("ended");
  });
});

test("the replica of a global service, which cannot move, runs until the others are ready", async () => {
  await create(`--mode global ${CHECK}`);
  swarm.hosts.probes.closed.add(await taskOn("n2"));
  await swarm.clock.advance(MINUTE_MS);
  expect(await terminate()).toBe("Terminating:Wait");
  expect(await swarm.tasks("db")).toHaveLength(3);
  swarm.hosts.probes.closed.clear();
  await swarm.clock.advance(MINUTE_MS);
  expect(await terminate()).toBe("ended");
});

test("two replicas that leave together do not count for each other", async () => {
  await create(`--mode global ${CHECK}`);
  aws.groups.get("hosts")!.set("n2", "Terminating:Wait");
  expect(await terminate()).toBe("Terminating:Wait");
  expect(await swarm.tasks("db")).toHaveLength(3);
  expect(reasons.at(-1)).toContain("needs 2 ready replicas on other nodes, and has 1");
});

describe("an instance with a directory that a service stays with", () => {
  beforeEach(async () => {
    for (const host of ["manager1", "n2"]) await skep(`node update --availability pause ${host}`);
    await skep(
      "service create -d --no-resolve-image --name db --label skep.directories.stay=true --mount type=bind,source=/srv/db,target=/data db",
    );
    for (const host of ["manager1", "n2"]) await skep(`node update --availability active ${host}`);
  });

  test("keeps its task, and ends once the service is relocated", async () => {
    expect(await terminate()).toBe("Terminating:Wait");
    expect(await swarm.tasks("db")).toMatchObject([{ NodeID: swarm.nodeId("n1") }]);
    await runAdvice(reasons.at(-1)!, "service relocate", (line) => swarm.skep(line), {
      NODE: "n2",
    });
    await swarm.clock.advance(MINUTE_MS);
    expect(await terminate()).toBe("ended");
  });

  test("is kept after the service is removed, until the user has taken the data along", async () => {
    await skep("service rm db");
    expect(await terminate()).toBe("Terminating:Wait");
    await runAdvice(reasons.at(-1)!, "service relocate", (line) => swarm.skep(line), {
      NODE: "n2",
    });
    expect(await terminate()).toBe("ended");
  });

  describe("that is on a network file system, which its release does not report", () => {
    const MOUNTED = { NetworkMounts: { "/srv": "nfs4" } };

    test.each(["runs", "is removed"])(
      "ends once it is upgraded, if the service %s",
      async (state) => {
        if (state === "is removed") await skep("service rm db");
        for (const host of ["n1", "n2"]) await swarm.report(host, MOUNTED);
        expect(await terminate()).toBe("ended");
      },
    );

    test("is kept until the user confirms that its successor has the same files", async () => {
      for (const host of ["manager1", "n2"]) await swarm.report(host, MOUNTED);
      expect(await terminate()).toBe("Terminating:Wait");
      expect(reasons.at(-1)).toContain("unless n1 has the same network file system there as");
      await runAdvice(reasons.at(-1)!, "service relocate", (line) => swarm.skep(line), {
        NODE: "n2",
      });
      await swarm.clock.advance(MINUTE_MS);
      expect(await terminate()).toBe("ended");
      await skep("node drain n2");
      expect(await swarm.tasks("db")).toMatchObject([{ NodeID: swarm.nodeId("manager1") }]);
    });
  });

  test("is kept while its node is down", async () => {
    await loseFirstHost();
    expect(await terminate()).toBe("Terminating:Wait");
  });

  test("is kept without a leader", async () => {
    const standIn = new LeaderlessDuty(options);
    aws.groups.get("hosts")!.set("n1", "Terminating:Wait");
    await standIn.attend();
    const noLeader = new UnavailableError("no leader");
    vi.spyOn(options.cluster.client, "request").mockRejectedValue(noLeader);
    await standIn.attend();
    expect(aws.hookCalls).toEqual(["n1 HEARTBEAT"]);
  });
});

test("without a leader, a manager holds and then retains the instances that had volumes", async () => {
  await create("--constraint node.hostname==n1");
  const standIn = new LeaderlessDuty(options);
  for (const id of ["n1", "n2"]) aws.groups.get("hosts")!.set(id, "Terminating:Wait");
  await standIn.attend();
  expect(aws.hookCalls).toEqual([]);
  vi.spyOn(options.cluster.client, "request").mockRejectedValue(new UnavailableError("no leader"));
  await standIn.attend();
  await swarm.clock.advance(HOUR_MS);
  await standIn.attend();
  expect(aws.hookCalls).toEqual(["n1 HEARTBEAT", "n1 ABANDON"]);
});
