/** A run by hand is checked against the tasks that the job still has. */
import { expect, test } from "vitest";

import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";

const HOST = { Type: "bind", Source: "/", Target: "/host" };
const mounting = (...Mounts: object[]) => ({
  TaskTemplate: { ContainerSpec: { Image: "a", Mounts } },
});
const REFUSED = /^403 .*service db needs the role admin: its tasks.* mount \/ of the host/;

test("an operator runs a scheduled job by hand only once its runs with the mount have ended", async () => {
  await using api = await ApiFixture.start();
  const post = async (role: ClientRole, route: string, changes: object = {}): Promise<string> => {
    const { Spec, Version } = await api.inspect("/services/db");
    const call = { path: `${route}?version=${Version.Index}`, body: { ...Spec, ...changes } };
    const { status, text } = await api.callAs(role, call);
    return `${status} ${text}`;
  };
  const job = { Labels: { "skep.schedule": "@daily" }, Mode: { ReplicatedJob: {} } };
  await api.create("db", { ...job, ...mounting(HOST) });
  expect(await post("operator", "/skep/v1/services/db/run")).toMatch(REFUSED);
  const taskId = await api.addTask("db", { desired: "complete" });
  await post("admin", "/services/db/update", mounting());
  expect(await post("operator", "/services/db/update")).toMatch(REFUSED);
  const status = { state: "complete", atMs: 0, message: "" } as const;
  await api.store.update((tx) => tx.apply({ kind: "observe-task", taskId, status }));
  expect(await post("operator", "/skep/v1/services/db/run")).toMatch(/^200/);
});
