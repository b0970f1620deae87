/** A demonstration of recovery: runs a scenario on Skep, then on Docker Swarm, and writes the report. */
import { accessSync, constants, existsSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { cpus } from "node:os";
import { dirname, resolve } from "node:path";

import { DashboardProxy } from "../../../cli/dashboard/dashboard-proxy.js";
import { openBrowser } from "../../../cli/dashboard/open-browser.js";
import { figureTable, type Table } from "../../../cli/report/core/figure-table.js";
import type { Recording } from "../../../cli/report/core/recording.js";
import { reportPage } from "../../../cli/report/core/report.js";
import { labUnsupportedReason } from "../../lab/machine.js";
import { ENGINE_PACKAGES } from "../../provision/packages.mjs";
import { DemoFailure } from "../demo-failure.js";
import type { DemoEngineChoice } from "../find-engine.js";
import { FIGURES, REPLICAS } from "./core/figures.js";
import { Experiment, type Scenario } from "./experiment.js";
import { byKeyboard, type PressedKey, replay } from "./keyboard.js";
import { LabTestbed } from "./lab-testbed.js";
import { REQUESTS_PER_SECOND } from "./observer.js";
import { ProcessTestbed } from "./process-testbed.js";
import { type ScenarioName, SCENARIOS } from "./scenarios.js";
import { HOSTS, type Testbed } from "./testbed.js";

const FOLLOW_EVERY_MS = 100;

export interface RecoveryFlags {
  readonly engine: DemoEngineChoice;
  readonly auto?: true;
  readonly runs: number;
  readonly swarm: boolean;
  readonly report?: string;
}

/** @throws DemoFailure, LabError or the signal's reason, after everything has been removed */
export async function demonstrate(
  name: ScenarioName,
  flags: RecoveryFlags,
  signal: AbortSignal,
): Promise<void> {
  const path = reportPath(flags.report ?? `skep-${name}.html`);
  const noLabReason = whyNoLab(flags.engine);
  const hosts =
    noLabReason === undefined
      ? "laboratory hosts with Docker"
      : `this machine, with processes as tasks (${noLabReason})`;
  const setting = `Three managers on ${hosts}. ${REPLICAS} web servers get ${REQUESTS_PER_SECOND} requests per second.`;
  console.log(setting);
  const testbed = await (noLabReason === undefined ? LabTestbed : ProcessTestbed).start(signal);
  const runs: Recording[] = [];
  try {
    const isAutomatic = flags.auto === true || flags.runs > 1 || !process.stdin.isTTY;
    const keys: PressedKey[] = [];
    const scenario = isAutomatic ? SCENARIOS[name] : byKeyboard(SCENARIOS[name], keys);
    const scenarios = Array.from({ length: flags.runs }, () => scenario);
    for await (const run of runAll(testbed, scenarios, signal)) runs.push(run);
    if (flags.swarm && testbed instanceof LabTestbed) {
      await testbed.changeToSwarm(signal);
      const same = isAutomatic ? scenarios : [replay(SCENARIOS[name], keys)];
      for await (const run of runAll(testbed, same, signal)) runs.push(run);
    }
  } finally {
    await testbed.remove();
    // The runs that are complete are reported even after an interruption.
    if (runs.length > 0) {
      const machine = `${cpus().length} × ${cpus()[0]?.model ?? "unknown CPU"}`;
      const figures = figureTable(FIGURES, runs);
      printFigures(figures);
      writeFileSync(
        path,
        reportPage(
          { title: `Skep: ${name}`, setting: `${setting} ${machine}.`, tables: [figures] },
          runs,
        ),
      );
      console.log(`\nReport: ${path}`);
    }
  }
}

async function* runAll(
  testbed: Testbed,
  scenarios: readonly Scenario[],
  signal: AbortSignal,
): AsyncIterable<Recording> {
  let experiment: Experiment | undefined;
  const socket = (): string => experiment?.observer.socket ?? testbed.socketOf(HOSTS[0]);
  using _dashboard = testbed.system === "Skep" ? await openDashboard(socket) : undefined;
  for (const [index, scenario] of scenarios.entries()) {
    console.log(`\n${testbed.system}${scenarios.length > 1 ? `, run ${index + 1}` : ""}`);
    experiment = new Experiment(testbed, signal);
    yield await experiment.run(scenario);
  }
}

/**
 * @param socket returns the socket of an intact manager. When that changes, the dashboard follows.
 */
export async function openDashboard(socket: () => string): Promise<Disposable> {
  const paths = new Map<Socket, string>();
  const following = setInterval(() => {
    for (const [connection, path] of paths) if (path !== socket()) connection.destroy();
  }, FOLLOW_EVERY_MS);
  const proxy = await DashboardProxy.listen(() => {
    const connection: Socket = connect(socket()).once("close", () => paths.delete(connection));
    paths.set(connection, socket());
    return connection;
  });
  console.log(`Dashboard: ${proxy.url}`);
  if (process.stdout.isTTY) openBrowser(proxy.url, process.env);
  return {
    [Symbol.dispose]: () => {
      clearInterval(following);
      proxy[Symbol.dispose]();
    },
  };
}

/**
 * Returns why the demonstration does not use a laboratory, or undefined if it does. Missing
 * packages are installed only if the user asks for Docker.
 */
export function whyNoLab(engine: DemoEngineChoice): string | undefined {
  if (engine !== "auto") return engine === "process" ? "as requested" : undefined;
  const missing = ENGINE_PACKAGES.find(({ files }) => !files.some((file) => existsSync(file)));
  const reason = labUnsupportedReason() ?? (missing && `--engine docker installs ${missing.name}`);
  return reason && `no laboratory: ${reason}`;
}

/**
 * Resolves the path of the report, and checks that it can be written. This is done first, so that
 * no run is lost.
 */
export function reportPath(file: string): string {
  // npm has changed to the folder of the package.
  const path = resolve(process.env["INIT_CWD"] ?? ".", file);
  try {
    accessSync(dirname(path), constants.W_OK);
  } catch (cause) {
    throw new DemoFailure(`cannot write the report: ${(cause as Error).message}`, { cause });
  }
  return path;
}

export function printFigures(rows: Table): void {
  const width = (column: number): number =>
    Math.max(...rows.map((row) => row[column]?.length ?? 0));
  console.log();
  for (const row of rows)
    console.log(
      row
        .map((cell, column) =>
          column === 0 ? cell.padEnd(width(column)) : cell.padStart(width(column)),
        )
        .join("   "),
    );
}
