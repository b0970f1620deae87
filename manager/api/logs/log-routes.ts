/** `GET /services/{id}/logs` and `GET /tasks/{id}/logs`. */
import type { FastifyInstance } from "fastify";

import { splitVersion } from "../../../shared/docker-api/core/versioned-path.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import type { LogSelection } from "../../node-access/logs/core/log-selection.js";
import type { StoreView } from "../../store/core/view.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { hasVersion } from "../core/api-version.js";
import { findService, findTask } from "../core/find-object.js";
import { pathId, queryFlag, queryText } from "../request-input.js";
import { type RequestWithId, type RouteReply, serve } from "../route-handler.js";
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

export function serveLogs(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /services/:id/logs", async (request, reply) => {
    await answer(context, request, reply, (view, reference) => {
      const { id: serviceId, revision } = findService(view, reference);
      const selection = { kind: "service", serviceId } as const;
      return { selection, serviceId, hasTerminal: hasTerminal(view, serviceId, revision) };
    });
  });

  serve(app, "GET /tasks/:id/logs", async (request, reply) => {
    await answer(context, request, reply, (view, reference) => {
      const { id: taskId, revision, serviceId } = findTask(view, reference);
      const selection = { kind: "task", taskId } as const;
      return { selection, serviceId, hasTerminal: hasTerminal(view, serviceId, revision) };
    });
  });
}

function hasTerminal(view: StoreView, serviceId: ServiceId, revision: number): boolean {
  return view.revision(serviceId, revision)?.template.ContainerSpec?.TTY === true;
}

async function answer(
  context: ApiContext,
  request: RequestWithId,
  reply: RouteReply,
  select: (view: StoreView, reference: string) => SelectedLogs,
): Promise<void> {
  const options = logOptions({
    stdout: queryFlag(request, "stdout"),
    stderr: queryFlag(request, "stderr"),
    follow: queryFlag(request, "follow"),
    tail: queryText(request, "tail"),
    since: queryText(request, "since"),
  });
  const selected = await readCommitted(context, (view, manager) => ({
    ...select(view, pathId(request)),
    logs: manager.logs,
  }));
  const { hasTerminal: isRaw, logs, selection, serviceId } = selected;
  const { version } = splitVersion(request.originalUrl);
  const hasOwnType = !isRaw && hasVersion(version, MULTIPLEXED_SINCE);
  reply.hijack();
  const response = reply.raw;
  if (response.destroyed) return;
  // The client waits for the headers, also if no line follows for long.
  response.writeHead(200, { "content-type": hasOwnType ? MULTIPLEXED : RAW }).flushHeaders();
  const closed = new AbortController();
  const disconnected = (): void => closed.abort(new Error("the client has disconnected"));
  response.once("close", disconnected);
  // Half-open connections are allowed, but one who follows and has ended its side is gone, as for Docker.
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
