/**
 * Creates a one-off task, attaches to its container, and only then starts it, so that no output is lost.
 * If this process dies, the cluster removes the task at the end of its lease.
 */
import { onAbort } from "../../shared/async/signals.js";
import { SECOND_MS } from "../../shared/core/time.js";
import type { OneOffRequest, OneOffStatus } from "../../shared/docker-api/one-off.js";
import { ONE_OFF_LEASE } from "../../shared/model/lease.js";
import { nonZeroExit } from "../../shared/model/task.js";
import { type CommandContext, printLine } from "../context.js";
import { explainMissingRoute } from "../earlier-releases/missing-routes.js";
import { CommandLostError, CommandStatusError } from "../errors.js";
import { keepRenewing } from "../keep-renewing.js";
import { connectStreams, MARKED_END, type Streams } from "../operations/attach.js";
import { unless } from "../optional-answer.js";
import { Poller } from "../output/progress/poller.js";

/** After this time, the user is told what the task is waiting for. */
const SILENT_WAIT_MS = 3 * SECOND_MS;
/** The first process of a container ignores SIGINT unless it has a handler. It is then stopped as any task is. */
const INTERRUPT_GRACE_MS = 3 * SECOND_MS;
const REMOVAL_TIMEOUT_MS = 10 * SECOND_MS;

export interface OneOff {
  readonly request: OneOffRequest;
  readonly registryAuth: string | undefined;
  /** Undefined for a detached task. */
  readonly streams: Streams | undefined;
  readonly isQuiet: boolean;
}

/** @throws CommandStatusError with the command's exit status; other errors if it has none */
export async function runOneOff(context: CommandContext, oneOff: OneOff): Promise<void> {
  const { client, stdout } = context;
  const { isQuiet, streams } = oneOff;
  const id = await create(context, oneOff);
  const ended = new AbortController();
  // Requests with this context go on after Ctrl-C. They wait without a notice, because the output
  // belongs to the command.
  const lasting = {
    ...context,
    client: client.with({ signal: ended.signal }).withRetry({ waits: "always" }),
    interrupted: ended.signal,
  };
  using _renewals = keepRenewing(lasting, ONE_OFF_LEASE, () =>
    lasting.client.request("POST /skep/v1/one-offs/:id/renew", { id }),
  );
  let stays = false;
  try {
    const { Name, TaskID = "" } = await until(
      context,
      id,
      ["ready"],
      isQuiet ? undefined : reporter(context),
    );
    if (streams === undefined) {
      await start(context, id, { detach: true });
      stays = true;
      printLine(stdout, Name);
      return;
    }
    using _forwarding = forwardInterrupt(context.interrupted, lasting, TaskID, ended);
    const { ExitCode = 0, Message } = await runAttached(lasting, { id, taskId: TaskID }, streams);
    if (ExitCode === 0) return;
    // The node may know more than the status, such as that the memory ran out.
    if (Message !== nonZeroExit(ExitCode)) printLine(context.stderr, Message);
    throw new CommandStatusError(ExitCode);
  } finally {
    ended.abort(new CommandLostError("the command has ended"));
    if (!stays) await remove(context, id);
  }
}

async function create(context: CommandContext, { registryAuth, request }: OneOff): Promise<string> {
  const headers = registryAuth === undefined ? {} : { "x-registry-auth": registryAuth };
  const { ID } = await context.client
    .request("POST /skep/v1/one-offs", { body: request, headers })
    .catch(explainMissingRoute("one-off tasks"));
  return ID;
}

async function start(
  context: CommandContext,
  id: string,
  query: { readonly detach?: true } = {},
): Promise<void> {
  await context.client.request("POST /skep/v1/one-offs/:id/start", { id, query });
  await until(context, id, ["running", "exited"]);
}

async function runAttached(
  context: CommandContext,
  { id, taskId }: { readonly id: string; readonly taskId: string },
  streams: Streams,
): Promise<OneOffStatus> {
  const { client } = context;
  const connection = await client.with(MARKED_END).hijack("POST /containers/:id/attach", {
    id: taskId,
    query: { stream: true, stdin: streams.interactive, stdout: true, stderr: true },
  });
  const copying = connectStreams(context, connection, {
    ...streams,
    resize: (query) => client.request("POST /containers/:id/resize", { id: taskId, query }),
  });
  const started = start(context, id);
  try {
    // The stream of a lost node never ends, so the cluster's verdict must not wait for it.
    const verdict = started.then(() => until(context, id, ["exited"]));
    await Promise.race([Promise.all([copying, started]), verdict.then(() => copying)]);
    return await until(context, id, ["exited"]);
  } finally {
    connection.destroy();
    await Promise.allSettled([copying]);
  }
}

/**
 * Waits until the task has one of the states.
 * @throws CommandLostError if the task has failed, or was removed
 */
async function until(
  context: CommandContext,
  id: string,
  states: readonly OneOffStatus["State"][],
  report?: (status: OneOffStatus) => void,
): Promise<OneOffStatus> {
  const poller = new Poller(context);
  for (;;) {
    const status = await unless(
      "missing",
      context.client.request("GET /skep/v1/one-offs/:id", { id }),
    );
    if (status === undefined) throw new CommandLostError("the task was removed before its end");
    if (states.includes(status.State)) return status;
    if (status.State === "failed" || status.State === "exited")
      throw new CommandLostError(`${status.Name} has failed: ${status.Message}`);
    report?.(status);
    await poller.wait();
    poller.backOff();
  }
}

function reporter({ clock, stderr }: CommandContext): (status: OneOffStatus) => void {
  const fromMs = clock.nowMs() + SILENT_WAIT_MS;
  const shown = new Set([""]);
  return ({ Message, Name }) => {
    if (clock.nowMs() < fromMs || shown.has(Message)) return;
    shown.add(Message);
    printLine(stderr, `Waiting for ${Name}: ${Message}`);
  };
}

/**
 * Passes Ctrl-C on to the command. If the command has not ended after a grace period, `ended` is
 * aborted.
 */
function forwardInterrupt(
  interrupted: AbortSignal,
  { client, clock }: CommandContext,
  id: string,
  ended: AbortController,
): Disposable {
  const stopListening = onAbort(interrupted, () => {
    void Promise.allSettled([
      client.request("POST /containers/:id/kill", { id, query: { signal: "SIGINT" } }),
    ]);
    const timer = clock.after(INTERRUPT_GRACE_MS, () => ended.abort(interrupted.reason));
    onAbort(ended.signal, () => timer.cancel());
  });
  return { [Symbol.dispose]: stopListening };
}

/** Removes the task. If that fails, the cluster removes it when its lease ends. */
async function remove({ client, clock }: CommandContext, id: string): Promise<void> {
  const timeout = new AbortController();
  const timer = clock.after(REMOVAL_TIMEOUT_MS, () =>
    timeout.abort(new CommandLostError("no answer")),
  );
  await unless(
    "failed",
    client.with({ signal: timeout.signal }).request("DELETE /services/:id", { id }),
  );
  timer.cancel();
}
