/** Runs a command line: finds the command, runs it, and prints its error. */
import { ClusterError } from "../shared/errors/cluster-error.js";
import type { Clock } from "../shared/ports/clock.js";
import { SKEP_VERSION } from "../shared/skep-version.js";
import { decodeText } from "../shared/text-file.js";
import { AdviceWatcher } from "./advice-watcher.js";
import type { Command, CommandGroup } from "./command.js";
import { COMMAND_TREE, findSubcommand } from "./command-tree.js";
import type { CommandContext, OutputStream } from "./context.js";
import { API_VERSION, Client } from "./daemon/client.js";
import { chooseEndpoint, type DaemonChoice } from "./daemon/contexts.js";
import { chooseAddress, type Endpoint, type Environment } from "./daemon/endpoint.js";
import { waitForSocket } from "./daemon/wait-for-socket.js";
import { exitStatusOf, UsageError } from "./errors.js";
import { type FlagSet, text } from "./flags/flag.js";
import { toggle } from "./flags/numbers.js";
import {
  type LineGrammar,
  type ParsedLine,
  parseLeniently,
  parseLine,
} from "./flags/parse-line.js";
import { withNextStep } from "./help/next-steps.js";
import { commandHelp, nounHelp, programHelp } from "./help/pages.js";
import { unknownCommand } from "./help/suggestions.js";
import { waitNotice } from "./output/wait-notice.js";
import { printableOutput } from "./printable-output.js";

const PROGRAM = "skep";

/** Hidden command for the scripts of `skep completion`. */
const COMPLETE_COMMAND = "__complete";

const FOR_ONE_HOST = / swarm (init|join|leave|restore|unlock)$/;

const GLOBAL_FLAGS = {
  context: text(
    'Cluster to use, as in "skep context ls" (default $SKEP_CONTEXT, or the current one)',
  ),
  host: text(
    "Address of skepd: unix:///path, tcp://host:port or ssh://user@host, instead of a context (default $SKEP_HOST, $DOCKER_HOST, or unix:///run/skep/skep.sock)",
    { short: "H" },
  ),
  version: toggle("Print version information and quit", { short: "v" }),
} satisfies FlagSet;

const GLOBAL_GRAMMAR: LineGrammar<typeof GLOBAL_FLAGS> = {
  flags: GLOBAL_FLAGS,
  flagPosition: "before-arguments",
  commandPath: PROGRAM,
};

const DEPLOY_COMMANDS = [["deploy"], ["stack", "deploy"], ["stack", "up"]];

/** Dependencies of the program, provided by the process or by a test. */
export interface ProgramContext {
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
  readonly ask: CommandContext["ask"];
  readonly input: CommandContext["input"];
  readonly env: Environment;
  readonly accountHome?: CommandContext["accountHome"];
  readonly clock: Clock;
  readonly interrupted: AbortSignal;
  readonly readFile: CommandContext["readFile"];
  readonly readInput: CommandContext["readInput"];
}

/** @returns the exit code */
export async function runProgram(
  words: readonly string[],
  process: ProgramContext,
): Promise<number> {
  const advice = new AdviceWatcher();
  const program: ProgramContext = {
    ...process,
    stdout: advice.watch(printableOutput(process.stdout, words)),
    stderr: advice.watch(printableOutput(process.stderr, words)),
  };
  let choice: DaemonChoice = {};
  try {
    const line = parseLine(words, GLOBAL_GRAMMAR);
    choice = line.flags;
    await dispatch(line, program);
    // A command that stops waiting has not seen its change succeed.
    return program.interrupted.aborted ? EXIT_INTERRUPTED : 0;
  } catch (error) {
    if (program.interrupted.aborted && error === program.interrupted.reason) {
      return EXIT_INTERRUPTED;
    }
    // Any other error is a bug: let it surface with its stack trace.
    if (!(error instanceof ClusterError)) throw error;
    await guardIfDeployment(words, error, program);
    if (error.message !== "") program.stderr.write(`${withNextStep(error.message)}\n`);
    return exitStatusOf(error);
  } finally {
    const reminder = advice.reminder(choice);
    // Only a person follows advice.
    if (reminder !== undefined && program.stdout.isTerminal) program.stderr.write(`${reminder}\n`);
  }
}

/** Keeps the second half of `skep deploy || skep rollback` from taking back a release, also after a mistyped line. */
async function guardIfDeployment(
  words: readonly string[],
  error: ClusterError,
  program: ProgramContext,
): Promise<void> {
  const { args } = parseLeniently(words, GLOBAL_GRAMMAR);
  // The value of a mistyped flag may precede the command.
  const at = args.findIndex((word) => COMMAND_TREE.some(({ name }) => name === word));
  const command = DEPLOY_COMMANDS.find((names) => names.every((name, i) => args[at + i] === name));
  if (command === undefined) return;
  const { guardAfterMistypedLine } = await import("./stacks/releases/rollback-guard.js");
  const machine = { ...program, readText: textReader(program) };
  await guardAfterMistypedLine(machine, args.slice(at + command.length), error);
}

/** 128 + SIGINT, as a shell reports a program that Ctrl-C ended. */
const EXIT_INTERRUPTED = 130;

async function dispatch(
  line: ParsedLine<typeof GLOBAL_FLAGS>,
  program: ProgramContext,
): Promise<void> {
  if (line.flags.version === true) {
    program.stdout.write(`Skep version ${SKEP_VERSION}\n`);
    return;
  }
  const [name, ...rest] = line.args[0] === "help" ? [...line.args.slice(1), "--help"] : line.args;
  const asksForAll = line.args[0] === "help" && name === "all";
  if (name === undefined || name === "--help" || line.help || asksForAll) {
    const { columns: width, isTerminal } = program.stdout;
    // Scripts and the man page read all commands from a pipe.
    const length = isTerminal && !asksForAll ? "short" : "full";
    program.stdout.write(programHelp(COMMAND_TREE, GLOBAL_FLAGS, { length, width }));
    return;
  }
  if (name === COMPLETE_COMMAND) {
    await printCompletion(rest, line.flags, program);
    return;
  }
  const entry = COMMAND_TREE.find((candidate) => candidate.name === name);
  if (entry === undefined) throw unknownCommand(PROGRAM, name, COMMAND_TREE);
  const execute = async (command: Command, commandWords: readonly string[], path: string) =>
    runCommand(command, { words: commandWords, path, choice: line.flags }, program);
  if (entry.kind === "command") {
    await execute(await entry.load(), rest, `${PROGRAM} ${name}`);
  } else {
    await dispatchGroup(entry, { words: rest, path: `${PROGRAM} ${name}` }, program, execute);
  }
}

async function dispatchGroup(
  noun: CommandGroup,
  { words, path }: { readonly words: readonly string[]; readonly path: string },
  program: ProgramContext,
  execute: (command: Command, words: readonly string[], path: string) => Promise<void>,
): Promise<void> {
  const verbs = await noun.load();
  const [name, ...rest] = words;
  if (name === undefined || name === "--help" || name === "-h") {
    program.stdout.write(nounHelp(path, noun.summary, verbs));
    return;
  }
  const named = findSubcommand(verbs, name);
  const verb = named ?? findSubcommand(verbs, noun.impliedVerb ?? "");
  if (verb === undefined) throw unknownCommand(path, name, verbs);
  const verbPath = `${path} ${verb.name}`;
  const verbWords = named === undefined ? words : rest;
  if (verb.kind === "command") await execute(verb, verbWords, verbPath);
  else await dispatchGroup(verb, { words: rest, path: verbPath }, program, execute);
}

async function runCommand(
  command: Command,
  line: {
    readonly words: readonly string[];
    readonly path: string;
    readonly choice: DaemonChoice;
  },
  program: ProgramContext,
): Promise<void> {
  // A connection through SSH is meant for this host, whichever context the user has chosen here.
  const choice = line.path.endsWith(" dial-stdio")
    ? { host: chooseAddress(line.choice.host, program.env) }
    : line.choice;
  const endpoint = chooseEndpoint(choice, program.env);
  if (
    endpoint.target.kind === "link" &&
    FOR_ONE_HOST.test(line.path) &&
    !line.words.includes("--help")
  )
    throw new UsageError(
      `'${line.path}' changes one host, but a context leads to any manager: name the host with --host ssh://USER@HOST, or this machine with --context default`,
    );
  const client = clientFor(endpoint, program, "wait");
  const context = contextOf(program, client, choice);
  try {
    const outcome = await command.execute(context, line.words, line.path);
    if (outcome === "help") {
      program.stdout.write(commandHelp(line.path, command, program.stdout.columns));
    }
  } finally {
    client.close();
  }
}

function contextOf(program: ProgramContext, client: Client, choice: DaemonChoice): CommandContext {
  return { ...program, client, choice, readText: textReader(program) };
}

function textReader(program: ProgramContext): CommandContext["readText"] {
  return (path) => decodeText(program.readFile(path), path);
}

async function printCompletion(
  words: readonly string[],
  choice: DaemonChoice,
  program: ProgramContext,
): Promise<void> {
  const [{ complete }, { namesFromDaemon }] = await Promise.all([
    import("./completion/complete.js"),
    import("./completion/names.js"),
  ]);
  const { env, clock, stdout } = program;
  const host = flagIn(words, ["-H", "--host"]) ?? choice.host;
  const context = flagIn(words, ["--context"]) ?? choice.context;
  const client = clientFor(chooseEndpoint({ host, context }, env), program, "fail-at-once");
  const commandContext = contextOf(program, client, choice);
  try {
    const { candidates, directive } = await complete(words, {
      env,
      globalFlags: GLOBAL_FLAGS,
      namesOf: (object) => namesFromDaemon(client, clock, object),
      readText: (path) => commandContext.readText(path),
      projectServices: async () =>
        (await import("./completion/project-services.js")).projectServices(commandContext, {
          file: flagIn(words, ["-c", "--compose-file"]),
          stack: flagIn(words, ["-p", "--project-name"]),
        }),
    });
    stdout.write(candidates.map(({ word, summary }) => `${word}\t${summary}\n`).join(""));
    stdout.write(`:${directive}\n`);
  } finally {
    client.close();
  }
}

/** The value of a flag in the line being completed. */
function flagIn(words: readonly string[], names: readonly string[]): string | undefined {
  const at = words.findIndex((word) => names.includes(word));
  return at < 0 ? undefined : words[at + 1];
}

function clientFor(
  endpoint: Endpoint,
  { env, interrupted, clock, readFile, stderr }: ProgramContext,
  whenAbsent: "wait" | "fail-at-once",
): Client {
  const onDelay = (reason: string): void => {
    stderr.write(`Waiting for skepd at ${endpoint.address}: ${reason}\n`);
  };
  return new Client({
    endpoint,
    apiVersion: env["DOCKER_API_VERSION"] ?? API_VERSION,
    signal: interrupted,
    clock,
    connection: { env, readFile },
    ...(whenAbsent === "wait" && {
      retry: { waits: "after-answer", notice: waitNotice(stderr) },
      waitForSocket: (path) => waitForSocket(path, { clock, signal: interrupted, onDelay }),
    }),
  });
}
