import { once } from "node:events";
import { readdir } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";

import { beforeEach, expect, onTestFinished, test } from "vitest";

import { planServiceCreate, splitSpec } from "../../manager/api/services/core/service-changes.js";
import type { Transaction } from "../../manager/store/store-access.js";
import { completeServiceSpec } from "../../shared/docker-api/defaults.js";
import type { SecretId, ServiceId } from "../../shared/model/ids.js";
import { seededRandom } from "../../shared/ports/random.js";
import { parseHostPort } from "../../shared/rpc/host-port.js";
import { createRoot } from "../../test/certificates.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import { waitFor } from "../../test/setup/wait-for.js";
import {
  createHost as createTestHost,
  joinRequest,
  temporaryFolder,
} from "../../test/test-host.js";
import { initIdentity } from "../identity/identity.js";
import type { NodeLifecycle } from "./node-lifecycle.js";

let dataDir: string;

beforeEach(async () => {
  dataDir = await temporaryFolder();
});

function createHost(port = 0): NodeLifecycle {
  return createTestHost(dataDir, { listen: { host: "127.0.0.1", port } });
}

test("a cluster survives a restart, at the same address", async () => {
  const first = createHost();
  const nodeId = await first.init({});
  const [manager] = first.status().managers;
  const hash = first.node?.manager?.store.committed.cluster()?.id;
  await first.close();

  const second = createHost();
  await second.resume();
  expect(second.status()).toMatchObject({ state: "active", role: "manager", nodeId });
  expect(second.status().managers).toEqual([manager]);
  expect(second.node?.manager?.store.committed.cluster()?.id).toBe(hash);
});

test("a swarm begins with the root certificate that the request has", async () => {
  const { certificatePem: SigningCACert, keyPem: SigningCAKey } = await createRoot();
  const host = createHost();
  await host.init({ Spec: { CAConfig: { SigningCACert, SigningCAKey } } });
  expect(host.node!.identity.rootPem).toBe(SigningCACert);
  const { spec } = host.node!.manager!.store.committed.cluster()!;
  expect(JSON.stringify(spec)).not.toContain("-----BEGIN");
});

test("right after init the node is ready and has its hostname", async () => {
  const host = createHost();
  await host.init({});
  const [node] = host.node?.manager?.store.committed.nodes() ?? [];
  expect(node?.status.state).toBe("ready");
  expect(node?.description?.Hostname).toBe("host1");
});

test("a node is ready even if it cannot reach its own advertised address", async () => {
  const silent = createServer(() => undefined).listen(0, "127.0.0.1");
  await once(silent, "listening");
  onTestFinished(() => void silent.close());
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const host = createHost();
  await host.init({ AdvertiseAddr: address });
  const [node] = host.node?.manager?.store.committed.nodes() ?? [];
  expect(node?.status.state).toBe("ready");
  expect(host.status().managers[0]?.address).toBe(address);
});

test("the state of an interrupted init is removed, and init succeeds again", async () => {
  await initIdentity({ dataDir, clock: patientClock, random: seededRandom(1) });
  const host = createHost();
  await host.resume();
  expect(host.status().state).toBe("inactive");
  await host.init({});
  expect(host.status().state).toBe("active");
});

test("of two concurrent inits the second fails", async () => {
  const host = createHost();
  const first = host.init({});
  await expect(host.init({})).rejects.toThrow("already part of a swarm");
  await first;
  await expect(host.init({})).rejects.toThrow("already part of a swarm");
});

test("a failed init leaves no state", async () => {
  const other = createHost();
  await other.init({});
  const [manager] = other.status().managers;
  const usedPort = parseHostPort(manager?.address ?? "").port;
  dataDir = await temporaryFolder();
  const host = createHost(usedPort);
  await expect(host.init({})).rejects.toThrow(`cannot listen on 127.0.0.1:${usedPort}`);
  expect(host.status().state).toBe("inactive");
  expect(await readdir(dataDir)).toEqual([]);
});

test("the last manager can only leave by force, which removes all state", async () => {
  const host = createHost();
  await host.init({});
  await expect(host.leave({ forced: false })).rejects.toThrow("Removing the last manager");
  expect(host.status().state).toBe("active");
  await host.leave({ forced: true });
  expect(host.status().state).toBe("inactive");
  expect(await readdir(dataDir)).toEqual([]);
});

test("a worker with a task of a service with a minimum can only leave by force", async () => {
  const [first, host] = [createTestHost(await temporaryFolder()), createHost()];
  await first.init({ Availability: "drain" });
  await host.join(joinRequest(first));
  const TaskTemplate = { ContainerSpec: { Image: "none", Command: ["sleep", "60"] } };
  const spec = splitSpec(
    completeServiceSpec({ Name: "db", Labels: { "skep.min-available": "1" }, TaskTemplate }),
  );
  await first.node!.manager!.store.update((tx) => {
    tx.apply(planServiceCreate(tx.view, "db" as ServiceId, spec, { atMs: tx.atMs }));
  });
  await waitFor(() => expect(host.node?.worker?.serviceWithMinimum).toBe("db"));
  await expect(host.leave({ forced: false })).rejects.toThrow("has a task of db");
  await host.leave({ forced: true });
  expect(host.status().state).toBe("inactive");
});

test("a restore waits for a join that is in progress and fails", async () => {
  const lost = createTestHost(await temporaryFolder());
  await lost.init({});
  const host = createHost();
  const request = { ...joinRequest(lost), JoinToken: "invalid" };
  const joining = expect(host.join(request)).rejects.toThrow("token");
  await host.restore(lost.node!.manager!.backup().content, {});
  await joining;
  expect(host.status()).toMatchObject({ state: "active", role: "manager" });
});

test("a restore whose images cannot be read leaves nothing, and the next one can add a secret", async () => {
  const [first, host] = [createTestHost(await temporaryFolder()), createHost()];
  await first.init({});
  const times = { version: 0, createdAtMs: 0, updatedAtMs: 0 };
  const secret = { id: "added" as SecretId, ...times, spec: { Name: "added" }, data: "eA==" };
  const amend = (tx: Transaction): void => tx.apply({ kind: "create-secret", secret });
  const restore = (complete: () => Promise<void>) =>
    host.restore(first.node!.manager!.backup().content, {}, { complete, amend });
  await expect(restore(() => Promise.reject(new Error("cut off")))).rejects.toThrow("cut off");
  expect(await readdir(dataDir)).toEqual([]);
  await restore(() => Promise.resolve());
  expect(host.node!.manager!.store.committed.secretByName("added")).toBeDefined();
});
