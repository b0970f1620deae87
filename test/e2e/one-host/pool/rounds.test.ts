/** Rounds between two real pools, over TLS. */
import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import { silentLogger as logger } from "../../../../shared/ports/logger.js";
import { systemClock as clock } from "../../../../shared/ports/system-clock.js";
import { systemRandom } from "../../../../shared/ports/system-random.js";
import { RpcServer } from "../../../../shared/rpc/rpc-server.js";
import { AssignedPool } from "../../../../worker/volumes/assigned-pool.js";
import { UnusableParentError } from "../../../../worker/volumes/pool/snapshots.js";
import { HostRounds } from "../../../../worker/volumes/standby/host-rounds.js";
import { ledgerFiles } from "../../../../worker/volumes/standby/ledger-store.js";
import { rpcDial, serveRounds } from "../../../../worker/volumes/standby/rpc-link.js";
import { VolumeHolds } from "../../../../worker/volumes/volume-holds.js";
import { sharedCluster } from "../../../identities.js";
import { describeIf, describeWithEngine } from "../../../setup/requirements.js";
import { NO_POOL, PoolHost, signal } from "./pool-hosts.js";

async function startRounds(host: PoolHost, nodeId: NodeId, assigned: AssignedPool) {
  const identity = await (await sharedCluster()).identityOf("worker", nodeId);
  const rounds = new HostRounds({
    nodeId,
    assigned,
    snapshots: host.pool.snapshots,
    files: ledgerFiles(host.dataDir, logger),
    dial: rpcDial(identity, clock),
    holds: new VolumeHolds({ clock }),
    users: host.volumes.users,
    fence: { isInForce: () => true, close: () => Promise.resolve() },
    grantor: { untilEnded: () => Promise.resolve() },
    boot: { bootId: "boot", uptimeMs: 0 },
    onChange: () => undefined,
    clock,
    random: systemRandom(),
    logger,
  });
  const server = new RpcServer({ identity, clock, logger, serves: "peers" });
  serveRounds(server, rounds.receiver, clock);
  const port = await server.listen({ host: "127.0.0.1", port: 0 });
  await rounds.load();
  const stopping = new AbortController();
  const running = rounds.run(stopping.signal);
  const stop = async (): Promise<void> => {
    stopping.abort(new Error("the test has ended"));
    await running;
    server.close();
  };
  return { rounds, address: `127.0.0.1:${port}`, [Symbol.asyncDispose]: stop };
}

describeWithEngine("rounds", (socket) => {
  describeIf("between pools", NO_POOL, () => {
    test("carry a volume, and then its changes; a missing parent is recognized", async () => {
      await using a = new PoolHost(socket);
      await using b = new PoolHost(socket);
      const copy = await a.create("head -c 5000000 /dev/urandom > large");
      const primaryId = "a".repeat(25) as NodeId;
      const receiverId = "b".repeat(25) as NodeId;
      const assigned = new AssignedPool();
      await using primary = await startRounds(a, primaryId, assigned);
      await using standby = await startRounds(b, receiverId, assigned);
      const key = "app_data";
      const volumes = [{ key, name: copy.name, copyId: copy.id }];
      const set = { primaryId, receiverId, address: standby.address, setName: "app", volumes };
      assigned.set({ replications: [set], currentCopies: [] });
      for (const text of ["first", "second"]) {
        const sums = await a.inside(copy, `echo ${text} > text; md5sum *`);
        const order = { kind: "round", receiverId, keys: [key] } as const;
        const answer = await primary.rounds.carryOut(order, () => undefined, signal);
        const id = answer?.moments[0]?.volumes[0]?.snapshotId ?? "";
        expect(await b.inside(await b.clone({ key, id }), "md5sum *")).toBe(sums);
      }
      expect(primary.rounds.figures.sentBytes).toBeLessThan(5_200_000);

      const parent = await a.take(copy);
      const next = await a.take(copy);
      const receiving = b.receive(next, await a.streamOf(next, parent));
      await expect(receiving).rejects.toBeInstanceOf(UnusableParentError);
    });
  });
});
