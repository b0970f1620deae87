import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { createInterface } from "node:readline";

import { expect, test } from "vitest";

import type { OverviewUpdate } from "../../../shared/docker-api/overview.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { callApi } from "../../../test/setup/api-client.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";
import { ReleasedProject, web } from "../../../test/setup/released-project.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

test("many tasks come in several lines", async () => {
  await using api = await ApiFixture.start();
  await api.create("web");
  await Promise.all(
    Array.from({ length: 501 }, (_, index) => api.addTask("web", { slot: index + 1 })),
  );
  const lines = (await api.get("/skep/v1/overview")).text.trim().split("\n");
  const updates = lines.map((line) => JSON.parse(line) as OverviewUpdate);
  expect(updates.map(({ More, Services, Tasks }) => [Services.length, Tasks.length, More])).toEqual(
    [
      [1, 500, true],
      [0, 1, false],
    ],
  );
});

test("a follower gets what has changed, until the host is no manager any more", async () => {
  await using api = await ApiFixture.start();
  const id = await api.create("web");
  const request = get({ socketPath: api.socketPath, path: "/skep/v1/overview?follow=1" });
  const [response] = (await once(request, "response")) as [IncomingMessage];
  const reader = createInterface(response).on("error", () => undefined);
  const lines = reader[Symbol.asyncIterator]();
  const nextChange = async (): Promise<OverviewUpdate> => {
    const update = JSON.parse(String((await lines.next()).value)) as OverviewUpdate;
    return update.Services.length + update.Removed.length > 0 ? update : await nextChange();
  };
  expect(await nextChange()).toMatchObject({
    Role: "admin",
    Services: [{ Name: "web" }],
    Tasks: [],
  });
  await api.addTask("web");
  expect(await nextChange()).toMatchObject({ Nodes: [], Tasks: [{ Name: "web.1", NodeID: "" }] });
  await callApi(api.socketPath, { method: "DELETE", path: "/services/web" });
  expect((await nextChange()).Removed).toContain(id);
  api.events.close();
  await expect(once(response, "end")).rejects.toThrow("aborted");
});

test("a viewer gets the hosts, also if one of them hangs", async () => {
  const clock = new ManualClock();
  const open = () => new Promise<never>(() => void clock.advance(3_000));
  await using api = await ApiFixture.start({ clock, tunnels: { open } });
  expect((await api.callAs("viewer", { path: "/skep/v1/overview/hosts" })).json).toMatchObject([
    {
      Name: "manager1",
      IsLeader: true,
      Remarks: ["disk and memory are unknown: no answer within 3 s"],
    },
  ]);
});

test("a stack has its newest release, its URLs, and its tasks without migrations", async () => {
  await using shop = await ReleasedProject.start();
  const migration = "  migrate: { image: migrate, deploy: { mode: replicated-job } }";
  await shop.deployed(web("web:1"));
  await shop.deployed(web("web:2", "x-route: 'shop.test:80'") + migration, "--detach");
  const { json } = await shop.swarm.api.callAs("viewer", { path: "/skep/v1/overview/stacks" });
  expect(json).toMatchObject([
    { Name: "myshop", Desired: 1, Release: { Number: 2 }, URLs: ["https://shop.test"] },
  ]);
});

test("a host that cannot protect itself has a remark", async () => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.report("n1", { Protection: { Missing: "it has no cgroups" } });
  expect((await swarm.skep("status")).stdout).toContain(
    "Note: n1: not protected from tasks, because it has no cgroups",
  );
});
