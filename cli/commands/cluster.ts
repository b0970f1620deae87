/** `skep cluster`: sets up, extends, shrinks, upgrades, reboots and checks a cluster over SSH. */
import { MINUTE_NS, NS_PER_MS } from "../../shared/core/time.js";
import { checkCluster } from "../cluster/check-cluster.js";
import { type Architecture, ARCHITECTURES } from "../cluster/core/host-facts.js";
import { DRAIN_FLAGS, drainOptions } from "../cluster/drain/drain-flags.js";
import { Fleet, type Host, refuseFor } from "../cluster/fleet.js";
import { Installer, readOwnBundle } from "../cluster/installer.js";
import { NODE_CHECKSUM_HELP, NODE_SOURCE_HELP } from "../cluster/package/node-runtime.js";
import { writePackage } from "../cluster/package/write-package.js";
import { messageOf } from "../cluster/progress.js";
import { rebootHosts } from "../cluster/reboot/reboot-hosts.js";
import { removeHosts } from "../cluster/remove-hosts.js";
import { setUp } from "../cluster/set-up.js";
import { SUDO_FLAGS, sudoPasswords } from "../cluster/sudo-passwords.js";
import { upgradeHosts } from "../cluster/upgrade-hosts.js";
import {
  ANY_ARGUMENTS,
  AT_LEAST_ONE_ARGUMENT,
  type Command,
  defineCommand,
  NO_ARGUMENTS,
} from "../command.js";
import { confirm, shouldConfirm, YES_FLAG } from "../confirm.js";
import { type CommandContext, printLine } from "../context.js";
import { API_VERSION, Client } from "../daemon/client.js";
import {
  chooseEndpoint,
  chosenContext,
  type Context,
  DEFAULT_CONTEXT,
  overridingAddress,
} from "../daemon/contexts.js";
import { DEFAULT_SOCKET, parseSshAddress } from "../daemon/endpoint.js";
import { BadValueError, UsageError } from "../errors.js";
import { positiveDuration } from "../flags/amounts.js";
import { namesOf, words } from "../flags/completion-sources.js";
import { type FlagSet, type FlagValues, single, text } from "../flags/flag.js";
import { parseUint, toggle } from "../flags/numbers.js";
import { RANGE_FLAGS } from "../flags/trusted-ranges.js";
import { warnIfOverridden } from "./context.js";

const PLAN_FLAGS = {
  ...SUDO_FLAGS,
  plan: toggle("Check the hosts and show the plan, but change nothing"),
  ...YES_FLAG,
} satisfies FlagSet;

const RUNTIME_FLAGS = {
  node: text(NODE_SOURCE_HELP),
  "node-sha256": text(NODE_CHECKSUM_HELP),
} satisfies FlagSet;

const PACKAGE_FLAGS = { ...PLAN_FLAGS, ...RUNTIME_FLAGS } satisfies FlagSet;

const SET_UP_FLAGS = {
  ...PACKAGE_FLAGS,
  ...RANGE_FLAGS,
  "advertise-addr": text(
    "Interface, subnet or address that each new host advertises (default: one that all hosts reach, private ones first)",
  ),
  managers: single(
    "uint",
    "Make new hosts managers until the cluster has this many (default 3)",
    parseManagers,
  ),
} satisfies FlagSet;

const upCommand = defineCommand({
  name: "up",
  summary: "Check hosts, install Docker and Skep on them, and make a cluster of them",
  synopsis: "[OPTIONS] [USER@]HOST[:PORT]...",
  arguments: AT_LEAST_ONE_ARGUMENT,
  flags: {
    ...SET_UP_FLAGS,
    name: single("string", "Name of the context (default: the first host's name)", parseName),
  },
  async run(context, { args, flags }) {
    const stored = await setUpHosts(context, args, flags, undefined);
    if (stored === undefined) return;
    const { hosts, name } = stored;
    await tryContext(context, stored);
    const host = `host=${hosts[0]?.address ?? ""}${DEFAULT_SOCKET}`;
    printLine(
      context.stdout,
      `The cluster is ready, and skep now talks to it as the context ${name}. For docker:`,
    );
    printLine(context.stdout, `  docker context create ${name} --docker ${host}`);
    warnIfOverridden(context);
  },
});

const addCommand = defineCommand({
  name: "add",
  summary: "Check hosts, install Docker and Skep on them, and add them to the cluster",
  synopsis: "[OPTIONS] [USER@]HOST[:PORT]...",
  arguments: AT_LEAST_ONE_ARGUMENT,
  flags: SET_UP_FLAGS,
  async run(context, { args, flags }) {
    const stored = await setUpHosts(context, args, flags, currentContext(context));
    if (stored !== undefined)
      printLine(context.stdout, `The hosts are ready in the cluster ${stored.name}.`);
  },
});

const removeCommand = defineCommand({
  name: "remove",
  aliases: ["rm"],
  summary: "Drain and demote hosts, remove them from the cluster, and uninstall Skep",
  synopsis: "[OPTIONS] HOST [HOST...]",
  arguments: AT_LEAST_ONE_ARGUMENT,
  completion: namesOf("node"),
  flags: {
    ...PLAN_FLAGS,
    ...DRAIN_FLAGS,
    "take-volumes": toggle("Move the volumes of these hosts to other nodes first"),
    deadline: positiveDuration(
      "Stop tasks after this time, even if their replacements do not run (default 10m)",
    ),
    "discard-volumes": toggle("Go on although volumes exist only on these hosts"),
    force: toggle("Remove hosts that cannot be reached, or the whole cluster", { short: "f" }),
  },
  async run(context, { args, flags }) {
    const known = currentContext(context);
    using fleet = new Fleet(context);
    await fleet.open(addressesOf(known), sudoPasswords(context, flags));
    await removeHosts(fleet, {
      known,
      references: args,
      force: flags.force === true,
      discardVolumes: flags["discard-volumes"] === true,
      ...drainOptions({ deadline: 10 * MINUTE_NS, ...flags }, "all"),
      accept: (plan) => accept(fleet, plan, flags),
    });
  },
});

const rebootCommand = defineCommand({
  name: "reboot",
  summary: "Drain and reboot the hosts, one after the other",
  synopsis: "[OPTIONS] [HOST...]",
  arguments: ANY_ARGUMENTS,
  completion: namesOf("node"),
  flags: {
    ...PLAN_FLAGS,
    ...DRAIN_FLAGS,
    force: toggle("Go on although services have fewer ready tasks than before", { short: "f" }),
    "no-rebalance": toggle("Leave the tasks where they are at the end"),
    run: text("Shell command to run as root on each drained host before its reboot"),
    "start-over": toggle("Also reboot the hosts that an unfinished run has rebooted"),
  },
  async run(context, { args, flags }) {
    if (flags.run?.trim() === "") throw new UsageError("the command of --run is empty");
    const known = currentContext(context);
    using fleet = new Fleet(context);
    await fleet.open(addressesOf(known), sudoPasswords(context, flags));
    await rebootHosts(fleet, {
      ...drainOptions(flags),
      known,
      references: args,
      command: flags.run,
      force: flags.force === true,
      startsOver: flags["start-over"] === true,
      rebalances: flags["no-rebalance"] !== true,
      accept: (plan) => accept(fleet, plan, flags),
    });
  },
});

const upgradeCommand = defineCommand({
  name: "upgrade",
  summary: "Install the release of this skep on the hosts, one after the other",
  synopsis: "[OPTIONS] [[USER@]HOST[:PORT]...]",
  arguments: ANY_ARGUMENTS,
  flags: {
    ...PACKAGE_FLAGS,
    force: toggle("Go on although services run fewer tasks than they should", { short: "f" }),
    timeout: positiveDuration(
      "Stop if the cluster is not healthy this long after a host's upgrade (default 5m)",
    ),
  },
  async run(context, { args, flags }) {
    const known = args.length === 0 ? currentContext(context) : undefined;
    using fleet = new Fleet(context);
    await fleet.open(
      known ? addressesOf(known) : args.map(sshAddress),
      sudoPasswords(context, flags),
    );
    await using installer = installerFor(fleet, flags);
    const others = await upgradeHosts(fleet, {
      installer,
      clusterId: known?.clusterId,
      force: flags.force === true,
      limitMs: (flags.timeout ?? 5 * MINUTE_NS) / NS_PER_MS,
      accept: (plan) => accept(fleet, plan, flags),
    });
    if (others.length > 0)
      printLine(
        context.stderr,
        `WARNING: this command has no SSH address of ${others.join(", ")}, and does not upgrade them`,
      );
  },
});

const checkCommand = defineCommand({
  name: "check",
  summary: "Check the hosts, their ports, the certificates, and the managers",
  synopsis: "[OPTIONS] [[USER@]HOST[:PORT]...]",
  arguments: ANY_ARGUMENTS,
  flags: SUDO_FLAGS,
  async run(context, { args, flags }) {
    const known = args.length === 0 ? currentContext(context) : undefined;
    using fleet = new Fleet(context);
    await fleet.open(
      known ? addressesOf(known) : args.map(sshAddress),
      sudoPasswords(context, flags),
    );
    await checkCluster(fleet, installerFor(fleet, {}), known?.clusterId);
  },
});

const packageCommand = defineCommand({
  name: "package",
  summary: "Write the Debian package of this release, for hosts that are set up without SSH",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: {
    ...RUNTIME_FLAGS,
    arch: single("string", "Architecture of the hosts (default amd64)", parseArchitecture, {
      completion: words(...ARCHITECTURES),
    }),
    dir: text("Directory of the package (default: the current one)", {
      completion: { kind: "files" },
    }),
  },
  async run(context, { flags }) {
    const path = await writePackage(context, {
      bundle: readOwnBundle(),
      architecture: flags.arch ?? "amd64",
      node: { source: flags.node, sha256: flags["node-sha256"], env: context.env },
      directory: flags.dir ?? ".",
    });
    printLine(context.stdout, path);
  },
});

async function setUpHosts(
  context: CommandContext,
  args: readonly string[],
  flags: FlagValues<typeof SET_UP_FLAGS> & { readonly name?: string },
  known: Context | undefined,
): Promise<Context | undefined> {
  const named = args.map(sshAddress);
  using fleet = new Fleet(context);
  await fleet.open([...(known ? addressesOf(known) : []), ...named], sudoPasswords(context, flags));
  refuseFor(
    named.map((address) => fleet.unreachable.get(address)).filter((found) => found !== undefined),
  );
  // A host is often added because another one is lost.
  for (const reason of fleet.unreachable.values())
    printLine(context.stderr, `WARNING: ${reason}; its ports are not tested`);
  // If the user names a member by another SSH address, that address replaces the known address.
  const given = fleet.hosts.filter(({ ssh }) => named.includes(ssh.address));
  const hasNode = (
    hosts: readonly { readonly nodeId: string | undefined }[],
    { nodeId }: Host,
  ): boolean => hosts.some((host) => host.nodeId === nodeId);
  fleet.hosts = fleet.hosts.filter(
    (host) => given.includes(host) || (hasNode(known?.hosts ?? [], host) && !hasNode(given, host)),
  );
  await using installer = installerFor(fleet, flags);
  return await setUp(fleet, {
    installer,
    known,
    name: flags.name,
    managers: flags.managers,
    advertise: flags["advertise-addr"],
    ranges: flags,
    accept: (plan) => accept(fleet, plan, flags),
  });
}

/**
 * Tests the new context with the user's own login, which, unlike this command, does not use `sudo`.
 */
async function tryContext(
  { env, interrupted, stderr }: CommandContext,
  stored: Context,
): Promise<void> {
  const endpoint = chooseEndpoint({ context: stored.name }, env);
  const client = new Client({ endpoint, apiVersion: API_VERSION, signal: interrupted });
  const failure = await client.check("GET /_ping").then(() => undefined, messageOf);
  client.close();
  if (failure === undefined) return;
  printLine(
    stderr,
    `WARNING: ${failure}\nA login that ssh keeps open lacks the new group: end it with ssh -O exit HOST`,
  );
}

function installerFor(fleet: Fleet, flags: FlagValues<typeof PACKAGE_FLAGS>): Installer {
  return new Installer(fleet, {
    source: flags.node,
    sha256: flags["node-sha256"],
    env: fleet.context.env,
  });
}

/** Prints the plan, and returns whether to carry it out. @throws UsageError if the user declines */
async function accept(
  fleet: Fleet,
  plan: readonly string[],
  flags: FlagValues<typeof PLAN_FLAGS>,
): Promise<boolean> {
  const { context } = fleet;
  if (plan.length === 0) fleet.print("There is nothing to change.");
  else fleet.print("Plan:", ...plan.map((line) => `  ${line}`));
  if (flags.plan === true) return false;
  if (plan.length > 0 && shouldConfirm(context, flags)) await confirm(context, "Go on?");
  return true;
}

/** @throws UsageError */
function currentContext({ choice, env }: CommandContext): Context {
  const address = overridingAddress(choice, env);
  if (address !== undefined)
    throw new UsageError(
      `other commands go to ${address}, but this one needs a context: choose it with skep --context NAME`,
    );
  const context = chosenContext(choice, env);
  if (context !== undefined) return context;
  throw new UsageError(
    "no cluster is chosen: see 'skep context ls'. For a cluster that was set up elsewhere, run `skep cluster up HOST...` with its hosts, which only adds a context",
  );
}

function addressesOf({ hosts }: Context): string[] {
  return hosts.map(({ address }) => address);
}

/** @throws UsageError */
function sshAddress(argument: string): string {
  const address = argument.startsWith("ssh://") ? argument : `ssh://${argument}`;
  if (parseSshAddress(address).socketPath === undefined) return address.replace(/\/$/, "");
  throw new UsageError(`invalid host "${argument}": a host is [USER@]HOST[:PORT]`);
}

function parseManagers(input: string): number {
  if (!/^0*[1-9]/.test(input)) throw new BadValueError("must be a whole number of 1 or more");
  return parseUint(input);
}

function parseArchitecture(input: string): Architecture {
  const architecture = ARCHITECTURES.find((name) => name === input);
  if (architecture === undefined) throw new BadValueError(`must be ${ARCHITECTURES.join(" or ")}`);
  return architecture;
}

/** Docker accepts the same names for its contexts. */
function parseName(name: string): string {
  if (name !== DEFAULT_CONTEXT && /^[a-z0-9][\w.+-]+$/i.test(name)) return name;
  throw new BadValueError(
    `must be two or more letters, digits or _.+-, and not "${DEFAULT_CONTEXT}"`,
  );
}

export const CLUSTER_COMMANDS: readonly Command[] = [
  addCommand,
  checkCommand,
  packageCommand,
  rebootCommand,
  removeCommand,
  upCommand,
  upgradeCommand,
].map(withQuietInterruption);

/** Ctrl-C ends the `ssh` processes, which looks like a failure of their hosts. */
function withQuietInterruption(command: Command): Command {
  return {
    ...command,
    execute: (context, ...rest) =>
      command.execute(context, ...rest).catch((error: unknown) => {
        context.interrupted.throwIfAborted();
        throw error;
      }),
  };
}
