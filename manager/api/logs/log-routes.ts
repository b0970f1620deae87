/**
 * `GET /services/{id}/logs` and `GET /tasks/{id}/logs`. Tasks that the store has forgotten are included
 * only with `earlier`, because Docker's client fails at a line whose task it cannot inspect.
 */
import { splitVersion } from "../../../shared/docker-api/core/versioned-path.js";
import { LOG_SEARCH_HEADER } from "../../../shared/docker-api/log-search.js";
import { ClusterError, NotFoundError } from "../../../shared/errors/cluster-error.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { LogSelection } from "../../dispatcher/node-access/logs/core/log-selection.js";
import type { StoreView } from "../../store/core/view.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { hasVersion } from "../core/api-version.js";
import { findService, findTask } from "../lookup/core/find-object.js";
import { pathId, queryFlag, queryText } from "../request-input.js";
import { type RequestWithId, type Route, route, type RouteReply } from "../route.js";
import { logOptions } from "./core/log-query.js";
import { LogResponse } from "./log-response.js";

const RAW = "application/vnd.docker.raw-stream";
const MULTIPLEXED = "application/vnd.docker.multiplexed-stream";
/** The first API version with `MULTIPLEXED`; older ones have frames under the other name. */
const MULTIPLEXED_SINCE = "1.42";

interface SelectedLogs {
  readonly selection: LogSelection;
  readonly serviceId: ServiceId;
  readonly hasTerminal: boolean;
}

export const logRoutes: readonly Route[] = [
  route("GET /services/:id/logs", {
    role: "viewer",
    handle: async (request, context, reply) => {
      await answer(context, request, reply, selectService);
    },
  }),

  route("GET /tasks/:id/logs", {
    role: "viewer",
    handle: async (request, context, reply) => {
      await answer(context, request, reply, selectTask);
    },
  }),
];

function selectService(view: StoreView, request: RequestWithId): SelectedLogs {
  const reference = pathId(request);
  const includesEarlier = queryFlag(request, "earlier");
  try {
    const { id: serviceId, revision } = findService(view, reference);
    const selection = { kind: "service", serviceId, includesEarlier } as const;
    return { selection, serviceId, hasTerminal: hasTerminal(view, serviceId, revision) };
  } catch (error) {
    if (!includesEarlier || !(error instanceof NotFoundError)) throw error;
    const selection = { kind: "forgotten", reference } as const;
    return { selection, serviceId: "" as ServiceId, hasTerminal: false };
  }
}

/** With `earlier`, the task stands for all tasks of its replica. */
function selectTask(view: StoreView, request: RequestWithId): SelectedLogs {
  const task = findTask(view, pathId(request));
  const { revision, serviceId } = task;
  const selection: LogSelection = queryFlag(request, "earlier")
    ? { kind: "service", serviceId, replica: task, includesEarlier: true }
    : { kind: "task", taskId: task.id };
  return { selection, serviceId, hasTerminal: hasTerminal(view, serviceId, revision) };
}

function hasTerminal(view: StoreView, serviceId: ServiceId, revision: number): boolean {
  return view.revision(serviceId, revision)?.template.ContainerSpec?.TTY === true;
}

async function answer(
  context: ApiContext,
  request: RequestWithId,
  reply: RouteReply,
  select: (view: StoreView, request: RequestWithId) => SelectedLogs,
): Promise<void> {
  const options = logOptions({
    stdout: queryFlag(request, "stdout"),
    stderr: queryFlag(request, "stderr"),
    follow: queryFlag(request, "follow"),
    tail: queryText(request, "tail"),
    since: queryText(request, "since"),
    until: queryText(request, "until"),
    grep: queryText(request, "grep"),
  });
  const selected = await readCommitted(context, (view, manager) => ({
    ...select(view, request),
    logs: manager.logs,
  }));
  const { hasTerminal: isRaw, logs, selection, serviceId } = selected;
  const closed = new AbortController();
  if (selection.kind === "forgotten" && !(await logs.isKept(selection.reference, closed.signal)))
    throw new NotFoundError("service", selection.reference);
  const { version } = splitVersion(request.originalUrl);
  const hasOwnType = !isRaw && hasVersion(version, MULTIPLEXED_SINCE);
  reply.hijack();
  const response = reply.raw;
  if (response.destroyed) return;
  const headers = { "content-type": hasOwnType ? MULTIPLEXED : RAW, [LOG_SEARCH_HEADER]: "1" };
  // The client waits for the headers, also if no line follows for long.
  response.writeHead(200, headers).flushHeaders();
  const disconnected = (): void => closed.abort(new Error("the client has disconnected"));
  response.once("close", disconnected);
  // Half-open connections are allowed. But as in Docker, a client with `follow` that closes its side counts as gone.
  const { socket } = request.raw;
  if (options.follow) socket.once("end", disconnected);
  if (options.follow && socket.readableEnded) disconnected();
  const format = {
    serviceId,
    framing: isRaw ? ("raw" as const) : ("frames" as const),
    timestamps: queryFlag(request, "timestamps"),
    details: queryFlag(request, "details"),
  };
  const output = new LogResponse(response, { format, options, clock: context.clock });
  try {
    await logs.read({ selection, options, output }, closed.signal);
    output.end();
  } catch (error) {
    if (!closed.signal.aborted && !(error instanceof ClusterError))
      context.logger.error({ error }, "reading logs failed");
    response.destroy();
  } finally {
    socket.off("end", disconnected);
  }
}
