// The commands on a scheduled job, in a simulated swarm. When runs begin is in test/scenarios/schedules/.
import { afterEach, beforeEach, expect, test } from "vitest";

import { checkedCommands } from "../setup/advice.js";
import { SimulatedSwarm } from "../setup/simulated-swarm.js";

const FILE = `
services:
  web: { image: web }
  cron: { image: once, x-schedule: "0 0 29 2 *" }
`;

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  expect(await swarm.deploy(FILE, "-d")).toMatchObject({ status: 0 });
  await swarm.clock.advance(5_000);
});
afterEach(() => swarm[Symbol.asyncDispose]());

const { refusal } = checkedCommands((line) => swarm.skep(line));

test("ps shows a schedule before its first run", async () => {
  expect((await swarm.skep("ps -p shop")).stdout).toMatch(/\ncron is scheduled: next run .*02-29/);
  expect((await swarm.skep("ps -p shop --format {{.Name}}")).stdout).toBe("web.1\n");
  expect((await swarm.skep("ps -p shop -q cron")).stdout).toBe("");
  expect((await swarm.skep("ps -p shop --services")).stdout).toBe("cron\nweb\n");
});

test("restart skips a scheduled job, and refuses one that is named", async () => {
  expect(await swarm.skep("restart -p shop")).toMatchObject({ status: 0, stderr: "" });
  expect(await swarm.tasks("shop_cron")).toEqual([]);
  expect(await refusal("restart -p shop cron")).toContain("skep service run shop_cron");
});

test("scale refuses a scheduled job before it changes any service", async () => {
  expect(await swarm.skep("scale -p shop web=9 cron=2")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("cron is a job"),
  });
  expect((await swarm.service("shop_web")).Spec.Mode?.Replicated?.Replicas).toBe(1);
});

test("an invalid time zone is refused under the name that is taught", async () => {
  const flags = "--name zone --schedule @daily --label skep.schedule.timezone=Berlin";
  expect(await refusal(`service create --detach --no-resolve-image ${flags} a`)).toContain(
    "schedule.timezone:",
  );
});

test.each(["timezone", "time-zone", "time_zone"])(
  "%s is stored as the label that all releases read",
  async (name) => {
    const labels = async (): Promise<object> => {
      const { Labels = {} } = (await swarm.service("shop_cron")).Spec;
      return Object.fromEntries(Object.entries(Labels).filter(([key]) => key.startsWith("skep.")));
    };
    const stored = (zone: string): object => ({
      "skep.schedule": "@yearly",
      "skep.schedule.time-zone": zone,
    });
    const update = (flags: string): Promise<unknown> =>
      swarm.skep(`service update -d ${flags} shop_cron`);
    const schedule = `x-schedule: { cron: "@yearly", ${name}: Asia/Tokyo }`;
    await swarm.deploy(`services: { cron: { image: once, ${schedule} } }`, "-d");
    expect(await labels()).toEqual(stored("Asia/Tokyo"));
    await update(`--label-add skep.schedule.${name}=UTC`);
    expect(await labels()).toEqual(stored("UTC"));
    await update(`--schedule-${name} CET`);
    expect(await labels()).toEqual(stored("CET"));
    await update(`--label-rm skep.schedule.${name}`);
    expect(await labels()).toEqual({ "skep.schedule": "@yearly" });
  },
);
