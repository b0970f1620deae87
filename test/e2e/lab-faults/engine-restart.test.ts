// A host's engine is killed or stopped, and started again: names, virtual addresses, published
// ports and FDB entries are correct on all hosts soon after. Containers that survive keep their
// rules; replacements of others are programmed like any task. A killed daemon leaves no child
// process behind.
import { afterAll, beforeAll, expect, test } from "vitest";

import { hasLiveRestore } from "../../../deploy/lab/daemons.js";
import { Laboratory } from "../../../deploy/lab/laboratory.js";
import { describeWithLab } from "../../setup/requirements.js";
import { eventuallyPasses } from "../eventually.js";
import { LabConnectivity } from "../lab-connectivity.js";
import { ADDRESS_OF, type Host, HOSTS, TestCluster, WITH_NODE } from "../cluster/test-cluster.js";
import { labFolder } from "../lab-traces.js";
import { upTestLab } from "../cluster/labs.js";

const PORT = 8081;
const TARGET = { service: "app", port: PORT, network: "front", clientService: "client" };
const RUNNING = { app: 6, client: 3 };
const RECOVERY_LIMIT_MS = 5_000;
/** host2's engine stops its containers when it ends; on the other hosts live-restore is on. */
const LIVE_RESTORE = "mixed";
/**
 * Monitors of rules, of links and routes, and of FDB entries; each task's namespace has one more.
 */
const HOST_MONITORS = 3;
/**
 * Child processes that skepd uses to access the kernel: monitors, and those that wait for commands.
 */
const KERNEL_PROGRAMS = /^(?:\S*nft|ip|bridge) /;
/** Answers every query with 192.0.2.7. */
const RESOLVER = `
  const socket = dgram.createSocket("udp4").bind(53, "${ADDRESS_OF.host1}");
  socket.on("message", (query, { address, port }) => {
    const question = query.subarray(12, query.indexOf(0, 12) + 5);
    const [header, answer] = ["81800001000100000000", "c00c00010001000000000004c0000207"];
    socket.send([query.subarray(0, 2), Buffer.from(header, "hex"), question, Buffer.from(answer, "hex")], port, address);
  });`;

describeWithLab("a host whose engine restarts", () => {
  let lab: Laboratory;
  let on: TestCluster;
  const dir = labFolder();

  beforeAll(async () => {
    lab = await upTestLab({ dir, hosts: 3, managers: 1, liveRestore: LIVE_RESTORE });
    on = new TestCluster(lab.dir);
    await on.expectDefaultFirewalls();
    await on.docker(["network", "create", "-d", "overlay", "front"]);
    await on.serve("app", ["--network", "front", "--publish", `${PORT}:80`, "--replicas", "6"]);
    await on.serve("client", ["--network", "front", "--mode", "global"]);
    await on.allRun(RUNNING);
  });

  afterAll(async () => {
    await Laboratory.clear(dir);
  });

  async function idsOn(host: Host): Promise<string[]> {
    return (await on.run(host, ["docker", "ps", "--quiet", "--no-trunc"])).split("\n").sort();
  }

  /** Failed requests on `host`, to the published port of every host and to the service's name. */
  async function failedRequests(host: Host): Promise<string[]> {
    const urls = [...HOSTS.map((name) => ADDRESS_OF[name]), "127.0.0.1"];
    const [client] = (await on.containersOf("client", "front")).filter((one) => one.host === host);
    const fetched = urls.map(async (name) => {
      const url = `http://${name}:${PORT}/`;
      const { failures } = await on.answersTo(host, { url, count: 12, perSecond: 0 });
      return Object.keys(failures).map((failure) => `${url}: ${failure}`);
    });
    const named = on
      .within(client!, "echo | nc -w 2 app 80 >/dev/null || echo app")
      .then((output) => [output]);
    return (await Promise.all([...fetched, named])).flat().filter(Boolean);
  }

  test.each([
    ["host3", "kill"],
    ["host3", "stop"],
    ["host2", "kill"],
    ["host2", "stop"],
  ] as const)("%s, after a %s: everything is correct within 5 s", async (host, how) => {
    const before = await idsOn(host);
    await lab[how](host, "dockerd");
    await lab.start(host, "dockerd");
    const backMs = performance.now();
    let askedMs = backMs;
    await eventuallyPasses(async () => {
      askedMs = performance.now();
      await on.allRun(RUNNING);
      const reach = await LabConnectivity.create(on, TARGET);
      expect([...(await reach.differences()), ...(await failedRequests(host))]).toEqual([]);
    });
    expect(askedMs - backMs).toBeLessThanOrEqual(RECOVERY_LIMIT_MS);
    const after = await idsOn(host);
    if (hasLiveRestore(lab.host(host), LIVE_RESTORE)) expect(after).toEqual(before);
    else expect(after.filter((id) => before.includes(id))).toEqual([]);
    // With live-restore everything is correct even before skepd has reconnected to the engine.
    await eventuallyPasses(async () => {
      const log = await on.run(host, ["cat", lab.host(host).skepLog]);
      expect(log).toContain("engine unavailable, its tasks are left as they are");
      expect(log).toContain("engine available");
    });
    await on.expectDefaultFirewalls();
  });

  test("the monitors of a killed skepd end with it, in every namespace", async () => {
    const programs = async (): Promise<string[]> => {
      const listed = await on.run("host3", ["ps", "-eo", "args="]);
      return listed.split("\n").filter((line) => KERNEL_PROGRAMS.test(line));
    };
    const tasks = await idsOn("host3");
    const allMonitored = async (): Promise<void> => {
      const watching = (await programs()).filter((line) => line.includes(" monitor"));
      expect(watching).toHaveLength(HOST_MONITORS + tasks.length);
    };
    await eventuallyPasses(allMonitored);
    await lab.kill("host3", "skepd");
    await eventuallyPasses(async () => expect(await programs()).toEqual([]));
    expect(await idsOn("host3")).toEqual(tasks);
    await lab.start("host3", "skepd");
    await eventuallyPasses(allMonitored);
  });

  test("a task with only a published port resolves names with its engine and without", async () => {
    const resolver = ["--constraint", "node.hostname==host1", "--network", "host"];
    await on.run("host1", [
      "iptables",
      "-I",
      "INPUT",
      "-p",
      "udp",
      "--dport",
      "53",
      "-j",
      "ACCEPT",
    ]);
    await on.serve("resolver", [...resolver, ...WITH_NODE], [process.execPath, "-e", RESOLVER]);
    await on.serve("edge", [
      "--constraint",
      "node.hostname==host3",
      "--publish",
      "8082:80",
      "--dns",
      ADDRESS_OF.host1,
    ]);
    await on.allRun({ ...RUNNING, resolver: 1, edge: 1 });
    const [edge] = await on.containersOf("edge", "ingress");
    const pid = await on.run("host3", [
      "docker",
      "inspect",
      "--format",
      "{{.State.Pid}}",
      edge!.id,
    ]);
    const lookUp = (...server: string[]): Promise<string> =>
      on.run("host3", [
        "nsenter",
        "--target",
        pid,
        "--net",
        "--mount",
        "/bin/nslookup",
        "-type=a",
        "outside.test",
        ...server,
      ]);
    await eventuallyPasses(async () => expect(await lookUp("127.0.0.11")).toContain("192.0.2.7"));
    await lab.kill("host3", "dockerd");
    expect(await lookUp()).toContain("192.0.2.7");
  });
});
