import { randomBytes } from "node:crypto";

import { afterEach, beforeEach, expect, test } from "vitest";

import type { ClientRole } from "../../../../shared/docker-api/client-certificate.js";
import { RELEASES_KEPT } from "../../../../shared/model/release.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { ApiFixture } from "../../../../test/setup/api-fixture.js";
import { backupNeedsKey } from "../../../store/core/needs-key.js";
import { releasesOf } from "../../../store/records/core/read-releases.js";
import { expiredImages } from "../../images/core/image-use.js";

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
});
afterEach(() => api[Symbol.asyncDispose]());

const STACK = "/skep/v1/stacks/shop";
const Source = { Dialect: "stack", Files: [], Profiles: [], Services: [] };

const call = (role: ClientRole, path: string, body: object = {}) =>
  api.callAs(role, { path: `${STACK}/${path}`, body });
const remove = (path: string) => api.callAs("admin", { method: "DELETE", path });

/** Deploys a service for each container. */
async function release(
  id: string,
  containers: readonly object[],
  Outcome = "succeeded",
): Promise<void> {
  await call("admin", `deployments/${id}/begin`, { Source });
  for (const [at, ContainerSpec] of containers.entries())
    await api.create(`${id}${at}`, {
      Labels: { [STACK_LABEL]: "shop" },
      TaskTemplate: { ContainerSpec },
    });
  expect((await call("admin", `deployments/${id}/end`, { Outcome })).status).toBe(200);
}

test("the author and the content of a release are not the client's to state", async () => {
  const claims = { By: { User: "root" }, Services: [{ Name: "web" }] };
  expect((await call("viewer", "deployments/a/begin", { Source })).status).toBe(403);
  await call("operator", "deployments/a/begin", { ...claims, Source });
  await call("operator", "deployments/a/renew");
  await call("operator", "deployments/a/end", { ...claims, Outcome: "succeeded" });
  expect((await api.callAs("viewer", { path: `${STACK}/releases` })).json).toMatchObject([
    { By: { User: "a-operator", Role: "operator" }, Services: [] },
  ]);
  expect(api.store.audit().filter(({ user }) => user === "a-operator")).toMatchObject([
    { action: "create", objectType: "release", objectName: "shop/1" },
  ]);
});

test("only its own user renews or ends a deployment", async () => {
  await call("admin", "deployments/a/begin", { Source });
  await call("operator", "deployments/a/end", { Outcome: "failed" });
  expect((await call("operator", "deployments/a/renew")).status).toBe(400);
  expect((await call("admin", "deployments/a/renew")).status).toBe(200);
});

test("an operator cannot bring back a service with access to its host", async () => {
  await release("a", [{ Image: "a", CapabilityAdd: ["SYS_ADMIN"] }]);
  await remove("/services/a0");
  expect((await call("admin", "rollback/plan")).status).toBe(200);
  expect((await call("operator", "rollback/plan")).text).toContain("needs the role admin");
  await call("operator", "deployments/b/begin", { Rollback: {} });
  const { status } = await call("operator", "deployments/b/restore", {
    Kind: "service",
    Name: "a0",
  });
  expect([status, api.store.committed.services()]).toEqual([403, []]);
});

test("a rollback takes no service from another stack, and each step can be repeated", async () => {
  await release("a", [{ Image: "a" }]);
  await remove("/services/a0");
  await api.create("a0");
  expect((await call("admin", "rollback/plan")).text).toContain("is not of this stack");
  await remove("/services/a0");
  await call("admin", "deployments/b/begin", { Rollback: {} });
  const restore = () =>
    call("admin", "deployments/b/restore", { Kind: "service", Name: "a0", ForceUpdate: 0 });
  await restore();
  const { changeCount } = api;
  expect([(await restore()).status, api.changeCount]).toEqual([200, changeCount]);
});

test("variables are not public, and releases alone need no key for a backup", async () => {
  await release("a", [{ Image: "a", Env: ["PASSWORD=sesame"] }]);
  expect((await api.get(`${STACK}/releases`)).text).not.toContain("sesame");
  await remove("/services/a0");
  expect(backupNeedsKey(api.store.committed, api.store.stateFormat)).toBe(false);
});

test("the last working release and its image stay, however many deployments fail", async () => {
  const id = `sha256:${"a".repeat(64)}`;
  const times = { version: 0, createdAtMs: 0, updatedAtMs: 0 };
  const image = { id, ...times, names: [], adminNames: [], blobs: [], platforms: [], holders: [] };
  await api.store.update((tx) => tx.apply({ kind: "put-image", image }));
  await release("a", [{ Image: `skep.internal/a:1@${id}` }]);
  await remove("/services/a0");
  for (let count = 0; count <= RELEASES_KEPT; count++) await release(`b${count}`, [], "failed");
  expect(releasesOf(api.store.committed, "shop")).toHaveLength(RELEASES_KEPT + 1);
  expect(expiredImages(api.store.committed, Infinity)).toEqual([]);
  for (const name of ["c", "d"]) await release(name, [{ Image: name }]);
  expect(expiredImages(api.store.committed, Infinity)).toHaveLength(1);
});

test("the deployment of a stack that fits into no command still ends", async () => {
  const large = () => ({ Image: "a", Labels: { a: randomBytes(250_000).toString("base64") } });
  await release("a", Array.from({ length: 7 }, large));
  expect((await call("admin", "rollback/plan", { To: 1 })).text).toContain("too large");
});
