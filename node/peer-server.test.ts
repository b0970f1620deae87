import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import type { NodeId } from "../shared/model/ids.js";
import { silentLogger as logger } from "../shared/ports/logger.js";
import { ManualClock } from "../shared/ports/manual-clock.js";
import { systemClock as clock } from "../shared/ports/system-clock.js";
import { systemRandom } from "../shared/ports/system-random.js";
import type { ClientTrust } from "../shared/rpc/credentials.js";
import { BEGIN_ROUND } from "../shared/rpc/rounds-rpc.js";
import { RpcClient } from "../shared/rpc/rpc-client.js";
import { RpcServer } from "../shared/rpc/rpc-server.js";
import { sharedCluster } from "../test/identities.js";
import { MemoryPool } from "../test/standbys/memory-pool.js";
import { temporaryFolder } from "../test/test-host.js";
import { AssignedPool } from "../worker/volumes/assigned-pool.js";
import { HostRounds } from "../worker/volumes/standby/host-rounds.js";
import { ledgerFiles } from "../worker/volumes/standby/ledger-store.js";
import { rpcDial, serveRounds } from "../worker/volumes/standby/rpc-link.js";
import { VolumeHolds } from "../worker/volumes/volume-holds.js";
import { PeerServer } from "./peer-server.js";

const host = "127.0.0.1";
const [A, B, C] = ["a", "b", "c"].map((letter) => letter.repeat(25)) as [NodeId, NodeId, NodeId];
const NEVER = new AbortController().signal;

/** Another program that has a port until `release`. */
async function occupyPort() {
  const server = createServer();
  await once(server.listen(0, host), "listening");
  const release = () => new Promise((resolve) => server.close(resolve));
  return { port: (server.address() as AddressInfo).port, release };
}

async function startNode(nodeId: NodeId, role: "manager" | "worker" = "worker") {
  const identity = await (await sharedCluster()).identityOf(role, nodeId);
  const { port, release } = await occupyPort();
  await release();
  const listen = { host, port };
  const onChange = (): void => undefined;
  const peers = new PeerServer({ identity, listen: () => listen, onChange, clock, logger });
  const pool = new MemoryPool();
  const assigned = new AssignedPool();
  const rounds = new HostRounds({
    nodeId,
    assigned,
    snapshots: pool.attach().snapshots,
    files: ledgerFiles(await temporaryFolder(), logger),
    dial: rpcDial(identity, clock),
    holds: new VolumeHolds({ clock }),
    users: { whileIdle: (_name, _stopped, work, signal) => work(signal) },
    fence: { isInForce: () => true, close: () => Promise.resolve() },
    grantor: { untilEnded: () => Promise.resolve() },
    boot: { bootId: "boot", uptimeMs: 0 },
    onChange,
    clock,
    random: systemRandom(),
    logger,
  });
  peers.add((server) => serveRounds(server, rounds.receiver, clock));
  await rounds.load();
  const stop = new AbortController();
  const running = Promise.all([peers.run(stop.signal), rounds.run(stop.signal)]);
  onTestFinished(async () => {
    stop.abort(new Error("the test has ended"));
    await running;
  });
  return { identity, listen, address: `${host}:${port}`, peers, pool, assigned, rounds };
}

async function begin(address: string, trust: ClientTrust): Promise<unknown> {
  const client = new RpcClient({ address, trust, clock });
  return await client.call(BEGIN_ROUND, { setName: "app" }).finally(() => client.close());
}

test("rounds reach a worker over TLS, across its promotion and its demotion", async () => {
  const a = await startNode(A);
  const b = await startNode(B);
  const volumes = [{ key: "db@app.1", name: "db", copyId: "copy", leaseId: "lease" }];
  const set = { primaryId: A, receiverId: B, address: b.address, setName: "app", volumes };
  const order = { kind: "round", receiverId: B, keys: ["db@app.1"] } as const;
  const expectRound = async (content: string): Promise<void> => {
    a.pool.copies.set("copy", content);
    const hasArrived = async (): Promise<boolean> => {
      const answer = await a.rounds.carryOut(order, () => undefined, NEVER).catch(() => undefined);
      const [volume] = answer?.moments[0]?.volumes ?? [];
      if (volume?.leaseId !== "lease") return false;
      return b.pool.contentOf({ key: volume.key, id: volume.snapshotId }) === content;
    };
    await expect.poll(hasArrived).toBe(true);
  };
  const large = "x".repeat(8_000_000);
  a.pool.copies.set("copy", large);
  for (const node of [a, b]) node.assigned.set({ replications: [set], currentCopies: [] });
  await expectRound(large);
  expect(a.rounds.figures.failedRounds).toBe(0);

  const managers = new RpcServer({ identity: b.identity, clock, logger });
  await b.peers.handOver(managers);
  await managers.listen(b.listen);
  await expectRound(`${large} as a manager`);
  managers.close();
  b.peers.takeBack();
  await expectRound(`${large} as a manager, and as a worker`);
  expect(a.rounds.figures.sentBytes).toBeLessThan(large.length + 1_000);
});

test("both sides know each other by their certificates", async () => {
  const b = await startNode(B);
  const c = await startNode(C);
  const set = { primaryId: A, receiverId: B, address: b.address, setName: "app", volumes: [] };
  b.assigned.set({ replications: [set], currentCopies: [] });
  const identity = await (await sharedCluster()).identityOf("worker", A);
  await begin(b.address, { kind: "peer", identity, nodeId: B });
  await expect(begin(b.address, { kind: "peer", identity: c.identity, nodeId: B })).rejects.toThrow(
    `expects no such rounds from node ${C}`,
  );
  await expect(begin(c.address, { kind: "peer", identity, nodeId: B })).rejects.toThrow(
    `the server is node ${C}, not node ${B}`,
  );
  const link = rpcDial(identity, clock)({ address: c.address, receiverId: B });
  await expect(link.connect("transfer", NEVER)).rejects.toThrow("failed to connect");
});

test("a client that looks for a manager cannot connect to a host that only has a manager's certificate", async () => {
  const { address } = await startNode(B, "manager");
  const identity = await (await sharedCluster()).identityOf("worker", A);
  await expect(begin(address, { kind: "peer", identity, nodeId: B })).rejects.toThrow("expects no");
  for (const trust of [{ kind: "member", identity }, { kind: "unverified" }] as const)
    await expect(begin(address, trust)).rejects.toMatchObject({
      code: "unavailable",
      message: expect.stringContaining("not a manager") as string,
    });
});

test("a worker whose port is in use says so, and listens once it is free", async () => {
  const identity = await (await sharedCluster()).identityOf("worker", A);
  const { port, release } = await occupyPort();
  const manual = new ManualClock();
  const problems: (string | undefined)[] = [];
  const peers: PeerServer = new PeerServer({
    identity,
    listen: () => ({ host, port }),
    onChange: () => problems.push(peers.problem),
    clock: manual,
    logger,
  });
  const stop = new AbortController();
  const running = peers.run(stop.signal);
  await expect.poll(() => problems[0]).toContain(`TCP port ${port} is in use`);
  await release();
  await manual.advance(60_000);
  await expect.poll(() => problems.slice(1)).toEqual([undefined]);
  stop.abort();
  await running;
});
