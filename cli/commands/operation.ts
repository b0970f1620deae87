/** `skep operation`: the deployments, drains, backups and other long operations that the leader carries out. */
import type { OperationSummary } from "../../shared/docker-api/operation.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import { type Command, defineCommand, NO_ARGUMENTS, ONE_ARGUMENT } from "../command.js";
import { printLine } from "../context.js";
import { explainMissingRoute } from "../earlier-releases/missing-routes.js";
import { namesOf } from "../flags/completion-sources.js";
import { toggle } from "../flags/numbers.js";
import { followOperation, readOperation, resultOf } from "../operations/follow-operation.js";
import { humanDuration } from "../output/human.js";
import { LIST_FORMAT_FLAG, printList } from "../output/list-format.js";
import type { ListView } from "../output/table.js";

const SHORT_ID_LENGTH = 12;

const VIEW: ListView<OperationSummary & { readonly ageMs: number }> = {
  fields: {
    ID: { header: "ID", of: ({ ID }) => ID },
    Kind: { header: "KIND", of: ({ Kind }) => Kind },
    Subject: { header: "SUBJECT", of: ({ Subject }) => Subject },
    State: {
      header: "STATE",
      of: ({ IsCancelled, State }) => (State === "running" && IsCancelled ? "cancelling" : State),
    },
    By: { header: "BY", of: ({ By }) => By.User },
    StartedAt: { header: "STARTED AT", of: ({ StartedAt }) => StartedAt },
    Message: { header: "MESSAGE", of: ({ Message = "" }) => Message },
  },
  columns: [
    { header: "ID", of: ({ ID }) => ID.slice(0, SHORT_ID_LENGTH) },
    "Kind",
    "Subject",
    "State",
    "By",
    { header: "STARTED", of: ({ ageMs }) => `${humanDuration(ageMs)} ago` },
  ],
};

const listCommand = defineCommand({
  name: "ls",
  aliases: ["list"],
  summary: "List the running operations",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: {
    all: toggle("Also list the operations that have ended", { short: "a" }),
    format: LIST_FORMAT_FLAG,
  },
  async run({ client, clock, stdout }, { flags }) {
    const query = { all: flags.all };
    const operations = await client
      .request("GET /skep/v1/operations", { query })
      .catch(explainMissingRoute("problems and operations"));
    const rows = operations.map((operation) => ({
      ...operation,
      ageMs: clock.wallMs() - Date.parse(operation.StartedAt),
    }));
    await printList(stdout, VIEW, rows, { format: flags.format, ids: "with-columns" });
  },
});

const attachCommand = defineCommand({
  name: "attach",
  summary: "Follow an operation until it ends; Ctrl-C leaves it running",
  synopsis: "OPERATION",
  arguments: ONE_ARGUMENT,
  completion: namesOf("operation"),
  flags: {},
  async run(context, { args: [reference = ""] }) {
    const { attachOperation } = await import("../stacks/releases/attach-operation.js");
    await attachOperation(context, reference).catch(explainMissingRoute("problems and operations"));
  },
});

const cancelCommand = defineCommand({
  name: "cancel",
  summary: "Stop an operation at its next safe point",
  synopsis: "[OPTIONS] OPERATION",
  arguments: ONE_ARGUMENT,
  completion: namesOf("operation"),
  flags: { detach: toggle("Do not wait until it has stopped", { short: "d" }) },
  async run(context, { args, flags }) {
    const { client, stdout } = context;
    const { ID, Kind, State, Subject } = await readOperation(client, args[0] ?? "").catch(
      explainMissingRoute("problems and operations"),
    );
    if (State !== "running")
      throw new FailedPreconditionError(`the ${Kind} of ${Subject} has already ended: ${State}`);
    await client.request("POST /skep/v1/operations/:id/cancel", { id: ID });
    if (flags.detach) {
      printLine(stdout, ID);
      return;
    }
    const ended = await followOperation(context, ID, {
      onInterrupt: "detach",
      showsLine: () => false,
    });
    printLine(stdout, resultOf(ended));
  },
});

export const OPERATION_COMMANDS: readonly Command[] = [attachCommand, cancelCommand, listCommand];
