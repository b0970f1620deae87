import { mkdtemp, readdir, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { issueCertificate } from "../../manager/certificates/ca/authority.js";
import { Issuer } from "../../manager/certificates/ca/issuer.js";
import { newJoinTokens } from "../../manager/certificates/ca/join-tokens.js";
import { createMemoryStore } from "../../manager/store/memory-store.js";
import type { Store } from "../../manager/store/store.js";
import { completeSwarmSpec } from "../../shared/docker-api/defaults.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { JoinTokens } from "../../shared/model/cluster.js";
import type { Clock } from "../../shared/ports/clock.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { seededRandom } from "../../shared/ports/random.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { ISSUE } from "../../shared/rpc/ca-rpc.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import { RpcServer } from "../../shared/rpc/rpc-server.js";
import { closedAddress } from "../../test/setup/closed-address.js";
import { patienceMs } from "../../test/setup/patience.js";
import { patientClock } from "../../test/setup/patient-clock.js";
import type { NodeIdentity, RequestRenewal } from "./identity.js";
import { initIdentity, joinCluster, loadIdentity } from "./identity.js";

const random = systemRandom();
let folder: string;
const closers: (() => void)[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skep-identity-"));
});

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) close();
  await rm(folder, { recursive: true });
});

interface Manager {
  readonly address: string;
  readonly store: Store;
  readonly identity: NodeIdentity;
  readonly tokens: JoinTokens;
}

/** Starts a certificate authority of a new cluster on a port of its own. */
async function manager(name: string): Promise<Manager> {
  const { identity, authority } = await initIdentity({
    dataDir: join(folder, name),
    clock: patientClock,
    random,
  });
  const { store } = createMemoryStore({ clock: patientClock });
  const tokens = newJoinTokens(authority, random);
  await store.update((tx) => {
    const times = { version: 0, createdAtMs: 0, updatedAtMs: 0 };
    const spec = completeSwarmSpec({});
    const { clusterId: id } = identity.node;
    tx.apply({
      kind: "create-cluster",
      cluster: { id, ...times, spec, authority, joinTokens: tokens, epoch: 0 },
    });
  });
  const server = new RpcServer({ identity, clock: patientClock, logger: silentLogger });
  new Issuer({ store, identity, clock: patientClock, random, logger: silentLogger }).serveOn(
    server,
  );
  const port = await server.listen({ host: "127.0.0.1", port: 0 });
  closers.push(() => {
    server.close();
  });
  return { address: `127.0.0.1:${port}`, store, identity, tokens };
}

function joining(options: { address: string; token: string }): Promise<NodeIdentity> {
  return joinCluster({
    address: options.address,
    token: options.token,
    dataDir: join(folder, "joining"),
    availability: "active",
    clock: patientClock,
    callTimeoutMs: patienceMs(5_000),
    signal: AbortSignal.timeout(patienceMs(30_000)),
  });
}

function renewVia(manager: Manager, identity: NodeIdentity): RequestRenewal {
  return async (request) => {
    const trust = { kind: "member", identity } as const;
    const client = new RpcClient({ address: manager.address, trust, clock: patientClock });
    try {
      return await client.call(ISSUE, request);
    } finally {
      client.close();
    }
  };
}

async function refusal(joining: Promise<unknown>): Promise<ClusterError> {
  const error: unknown = await joining.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(ClusterError);
  return error as ClusterError;
}

describe("on disk", () => {
  test("an identity survives a restart, and its key is readable by the owner only", async () => {
    const { identity } = await manager("first");
    const found = await loadIdentity(join(folder, "first"));
    expect(found?.current).toEqual(identity.current);
    expect(found?.node.role).toBe("manager");
    const certificates = join(folder, "first", "certificates");
    expect((await stat(join(certificates, "node.pem"))).mode & 0o777).toBe(0o600);
    expect((await readdir(certificates)).sort()).toEqual(["node.pem", "root.pem"]);
  });

  test("a host outside any cluster has none", async () => {
    expect(await loadIdentity(join(folder, "nothing"))).toBeUndefined();
  });

  test.each([
    ["node.pem", "contains no private key and certificate"],
    ["root.pem", "is missing"],
  ])("the error names a damaged %s", async (file, problem) => {
    await manager("first");
    const path = join(folder, "first", "certificates", file);
    if (file === "root.pem") await rm(path);
    else await writeFile(path, "nonsense");
    await expect(loadIdentity(join(folder, "first"))).rejects.toThrow(`${path} ${problem}`);
  });
});

describe("joining", () => {
  test("with a worker token creates a worker", async () => {
    const { address, store, identity, tokens } = await manager("first");
    const joined = await joining({ address, token: tokens.worker });
    expect(joined.node).toMatchObject({ role: "worker", clusterId: identity.node.clusterId });
    expect(store.committed.node(joined.node.nodeId)).toMatchObject({
      spec: { Role: "worker", Availability: "active", Name: "", Labels: {} },
      status: { state: "unknown", address: "127.0.0.1" },
    });
    expect((await loadIdentity(join(folder, "joining")))?.node).toEqual(joined.node);
  });

  test("with a manager token creates a manager", async () => {
    const { address, store, tokens } = await manager("first");
    const { node } = await joining({ address, token: tokens.manager });
    expect(node.role).toBe("manager");
    expect(store.committed.nodes()).toMatchObject([{ id: node.nodeId, spec: { Role: "manager" } }]);
  });

  test("with another cluster's token fails before the secret is sent", async () => {
    const [first, second] = await Promise.all([manager("first"), manager("second")]);
    const error = await refusal(joining({ address: first.address, token: second.tokens.worker }));
    expect(error.code).toBe("permission-denied");
    expect(error.message).toContain(`the manager at ${first.address} belongs to another cluster`);
    expect(first.store.committed.nodes()).toEqual([]);
    expect(await loadIdentity(join(folder, "joining"))).toBeUndefined();
  });

  test("with a rotated token fails, with the new one succeeds", async () => {
    const { address, store, tokens } = await manager("first");
    const fresh = newJoinTokens(store.committed.cluster()!.authority, random).worker;
    await store.update((tx) => {
      tx.apply({ kind: "update-cluster", joinTokens: { ...tokens, worker: fresh } });
    });
    const error = await refusal(joining({ address, token: tokens.worker }));
    expect(error.code).toBe("permission-denied");
    expect(error.message).toContain("it was rotated, or copied incorrectly");
    expect((await joining({ address, token: fresh })).node.role).toBe("worker");
  });

  test("with a malformed token fails without a call", async () => {
    const address = await closedAddress();
    const error = await refusal(joining({ address, token: "SWMTKN-1-abc" }));
    expect(error.code).toBe("invalid-argument");
  });

  test("names an unreachable address", async () => {
    const { tokens } = await manager("first");
    const address = await closedAddress();
    const error = await refusal(joining({ address, token: tokens.worker }));
    expect(error.code).toBe("unavailable");
    expect(error.message).toBe(
      `cannot join through ${address}: connection refused: nothing is listening on this port`,
    );
  });
});

describe("renewal", () => {
  test("keeps the node id, replaces the key, and adopts the new role", async () => {
    const first = await manager("first");
    const joined = await joining({ address: first.address, token: first.tokens.worker });
    const { nodeId } = joined.node;
    const before = joined.current;
    await first.store.update((tx) => {
      tx.apply({ kind: "update-node", nodeId, spec: { Role: "manager", Availability: "active" } });
    });
    let notified = 0;
    joined.onRenewed(() => notified++);
    await joined.renew(renewVia(first, joined));
    expect(joined.node).toMatchObject({ nodeId, role: "manager" });
    expect(joined.current.keyPem).not.toBe(before.keyPem);
    expect(notified).toBe(1);
    expect((await loadIdentity(join(folder, "joining")))?.current).toEqual(joined.current);
  });

  test("is refused to a removed node and to a client without a certificate", async () => {
    const first = await manager("first");
    const joined = await joining({ address: first.address, token: first.tokens.worker });
    const { nodeId } = joined.node;
    await first.store.update((tx) => {
      tx.apply({ kind: "remove-node", nodeId });
    });
    const error = await refusal(joined.renew(renewVia(first, joined)));
    expect([error.code, error.message]).toEqual(["not-found", `node ${nodeId} not found`]);
    const trust = { kind: "root", rootPem: joined.current.rootPem } as const;
    const stranger = new RpcClient({ address: first.address, trust, clock: patientClock });
    expect((await refusal(stranger.call(ISSUE, { csrPem: "" }))).code).toBe("unauthenticated");
    stranger.close();
  });

  test("happens between 50 % and 80 % of the lifetime, and is retried after a failure", async () => {
    const clock = simulatedClock(Date.UTC(2026, 0, 1));
    const dataDir = join(folder, "first");
    const { identity } = await initIdentity({ dataDir, clock, random });
    const { validFromMs, validUntilMs } = identity.node;
    const askedAtMs: number[] = [];
    const stop = new AbortController();
    const run = identity.renewPeriodically({
      requestRenewal: async () => {
        askedAtMs.push(clock.wallMs());
        if (askedAtMs.length === 3) stop.abort();
        throw new TypeError("no manager answers");
      },
      clock,
      random: seededRandom("renewal"),
      logger: silentLogger,
      signal: stop.signal,
    });
    await run;
    const [firstMs = 0, secondMs = 0] = askedAtMs;
    const part = (firstMs - validFromMs) / (validUntilMs - validFromMs);
    expect(part).toBeGreaterThanOrEqual(0.5);
    expect(part).toBeLessThanOrEqual(0.801);
    expect(secondMs - firstMs).toBe(60_000);
    expect(identity.node.validUntilMs).toBe(validUntilMs);
  });
});

test("a shorter certificate, got for a new role or root, is renewed in time", async () => {
  const clock = simulatedClock(Date.UTC(2026, 0, 1));
  const dataDir = join(folder, "first");
  const { authority, identity } = await initIdentity({ dataDir, clock, random });
  const { clusterId, nodeId } = identity.node;
  const stop = new AbortController();
  let leftMs = 0;
  let renewed = Promise.resolve();
  const sleep: Clock["sleep"] = async (delayMs, signal) => {
    await renewed;
    await clock.sleep(delayMs, signal);
  };
  const running = identity.renewPeriodically({
    requestRenewal: () => {
      leftMs = identity.node.validUntilMs - clock.wallMs();
      stop.abort();
      return Promise.reject(new TypeError("not now"));
    },
    clock: { ...clock, sleep },
    random: seededRandom("renewal"),
    logger: silentLogger,
    signal: stop.signal,
  });
  renewed = identity.renew(async ({ csrPem }) => {
    const subject = { nodeId, role: "manager", clusterId } as const;
    const options = { subject, nowWallMs: clock.wallMs(), lifeMs: 3_600_000 };
    const certificatePem = await issueCertificate(authority, csrPem, options);
    return { nodeId, role: "manager", certificatePem };
  });
  await running;
  expect(leftMs).toBeGreaterThan(0);
});

describe("a certificate that is not valid yet", () => {
  test("is renewed at once", async () => {
    const made = Date.UTC(2026, 0, 1);
    const dataDir = join(folder, "first");
    const { identity } = await initIdentity({ dataDir, clock: simulatedClock(made), random });
    const stop = new AbortController();
    let asked = 0;
    await identity.renewPeriodically({
      requestRenewal: () => {
        asked += 1;
        stop.abort();
        return Promise.reject(new TypeError("not now"));
      },
      clock: simulatedClock(made - 24 * 3_600_000),
      random: seededRandom("renewal"),
      logger: silentLogger,
      signal: stop.signal,
    });
    expect(asked).toBe(1);
  });
});

/** A simulated clock that advances by each sleep. */
function simulatedClock(startMs: number): Clock {
  let passedMs = 0;
  return {
    nowMs: () => passedMs,
    wallMs: () => startMs + passedMs,
    after: () => ({ cancel: () => undefined }),
    sleep: async (delayMs, signal) => {
      signal.throwIfAborted();
      passedMs += delayMs;
    },
  };
}
