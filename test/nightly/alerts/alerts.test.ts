// Debian's Prometheus scrapes skepd, and each alert fires when its reason is caused. Those of
// networks are in lab-alerts.test.ts.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { dashboardQueries } from "../../clients/dashboard.js";
import { providePromtool } from "../../clients/prometheus.js";
import { PrometheusServer, RULES } from "../../clients/prometheus-server.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { join as joinAs, managerAddress } from "../../e2e/nodes.js";
import { SkepdProcess, type SkepdSettings } from "../../e2e/skepd-process.js";
import { EngineProxy } from "../../engine-proxy.js";
import { closedAddress } from "../../setup/closed-address.js";
import { describeWithEngine } from "../../setup/requirements.js";

const SLEEP = ["busybox", "sleep", "1000"];
const CREATE = ["service", "create", "--detach", "--name"];

interface Watched {
  readonly skepd: SkepdProcess;
  /** Its `--metrics-addr`. */
  readonly address: string;
}

async function start(hostname: string, settings: Partial<SkepdSettings> = {}): Promise<Watched> {
  const address = await closedAddress();
  const flags = ["--metrics-addr", address];
  const skepd = await SkepdProcess.start({ engine: "process", hostname, flags, ...settings });
  onTestFinished(() => skepd[Symbol.asyncDispose]());
  return { skepd, address };
}

async function startCluster(managers: number, workers: number): Promise<readonly Watched[]> {
  const first = await start("host1");
  await first.skepd.skep.output(["swarm", "init", "--session-limit", "1s"]);
  const hosts = [first];
  for (let n = 2; n <= managers + workers; n++) {
    const host = await start(`host${n}`);
    if (n > managers) await joinAs(host.skepd, first.skepd);
    else await joinAsManager(host.skepd, first.skepd);
    hosts.push(host);
  }
  return hosts;
}

async function joinAsManager(host: SkepdProcess, manager: SkepdProcess): Promise<void> {
  const token = await manager.skep.output(["swarm", "join-token", "--quiet", "manager"]);
  await host.skep.output(["swarm", "join", "--token", token, await managerAddress(manager)]);
}

async function watch(hosts: readonly Watched[]): Promise<PrometheusServer> {
  const prometheus = await PrometheusServer.start(hosts.map(({ address }) => address));
  onTestFinished(() => prometheus[Symbol.asyncDispose]());
  return prometheus;
}

/** Commits a change. */
async function write({ skepd }: Watched, name: string): Promise<void> {
  const body = { Name: name, Data: "eA==" };
  const { status, text } = await skepd.call({ path: "/configs/create", body });
  expect({ status, text }).toMatchObject({ status: 201 });
}

test("the rules are valid, and fire after their time", async () => {
  const promtool = await providePromtool();
  const options = { cwd: dirname(RULES), encoding: "utf8" } as const;
  expect(execFileSync(promtool, ["check", "rules", RULES], options)).toContain("SUCCESS");
  const tested = execFileSync(promtool, ["test", "rules", "skep-rules.test.yaml"], options);
  expect(tested).toContain("SUCCESS");
});

test("a healthy cluster is scraped without an alert, and the dashboard shows it", async () => {
  const hosts = await startCluster(1, 1);
  const [manager] = hosts as [Watched];
  await manager.skepd.skep.output(["service", "create", "--name", "web", ...SLEEP]);
  const { text } = await manager.skepd.call({ path: "/metrics" });
  const lint = ["check", "metrics"];
  execFileSync(await providePromtool(), lint, { input: text, encoding: "utf8" });
  const prometheus = await watch(hosts);
  await eventuallyPasses(async () => {
    expect(await prometheus.query('up{job="skep"} == 1')).toHaveLength(2);
    const usage = await prometheus.query('skep_service_memory_bytes{service="web"} > 0');
    expect(usage).toHaveLength(1);
    expect(await prometheus.query("ALERTS")).toEqual([]);
  });
  for (const query of dashboardQueries()) await prometheus.query(query);
});

test("a lost majority", async () => {
  const hosts = await startCluster(2, 1);
  const [manager, lost, worker] = hosts as [Watched, Watched, Watched];
  const prometheus = await watch(hosts);
  await eventuallyPasses(async () =>
    expect(await prometheus.query("skep_raft_has_leader == 1")).toHaveLength(2),
  );
  await lost.skepd.kill();
  expect(await prometheus.alert("SkepNoLeader")).toMatchObject({ severity: "critical" });
  // One slow scrape of another host fires this alert, too.
  const down = `ALERTS{alertname="SkepdDown", alertstate="firing", instance="${lost.address}"}`;
  await eventuallyPasses(async () => expect(await prometheus.query(down)).toHaveLength(1));
  for (const { skepd } of [manager, worker]) {
    await eventuallyPasses(async () => {
      const { status, text } = await skepd.call({ path: "/readyz" });
      expect({ status, text }).toMatchObject({ status: 503 });
    });
    expect((await skepd.call({ path: "/healthz" })).status).toBe(200);
  }
  await eventuallyPasses(async () => {
    expect(await prometheus.query('skep_raft_member_reachable{node="host2"} == 0')).toHaveLength(1);
    expect(await prometheus.query("skep_agent_connected == 0")).toHaveLength(2);
  });
  const { text } = await manager.skepd.call({ path: "/readyz" });
  expect(text).toContain("The swarm does not have a leader.");
});

test("a manager that does not follow", async () => {
  const hosts = await startCluster(3, 0);
  const [leader, , follower] = hosts as [Watched, Watched, Watched];
  const prometheus = await watch(hosts);
  follower.skepd.signal("SIGSTOP");
  for (let n = 0; n < 1_100; n += 50) {
    await Promise.all(Array.from({ length: 50 }, (_, i) => write(leader, `config${n + i}`)));
  }
  expect(await prometheus.alert("SkepManagerBehind")).toMatchObject({ node: "host3" });
  follower.skepd.signal("SIGCONT");
});

test("a lost worker, and services that do not run as wanted", async () => {
  const hosts = await startCluster(1, 1);
  const prometheus = await watch(hosts);
  const { skep } = hosts[0]!.skepd;
  await hosts[1]!.skepd.kill();
  await skep.output([...CREATE, "lost", "--constraint", "node.labels.disk==ssd", ...SLEEP]);
  await skep.output([...CREATE, "web", "busybox", "false"]);
  expect(await prometheus.problem("node.down", "host2")).toMatchObject({ severity: "warning" });
  expect(await prometheus.problem("service.replicas", "lost")).toMatchObject({
    severity: "critical",
  });
  await prometheus.problem("service.crashing", "web");
  const [openProblems = ""] = dashboardQueries();
  expect(await prometheus.query(openProblems)).toHaveLength(3);
});

/** Replaces fdatasync(2) in a process of Node by one that takes 0.3 s. */
const SLOW_DISK = `
  import { open } from "node:fs/promises";
  const file = await open(process.execPath);
  const prototype = Object.getPrototypeOf(file);
  await file.close();
  const { datasync } = prototype;
  prototype.datasync = async function () {
    await new Promise((resolve) => setTimeout(resolve, 300));
    return await datasync.call(this);
  };`;

test("a slow disk", async () => {
  const module = `data:text/javascript,${encodeURIComponent(SLOW_DISK)}`;
  const host = await start("host1", { launcher: ["env", `NODE_OPTIONS=--import=${module}`] });
  await host.skepd.skep.output(["swarm", "init"]);
  const prometheus = await watch([host]);
  let written = 0;
  await eventually("Prometheus sees slow writes", async () => {
    await write(host, `config${written++}`);
    const slow = await prometheus.query('ALERTS{alertname="SkepSlowDisk"}');
    return slow.length > 0 ? "fires" : undefined;
  });
});

test("a daemon without CPU time", async () => {
  const host = await start("host1");
  const prometheus = await watch([host]);
  const holds = (query: string): Promise<void> =>
    eventuallyPasses(async () => expect(await prometheus.query(query)).toHaveLength(1));
  await holds("skep_event_loop_delay_seconds_sum");
  host.skepd.signal("SIGSTOP");
  await holds("max_over_time(up[4s]) == 0");
  host.skepd.signal("SIGCONT");
  expect(await prometheus.alert("SkepdStalled")).toMatchObject({ instance: host.address });
});

describeWithEngine("a container engine", (engineSocket) => {
  test("that does not answer", async () => {
    const folder = mkdtempSync(join(tmpdir(), "skep-proxy-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const proxy = new EngineProxy(join(folder, "engine.sock"), engineSocket);
    await proxy.restore();
    onTestFinished(() => proxy.cut());
    const host = await start("host1", { engine: "docker", engineSocket: proxy.socketPath });
    const { skep } = host.skepd;
    await skep.output(["swarm", "init"]);
    const create = ["service", "create", "--no-resolve-image", "--name", "web"];
    await skep.output([...create, "skep/busybox:1", "sleep", "1000"]);
    const prometheus = await watch([host]);
    await eventuallyPasses(async () => {
      for (const metric of ["skep_service_memory_bytes", "skep_service_cpu_seconds_total"])
        expect(await prometheus.query(`${metric}{service="web"}`)).toHaveLength(1);
    });
    await proxy.cut();
    await prometheus.problem("node.down", "host1");
    expect(await prometheus.query("skep_engine_up == 0")).toHaveLength(1);
    await proxy.restore();
  });
});
