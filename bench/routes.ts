/**
 * Routes on three managers, with real Caddy and clients on a fourth host: throughput against a Caddy that
 * is configured by hand, failed requests during changes, many routes at once, and the loss of a host with and
 * without a floating address.
 *
 * The routers are Caddy 2.11.2. Clients send POST over HTTP/2, on new connections, on one kept
 * connection and on a pool. Like browsers, they repeat a request only if HTTP/2 refuses it unread,
 * or an idle pooled connection closes just then; that happened 40 times in the published run. For
 * the floating address, each host is switched off, and separately cut off from its peers. That time
 * ends with the start of the last request that fails or takes over a second.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Laboratory } from "../deploy/lab/laboratory.js";
import { runProgram } from "../deploy/lab/run-program.js";
import { installMissing } from "../deploy/provision/packages.mjs";
import { DEFAULT_ROUTER_IMAGE } from "../shared/model/router.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { type ClientsResult, withClients, withVisitor } from "../test/routes/clients.js";
import { hostFaults } from "../test/routes/host-faults.js";
import { importKeepalivedImage } from "../test/routes/keepalived-image.js";
import { createApp } from "../test/routes/routed-app.js";
import { importRouterImage } from "../test/routes/router-image.js";
import { recordGone } from "./record-gone.js";
import { type Figure, median, type Progress, type Report } from "./report.js";
import { slowTask } from "./routes/slow-task.js";
import { throughput } from "./routes/throughput.js";
import { waitUntil } from "./wait-until.js";

const HOSTS = ["host1", "host2", "host3"];
const CLIENT = "host4";
const ROUTE_CHANGES = 20;
const MANY_ROUTES = 1_000;
const LOSS_MS = 8_000;
const FLOATING = "192.168.77.50";
/** A client repeats a lost packet after this time. */
const SLOW_MS = 1_000;
const LIMIT_MS = 120_000;
const NEVER = new AbortController().signal;

export async function benchRoutes(progress: Progress): Promise<Report> {
  const figures = await withSite(progress, async (site) => {
    // The health checks of `web` start processes all the time, which would disturb the turns.
    const speed = await throughput(site, CLIENT);
    await site.startWeb();
    return [
      ...speed,
      ...(await slowTask(site, site.lab.host("host1").address, CLIENT)),
      ...(await changes(site)),
      await manyRoutes(site),
      await lostHosts(site),
      await lostAddress(site),
      await recordGone(site, HOSTS, CLIENT),
    ];
  });
  return { bench: "routes", figures };
}

/** Only the first figures of `routes`. */
export async function benchRoutesThroughput(progress: Progress): Promise<Report> {
  const figures = await withSite(progress, (site) => throughput(site, CLIENT));
  return { bench: "routes-throughput", figures };
}

export async function withSite(
  progress: Progress,
  measure: (site: Site) => Promise<Figure[]>,
): Promise<Figure[]> {
  await installMissing([{ name: "wrk", files: ["/usr/bin/wrk"] }], progress);
  const folder = mkdtempSync(join(tmpdir(), "skep-routes-"));
  try {
    await using lab = await Laboratory.up({ dir: join(folder, "lab"), hosts: 4, log: progress });
    const site = new Site(lab, folder, progress);
    await site.open();
    return await measure(site);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function changes(site: Site): Promise<Figure[]> {
  const update = (...flags: string[]): Promise<string> =>
    site.skep("service", "update", "--quiet", ...flags, "web");
  const updates = [
    await site.during("rolling update", () => update("--env-add=VERSION=2")),
    await site.during("promotion", async () => {
      await update("--canary=1", "--canary-share=25", "--env-add=VERSION=3");
      await site.skep("service", "promote", "--quiet", "web");
    }),
    await site.during("upgrade of the router", () =>
      site.skep("router", "update", "--image=caddy:next"),
    ),
  ];
  await site.skep(...createApp("other", ["--network=app"]));
  const others = await site.during("changes of routes", async () => {
    for (let count = 0; count < ROUTE_CHANGES; count++)
      await site.skep(
        "service",
        "update",
        "--quiet",
        `--route-add=other${count}.test:3000`,
        "other",
      );
  });
  const closed = HOSTS.length - others.openSockets;
  return [
    failedRequests("update_failed_requests", updates),
    failedRequests("route_change_failed_requests", [others]),
    {
      name: "closed_websockets",
      value: closed,
      unit: "count",
      target: 0,
      note: `of ${HOSTS.length}, in ${ROUTE_CHANGES} changes of other routes`,
    },
  ];
}

export function failedRequests(name: string, results: readonly ClientsResult[]): Figure {
  const sent = results.reduce((sum, one) => sum + one.sent, 0);
  const repeated = results.reduce((sum, one) => sum + one.repeated, 0);
  const slowestMs = Math.round(Math.max(...results.map((one) => one.slowestMs)));
  const value = results.flatMap(({ failures }) => failures).length;
  return {
    name,
    value,
    unit: "count",
    target: 0,
    note: `of ${sent}; ${repeated} were repeated as browsers do; the slowest took ${slowestMs} ms`,
  };
}

/** From the command until every router answers the last name, with a certificate for it. */
async function manyRoutes(site: Site): Promise<Figure> {
  const names = Array.from(
    { length: MANY_ROUTES },
    (_, at) => `n${String(at).padStart(4, "0")}.test`,
  );
  const label = `--label-add=skep.route=${names.map((name) => `${name}:3000`).join(" ")}`;
  const beganMs = performance.now();
  await site.skep("service", "update", "--detach", label, "other");
  for (const host of HOSTS)
    await waitUntil(() => site.answers(names.at(-1) ?? "", host), LIMIT_MS, 50);
  const value = (performance.now() - beganMs) / 1_000;
  await site.skep("service", "rm", "other");
  return { name: "many_routes_s", value, unit: "s", target: 2, note: `${MANY_ROUTES} routes` };
}

/** The clients send POST, which no router may repeat. */
async function lostHosts(site: Site): Promise<Figure> {
  const seconds = new Map<string, number>();
  for (const role of ["Reachable", "Leader"]) {
    await site.skep("service", "update", "--quiet", "--canary=0", "--force", "web");
    const nodes = await site.skep("node", "ls", "--format={{.ManagerStatus}} {{.Hostname}}");
    const [, lost = ""] = new RegExp(`${role} (\\S+)`).exec(nodes) ?? [];
    let lostMs = 0;
    const { failures } = await site.during(
      `loss of ${lost}`,
      async () => {
        await site.lab.cut(lost);
        lostMs = systemClock.wallMs();
        await systemClock.sleep(LOSS_MS, NEVER);
      },
      HOSTS.filter((host) => host !== lost),
    );
    seconds.set(role, Math.max(0, ...failures.map(({ atMs }) => atMs - lostMs)) / 1_000);
    await site.lab.mend(lost);
    await site.recovered();
  }
  const note = `a follower's host ${String(seconds.get("Reachable"))} s, the leader's ${String(seconds.get("Leader"))} s`;
  return { name: "host_lost_s", value: Math.max(...seconds.values()), unit: "s", target: 3, note };
}

/** From a fault until the start of the last request that fails or is slow. */
async function lostAddress(site: Site): Promise<Figure> {
  const { lab, rootFile } = site;
  for (const host of HOSTS) await importKeepalivedImage(lab.host(host).dockerSocket);
  await site.run(CLIENT, "sh", "-c", `echo ${FLOATING} web.test >>/etc/hosts`);
  const seconds: number[] = [];
  for (const [fault, { begin, end }] of Object.entries(hostFaults(lab, HOSTS)))
    for (const remaining = new Set(HOSTS); remaining.size > 0;) {
      await site.skep("service", "update", "--quiet", "--force", "web");
      const printed = await site.skep("router", "update", `--floating-address-add=${FLOATING}`);
      const holder = /is on (\w+)/.exec(printed)?.[1] ?? "";
      const [host = ""] = remaining.has(holder) ? [holder] : remaining;
      remaining.delete(host);
      let lostMs = 0;
      const visits = await withVisitor(
        { lab, from: CLIENT, name: "web.test", rootFile },
        async () => {
          lostMs = systemClock.wallMs();
          await begin(host);
          await systemClock.sleep(LOSS_MS, NEVER);
        },
      );
      const bad = visits.filter(({ outcome, tookMs }) => outcome !== "200" || tookMs > SLOW_MS);
      seconds.push(Math.max(0, ...bad.map(({ atMs }) => atMs - lostMs)) / 1_000);
      site.progress(`${host} ${fault}, address on ${holder}: ${String(seconds.at(-1))} s`);
      await end(host);
      await site.recovered();
    }
  const note = `the worst of each host switched off, and cut off from its peers; median ${median(seconds).toFixed(1)} s`;
  return { name: "address_lost_s", value: Math.max(...seconds), unit: "s", target: 4, note };
}

export class Site {
  readonly lab: Laboratory;
  readonly folder: string;
  readonly progress: Progress;
  readonly rootFile: string;

  constructor(lab: Laboratory, folder: string, progress: Progress) {
    this.lab = lab;
    this.folder = folder;
    this.progress = progress;
    this.rootFile = join(folder, "root.pem");
  }

  async open(): Promise<void> {
    await this.skep("swarm", "init");
    const token = (await this.skep("swarm", "join-token", "--quiet", "manager")).trim();
    for (const host of HOSTS) {
      await importRouterImage(this.lab.host(host).dockerSocket);
      await this.run(host, "docker", "tag", DEFAULT_ROUTER_IMAGE, "caddy:next");
      if (host !== "host1")
        await this.run(
          host,
          "skep",
          "swarm",
          "join",
          "--token",
          token,
          this.lab.host("host1").address,
        );
    }
    await this.skep("network", "create", "--driver=overlay", "app");
  }

  async startWeb(): Promise<void> {
    const check = [
      "--health-cmd=nc -w 1 127.0.0.1 3000 </dev/null",
      "--health-interval=1s",
      "--health-start-period=30s",
    ];
    const flags = [
      "--network=app",
      "--replicas=3",
      "--update-order=start-first",
      "--route=web.test:3000",
    ];
    await this.skep(...createApp("web", [...flags, ...check]));
    writeFileSync(this.rootFile, await this.skep("route", "ca"));
  }

  async during(
    what: string,
    change: () => Promise<unknown>,
    routers = HOSTS,
  ): Promise<ClientsResult> {
    const clients = {
      lab: this.lab,
      from: CLIENT,
      routers,
      name: "web.test",
      rootFile: this.rootFile,
    };
    const result = await withClients(clients, change);
    const kinds = [...new Set(result.failures.map((one) => one.what))].join("; ");
    this.progress(`${what}: ${result.failures.length} of ${result.sent} failed ${kinds}`);
    return result;
  }

  async recovered(): Promise<void> {
    const isWhole = async (): Promise<boolean> => {
      const { status, stdout } = await this.lab.exec("host1", ["skep", "node", "ls"]);
      return status === 0 && !/Down|Unreachable/.test(stdout);
    };
    await waitUntil(isWhole, LIMIT_MS, 500);
  }

  async answers(name: string, host: string): Promise<boolean> {
    const way = [
      "--cacert",
      this.rootFile,
      "--noproxy",
      "*",
      "--connect-to",
      `::${this.lab.host(host).address}:`,
    ];
    const curl = [
      "curl",
      "--fail",
      "--connect-timeout",
      "0.1",
      ...way,
      `https://${name}/`,
    ] as const;
    return (await this.lab.exec(CLIENT, curl)).status === 0;
  }

  skep(...words: string[]): Promise<string> {
    return this.run("host1", "skep", ...words);
  }

  run(host: string, program: string, ...words: string[]): Promise<string> {
    return runProgram(this.lab.commandFor(host, [program, ...words]), {
      env: this.lab.environment(),
    });
  }
}
