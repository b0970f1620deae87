/**
 * A live drill: checks, asks, has a manager isolate the node, measures, and writes the report. The
 * isolation does not depend on this process.
 */
import { accessSync, constants, statSync, writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { dirname, resolve } from "node:path";

import { childController, pause } from "../../shared/async/signals.js";
import { MINUTE_MS, NS_PER_MS, SECOND_MS, SECOND_NS } from "../../shared/core/time.js";
import type { IsolationRequest, Verdicts } from "../../shared/docker-api/drill.js";
import type { Node } from "../../shared/docker-api/node-spec.js";
import { assert } from "../../shared/errors/assert.js";
import { ISOLATION_DELAY_MS, ISOLATION_TABLE, SSH_PORT } from "../../shared/model/isolation.js";
import { isScheduled } from "../../shared/model/schedule.js";
import { isJob } from "../../shared/model/service.js";
import { failsDrill, findingText, verdictText } from "../../shared/model/verdict.js";
import { printable } from "../../shared/printable-text.js";
import { confirm } from "../confirm.js";
import { type CommandContext, printLine } from "../context.js";
import { anyManager } from "../daemon/any-manager.js";
import { Client, type RequestOptions } from "../daemon/client.js";
import { chosenContext, overridingAddress } from "../daemon/contexts.js";
import { NO_RETRY } from "../daemon/failover.js";
import { explainMissingRoute } from "../earlier-releases/missing-routes.js";
import { PartialFailureError, UsageError } from "../errors.js";
import { renderTable } from "../output/table.js";
import type { Incident } from "../report/core/recording.js";
import { reportPage } from "../report/core/report.js";
import { chooseUrls } from "./choose-urls.js";
import { type DrillRecord, drillTables, probedUrls } from "./core/drill-results.js";
import { judgeRun } from "./core/judge-run.js";
import { DrillObserver, type DrillSubject } from "./drill-observer.js";
import { lossPage } from "./loss-page.js";
import { predictLosses } from "./predict-losses.js";
import { block, remedyLines, stackName } from "./verdict-text.js";

const DEFAULT_DURATION_NS = 30 * SECOND_NS;
/** A host that has failed several times must stay connected for up to a minute before it is ready. */
const RETURN_LIMIT_MS = 2 * MINUTE_MS;
/** The measurement goes on this long after the host's return, to show the usual state. */
const CALM_MS = 2 * SECOND_MS;
const WAIT_STEP_MS = 100;

export interface LiveFlags {
  readonly "allow-takeover"?: boolean;
  /** The duration of the isolation, in nanoseconds. */
  readonly duration?: number;
  readonly format?: string;
  readonly "ignore-min-available"?: boolean;
  readonly "keep-port"?: number[];
  readonly report?: string;
  readonly strict?: boolean;
  readonly url?: readonly string[];
  readonly verbose?: boolean;
  readonly yes?: boolean;
}

/** @throws PartialFailureError if a finding fails the drill */
export async function runLiveDrill(
  context: CommandContext,
  reference: string,
  flags: LiveFlags,
): Promise<void> {
  const { client, clock, interrupted, stdout } = context;
  const node = await client.request("GET /nodes/:id", { id: reference });
  const [loss] = await predictLosses(client, { node: node.ID });
  assert(loss !== undefined, "one node has one loss");
  const { duration: durationNs = DEFAULT_DURATION_NS, "keep-port": keptPorts = [] } = flags;
  const body: IsolationRequest = {
    Duration: durationNs,
    KeepPorts: keptPorts,
    ...(flags["allow-takeover"] && { AllowTakeover: true }),
    ...(flags["ignore-min-available"] && { IgnoreMinAvailable: true }),
  };
  await client.request("POST /skep/v1/nodes/:id/isolate/plan", { id: reference, body });
  const nodes = await client.request("GET /nodes");
  const observing = await otherManager(context, node, nodes);
  try {
    const path = reportPath(flags.report ?? `skep-drill-${loss.Name.replaceAll("/", "-")}.html`);
    const services = await client.request("GET /services");
    const probes = await chooseUrls(context, services, flags.url);
    const jobIds = new Set(
      services.filter(({ Spec }) => isJob(Spec) || isScheduled(Spec)).map(({ ID }) => ID),
    );
    // With JSON, the standard output has nothing else.
    const textContext = flags.format === "json" ? { ...context, stdout: context.stderr } : context;
    textContext.stdout.write(
      `${lossPage(loss, { wallMs: clock.wallMs(), verbose: flags.verbose })}\n`,
    );
    await confirmDrill(textContext, loss.Name, body, probedUrls(probes.urls), flags);
    const date = new Date(clock.wallMs()).toISOString().slice(0, 16).replace("T", " ");
    const subject = { ...probes, client: observing, clock, jobIds, loss, node, nodes };
    // The audit log shows the name from the path.
    const record = await isolate(textContext, subject, { id: reference, body });
    const setting = `${loss.Name} was isolated for ${durationNs / SECOND_NS} s on ${date} UTC.`;
    const verdicts = report(textContext, record, setting, path);
    const result = { Name: loss.Name, ...verdicts, Report: path, Prediction: loss };
    if (flags.format === "json") printLine(stdout, JSON.stringify(result, undefined, 4));
    interrupted.throwIfAborted();
    const failures = verdicts.Findings.filter((finding) =>
      flags.strict ? finding.Verdict !== "survives" : failsDrill(finding),
    );
    if (failures.length > 0)
      throw new PartialFailureError(failures.map(findingText).map(printable));
  } finally {
    observing.close();
  }
}

function report(
  { stdout }: CommandContext,
  record: DrillRecord,
  setting: string,
  path: string,
): Verdicts {
  const verdicts = judgeRun(record);
  const tables = drillTables(record);
  const { host } = record.isolation;
  const { Findings, Stacks } = verdicts;
  const lists = [
    {
      heading: `When ${host} was lost: ${verdictText(verdicts)}`,
      items: Findings.map(findingText),
    },
    { heading: "Remedies:", items: remedyLines(Findings) },
    {
      heading: "Stacks:",
      items: Stacks.map((stack) => `${stackName(stack.Name)}: ${verdictText(stack)}`),
    },
  ].filter(({ items }) => items.length > 0);
  for (const table of tables) stdout.write(`\n${renderTable(table)}`);
  for (const { heading, items } of lists) stdout.write(`\n${block(heading, items)}`);
  const title = `Skep: drill of ${host}`;
  writeReport(path, reportPage({ title, setting, lists, tables }, [record.run]));
  printLine(stdout, `\nReport: ${path}`);
  return verdicts;
}

/** Isolates the node and measures the effects. After Ctrl-C, it returns the measurements so far. */
async function isolate(
  { interrupted, stdout }: CommandContext,
  subject: Omit<DrillSubject, "print">,
  isolation: RequestOptions<"POST /skep/v1/nodes/:id/isolate">,
): Promise<DrillRecord> {
  const { client, clock, loss, node } = subject;
  const startedMs = clock.nowMs();
  const print = (line: string): void => {
    const seconds = ((clock.nowMs() - startedMs) / SECOND_MS).toFixed(1);
    printLine(stdout, `${seconds.padStart(6)} s  ${printable(line)}`);
  };
  const until = (atMs: number): Promise<void> =>
    pause(clock, Math.max(0, atMs - clock.nowMs()), interrupted);
  const observer = new DrillObserver({ ...subject, client: client.withRetry(NO_RETRY), print });
  using done = childController(interrupted);
  const play = async (): Promise<readonly [Incident, number]> => {
    await client
      .request("POST /skep/v1/nodes/:id/isolate", isolation)
      .catch(explainMissingRoute("live drills"));
    const atMs = clock.nowMs() + ISOLATION_DELAY_MS;
    const untilMs = atMs + isolation.body.Duration / NS_PER_MS;
    const wasLeader = node.ManagerStatus?.Leader === true;
    observer.isolation = { kind: "isolation", host: loss.Name, wasLeader, atMs, untilMs };
    await until(atMs);
    print(`${loss.Name} is isolated`);
    await until(untilMs);
    const leftS = Math.ceil((untilMs - clock.nowMs()) / SECOND_MS);
    print(`the isolation ${interrupted.aborted ? `ends by itself in ${leftS} s` : "has ended"}`);
    const isAwaited = (): boolean => observer.returnedAtMs === undefined && !interrupted.aborted;
    while (isAwaited() && clock.nowMs() < untilMs + RETURN_LIMIT_MS)
      await until(clock.nowMs() + WAIT_STEP_MS);
    await until(clock.nowMs() + CALM_MS);
    return [observer.isolation, clock.nowMs()];
  };
  const [played] = await Promise.all([
    play().finally(() => done.abort()),
    observer.run(done.signal),
  ]);
  return { ...observer.record(...played), isInterrupted: interrupted.aborted };
}

/**
 * Returns a client that still reaches the cluster while the node is isolated.
 * @throws UsageError if there is no such client
 */
async function otherManager(
  { choice, client, env, interrupted: signal }: CommandContext,
  node: Node,
  nodes: readonly Node[],
): Promise<Client> {
  const name = node.Description.Hostname ?? node.ID;
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses);
  if (own.some(({ address }) => address === node.Status.Addr))
    throw new UsageError(
      `this command runs on ${name}, and could measure nothing while that is isolated: run it on another machine`,
    );
  const known = overridingAddress(choice, env) === undefined && chosenContext(choice, env);
  const hosts = known ? known.hosts.filter(({ nodeId }) => nodeId !== node.ID) : [];
  if (known && hosts.length > 0) {
    const endpoint = { address: client.address, target: anyManager({ ...known, hosts }, env) };
    return new Client({ endpoint, apiVersion: client.apiVersion, retry: client.retry, signal });
  }
  const { Swarm } = await client.request("GET /info");
  if (Swarm?.NodeID !== node.ID) return client;
  const others = nodes.filter(({ ID, ManagerStatus }) => ManagerStatus && ID !== node.ID);
  const names = others.map(({ Description }) => Description.Hostname).sort();
  throw new UsageError(
    `this command talks to ${name}, which will know nothing of the cluster while it is isolated: choose ${names.join(" or ")} with --host`,
  );
}

async function confirmDrill(
  { ask, input, stdout }: CommandContext,
  name: string,
  { Duration, KeepPorts = [] }: IsolationRequest,
  urls: readonly string[],
  { yes }: LiveFlags,
): Promise<void> {
  const ports = [...new Set([SSH_PORT, ...KeepPorts])].join(", ");
  const lines = [
    `This cuts ${name} off from the network for ${Duration / SECOND_NS} s, and real requests may fail. TCP ports that stay open: ${ports}`,
    `To end it sooner, run on ${name}: nft delete table ${ISOLATION_TABLE}`,
    urls.length === 0 ? "No URL is probed; name one with --url." : `Probing ${urls.join(", ")}`,
  ];
  for (const line of lines) printLine(stdout, printable(line));
  if (yes === true) return;
  if (!input.isTerminal) throw new UsageError("Without a terminal, a live drill needs --yes.");
  await confirm({ ask }, "Go on?");
}

/** Checks that the report can be written, so that no drill is carried out in vain. */
function reportPath(file: string): string {
  const path = resolve(file);
  try {
    const existing = statSync(path, { throwIfNoEntry: false });
    if (existing?.isDirectory() === true) throw new Error(`${path} is a directory`);
    accessSync(existing === undefined ? dirname(path) : path, constants.W_OK);
    return path;
  } catch (cause) {
    throw cannotWrite(cause);
  }
}

function writeReport(path: string, page: string): void {
  try {
    writeFileSync(path, page);
  } catch (cause) {
    throw cannotWrite(cause);
  }
}

function cannotWrite(cause: unknown): UsageError {
  return new UsageError(`cannot write the report: ${(cause as Error).message}`, { cause });
}
