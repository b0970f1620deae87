// How commands wait for an address job, against a fake daemon.
import { expect, test } from "vitest";

import { addressJob } from "../../test/routes/address-job-specs.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";
import { SleepingClock } from "../../test/setup/sleeping-clock.js";

const JOB = {
  ID: "id",
  Version: { Index: 1 },
  Spec: addressJob("dns"),
  ScheduleStatus: { Schedule: "@routers", Runs: [] },
};

test.each([
  [["waiting", "applying", "applied"], 0, "dns has applied 192.0.2.1"],
  [["failing", "failing", "applied"], 0, "dns has applied 192.0.2.1"],
  [["applying", "failing"], 1, "address job dns is failing: the cause"],
  [["applying"], 1, "address job dns is applying"],
  [["waiting"], 0, "WARNING: address job dns is waiting: the cause"],
])("a job that is %j ends the command with %i", async (states, status, text) => {
  let polls = 0;
  await using daemon = await FakeDaemon.start({
    "GET /services/id": () => JOB,
    "POST /services/id/update": () => ({}),
    "GET /tasks": () => [],
    "GET /nodes": () => [],
    "GET /skep/v1/routes": () => {
      const State = states[polls++] ?? states.at(-1);
      const own = { ServiceID: "id", ServiceName: "dns", State, Applied: ["192.0.2.1"] };
      const other = { ServiceID: "other", ServiceName: "other", State: "failing" };
      return {
        Routes: [],
        AddressJobs: [own, other].map((job) => ({ ...job, Problems: ["the cause"] })),
      };
    },
  });
  const run = await runSkep(["service", "update", "id"], {
    socketPath: daemon.socketPath,
    clock: new SleepingClock(),
  });
  expect([run.status, run.stdout + run.stderr]).toEqual([status, expect.stringContaining(text)]);
});

test("the rotation of its secret fails if the job then fails", async () => {
  const job = { ServiceID: "id", ServiceName: "dns", State: "failing", Problems: ["the cause"] };
  await using daemon = await FakeDaemon.start({
    "POST /skep/v1/secrets/token/rotate": () => ({
      ID: "new",
      Services: [{ ID: "id", Name: "dns" }],
      SkippedJobs: [],
    }),
    "GET /services/id": () => JOB,
    "GET /tasks": () => [],
    "GET /nodes": () => [],
    "GET /skep/v1/routes": () => ({ Routes: [], AddressJobs: [{ ...job, Applied: [] }] }),
  });
  const options = { socketPath: daemon.socketPath, clock: new SleepingClock(), input: "wrong" };
  expect(await runSkep(["secret", "rotate", "token", "-"], options)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("address job dns is failing: the cause"),
  });
});
