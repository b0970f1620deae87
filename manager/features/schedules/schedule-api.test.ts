/** What the API accepts, stores and shows of scheduled jobs. */
import { expect, test } from "vitest";

import { JOB, startJobApi } from "../../../test/setup/job-api.js";

const ONCE = { "idempotency-key": "once" };
const DAILY = { "skep.schedule": "@daily" };
const ROUTERS = { "skep.schedule": "@routers" };
const CRONJOB = { "swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "@daily" };

test("invalid settings are refused with their cause", async () => {
  await using job = await startJobApi();
  const cases: readonly (readonly [object, string])[] = [
    [{ "skep.schedule": "0 25 * * *" }, "Invalid value for hour: 25"],
    [{ ...DAILY, "skep.schedule.time-zone": "Berlin" }, "unknown time zone"],
    [{ ...DAILY, "skep.schedule.overlap": "queue" }, "must be skip, replace or allow"],
    [{ ...DAILY, "skep.schedule.timeout": "10" }, "such as 90s"],
    [{ ...DAILY, "skep.schedule.zone": "UTC" }, "unknown label skep.schedule.zone"],
    [{ ...DAILY, "skep.canary": "1" }, "canaries"],
    [{ "skep.schedule.timeout": "1h" }, "needs a schedule"],
    [{ "swarm.cronjob.enable": "true" }, "needs the label swarm.cronjob.schedule"],
    [{ ...CRONJOB, "swarm.cronjob.replicas": "0" }, "a number from 1"],
  ];
  for (const [labels, message] of cases) expect((await job.create(labels)).text).toContain(message);
  expect((await job.create(DAILY, {})).text).toContain("only a job can have a schedule");
});

test("a schedule needs managers that know schedules", async () => {
  await using job = await startJobApi(7);
  expect((await job.create(DAILY)).text).toContain("needs a newer release of Skep");
  expect((await job.create({})).status).toBe(201);
  expect((await job.update(DAILY)).text).toContain("needs a newer release of Skep");
});

test("neither an update nor a rollback turns a scheduled job into one that runs at once", async () => {
  await using job = await startJobApi();
  await job.create({});
  await job.update(DAILY);
  await job.run();
  expect((await job.update({})).text).toContain("would run at once");
  expect((await job.update({}, "&rollback=previous")).text).toContain("would run at once");
});

test("a run is stored with its task, once for each request, and not while another runs", async () => {
  await using job = await startJobApi();
  expect((await job.create(DAILY)).text).toContain("keeps failing never ends");
  const { committed } = job.api.store;
  const { sequence } = committed;
  const [first, again] = [await job.run(ONCE), await job.run(ONCE)];
  expect(JSON.parse(first.text)).toMatchObject({ Number: 1, State: "running" });
  expect(again.text).toBe(first.text);
  expect([committed.sequence, committed.tasks().map(({ run }) => run)]).toEqual([
    sequence + 1,
    [1],
  ]);
  expect((await job.run()).text).toContain("cannot run job: run 1 is still running");
});

test("swarm-cronjob's time zone counts, and its other labels get a warning", async () => {
  await using job = await startJobApi();
  const labels = {
    ...CRONJOB,
    "swarm.cronjob.schedule": "CRON_TZ=Asia/Tokyo 0 9 1 1 *",
    "swarm.cronjob.query-registry": "true",
  };
  expect((await job.create(labels, {})).text).toContain("swarm.cronjob.query-registry is ignored");
  expect(await job.api.inspect("/services/job")).toMatchObject({
    ScheduleStatus: { NextAt: expect.stringContaining("-01-01T00:00:00") as string },
  });
});

test("a rotated secret reaches the next run, and starts none", async () => {
  await using job = await startJobApi();
  const { api } = job;
  const { ID } = (await api.post("/secrets/create", { Name: "key", Data: btoa("1") })).json as {
    ID: string;
  };
  const Secrets = [{ SecretID: ID, SecretName: "key", File: { Name: "key" } }];
  const TaskTemplate = { ContainerSpec: { Image: "job:1", Secrets } };
  await api.create("job", { Labels: DAILY, Mode: JOB, TaskTemplate });
  await api.post("/skep/v1/secrets/key/rotate", { Data: btoa("2") });
  await job.run();
  expect(api.store.committed.tasks()).toMatchObject([{ run: 1, revision: 2 }]);
});

test("an address job cannot get times", async () => {
  await using job = await startJobApi();
  await job.create(ROUTERS);
  expect((await job.update(DAILY)).text).toContain("cannot change to or from @routers");
});
