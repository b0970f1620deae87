/** `skep exec`: runs a command in the container of a task, on any host. */
import { serviceName } from "../../shared/model/service.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { defineCommand } from "../command.js";
import type { CommandContext } from "../context.js";
import { CommandStatusError } from "../errors.js";
import { PROJECT_SERVICES } from "../flags/completion-sources.js";
import { repeatable, text } from "../flags/flag.js";
import { collectVariables, parseVariable } from "../flags/key-values.js";
import { toggle } from "../flags/numbers.js";
import {
  connectStreams,
  MARKED_END,
  TERMINAL_FLAGS,
  untilEnded,
  wantsTerminal,
  withOwnStatus,
} from "../operations/attach.js";
import type { ProjectFlags } from "../stacks/file-flags.js";
import { containerReference, projectTasks, REPLICA_FLAGS } from "./task-reference.js";

export const execCommand = defineCommand({
  name: "exec",
  summary: "Run a command in the container of a task, on any host",
  synopsis: "[OPTIONS] TASK|SERVICE [--] COMMAND [ARG...]",
  arguments: { min: 2, max: Infinity },
  completion: { ...PROJECT_SERVICES, otherwise: { kind: "names", of: "task" } },
  flags: {
    ...REPLICA_FLAGS,
    ...TERMINAL_FLAGS,
    detach: toggle("Do not wait for the command", { short: "d" }),
    env: repeatable("list", "Set environment variables", parseVariable, { short: "e" }),
    interactive: toggle(
      "Pass standard input on; -T and a short name imply it (default: at a terminal)",
      { short: "i" },
    ),
    privileged: toggle("Give extended privileges to the command"),
    user: text('Username or UID (format: "<name|uid>[:<group|gid>]")', { short: "u" }),
    workdir: text("Working directory inside the container", { short: "w" }),
  },
  flagPosition: "before-arguments",
  run: (context, { flags, args: [reference = "", ...words] }) =>
    withOwnStatus(async () => {
      const { client, input, stdout } = context;
      const [task] = (await projectTasks(context, reference, flags)) ?? [];
      // Comparing the files with the service takes a dry run, for which a script should not wait.
      if (task !== undefined && (context.stderr.isTerminal || "env-file" in flags))
        await noteEditsOfTask(context, flags, task);
      const isAsCompose = task !== undefined || flags["no-tty"] === true;
      const {
        detach = false,
        interactive = isAsCompose || (input.isTerminal && stdout.isTerminal),
      } = flags;
      const tty = wantsTerminal(context, flags);
      const { Id: id } = await client.request("POST /containers/:id/exec", {
        id: task ?? (await containerReference(client, reference)),
        body: {
          AttachStdin: interactive && !detach,
          AttachStdout: !detach,
          AttachStderr: !detach,
          Tty: tty,
          Cmd: words[0] === "--" ? words.slice(1) : words,
          Env: collectVariables([], flags.env ?? [], context.env),
          Privileged: flags.privileged,
          User: flags.user,
          WorkingDir: flags.workdir,
        },
      });
      const start = { id, body: { Detach: detach, Tty: tty } };
      if (detach) {
        await client.request("POST /exec/:id/start", start);
        return;
      }
      const connection = await client.with(MARKED_END).hijack("POST /exec/:id/start", start);
      await connectStreams(context, connection, {
        interactive,
        tty,
        resize: (query) => client.request("POST /exec/:id/resize", { id, query }),
      });
      const status = await untilEnded(context, () => client.request("GET /exec/:id/json", { id }));
      if (status !== 0) throw new CommandStatusError(status);
    }),
});

async function noteEditsOfTask(
  context: CommandContext,
  flags: ProjectFlags,
  id: string,
): Promise<void> {
  const { ServiceID = "" } = await context.client.request("GET /tasks/:id", { id });
  const { Spec: spec } = await context.client.request("GET /services/:id", { id: ServiceID });
  const stack = spec.Labels?.[STACK_LABEL];
  if (stack === undefined) return;
  const { noteIgnoredEdits } = await import("../stacks/ignored-edits.js");
  await noteIgnoredEdits(context, { command: "exec", flags, stack, services: [serviceName(spec)] });
}
