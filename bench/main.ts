/**
 * `npm run bench -- NAME`: runs one benchmark and prints its figures with their peers and targets,
 * and the machine.
 *
 * The comment of each benchmark has its method. The shares of CPU time in these comments come from
 * `perf record` or V8's profiler.
 *
 * These times have no benchmark, and were measured once. Listing the references for a snapshot of
 * 100,000 tasks takes 5 ms. A dry run, which reads a service's tasks again in each pass, takes 40
 * ms to reach its limit of 15,000 reads.
 */
import { parseArgs } from "node:util";

import { loadDeveloperFiles } from "../deploy/developer-files.js";
import { InvalidArgumentError } from "../shared/errors/cluster-error.js";
import { benchAgainst } from "./against.js";
import { startBusyLoops } from "./busy-loops.js";
import { benchConverge } from "./converge.js";
import { benchCost } from "./cost.js";
import { benchDeploy } from "./deploy.js";
import { benchGrowth } from "./growth.js";
import { benchIdle } from "./idle.js";
import { benchIdleManagers } from "./idle-managers.js";
import { benchMillion, benchMillionStacks } from "./million.js";
import { benchMove } from "./move.js";
import { benchNetwork } from "./network.js";
import { benchRaft } from "./raft.js";
import { benchRecover, benchRecoverShort } from "./recover.js";
import { benchRedeploy } from "./redeploy.js";
import { benchRelease } from "./release.js";
import { jsonReport, type Progress, type Report, type Storage, textReport } from "./report.js";
import { benchRoutes, benchRoutesThroughput } from "./routes.js";
import { benchSchedule } from "./schedule.js";
import { benchStandby } from "./standby/standby.js";
import { benchStart } from "./start.js";
import { benchSteady } from "./steady.js";
import { benchSurvive } from "./survive.js";
import { benchTrouble } from "./trouble.js";
import { benchUpdate } from "./update.js";
import { benchWrites } from "./writes.js";

type Bench = (progress: Progress, storage: Storage, flags: Flags) => Promise<Report>;

interface Flags {
  readonly json?: boolean;
  readonly busy?: boolean;
  readonly encrypted?: boolean;
  readonly against?: string;
  readonly turns?: string;
  readonly nodes?: string;
  readonly mib?: string;
  readonly cuts?: string;
  readonly kinds?: string;
}

const WITH_ENCRYPTION = ["converge", "raft"];
/** What `--mib` may be. */
const SIZES: Readonly<Record<string, RegExp>> = {
  move: /^[1-9]\d*$/,
  redeploy: /^\d+$/,
  standby: /^\d+$/,
};
const BENCHES: Readonly<Record<string, Bench>> = {
  schedule: benchSchedule,
  converge: benchConverge,
  deploy: benchDeploy,
  cost: benchCost,
  growth: benchGrowth,
  idle: benchIdle,
  "idle-managers": benchIdleManagers,
  million: (progress, _storage, { nodes }) => benchMillion(progress, nodes?.split(",").map(Number)),
  "million-stacks": (progress, _storage, { nodes }) =>
    benchMillionStacks(progress, nodes?.split(",").map(Number)),
  move: (progress, _storage, { mib = "1024" }) => benchMove(progress, Number(mib)),
  network: benchNetwork,
  raft: benchRaft,
  recover: benchRecover,
  "recover-short": benchRecoverShort,
  redeploy: (progress, _storage, { mib = "1024" }) => benchRedeploy(progress, Number(mib)),
  release: benchRelease,
  routes: benchRoutes,
  "routes-throughput": benchRoutesThroughput,
  standby: (progress, _storage, { cuts = "20", mib = "5120" }) =>
    benchStandby(progress, { cuts: Number(cuts), sizeMib: Number(mib) }),
  start: benchStart,
  steady: benchSteady,
  survive: benchSurvive,
  trouble: (progress, _storage, { kinds }) => benchTrouble(progress, kinds?.split(",")),
  update: (progress) => benchUpdate(progress, "installed"),
  "update-newest": (progress) => benchUpdate(progress, "newest"),
  writes: benchWrites,
  ...(await loadDeveloperFiles<Bench>(new URL(".", import.meta.url), "bench")),
};

const USAGE = `usage: npm run bench -- NAME [--json] [--busy] [--against COMMIT [--turns N]]
       npm run bench -- ${WITH_ENCRYPTION.join("|")} --encrypted
       npm run bench -- million[-stacks] --nodes N,…   (multiples of 10)
       npm run bench -- move --mib N          (the size of the volume)
       npm run bench -- redeploy --mib N      (the data of the large image; 0 leaves it out)
       npm run bench -- standby --cuts N --mib N   (power cuts, and the data to switch; 0 leaves that part out)
       npm run bench -- trouble --kinds K,…   (such as node.disk,backup)
NAME: ${Object.keys(BENCHES).join(", ")}`;

try {
  await run();
} catch (error) {
  if (!(error instanceof InvalidArgumentError)) throw error;
  console.error(`${error.message}\n${USAGE}`);
  process.exitCode = 2;
}

async function run(): Promise<void> {
  const { name, flags } = readArguments();
  const bench = BENCHES[name];
  if (bench === undefined) throw new InvalidArgumentError(`there is no benchmark "${name}"`);
  const { against: commit, cuts, encrypted, kinds, mib, nodes, turns = "2" } = flags;
  if (encrypted === true && !WITH_ENCRYPTION.includes(name))
    throw new InvalidArgumentError(`${name} does not take --encrypted`);
  if (
    nodes !== undefined &&
    (!name.startsWith("million") || !/^[1-9]\d*0(,[1-9]\d*0)*$/.test(nodes))
  )
    throw new InvalidArgumentError(`${name} does not take --nodes ${nodes}`);
  if (mib !== undefined && SIZES[name]?.test(mib) !== true)
    throw new InvalidArgumentError(`${name} does not take --mib ${mib}`);
  if (cuts !== undefined && (name !== "standby" || !/^\d+$/.test(cuts)))
    throw new InvalidArgumentError(`${name} does not take --cuts ${cuts}`);
  if (kinds !== undefined && name !== "trouble")
    throw new InvalidArgumentError(`${name} does not take --kinds`);
  if (!/^[1-9]\d*$/.test(turns)) throw new InvalidArgumentError(`${turns} is no number of turns`);
  const progress: Progress = (line) => console.error(line);
  using _loops = flags.busy === true ? startBusyLoops() : undefined;
  const args = [
    name,
    ...(encrypted ? ["--encrypted"] : []),
    ...(nodes ? ["--nodes", nodes] : []),
    ...(mib ? ["--mib", mib] : []),
    ...(cuts ? ["--cuts", cuts] : []),
    ...(kinds ? ["--kinds", kinds] : []),
  ];
  const report =
    commit === undefined
      ? await bench(progress, encrypted ? "encrypted" : "plain", flags)
      : await benchAgainst({ commit, args, turns: Number(turns) }, progress);
  console.log(flags.json === true ? jsonReport(report) : textReport(report));
}

function readArguments(): { readonly name: string; readonly flags: Flags } {
  const [flag, text] = [{ type: "boolean" }, { type: "string" }] as const;
  const options = {
    json: flag,
    busy: flag,
    encrypted: flag,
    against: text,
    turns: text,
    nodes: text,
    mib: text,
    cuts: text,
    kinds: text,
  };
  try {
    const { positionals, values } = parseArgs({ options, allowPositionals: true });
    return { name: positionals.join(" "), flags: values };
  } catch (cause) {
    throw new InvalidArgumentError((cause as Error).message, { cause });
  }
}
