/**
 * Within a project, `web` stands for `shop_web` in every command. A command's completion sources
 * say which of its arguments and flags name an object. If an object outside the project has the
 * short name as its full name, that object takes precedence.
 */
import type { NetworkAttachmentConfig } from "../../shared/docker-api/task-spec.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { volumeNameOf } from "../../shared/model/volumes/volume-key.js";
import { confirm, shouldConfirm } from "../confirm.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError, UsageError } from "../errors.js";
import type { FileReference } from "../flags/attachments.js";
import type { CompletionSource, NamedObject } from "../flags/completion-sources.js";
import type { FlagSet, FlagValues } from "../flags/flag.js";
import { unless } from "../optional-answer.js";
import { scopedName } from "./specs/stack-names.js";

/** Whether a command finds an object by this reference. */
type Lookup = (client: Client, reference: string) => Promise<boolean>;

/** The kinds of objects whose names begin with the name of their stack. */
const LOOKUPS: Partial<Record<NamedObject, Lookup>> = {
  backup: isVolume,
  config: (client, id) => isFound(id, client.request("GET /configs/:id", { id })),
  network: (client, id) => isFound(id, client.request("GET /networks/:id", { id })),
  problem: isSubjectOfProblem,
  secret: (client, id) => isFound(id, client.request("GET /secrets/:id", { id })),
  service: (client, id) => isFound(id, client.request("GET /services/:id", { id })),
  task: isTask,
  volume: isVolume,
};

/** The values of the flags that name objects. */
type NamingValue = string | FileReference | NetworkAttachmentConfig | NamingValue[];

interface Line<F extends FlagSet> {
  readonly flags: FlagValues<F>;
  readonly args: readonly string[];
}

interface NamingCommand<F extends FlagSet> {
  readonly completion?: CompletionSource;
  readonly flags: F;
  readonly destroys?: true;
}

/**
 * Replaces the short names in a command line by full names. Each replacement is printed, so that no
 * command changes an object without naming it.
 */
export async function withFullNames<F extends FlagSet>(
  context: CommandContext,
  command: NamingCommand<F>,
  line: Line<F>,
): Promise<Line<F>> {
  const { completion } = command;
  let stack: Promise<string | undefined> | undefined;
  const resolve = async (source: CompletionSource | undefined, word: string): Promise<string> => {
    if (source?.kind !== "names" || LOOKUPS[source.of] === undefined) return word;
    stack ??= impliedStack(context);
    const name = await stack;
    if (name === undefined) return word;
    const [given = ""] = source.suffix === undefined ? [word] : word.split(source.suffix);
    const full = await fullName(context, name, source, given);
    if (full === undefined) return word;
    if (command.destroys) await confirmFullName(context, command, line, full);
    const note = full.endsWith(given) ? "" : " (full names count the tasks of a job from 0)";
    printLine(context.stderr, `Using ${full} of this project${note}`);
    return full + word.slice(given.length);
  };
  const args: string[] = [];
  for (const [index, word] of line.args.entries()) {
    const source = completion?.kind === "positions" ? completion.sources[index] : completion;
    args.push(await resolve(source, word));
  }
  const flags: Record<string, unknown> = { ...line.flags };
  for (const [name, value] of Object.entries(flags)) {
    const source = command.flags[name]?.completion;
    if (source?.kind === "names" && source.of in LOOKUPS)
      flags[name] = await mapNames(value as NamingValue, (word) => resolve(source, word));
  }
  return { args, flags: flags as FlagValues<F> };
}

/** The stack of the current directory, for a command that also works without a project. */
export async function impliedStack(context: CommandContext): Promise<string | undefined> {
  const { findCurrentStack } = await import("./current-stack.js");
  try {
    return findCurrentStack(context, {});
  } catch (error) {
    const isDirectoryGone = (error as NodeJS.ErrnoException).syscall === "uv_cwd";
    if (isDirectoryGone) return undefined;
    if (!(error instanceof ClusterError)) throw error;
    printLine(context.stderr, `The project of this directory is ignored: ${error.message}`);
    return undefined;
  }
}

/** Nothing is destroyed under a name that the user has neither written nor seen. @throws UsageError */
async function confirmFullName<F extends FlagSet>(
  context: CommandContext,
  command: NamingCommand<F>,
  { flags }: Line<F>,
  full: string,
): Promise<void> {
  if (!shouldConfirm(context, { yes: flags["yes"] === true }))
    throw new UsageError(
      `this command removes or replaces data, and takes a short name only if it can ask you: write the full name ${full}`,
    );
  const asksByItself = "yes" in command.flags;
  if (!asksByItself) await confirm(context, `Do you mean ${full} of this project?`);
}

/** @returns undefined if the name is not short for an object of the stack */
async function fullName(
  { client, stderr }: CommandContext,
  stack: string,
  source: Extract<CompletionSource, { kind: "names" }>,
  given: string,
): Promise<string | undefined> {
  const exists = async (reference: string): Promise<boolean> =>
    (await LOOKUPS[source.of]?.(client, reference)) === true ||
    (source.orTask === true && (await isTask(client, reference)));
  const scoped = scopedName(stack, given);
  const mayBeTask = source.of === "task" || source.orTask === true;
  const full = mayBeTask ? await withDockerSlot(client, scoped) : scoped;
  // After a refusal, the command's own request reports the cause.
  if ((await unless("refused", exists(full))) !== true) return undefined;
  if (source.mayBeNew === true || (await exists(given))) {
    printLine(
      stderr,
      `Using ${given}, which is not of this project: for ${full}, write the full name`,
    );
    return undefined;
  }
  return full;
}

/** A project counts the tasks of a job from 1, and Docker's API from 0. */
async function withDockerSlot(client: Client, reference: string): Promise<string> {
  const [, name, number] = /^([^.]+)\.(\d+)$/.exec(reference) ?? [];
  if (name === undefined) return reference;
  const service = await unless("refused", client.request("GET /services/:id", { id: name }));
  return service?.Spec.Mode?.ReplicatedJob ? `${name}.${Number(number) - 1}` : reference;
}

async function mapNames(
  value: NamingValue,
  resolve: (name: string) => Promise<string>,
): Promise<NamingValue> {
  if (typeof value === "string") return await resolve(value);
  if (Array.isArray(value)) return await Promise.all(value.map((item) => mapNames(item, resolve)));
  if ("name" in value) return { ...value, name: await resolve(value.name) };
  return { ...value, Target: await resolve(value.Target ?? "") };
}

interface FoundObject {
  readonly ID?: string;
  readonly Id?: string;
  readonly Name?: string;
  readonly Spec?: { readonly Name?: string };
}

/**
 * Returns whether the response is an object of that name. A match by the prefix of an id does not
 * count.
 */
async function isFound(name: string, answer: Promise<FoundObject>): Promise<boolean> {
  try {
    const found = await unless("missing", answer);
    if (found === undefined) return false;
    const id = found.ID ?? found.Id ?? "";
    return !id.startsWith(name) || (found.Spec?.Name ?? found.Name) === name;
  } catch (error) {
    // A name such as `db` may be the beginning of several ids.
    if (error instanceof DaemonResponseError && error.daemonCode === "ambiguous") return false;
    throw error;
  }
}

/** This route also knows the names of slots, such as `web.2`. */
function isTask(client: Client, id: string): Promise<boolean> {
  return isFound(id, client.request("GET /skep/v1/tasks/:id/explain", { id }));
}

async function isSubjectOfProblem(client: Client, name: string): Promise<boolean> {
  const [{ Open }, closed] = await Promise.all([
    client.request("GET /skep/v1/problems"),
    client.request("GET /skep/v1/problems/history"),
  ]);
  return [...Open, ...closed].some(({ Subject }) => Subject.Name === name);
}

/** A lost volume may have only backups. `data@2` is the volume of one replica. */
async function isVolume(client: Client, reference: string): Promise<boolean> {
  const [copies, backups] = await Promise.all([
    client.request("GET /skep/v1/volumes", { query: { all: true } }),
    unless("missing", client.request("GET /skep/v1/backups")),
  ]);
  const names = [
    ...copies.flatMap(({ Name, Key = Name }) => [Name, Key]),
    ...(backups?.Volumes ?? []).map(({ Name }) => Name),
  ];
  return names.map(volumeNameOf).includes(volumeNameOf(reference));
}
