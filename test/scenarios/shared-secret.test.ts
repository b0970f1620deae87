// A secret that a database shares with its clients reaches the database first.
import { afterEach, beforeEach, expect, test } from "vitest";

import { SimulatedSwarm } from "../setup/simulated-swarm.js";

const CREATE = "service create --detach --no-resolve-image --secret password";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  await swarm.skep("network create --driver overlay back");
  await swarm.skep("secret create password -", { input: "first" });
  await create("web", "--replicas 2");
});
afterEach(() => swarm[Symbol.asyncDispose]());

const pass = (ms: number) => swarm.clock.sleep(ms, new AbortController().signal);
const rotate = (input = "second") => swarm.skep("secret rotate --detach password -", { input });
const updateOf = async (name: string) => (await swarm.service(name)).UpdateStatus;

async function create(name: string, flags: string): Promise<void> {
  const { status, stderr } = await swarm.skep(`${CREATE} --name ${name} ${flags} v1`);
  expect(status, stderr).toBe(0);
  await pass(1_000);
}

const createDatabase = () =>
  create("db", "--replicas 3 --network back --primary-cmd check --update-delay 20s");

/** The number of the service's tasks that have the current version. */
async function rotatedTasks(service: string): Promise<number> {
  const { id } = swarm.api.store.committed.secretByName("password")!;
  const tasks = await swarm.tasks(service);
  return tasks.filter(({ Spec }) => Spec.ContainerSpec!.Secrets![0]!.SecretID === id).length;
}

test("the clients keep their tasks until all members have the new version", async () => {
  await createDatabase();
  await rotate();
  await pass(30_000);
  expect([await rotatedTasks("db"), await rotatedTasks("web")]).toEqual([2, 0]);
  expect((await updateOf("web"))?.Message).toBe(
    "update waits until db has the new version of their shared secret",
  );
  await pass(120_000);
  expect([await rotatedTasks("db"), await rotatedTasks("web")]).toEqual([3, 2]);
  expect((await updateOf("web"))?.State).toBe("completed");
});

test("a rotation begins with the database", async () => {
  await createDatabase();
  const { json } = await swarm.api.post("/skep/v1/secrets/password/rotate", { Data: btoa("new") });
  expect(json).toMatchObject({ Services: [{ Name: "db" }, { Name: "web" }] });
});

test("a failure of the database pauses its clients, and a correction updates both", async () => {
  await createDatabase();
  const { id } = swarm.api.store.committed.serviceByName("db")!;
  await rotate();
  await pass(2_000);
  await swarm.api.store.update((tx) => {
    const task = tx.view.tasksOfService(id).find(({ revision }) => revision > 1)!;
    const status = { ...task.status, state: "failed" as const, atMs: tx.atMs };
    tx.apply({ kind: "observe-task", taskId: task.id, status });
  });
  await pass(10_000);
  expect(await updateOf("web")).toMatchObject({
    State: "paused",
    Message: "update paused because db has not got the new version of their shared secret",
  });
  expect(await rotatedTasks("web")).toBe(0);
  await rotate("third");
  await pass(120_000);
  expect([await rotatedTasks("db"), await rotatedTasks("web")]).toEqual([3, 2]);
});

test("an update that keeps the secret does not wait", async () => {
  await createDatabase();
  await swarm.skep("service update --detach --force db");
  await swarm.skep("service update --detach --force web");
  await pass(15_000);
  expect([(await updateOf("db"))?.State, (await updateOf("web"))?.State]).toEqual([
    "updating",
    "completed",
  ]);
});

test("members of replicated data do not wait, because the database may need them", async () => {
  await createDatabase();
  await create("store", "--mount source=data,target=/data --label skep.volumes.replicated=true");
  await rotate();
  await pass(10_000);
  expect([await rotatedTasks("db"), await rotatedTasks("store")]).toEqual([1, 1]);
});
