/** What the API accepts of address jobs. */
import { expect, test } from "vitest";

import { startJobApi } from "../../../../test/setup/job-api.js";

const ROUTERS = { "skep.schedule": "@routers" };

test("an address job has one replica and no times, and needs managers that know it", async () => {
  await using job = await startJobApi();
  for (const mode of [{ GlobalJob: {} }, { ReplicatedJob: { TotalCompletions: 2 } }])
    expect((await job.create(ROUTERS, mode)).text).toContain("replicated-job with one replica");
  const overlapping = { ...ROUTERS, "skep.schedule.overlap": "allow" };
  expect((await job.create(overlapping)).text).toContain("cannot have the setting overlap");
  await using earlier = await startJobApi(8);
  expect((await earlier.create(ROUTERS)).text).toContain("needs a newer release of Skep");
});

test("no request runs an address job without addresses", async () => {
  await using job = await startJobApi();
  expect((await job.create(ROUTERS)).text).toContain("no public address is known");
  expect((await job.run()).text).toContain("no healthy router has a public address");
  expect(job.api.store.committed.tasks()).toEqual([]);
});

test("an invalid public address of a node is refused", async () => {
  await using job = await startJobApi();
  const path = `/nodes/${job.api.managerId}`;
  const { Spec, Version } = await job.api.inspect(path);
  const spec = { ...Spec, Labels: { "skep.public-address": "example.com" } };
  const { text } = await job.api.post(`${path}/update?version=${Version.Index}`, spec);
  expect(text).toContain("invalid label skep.public-address: must be up to 8 IP addresses");
});
