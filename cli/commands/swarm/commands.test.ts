// What the commands of `skep swarm` send and print.
import { afterAll, beforeAll, expect, test } from "vitest";

import { dockerSwarm } from "../../../test/samples/docker-swarm.js";
import { FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { runSkep, type SkepRun } from "../../../test/setup/run-skep.js";

let daemon: FakeDaemon;
beforeAll(async () => {
  daemon = await FakeDaemon.start({
    ...dockerSwarm(0),
    "POST /swarm/leave": () => undefined,
    "POST /swarm/join": () => undefined,
    "POST /swarm/init": () => "m1nager0000000000000000aa",
    "POST /swarm/update": () => undefined,
  });
});
afterAll(() => daemon[Symbol.asyncDispose]());

function skep(line: string): Promise<SkepRun> {
  return runSkep(line.split(" "), { socketPath: daemon.socketPath });
}

test("a forced new cluster warns of hosts that this manager has not learnt of", async () => {
  const { stderr } = await skep("swarm init --force-new-cluster");
  expect(stderr).toContain("cannot wait for a host that joined");
  expect((await skep("swarm init")).stderr).toBe("");
});

test("init prints the join command", async () => {
  const { stdout } = await skep("swarm init --advertise-addr 192.0.2.1 --task-history-limit 3");
  expect(stdout).toBe(
    "Swarm initialized: current node (m1nager0000000000000000aa) is now a manager.\n\n" +
      "To add a worker to this swarm, run the following command:\n\n" +
      "    skep swarm join --token SWMTKN-1-root-worker 192.0.2.1:2377\n\n" +
      "To add a manager to this swarm, run 'skep swarm join-token manager' and follow the instructions.\n",
  );
  expect(daemon.changes.at(-1)?.body).toEqual({
    ListenAddr: "0.0.0.0:2377",
    AdvertiseAddr: "192.0.2.1",
    DataPathAddr: "",
    DataPathPort: 0,
    DefaultAddrPool: [],
    SubnetSize: 24,
    ForceNewCluster: false,
    AutoLockManagers: false,
    Spec: { Orchestration: { TaskHistoryRetentionLimit: 3 } },
  });
});

test("join prints the role", async () => {
  const { stdout } = await skep("swarm join --token T --availability drain 192.0.2.9:2377");
  expect(stdout).toBe("This node joined a swarm as a manager.\n");
  expect(daemon.changes.at(-1)?.body).toMatchObject({
    RemoteAddrs: ["192.0.2.9:2377"],
    JoinToken: "T",
    Availability: "drain",
  });
});

test("leave", async () => {
  expect((await skep("swarm leave --force")).stdout).toBe("Node left the swarm.\n");
  expect(daemon.changes.at(-1)?.query).toEqual({ force: "true" });
});

test("a token is printed, and rotated", async () => {
  expect((await skep("swarm join-token -q worker")).stdout).toBe("SWMTKN-1-root-worker\n");
  const { stdout } = await skep("swarm join-token --rotate manager");
  expect(stdout).toMatch(/^Successfully rotated manager join token\.\n\nTo add a manager/);
  expect(daemon.changes.at(-1)?.query).toEqual({ version: "7", rotateManagerToken: "true" });
});

test("settings without a flag keep their values", async () => {
  const { stdout } = await skep("swarm update --snapshot-interval 5 --cert-expiry 1h --autolock");
  expect(stdout).toMatch(/^Swarm updated\.\nTo unlock a manager [^]*\n {4}SWMKEY-1-secret\n/);
  expect(daemon.changes.at(-1)?.body).toMatchObject({
    Raft: { SnapshotInterval: 5, KeepOldSnapshots: 0, HeartbeatTick: 1, ElectionTick: 10 },
    CAConfig: { NodeCertExpiry: 3600e9 },
    EncryptionConfig: { AutoLockManagers: true },
    Orchestration: { TaskHistoryRetentionLimit: 5 },
  });
});

test("the unlock key is printed, and rotated only with autolock", async () => {
  expect((await skep("swarm unlock-key -q")).stdout).toBe("SWMKEY-1-secret\n");
  expect((await skep("swarm unlock-key")).stdout).toContain("\n    SWMKEY-1-secret\n\n");
  const { stderr } = await skep("swarm unlock-key --rotate");
  expect(stderr).toBe("cannot rotate because autolock is not turned on\n");
  expect((await skep("swarm unlock")).stderr).toBe("swarm is not locked\n");
});

test("unlock sends the key that is typed or piped in", async () => {
  await using locked = await FakeDaemon.start({
    "GET /info": () => ({ Swarm: { LocalNodeState: "locked" } }),
    "POST /swarm/unlock": () => undefined,
  });
  const { socketPath } = locked;
  const answers = { "Enter unlock key (hidden)": " SWMKEY-1-typed" };
  await runSkep(["swarm", "unlock"], { socketPath, answers });
  await runSkep(["swarm", "unlock"], { socketPath, input: "SWMKEY-1-piped\r\n" });
  expect(locked.changes.map(({ body }) => body)).toEqual([
    { UnlockKey: "SWMKEY-1-typed" },
    { UnlockKey: "SWMKEY-1-piped" },
  ]);
});

test("its root certificate and settings can be inspected", async () => {
  expect((await skep("swarm ca")).stdout).toBe(
    "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n",
  );
  expect((await skep("swarm ca --cert-expiry 1h")).stderr).toContain("requires the `--rotate`");
  expect((await skep("swarm inspect -f {{.Spec.Raft.SnapshotInterval}}")).stdout).toBe("10000\n");
});
