/** Says where a project's files differ from its deployed services, for the commands that ignore the files. */
import { shortName } from "../../shared/model/stack.js";
import { changedKeys } from "../../shared/plan-text/service-changes.js";
import { type CommandContext, NO_OUTPUT, printLine } from "../context.js";
import { unless } from "../optional-answer.js";
import type { ProjectFlags } from "./file-flags.js";
import { lastSource, readLocalStack } from "./local-stack.js";
import { planStack } from "./plan-stack.js";

const KEYS_SHOWN = 5;
const TASK_FIELDS = /^TaskTemplate\./;

/**
 * `fields` selects the differences that matter to a command. If it is undefined, all of them do.
 */
const NOTICES = {
  exec: {
    fields: TASK_FIELDS,
    advice: "The container has the deployed settings. To apply the files, run `skep deploy`.",
  },
  restart: {
    fields: undefined,
    advice: "A restart keeps the deployed settings. To apply the files, run `skep deploy`.",
  },
  rollback: {
    fields: undefined,
    advice: "A rollback ignores the files, and the next deployment applies them.",
  },
  run: {
    fields: TASK_FIELDS,
    advice: "The command gets the deployed settings. To use the files, add --build.",
  },
  scale: {
    fields: TASK_FIELDS,
    advice: "New replicas get the deployed settings. To apply the files, run `skep deploy`.",
  },
};

interface IgnoringCommand {
  readonly command: keyof typeof NOTICES;
  readonly flags: ProjectFlags;
  readonly stack: string;
  /** The full names of the services on which the command acts. The default is all services. */
  readonly services?: readonly string[];
}

/**
 * Compares the files with the deployed services, without building or asking a registry. Nothing is
 * printed if the files cannot be deployed.
 */
export async function noteIgnoredEdits(
  context: CommandContext,
  { command, flags, services, stack }: IgnoringCommand,
): Promise<void> {
  const source = await lastSource(context.client, stack);
  const local = await readLocalStack(context, flags, stack, source);
  if (local === undefined) return;
  const planning = planStack(
    { ...context, stderr: NO_OUTPUT },
    { ...local, images: new Map(), flags: { "resolve-image": "never" } },
  );
  const steps = (await unless("failed", planning))?.plan.Services ?? [];
  const { advice, fields } = NOTICES[command];
  const edits: string[] = [];
  for (const { Differences = [], Plan } of steps) {
    if (services?.includes(Plan.Name) === false) continue;
    const keys = changedKeys(Differences.filter(({ Path }) => fields?.test(Path) ?? true));
    if (keys.length > 0) edits.push(`${shortName(stack, Plan.Name)} (${listed(keys)})`);
  }
  if (edits.length === 0) return;
  printLine(context.stderr, `The project's files differ from the deployed ${edits.join(", ")}.`);
  printLine(context.stderr, advice);
}

function listed(keys: readonly string[]): string {
  const more = keys.length > KEYS_SHOWN ? ` and ${keys.length - KEYS_SHOWN} more` : "";
  return keys.slice(0, KEYS_SHOWN).join(", ") + more;
}
