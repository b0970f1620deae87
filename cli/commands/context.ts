/** `skep context`: the clusters that this machine knows, and the one that commands go to. */
import { type Command, defineCommand, NO_ARGUMENTS, ONE_ARGUMENT } from "../command.js";
import { type CommandContext, printLine } from "../context.js";
import {
  chosenName,
  contextNamed,
  DEFAULT_CONTEXT,
  overridingAddress,
  readContexts,
  storeContext,
  useContext,
} from "../daemon/contexts.js";
import { DEFAULT_ADDRESS } from "../daemon/endpoint.js";
import { UsageError } from "../errors.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import type { ListView } from "../output/table.js";

interface Row {
  readonly name: string;
  readonly isCurrent: boolean;
  readonly addresses: readonly string[];
}

const VIEW: ListView<Row> = {
  fields: {
    Name: { header: "NAME", of: ({ name }) => name },
    Current: { header: "CURRENT", of: ({ isCurrent }) => isCurrent },
    Hosts: { header: "HOSTS", of: ({ addresses }) => addresses.join(", ") },
  },
  columns: [
    { header: "NAME", of: ({ isCurrent, name }) => (isCurrent ? `${name} *` : name) },
    "Hosts",
  ],
};

const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the contexts",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: { format: LIST_FORMAT_FLAG },
  async run(context, { flags }) {
    const { choice, env, stdout } = context;
    const current = chosenName(choice, env);
    const local = { name: DEFAULT_CONTEXT, hosts: [{ address: DEFAULT_ADDRESS }] };
    const rows = [local, ...readContexts(env).contexts].map(({ hosts, name }) => ({
      name,
      isCurrent: name === current,
      addresses: hosts.map(({ address }) => address),
    }));
    await printList(stdout, VIEW, rows, { format: flags.format, ids: "with-columns" });
    warnIfOverridden(context);
  },
});

const useCommand = defineCommand({
  name: "use",
  summary: `Send commands to this cluster; "${DEFAULT_CONTEXT}" is the daemon of this machine`,
  synopsis: "CONTEXT",
  arguments: ONE_ARGUMENT,
  flags: {},
  async run(context, { args: [name = ""] }) {
    await useContext(context.env, name);
    printLine(context.stdout, name);
    warnIfOverridden(context);
  },
});

const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Forget a context; its cluster is not changed",
  synopsis: "CONTEXT",
  arguments: ONE_ARGUMENT,
  flags: {},
  async run({ env, stdout }, { args: [name = ""] }) {
    if (contextNamed(readContexts(env), name) === undefined)
      throw new UsageError(`the context "${DEFAULT_CONTEXT}" cannot be removed`);
    await storeContext(env, name, undefined);
    printLine(stdout, name);
  },
});

export function warnIfOverridden({ choice, env, stderr }: CommandContext): void {
  const address = overridingAddress(choice, env);
  if (address !== undefined)
    printLine(
      stderr,
      `WARNING: commands go to ${address}, because --host, SKEP_HOST or DOCKER_HOST counts before a context`,
    );
}

export const CONTEXT_COMMANDS: readonly Command[] = [listCommand, removeCommand, useCommand];
