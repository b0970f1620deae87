/** Nodes that start with an expired certificate. */
import { join } from "node:path";

import { beforeEach, expect, test } from "vitest";

import {
  createCertificateRequest,
  issueCertificate,
} from "../../manager/certificates/ca/authority.js";
import { assert } from "../../shared/errors/assert.js";
import type { Authority } from "../../shared/model/cluster.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import {
  createHost as createTestHost,
  joinRequest,
  temporaryFolder,
} from "../../test/test-host.js";
import type { ClusterNode } from "../cluster-node.js";
import { writeIdentity } from "../data-folder/identity-files.js";
import type { NodeLifecycle } from "./node-lifecycle.js";

const HOUR_MS = 3_600_000;
let folder: string;

beforeEach(async () => {
  folder = await temporaryFolder();
});

function createHost(hostname: string): NodeLifecycle {
  return createTestHost(join(folder, hostname), { hostname });
}

function memberOf({ node }: NodeLifecycle): ClusterNode {
  assert(node !== undefined, "the host is not in a cluster");
  return node;
}

test("a manager with an expired certificate renews it by itself", async () => {
  const previous = createHost("manager");
  await previous.init({});
  const authority = authorityOf(previous);
  await previous.close();
  await expire("manager", memberOf(previous), authority);

  const manager = createHost("manager");
  await manager.resume();
  await memberOf(manager).firstSession;
  expect(manager.status()).toMatchObject({ state: "active", error: "" });
  const { validFromMs, validUntilMs } = memberOf(manager).identity.node;
  expect(validFromMs).toBeLessThan(systemClock.wallMs());
  expect(validUntilMs).toBeGreaterThan(systemClock.wallMs());
});

test("a worker with an expired certificate reports the remedy, and can leave and join again", async () => {
  const manager = createHost("manager");
  await manager.init({});
  const previous = createHost("worker");
  await previous.join(joinRequest(manager));
  await previous.close();
  const { nodeId } = memberOf(previous).identity.node;
  await expire("worker", memberOf(previous), authorityOf(manager));

  const worker = createHost("worker");
  await worker.resume();
  expect(worker.status()).toMatchObject({ state: "error", role: "worker", nodeId });
  expect(worker.status().error).toMatch(
    new RegExp(`^the certificate of node ${nodeId} expired on .* "docker swarm leave" here`),
  );
  await worker.leave({ forced: false });
  await worker.join(joinRequest(manager));
  expect(worker.status()).toMatchObject({ state: "active", error: "" });
  expect(worker.status().nodeId).not.toBe(nodeId);
});

function authorityOf(host: NodeLifecycle): Authority {
  const authority = memberOf(host).manager?.store.committed.cluster()?.authority;
  assert(authority !== undefined, "the manager has no cluster");
  return authority;
}

async function expire(hostname: string, node: ClusterNode, authority: Authority): Promise<void> {
  const { keyPem, csrPem } = await createCertificateRequest();
  const certificatePem = await issueCertificate(authority, csrPem, {
    subject: node.identity.node,
    nowWallMs: systemClock.wallMs() - 3 * HOUR_MS,
    lifeMs: HOUR_MS,
  });
  const { rootPem } = node.identity.current;
  await writeIdentity(join(folder, hostname), { keyPem, certificatePem, rootPem });
}
