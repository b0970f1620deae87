/** Runs what `skep cluster` advises, as printed, on hosts that exist only in memory. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";

import { readContexts, storeContext, useContext } from "../../cli/daemon/contexts.js";
import { putDirectories } from "../../manager/features/volumes/records/write-volumes.js";
import { sampleProblem } from "../samples/problems.js";
import { adviceIn, checkedCommands, runAdvice } from "../setup/advice.js";
import { ApiFixture, TASK_TEMPLATE } from "../setup/api-fixture.js";
import { closedAddress } from "../setup/closed-address.js";
import { runSkep } from "../setup/run-skep.js";
import { FakeHosts } from "./fake-hosts.js";
import { serveSsh } from "./ssh-sessions.js";

const UNLOCK_KEY = `SWMKEY-1-${"A".repeat(43)}`;

let hosts: FakeHosts;
let home: string;
let env: Record<string, string>;

const skep = (line: string) => runSkep(line.split(" "), { socketPath: "", env, input: UNLOCK_KEY });
const { refusal, succeed } = checkedCommands(skep);

const installed = () => ({ facts: { docker: "1.47", skep: "0.4.0" } });
const knownHosts = () => readContexts(env).contexts[0]?.hosts.map(({ name }) => name);

/** @param nodeIds by the names of the hosts */
async function useCluster(clusterId: string, nodeIds: Record<string, string>): Promise<void> {
  const known = Object.entries(nodeIds).map(([name, nodeId]) => ({
    name,
    nodeId,
    address: `ssh://${name}`,
  }));
  await storeContext(env, "shop", { name: "shop", clusterId, hosts: known });
  await useContext(env, "shop");
}

beforeEach(async () => {
  hosts = new FakeHosts();
  home = mkdtempSync(join(tmpdir(), "skep-home-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  // No test may download Node.js.
  env = {
    HOME: home,
    PATH: home,
    SKEP_HOST: "",
    NODEJS_ORG_MIRROR: `https://${await closedAddress()}`,
  };
  await serveSsh(home, (session) => hosts.run(session));
});

describe("with fake daemons", () => {
  beforeEach(() => {
    hosts.add("a", { ...installed(), role: "manager" });
    // With a route and without routers, the check connects to no address.
    hosts.answers.set("/skep/v1/routes", { Routes: [{ URL: "https://shop.test" }], Routers: [] });
    hosts.answers.set("/skep/v1/swarm/raft", { members: [{ role: "leader" }] });
    hosts.answers.set("/skep/v1/client-certs", []);
    hosts.answers.set("/services", []);
  });

  test("the check fails for a host's problem before it opens, and only notes other problems", async () => {
    const quorum = sampleProblem({ Kind: "cluster.quorum", Cause: "There are 2 managers" });
    hosts.answers.set("/skep/v1/problems", { Open: [quorum], Pending: [sampleProblem()] });
    expect(await refusal("cluster check a")).toBe("Node host3 is down. Start the host.\n");
    const Open = [quorum, sampleProblem({ Recovering: true })];
    hosts.answers.set("/skep/v1/problems", { Open, Pending: [] });
    expect(await succeed("cluster check a")).toMatch(/nodes: ok[^]*note: There are 2 managers/);
  });

  test("the check judges a cluster of 0.4.0 by itself", async () => {
    hosts.answers.set("/skep/v1/problems", new Error("page not found"));
    await succeed("cluster check a");
    hosts.answers.set("/skep/v1/client-certs", [
      { Name: "ci", CreatedAt: "2020-01-01", ExpiresAt: "2021-01-01" },
    ]);
    expect(await refusal("cluster check a")).toContain("the client ci has expired");
  });

  test("a host that has left is added again", async () => {
    const { changes } = hosts.add("b", installed());
    await useCluster("cluster", { a: "id-a", b: "former" });
    await runAdvice(await refusal("cluster check"), "cluster add", skep);
    expect(changes).toEqual(["join as a manager"]);
  });
});

describe("with a real API", () => {
  let api: ApiFixture;

  const useHosts = (others: Record<string, string> = {}) =>
    useCluster(api.store.committed.cluster()!.id, { manager1: api.managerId, ...others });

  beforeEach(async () => {
    api = await ApiFixture.start();
    hosts.add("manager1", { ...installed(), socketPath: api.socketPath });
    // With a route and without routers, the check connects to no address.
    await api.create("web", { Labels: { "skep.route": "shop.test:80,tls=off" } });
    expect((await api.get("/skep/v1/routes")).json).toMatchObject({ Routes: [{}], Routers: [] });
    await useHosts();
    return () => api[Symbol.asyncDispose]();
  });

  describe.each(["check", "upgrade"])("cluster %s", (verb) => {
    test.each([
      ["no cluster", {}, ["uninstall Skep"]],
      ["another cluster", { role: "worker" }, []],
    ] as const)("forgets a host that is in %s", async (_, settings, expected) => {
      const { changes } = hosts.add("b", { ...installed(), ...settings });
      await useHosts({ b: "former" });
      await runAdvice(await refusal(`cluster ${verb}`), "cluster remove", skep);
      expect([knownHosts(), changes]).toEqual([["manager1"], expected]);
    });

    test("with hosts of two clusters advises no change of the current context", async () => {
      await using other = await ApiFixture.start();
      await other.create("web", { Labels: { "skep.route": "shop.test:80,tls=off" } });
      hosts.add("other", { ...installed(), socketPath: other.socketPath });
      const problems = await refusal(`cluster ${verb} other manager1`);
      expect(problems).toContain("manager1 is not in this cluster");
      expect(adviceIn(problems)).toEqual([]);
    });
  });

  test("a lost node gives up its name for a new host", async () => {
    await api.addNode("b");
    hosts.add("b", installed());
    await runAdvice(await refusal("cluster add b"), "cluster remove", skep);
    expect(api.store.committed.nodes()).toHaveLength(1);
  });

  test.each([true, false])("a removed host's pool is named if it has one: %s", async (hasPool) => {
    hosts.add("b", { ...installed(), hasPool });
    await useHosts({ b: "former" });
    const output = await succeed("cluster remove --force --yes b");
    expect(output.includes("/var/lib/skep/pool/pool.btrfs stays on b")).toBe(hasPool);
  });

  test.each(["exists", "is removed"])(
    "a host with the directory of a service that %s is removed only by choice",
    async (state) => {
      const nodeId = await api.addNode("b");
      const Mounts = [{ Type: "bind", Source: "/srv/db", Target: "/data" }];
      const TaskTemplate = { ContainerSpec: { ...TASK_TEMPLATE.ContainerSpec, Mounts } };
      if (state === "exists")
        await api.create("db", { Labels: { "skep.directories.stay": "true" }, TaskTemplate });
      const used = { path: "/srv/db", nodeId, hostname: "b", isWritten: true, isOnNetwork: false };
      await api.store.update((tx) => putDirectories(tx, "db.1", { directories: [used] }));

      const problems = await refusal("cluster remove --force --yes b");
      expect(problems).toMatch(/db\.1 .*\/srv\/db.*\n--discard-volumes removes the host/);
      expect(api.store.committed.node(nodeId)).toBeDefined();
      await succeed("cluster remove --force --yes --discard-volumes b");
      expect(api.store.committed.node(nodeId)).toBeUndefined();
    },
  );

  test("a locked manager is unlocked", async () => {
    api.lockedWith = UNLOCK_KEY;
    await runAdvice(await refusal("cluster upgrade"), "--host", skep);
    expect(api.lockedWith).toBeUndefined();
  });

  test("the context of another cluster is forgotten", async () => {
    await useCluster("other", { b: "id-b" });
    await runAdvice(await refusal("cluster up --name shop manager1"), "context rm", skep);
    await succeed("cluster up --name shop manager1");
    expect(knownHosts()).toEqual(["manager1"]);
  });

  test("a cluster that was set up elsewhere gets a context", async () => {
    await succeed("context rm shop");
    const withHost = (line: string) => skep(line.replace("HOST...", "manager1"));
    await runAdvice(await refusal("cluster check"), "cluster up", withHost);
    expect(knownHosts()).toEqual(["manager1"]);
  });

  test("the last manager is demoted after a promotion", async () => {
    await api.addNode("b");
    await runAdvice(await refusal("node demote manager1"), "node promote", skep, { NODE: "b" });
    await succeed("node demote manager1");
  });

  test("a client gets a new certificate beside the one that expires", async () => {
    const cwd = vi.spyOn(process, "cwd").mockReturnValue(home);
    onTestFinished(() => cwd.mockRestore());
    await succeed("client-cert ci --role viewer --expiry 24h");
    const values = { NAME: "ci", ROLE: "viewer", DIRECTORY: "renewed" };
    await runAdvice(await refusal("cluster check"), "client-cert", skep, values);
    expect(await succeed("cluster check")).toContain("certificates: ok");
  });
});
