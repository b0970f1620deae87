/**
 * `npm run demo [-- --keep | --stop] [--engine auto|docker|process]`: runs a cluster on this
 * machine, with a service, a killed task, scaling and a failed host, and prints the duration of
 * each step. `npm run demo -- SCENARIO` demonstrates recovery instead (`recovery/`), or a feature.
 */
import { Argument, Command, InvalidArgumentError, Option } from "commander";

import { systemClock } from "../../shared/ports/system-clock.js";
import { loadDeveloperFiles } from "../developer-files.js";
import { LabError } from "../lab/lab-error.js";
import { DemoCluster } from "./cluster.js";
import { DemoFailure } from "./demo-failure.js";
import { DEMO_ENGINES, type DemoEngine, findEngine } from "./find-engine.js";
import { abandonedDemos, cleanUp } from "./record.js";
import { demonstrate, type RecoveryFlags } from "./recovery/recovery-demo.js";
import { type ScenarioName, SCENARIOS } from "./recovery/scenarios.js";
import { demonstrateShop } from "./shop/shop-demo.js";
import { StepRunner } from "./step-runner.js";
import { type DemoContext, type FeatureDemo, MAIN_STEPS, REMOVAL_STEPS } from "./steps.js";

interface Flags extends RecoveryFlags {
  readonly keep?: true;
  readonly shop?: true;
  readonly stop?: true;
}

const EXIT_DONE = 0;
const EXIT_FAILED = 1;
/** 128 + SIGINT, as shells report it. */
const EXIT_INTERRUPTED = 130;
/** The terminal and npm may both deliver the same Ctrl-C. */
const SAME_SIGNAL_MS = 500;
const HOW_TO_STOP = "npm run demo -- --stop";

const featureDemos = await loadDeveloperFiles<FeatureDemo>(new URL(".", import.meta.url), "demo");
const scenarioHelp = [
  `${Object.keys(SCENARIOS).join(", ")} break a cluster under load`,
  ...Object.entries(featureDemos).map(([name, { subject }]) => `${name} shows ${subject}`),
].join("; ");

const command = new Command("npm run demo --")
  .description(
    "Runs a demo cluster on this machine. Without a scenario it takes less than a minute.",
  )
  .addArgument(
    new Argument("[scenario]", scenarioHelp).choices([
      ...Object.keys(SCENARIOS),
      ...Object.keys(featureDemos),
    ]),
  )
  .addOption(
    new Option("--engine <kind>", "engine that runs the tasks")
      .choices(DEMO_ENGINES)
      .default("auto"),
  )
  .option("--keep", "leave the cluster and its service running")
  .option("--stop", "stop what --keep left running")
  .optionsGroup("With a scenario of recovery:")
  .option("--auto", "run it without waiting for keys")
  .option("--runs <n>", "repeat it, and report the median and the worst", parseRuns, 1)
  .option("--no-swarm", "do not run it on Docker Swarm, too")
  .option("--shop", "failover of the example shop and its database; counts lost orders")
  .option("--report <file>", "default: skep-SCENARIO.html")
  .parse();
const flags = command.opts<Flags>();
const featureDemo = featureDemos[command.args[0] ?? ""];
const scenario = featureDemo ? undefined : (command.args[0] as ScenarioName | undefined);
const refusedFlags =
  scenario === undefined ? ["auto", "runs", "swarm", "report"] : ["keep", "stop"];
const misplaced = refusedFlags
  .filter((name) => command.getOptionValueSource(name) === "cli")
  .map((name) => command.options.find((option) => option.attributeName() === name)?.long);
if (misplaced.length > 0)
  command.error(
    `error: ${misplaced.join(", ")}: only ${scenario ? "without" : "with"} a scenario of recovery`,
  );
if (flags.shop === true && scenario !== "failover")
  command.error("error: --shop: only with the scenario failover");

const reporter = new StepRunner(process.stdout, systemClock);
const interrupted = new AbortController();
let interruptedAtMs = Infinity;
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, interrupt);

if (scenario !== undefined) process.exitCode = await runScenario(scenario);
else process.exitCode = flags.stop === true ? await stopAbandoned() : await runDemo();
process.exit(); // running daemons and idle connections would keep the process alive

/** The first signal starts the cleanup, which takes seconds; a second one aborts it. */
function interrupt(): void {
  const nowMs = systemClock.nowMs();
  if (nowMs - interruptedAtMs > SAME_SIGNAL_MS) {
    reporter.printError(`not everything was removed: ${HOW_TO_STOP}`);
    process.exit(EXIT_INTERRUPTED);
  }
  interruptedAtMs = Math.min(interruptedAtMs, nowMs);
  interrupted.abort(new DemoFailure("interrupted"));
}

function parseRuns(text: string): number {
  if (!/^[1-9]\d{0,2}$/.test(text)) throw new InvalidArgumentError("Expected 1 to 999.");
  return Number(text);
}

function runScenario(name: ScenarioName): Promise<number> {
  const { signal } = interrupted;
  const demo =
    flags.shop === true ? demonstrateShop(flags, signal) : demonstrate(name, flags, signal);
  return demo.then(
    () => EXIT_DONE,
    (error: unknown) => reportFailure(error, undefined),
  );
}

async function stopAbandoned(): Promise<number> {
  const demos = abandonedDemos();
  for (const demo of demos) {
    await cleanUp(demo);
    reporter.print(`stopped the demo in ${demo.folder}`);
  }
  if (demos.length === 0) reporter.print("no demo is running");
  return EXIT_DONE;
}

async function runDemo(): Promise<number> {
  const beganMs = systemClock.nowMs();
  let context: DemoContext | undefined;
  let exitStatus = EXIT_DONE;
  try {
    const { signal } = interrupted;
    const engine = await findEngine(flags.engine, process.env["DOCKER_HOST"], signal);
    reporter.print(describeEngine(engine));
    context = { engine, cluster: new DemoCluster(engine, systemClock, signal) };
    await reporter.runSteps(featureDemo?.steps ?? MAIN_STEPS, context);
    if (flags.keep === true) {
      context.cluster.keepRunning();
      reporter.print(keepMessage(context.cluster));
      return EXIT_DONE;
    }
    await reporter.runSteps(REMOVAL_STEPS, context);
  } catch (error) {
    exitStatus = reportFailure(error, context);
  }
  try {
    await context?.cluster.cleanUp();
  } catch (error) {
    reporter.printError(`not everything was removed: ${describe(error)}\n${HOW_TO_STOP}`);
    return EXIT_FAILED;
  }
  const tookS = ((systemClock.nowMs() - beganMs) / 1000).toFixed(0);
  reporter.print(`Everything was removed. Total time: ${tookS} s.`);
  return exitStatus;
}

/** @returns the exit status. */
function reportFailure(error: unknown, context: DemoContext | undefined): number {
  if (interrupted.signal.aborted) {
    reporter.printError("interrupted");
    return EXIT_INTERRUPTED;
  }
  reporter.printError(describe(error));
  if (context !== undefined) console.error(`\n${context.cluster.logTails()}\n`);
  return EXIT_FAILED;
}

/** Other errors are bugs and are shown with their stack. */
function describe(error: unknown): string {
  if (error instanceof DemoFailure || error instanceof LabError) return error.message;
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

function describeEngine(engine: DemoEngine): string {
  return engine.kind === "docker"
    ? `A cluster on this machine. Tasks are containers of the Docker engine ${engine.version} at ${engine.socket}, from the image ${engine.image.name}.`
    : `A cluster on this machine. Tasks are plain processes (${engine.reason}).`;
}

function keepMessage({ manager }: DemoCluster): string {
  return `
The cluster is still running. To use it:

  export DOCKER_HOST=unix://${manager.socket}
  docker service ls
  npx skep service ps web
  npx skep service scale web=3

To stop it:

  ${HOW_TO_STOP}
`;
}
