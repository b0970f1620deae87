import { expect, test } from "vitest";

import { ApiFixture } from "../../../test/setup/api-fixture.js";
import { planServiceUpdate } from "./core/service-changes.js";

test("a service with labels that an early release has stored unchecked can return to a revision", async () => {
  await using api = await ApiFixture.start();
  const TaskTemplate = { ContainerSpec: { Image: "app:1" } };
  await api.post("/services/create", { Name: "web", TaskTemplate });
  await api.store.update((tx) => {
    const service = tx.view.serviceByName("web")!;
    const spec = {
      frame: { ...service.frame, Labels: { "swarm.cronjob.enable": "true" } },
      template: { ...tx.view.revision(service.id, 1)!.template, ForceUpdate: 1 },
    };
    const planned = { expectedVersion: service.version, atMs: tx.atMs, by: undefined };
    tx.apply(planServiceUpdate(tx.view, service, spec, planned));
  });
  const { Version } = await api.inspect("/services/web");
  const answer = await api.post(`/skep/v1/services/web/rollback?to=1&version=${Version.Index}`, {});
  expect(answer).toMatchObject({ status: 200 });
});
