// A host's engine is killed or stopped, and started again: names, virtual addresses, published
// ports and FDB entries are correct on all hosts soon after. Containers that survive keep their
// rules; replacements of others are programmed like any task. A killed daemon leaves no child
// process behind.

import { beforeAll, expect, onTestFinished, test } from "vitest";

import { hasLiveRestore } from "../../../deploy/lab/daemons.js";
import { LIVE_RESTORE, testHostSettings, useFaultsLab } from "../../e2e/cluster/labs.js";
import { ADDRESS_OF, type Host, HOSTS, WITH_NODE } from "../../e2e/cluster/test-cluster.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { describeWithLab } from "../../setup/requirements.js";
import { byTier, expectLatency } from "../../setup/tier.js";

const PORT = 8081;
const RECOVERY_LIMIT_MS = 5_000;
const RESTARTS = byTier<readonly (readonly [Host, "kill" | "stop"])[]>({
  gate: [
    ["host3", "kill"],
    ["host2", "stop"],
  ],
  release: [
    ["host3", "kill"],
    ["host3", "stop"],
    ["host2", "kill"],
    ["host2", "stop"],
  ],
});
/** Monitors of rules, of links and routes, and of FDB entries. */
const HOST_MONITORS = 3;
/**
 * Child processes that skepd uses to access the kernel: monitors, and those that wait for commands.
 */
const KERNEL_PROGRAMS = /^(?:\S*nft|ip|bridge) /;
/** Answers every query with 192.0.2.7, at the address that is its argument. */
const RESOLVER = `
  const socket = dgram.createSocket("udp4").bind(53, process.argv[1]);
  socket.on("message", (query, { address, port }) => {
    const question = query.subarray(12, query.indexOf(0, 12) + 5);
    const [header, answer] = ["81800001000100000000", "c00c00010001000000000004c0000207"];
    socket.send([query.subarray(0, 2), Buffer.from(header, "hex"), question, Buffer.from(answer, "hex")], port, address);
  });`;

describeWithLab("a host whose engine restarts", () => {
  const cluster = useFaultsLab({ managers: 1 });

  beforeAll(async () => {
    await cluster.expectDefaultFirewalls();
    await cluster.docker(["network", "create", "-d", "overlay", "front"]);
    await cluster.serve("app", [
      "--stop-signal=KILL",
      "--network",
      "front",
      "--publish",
      `${PORT}:80`,
      "--replicas",
      "6",
    ]);
    await cluster.serve("client", ["--stop-signal=KILL", "--network", "front", "--mode", "global"]);
    await cluster.converged();
  });

  async function idsOn(host: Host): Promise<string[]> {
    return (await cluster.run(host, ["docker", "ps", "--quiet", "--no-trunc"])).split("\n").sort();
  }

  /** Failed requests on `host`, to the published port of every host and to the service's name. */
  async function failedRequests(host: Host): Promise<string[]> {
    const urls = [...HOSTS.map((name) => ADDRESS_OF[name]), "127.0.0.1"];
    const [client] = (await cluster.containersOf("client", "front")).filter(
      (one) => one.host === host,
    );
    const fetched = urls.map(async (name) => {
      const url = `http://${name}:${PORT}/`;
      const { failures } = await cluster.answersTo(host, { url, count: 12, perSecond: 0 });
      return Object.keys(failures).map((failure) => `${url}: ${failure}`);
    });
    const named = cluster
      .within(client!, "echo | nc -w 2 app 80 >/dev/null || echo app")
      .then((output) => [output]);
    return (await Promise.all([...fetched, named])).flat().filter(Boolean);
  }

  test.each(RESTARTS)("%s, after a %s: everything is correct again", async (host, how) => {
    const { lab } = cluster;
    const before = await idsOn(host);
    const logged = cluster.logOf(host).length;
    await lab[how](host, "dockerd");
    await lab.start(host, "dockerd");
    const backMs = performance.now();
    let correctMs = backMs;
    // A new task counts as running before it listens.
    await eventuallyPasses(async () => {
      correctMs = await cluster.converged();
      expect(await failedRequests(host)).toEqual([]);
    });
    expectLatency(correctMs - backMs, RECOVERY_LIMIT_MS);
    const after = await idsOn(host);
    if (hasLiveRestore(lab.host(host), LIVE_RESTORE)) expect(after).toEqual(before);
    else expect(after.filter((id) => before.includes(id))).toEqual([]);
    // With live-restore everything is correct even before skepd has reconnected to the engine.
    await eventuallyPasses(async () => {
      const log = cluster.logOf(host).slice(logged);
      expect(log).toContain("engine unavailable, its tasks are left as they are");
      expect(log).toContain("engine available");
    });
    await cluster.expectDefaultFirewalls();
  });

  test("an update is not paused by a new task that has ended with its engine", async () => {
    const flags = ["--stop-signal=KILL", "--update-monitor=20s", "--restart-delay=1s"];
    await cluster.serve("pinned", [...flags, "--constraint", "node.hostname==host2"]);
    await cluster.converged();
    await cluster.docker(["service", "update", "--detach", "--env-add", "A=1", "pinned"]);
    const inspect = ["service", "inspect", "--format", "{{.UpdateStatus.State}}", "pinned"];
    const tasks = ["service", "ps", "--format", "{{.CurrentState}}", "pinned"];
    await eventuallyPasses(async () =>
      expect(await cluster.docker(tasks)).toMatch(/^Running.*\nShutdown/),
    );
    await cluster.lab.stop("host2", "dockerd");
    await cluster.lab.start("host2", "dockerd");
    await eventuallyPasses(async () =>
      expect(await cluster.docker(inspect)).not.toContain("updating"),
    );
    expect(await cluster.docker(inspect)).toContain("completed");
    expect(await cluster.docker(tasks)).toContain("Failed");
  });

  test("tasks need no monitors, and those of the host end with a killed skepd", async () => {
    const programs = async (): Promise<string[]> => {
      const listed = await cluster.run("host3", ["ps", "-eo", "args="]);
      return listed.split("\n").filter((line) => KERNEL_PROGRAMS.test(line));
    };
    const tasks = await idsOn("host3");
    expect(tasks).not.toEqual([]);
    const allMonitored = async (): Promise<void> => {
      const watching = (await programs()).filter((line) => line.includes(" monitor"));
      expect(watching).toHaveLength(HOST_MONITORS);
    };
    await eventuallyPasses(allMonitored);
    await cluster.lab.kill("host3", "skepd");
    await eventuallyPasses(async () => expect(await programs()).toEqual([]));
    expect(await idsOn("host3")).toEqual(tasks);
    await cluster.lab.start("host3", "skepd");
    await eventuallyPasses(allMonitored);
  });

  test("a task with only a published port resolves names with its engine and without", async () => {
    // A firewall that forwards nothing lets a container reach only its own host.
    const host = testHostSettings().firewall === "drop" ? "host3" : "host1";
    const resolver = ["--constraint", `node.hostname==${host}`, "--network", "host"];
    const rule = "INPUT -p udp --dport 53 -j ACCEPT".split(" ");
    await cluster.run(host, ["iptables", "-I", ...rule]);
    onTestFinished(async () => {
      await cluster.run(host, ["iptables", "-D", ...rule]);
    });
    await cluster.serve(
      "resolver",
      [...resolver, ...WITH_NODE],
      [process.execPath, "-e", RESOLVER, ADDRESS_OF[host]],
    );
    await cluster.serve("edge", [
      "--constraint",
      "node.hostname==host3",
      "--publish",
      "8082:80",
      "--dns",
      ADDRESS_OF[host],
    ]);
    await cluster.converged();
    const [edge] = await cluster.containersOf("edge", "ingress");
    const pid = await cluster.run("host3", [
      "docker",
      "inspect",
      "--format",
      "{{.State.Pid}}",
      edge!.id,
    ]);
    const lookUp = (...server: string[]): Promise<string> =>
      cluster.run("host3", [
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
    await cluster.lab.kill("host3", "dockerd");
    expect(await lookUp()).toContain("192.0.2.7");
  });
});
