/** What `skep run` asks the cluster for: the template of a service, with the changes of the command line. */
import type { ContainerSpec } from "../../shared/docker-api/container-spec.js";
import { escapeBraces } from "../../shared/model/escaped-braces.js";
import { serviceName } from "../../shared/model/service.js";
import type { CommandContext } from "../context.js";
import { NO_OUTPUT, printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { collectVariables, toMap } from "../flags/key-values.js";
import { cut } from "../flags/parse-line.js";
import { omitUndefined } from "../omit-undefined.js";
import { wantsTerminal } from "../operations/attach.js";
import { registryAuthFor } from "../operations/registry-auth.js";
import { currentStack } from "../stacks/current-stack.js";
import { findNamed } from "../stacks/deployed-services.js";
import { noteIgnoredEdits } from "../stacks/ignored-edits.js";
import { readEnvFile } from "../stacks/read-env-file.js";
import { ofStack } from "../stacks/stack-objects.js";
import { checkNoSecondServer, noteNewerSpec } from "./deployed-checks.js";
import type { RunFlags } from "./run-flags.js";
import type { OneOff } from "./run-one-off.js";
import { specFromFile } from "./spec-from-file.js";

interface RunLine {
  readonly service: string;
  readonly command: readonly string[];
  readonly flags: RunFlags;
}

/** A deployed service is taken as it is deployed, because the files may have changed since. */
export async function oneOffOf(context: CommandContext, line: RunLine): Promise<OneOff> {
  const { flags, service } = line;
  const isDetached = flags.detach === true;
  const interactive = !isDetached && flags.interactive !== false;
  const tty = isDetached ? flags.tty === true : wantsTerminal(context, flags);
  // The engine would end the output of a terminal at the end of the input.
  if (tty && interactive && !context.input.isTerminal)
    throw new UsageError("standard input is no terminal: leave out -t, or add --interactive=false");
  const variables = variablesOf(context, flags);
  const stack = currentStack(context, flags);
  const existing = await context.client.request("GET /services", ofStack(stack));
  const found = findNamed(stack, existing, service);
  const isBare = line.command.length === 0 && flags.entrypoint === undefined;
  if (found !== undefined && isBare) await checkNoSecondServer(context, found);
  const deployed = flags.build === true ? undefined : found;
  if (deployed !== undefined) {
    await noteNewerSpec(context, stack, deployed);
    const services = [serviceName(deployed.Spec)];
    await noteIgnoredEdits(context, { command: "run", flags, stack, services });
    for (const flag of ["build-log", "build-on"])
      if (flag in flags) printLine(context.stderr, `--${flag} is ignored without --build`);
  }
  // Standard output belongs to the command.
  const aside = { ...context, stdout: flags.quiet === true ? NO_OUTPUT : context.stderr };
  const { Name = "", TaskTemplate: template = {} } =
    deployed?.Spec ?? (await specFromFile(aside, { existing, flags, service, stack }));
  const container = changed(template.ContainerSpec ?? {}, line, variables);
  const taskTemplate = {
    ...template,
    ContainerSpec: { ...container, OpenStdin: interactive, TTY: tty },
  };
  const sendsLogin = flags["with-registry-auth"] === true;
  return {
    request: omitUndefined({
      Service: Name,
      Stack: stack,
      Name: flags.name,
      TaskTemplate: taskTemplate,
    }),
    registryAuth: sendsLogin ? registryAuthFor(container.Image ?? "", context) : undefined,
    streams: isDetached ? undefined : { interactive, tty },
    isQuiet: flags.quiet === true,
  };
}

/** Nodes expand placeholders in variables, but these values are meant as they are. */
function variablesOf(context: CommandContext, flags: RunFlags): string[] {
  const files = (flags["env-from-file"] ?? []).map((path) => readEnvFile(context, path, "compose"));
  return collectVariables(files, flags.env ?? [], context.env).map(escapeBraces);
}

function changed(
  container: ContainerSpec,
  { command, flags: { entrypoint, label = [], user, workdir } }: RunLine,
  variables: readonly string[],
): ContainerSpec {
  const all = [...(container.Env ?? []), ...variables];
  return {
    ...container,
    ...omitUndefined({ User: user, Dir: workdir }),
    // An empty word removes the image's entrypoint.
    ...(entrypoint && { Command: entrypoint.length === 0 ? [""] : entrypoint, Args: [] }),
    ...(command.length > 0 && { Args: [...command] }),
    Env: [...new Map(all.map((variable) => [cut(variable, "=")[0], variable])).values()],
    Labels: { ...container.Labels, ...toMap(label) },
  };
}
