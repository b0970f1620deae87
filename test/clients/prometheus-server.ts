/**
 * Debian's Prometheus, which scrapes `skepd` as docs/guides/monitoring.md says and evaluates its alerts.
 * They fire as soon as their condition holds: the test does not wait for minutes.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { eventually, WAIT_TIMEOUT_MS } from "../e2e/eventually.js";
import { closedAddress } from "../setup/closed-address.js";
import { type Labels, providePrometheus } from "./prometheus.js";

export const RULES = fileURLToPath(
  new URL("../../deploy/prometheus/skep-rules.yaml", import.meta.url),
);

/** Instead of minutes; several times the scrape interval. */
const RATE_RANGE = "[10s]";

/** The leader opens a problem within this time of its condition. */
const PROBLEM_OPENS_MS = 60_000;

export interface QueryResult {
  readonly metric: Labels;
  /** Time and value. */
  readonly value: readonly [number, string];
}

export class PrometheusServer implements AsyncDisposable {
  readonly #address: string;
  readonly #folder: string;
  readonly #process: ChildProcess;

  /** @param targets `host:port` of each `--metrics-addr` */
  static async start(targets: readonly string[]): Promise<PrometheusServer> {
    const program = await providePrometheus();
    const address = await closedAddress();
    const folder = mkdtempSync(join(tmpdir(), "skep-prometheus-"));
    writeFileSync(join(folder, "rules.yaml"), immediate(readFileSync(RULES, "utf8")));
    const config = {
      global: { scrape_interval: "1s", scrape_timeout: "1s", evaluation_interval: "1s" },
      rule_files: ["rules.yaml"],
      scrape_configs: [{ job_name: "skep", static_configs: [{ targets }] }],
    };
    writeFileSync(join(folder, "prometheus.yml"), JSON.stringify(config));
    const flags = [`--config.file=${folder}/prometheus.yml`, `--storage.tsdb.path=${folder}/data`];
    flags.push(`--web.listen-address=${address}`, "--log.level=error");
    const child = spawn(program, flags, { stdio: ["ignore", "ignore", "inherit"] });
    const server = new PrometheusServer(address, folder, child);
    await eventually("Prometheus is ready", async () => {
      const { ok } = await fetch(`http://${address}/-/ready`);
      return ok ? "ready" : undefined;
    });
    return server;
  }

  private constructor(address: string, folder: string, child: ChildProcess) {
    this.#address = address;
    this.#folder = folder;
    this.#process = child;
  }

  /** @throws if the expression is invalid */
  async query(expression: string): Promise<readonly QueryResult[]> {
    const url = `http://${this.#address}/api/v1/query?query=${encodeURIComponent(expression)}`;
    const answer = (await (await fetch(url)).json()) as {
      readonly error?: string;
      readonly data?: { readonly result: readonly QueryResult[] };
    };
    if (answer.data === undefined) throw new Error(`${expression}: ${String(answer.error)}`);
    return answer.data.result;
  }

  /** The labels of the alert, once it fires, or since it did within the last minute. */
  async alert(name: string): Promise<Labels> {
    const alert = `ALERTS{alertname="${name}", alertstate="firing"}`;
    return await eventually(`${name} fires`, async () => {
      const [fired] = await this.query(`max_over_time(${alert}[1m])`);
      return fired?.metric;
    });
  }

  /** The labels of the alert for this problem, once it fires. */
  async problem(kind: string, subject: string): Promise<Labels> {
    const alert = `ALERTS{alertname="SkepProblem", kind="${kind}", subject="${subject}"}`;
    const labels = async () => (await this.query(alert))[0]?.metric;
    return await eventually(`${alert} fires`, labels, PROBLEM_OPENS_MS + WAIT_TIMEOUT_MS);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#process, "exit");
    if (this.#process.kill("SIGKILL")) await ended;
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

function immediate(rules: string): string {
  return rules.replace(/^ +for: .*\n/gm, "").replace(/\[\d+m\]/g, RATE_RANGE);
}
