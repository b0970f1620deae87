/**
 * `npm run lab -- up|down|status|exec|cut|mend|kill|stop|start|pause|resume|off|on`: runs hosts on
 * one machine for demonstrations and debugging. Manual: docs/reference/laboratory.md.
 */
import { spawn } from "node:child_process";

import { Argument, Command, InvalidArgumentError, Option } from "commander";

import { ClusterError } from "../../shared/errors/cluster-error.js";
import { type DaemonName, DAEMONS } from "./daemons.js";
import { formatStatusTable, formatUsage } from "./format-output.js";
import {
  DATA,
  DEFAULT_SETTINGS,
  ENGINES,
  FIREWALLS,
  type HostSettings,
  IMAGE_STORES,
  LIVE_RESTORE,
  NFTS,
} from "./host-settings.js";
import { listStandIns } from "./images/stand-ins.js";
import { LabError } from "./lab-error.js";
import { Laboratory } from "./laboratory.js";
import type { Direction } from "./partitions.js";
import { exitStatusOf } from "./run-program.js";
import { inspectLab } from "./status.js";

const EXIT_FAILED = 1;
/** 128 + SIGINT, as shells report it. */
const EXIT_INTERRUPTED = 130;
/** The terminal and npm may both deliver the same Ctrl-C. */
const SAME_SIGNAL_MS = 500;

interface UpFlags extends HostSettings {
  readonly hosts: number;
  readonly managers: number;
}

interface CutFlags {
  readonly oneWay?: true;
}

const program = new Command("npm run lab --")
  .description("Runs several hosts on one machine, each with a Docker engine and a skepd.")
  .configureHelp({ showGlobalOptions: true })
  .addOption(
    new Option("--dir <directory>", "the laboratory's directory")
      .env("SKEP_LAB_DIR")
      .makeOptionMandatory(),
  );

program
  .command("up")
  .description("create the hosts, and with --managers a cluster")
  .option("--hosts <number>", "number of hosts", wholeNumber, 3)
  .option("--managers <number>", "number of managers; 0: no cluster is created", wholeNumber, 0)
  .addOption(
    new Option("--live-restore <how>", "Docker's live restore")
      .choices(LIVE_RESTORE)
      .default(DEFAULT_SETTINGS.liveRestore),
  )
  .addOption(
    new Option("--engine <release>", "Docker release, with the other programs of its time")
      .choices(ENGINES)
      .default(DEFAULT_SETTINGS.engine),
  )
  .addOption(
    new Option(
      "--image-store <kind>",
      "where the engines keep images; containerd needs 28.5 or later",
    )
      .choices(IMAGE_STORES)
      .default(DEFAULT_SETTINGS.imageStore),
  )
  .addOption(
    new Option("--nft <release>", "nftables release; by default the one that goes with the engine")
      .choices(NFTS)
      .default(DEFAULT_SETTINGS.nft),
  )
  .addOption(
    new Option("--firewall <kind>", "firewall of the hosts")
      .choices(FIREWALLS)
      .default(DEFAULT_SETTINGS.firewall),
  )
  .addOption(
    new Option("--data <kind>", "file system for the data of both daemons")
      .choices(DATA)
      .default(DEFAULT_SETTINGS.data),
  )
  .option(
    "--data-size <GiB>",
    "size of that disk; only what is written takes space here",
    wholeNumber,
    DEFAULT_SETTINGS.dataSize,
  )
  .option(
    "--memory <MiB>",
    "memory of each host; 0: no limit",
    wholeNumber,
    DEFAULT_SETTINGS.memory,
  )
  .option("--untrusted", "the cluster does not trust the hosts' range, as if it were the internet")
  .option("--skepd <file>", "program of skepd, to run another release", DEFAULT_SETTINGS.skepd)
  .action(up);
program
  .command("down")
  .description("remove the laboratory, also after a crash")
  .action(async () => {
    const outcome = await Laboratory.clear(dir());
    say(
      outcome === "removed"
        ? `removed the laboratory in ${dir()}`
        : `there was no laboratory in ${dir()}`,
    );
  });
program
  .command("status")
  .description("show the state of each host")
  .option("--json", "print JSON")
  .action(showStatus);
program
  .command("exec")
  .description("run a command, by default a shell, on a host or in the switch's network namespace")
  .argument("<host>")
  .argument("[command...]", "after --")
  .action(exec);

program
  .command("cut")
  .description("disconnect a host from the network, or only from another host")
  .argument("<host>")
  .argument("[other]")
  .option("--one-way", "drop only what the host sends to the other")
  .action(async (host: string, other: string | undefined, flags: CutFlags) => {
    await lab().cut(host, other, directionOf(other, flags));
    if (flags.oneWay) say(`the way from ${host} to ${other ?? ""} is cut`);
    else say(`${host} is cut off${other === undefined ? "" : ` from ${other} only`}`);
  });
program
  .command("mend")
  .description("undo cut")
  .argument("<host>")
  .argument("[other]")
  .option("--one-way", "mend only the way from the host to the other")
  .action(async (host: string, other: string | undefined, flags: CutFlags) => {
    await lab().mend(host, other, directionOf(other, flags));
    if (flags.oneWay) say(`the way from ${host} to ${other ?? ""} is open again`);
    else say(`${host} is connected${other === undefined ? "" : ` with ${other}`} again`);
  });
onHost("pause", "freeze all processes of a host", (host) => lab().pause(host), "paused");
onHost("resume", "resume a paused host", (host) => lab().resume(host), "running again");
program
  .command("off")
  .description("simulate a power failure; the disk is kept")
  .argument("<host>")
  .option("--lose-unsynced", "the disk loses what was not synced; needs up --data ext4 or xfs")
  .action(async (host: string, { loseUnsynced }: { readonly loseUnsynced?: true }) => {
    await (loseUnsynced ? lab().cutPower([host]) : lab().off(host));
    say(`${host} is off`);
  });
onHost("on", "boot a host and start its daemons", (host) => lab().on(host), "on");
program
  .command("kill")
  .description("send SIGKILL to a daemon")
  .argument("<host>")
  .addArgument(new Argument("<daemon>").choices(DAEMONS))
  .action(async (host: string, daemon: DaemonName) => {
    await lab().kill(host, daemon);
    say(`killed ${daemon} on ${host}`);
  });
program
  .command("stop")
  .description("stop a daemon with SIGTERM")
  .argument("<host>")
  .addArgument(new Argument("<daemon>").choices(DAEMONS))
  .action(async (host: string, daemon: DaemonName) => {
    await lab().stop(host, daemon);
    say(`stopped ${daemon} on ${host}`);
  });
program
  .command("start")
  .description("start a daemon")
  .argument("<host>")
  .addArgument(new Argument("<daemon>").choices(DAEMONS))
  .argument("[flags...]", "additional arguments of the daemon for this start, after --")
  .action(async (host: string, daemon: DaemonName, flags: readonly string[]) => {
    await lab().start(host, daemon, { flags });
    say(`started ${daemon} on ${host}`);
  });

// A closed pipe (`… up | head -3`) or terminal must not interrupt `up` halfway.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE" && error.code !== "EIO") throw error;
});
try {
  await program.parseAsync();
} catch (error) {
  if (!(error instanceof ClusterError)) throw error;
  console.error(`lab: ${error.message}`);
  process.exitCode = process.exitCode ?? EXIT_FAILED;
}

async function up(flags: UpFlags): Promise<void> {
  const { signal } = interruptible();
  try {
    const laboratory = await Laboratory.up({
      ...flags,
      dir: dir(),
      lifetime: "kept",
      signal,
      log: say,
    });
    say(formatUsage(laboratory));
  } catch (error) {
    if (signal.aborted) process.exitCode = EXIT_INTERRUPTED;
    throw error;
  }
}

async function showStatus({ json }: { readonly json?: true }): Promise<void> {
  const laboratory = lab();
  const hosts = await inspectLab(laboratory);
  say(json === true ? JSON.stringify(hosts) : formatStatusTable(hosts));
  if (json === true) return;
  const answering = hosts.filter(({ containers }) => containers !== undefined);
  const sockets = answering.map(({ name }) => laboratory.host(name).dockerSocket);
  for (const sentence of await listStandIns(sockets)) say(sentence);
}

async function exec(host: string, command: readonly string[]): Promise<void> {
  const [name = process.env["SHELL"] ?? "sh", ...args] = command;
  const laboratory = lab();
  const [first, ...rest] = laboratory.commandFor(host, [name, ...args]);
  const env = { ...process.env, ...laboratory.environment() };
  const child = spawn(first, rest, { stdio: "inherit", env });
  // The command shares the terminal and handles Ctrl-C itself.
  for (const signal of ["SIGINT", "SIGQUIT"] as const) process.on(signal, () => undefined);
  for (const signal of ["SIGTERM", "SIGHUP"] as const) process.on(signal, () => child.kill(signal));
  process.exitCode = await new Promise<number>((resolve, reject) => {
    child.on("error", reject);
    child.on("exit", (code, signal) => {
      resolve(code ?? exitStatusOf(signal));
    });
  });
}

function directionOf(other: string | undefined, { oneWay }: CutFlags): Direction {
  if (!oneWay) return "both ways";
  if (other === undefined)
    throw new LabError("--one-way needs two hosts: the sender, then the receiver");
  return "one way";
}

function onHost(
  name: string,
  description: string,
  act: (host: string) => void | Promise<void>,
  outcome: string,
): void {
  program
    .command(name)
    .description(description)
    .argument("<host>")
    .action(async (host: string) => {
      await act(host);
      say(`${host} is ${outcome}`);
    });
}

/** The first signal starts the cleanup, which takes seconds; a second one aborts it. */
function interruptible(): AbortController {
  const interrupted = new AbortController();
  let firstAtMs = Infinity;
  const interrupt = (): void => {
    const nowMs = performance.now();
    if (nowMs - firstAtMs > SAME_SIGNAL_MS) {
      console.error(`lab: not everything was removed: npm run lab -- down --dir ${dir()}`);
      process.exit(EXIT_INTERRUPTED);
    }
    firstAtMs = Math.min(firstAtMs, nowMs);
    interrupted.abort(new LabError("interrupted"));
  };
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, interrupt);
  return interrupted;
}

function lab(): Laboratory {
  return Laboratory.open(dir());
}

function dir(): string {
  return program.opts<{ readonly dir: string }>().dir;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("expected a whole number");
  return Number(text);
}
