/** `skep secret create`, `skep config create`. */
import type { ConfigSpec } from "../../../shared/docker-api/config.js";
import type { SecretSpec } from "../../../shared/docker-api/secret.js";
import { labelWarnings } from "../../../shared/settings/core/check-labels.js";
import { type Command, defineCommand } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { type FlagSet, repeatable, text } from "../../flags/flag.js";
import { parseLabel, toMap } from "../../flags/key-values.js";
import { omitUndefined } from "../../omit-undefined.js";
import { readData } from "./read-data.js";

const TEMPLATE_DRIVER = text('Template driver ("golang")', {
  completion: { kind: "words", words: ["golang"] },
});

const NAME_AND_FILE = {
  kind: "positions",
  sources: [{ kind: "none" }, { kind: "files" }],
} as const;

export function createCommand(kind: "secret" | "config"): Command {
  const label = repeatable("list", `Labels of the ${kind}`, parseLabel, { short: "l" });
  const flags = { label, "template-driver": TEMPLATE_DRIVER } satisfies FlagSet;
  if (kind === "config") {
    return defineCommand({
      name: "create",
      summary: "Create a config from a file or STDIN",
      synopsis: "[OPTIONS] CONFIG file|-",
      arguments: { min: 2, max: 2 },
      completion: NAME_AND_FILE,
      flags,
      run: (context, line) => create(context, kind, line),
    });
  }
  return defineCommand({
    name: "create",
    summary: "Create a secret from a file or STDIN as content",
    synopsis: "[OPTIONS] SECRET [file|-]",
    arguments: { min: 1, max: 2 },
    completion: NAME_AND_FILE,
    flags: { ...flags, driver: text("Secret driver", { short: "d" }) },
    run: (context, line) => create(context, kind, line),
  });
}

interface CreateLine {
  readonly flags: {
    readonly label?: readonly string[];
    readonly "template-driver"?: string;
    readonly driver?: string;
  };
  readonly args: readonly string[];
}

async function create(
  context: CommandContext,
  kind: "secret" | "config",
  { flags, args: [name = "", file] }: CreateLine,
): Promise<void> {
  const { "template-driver": templateDriver, driver } = flags;
  if (driver !== undefined && file !== undefined)
    throw new UsageError("When using secret driver secret data must be empty");
  const body: SecretSpec & ConfigSpec = omitUndefined({
    Name: name,
    Labels: toMap(flags.label ?? []),
    Data: driver === undefined ? await requiredData(context, kind, file) : undefined,
    Driver: driver === undefined ? undefined : { Name: driver },
    Templating: templateDriver === undefined ? undefined : { Name: templateDriver },
  });
  const { ID } = await context.client.request(`POST /${kind}s/create`, { body });
  for (const warning of labelWarnings(kind, body.Labels)) printLine(context.stderr, warning);
  printLine(context.stdout, ID);
}

async function requiredData(
  context: CommandContext,
  kind: string,
  file: string | undefined,
): Promise<string> {
  if (file === undefined) throw new UsageError(`${kind} file is required`);
  return await readData(context, file);
}
