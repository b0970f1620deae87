/**
 * Requests about tasks that are plain processes: `inspect`, `logs`, `top`, `kill`, `restart` and
 * connections to ports. Everything else needs a container and is refused.
 */
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";

import { SECOND_MS } from "../../shared/core/time.js";
import {
  type ContainerRoute,
  parseContainerRoute,
} from "../../shared/docker-api/container-routes.js";
import type { VersionedPath } from "../../shared/docker-api/core/versioned-path.js";
import { frameHeader } from "../../shared/docker-api/stream-frame.js";
import {
  type ErrorReply,
  type HijackedConnection,
  responseOn,
  sendError,
  sendJson,
} from "../../shared/http-proxy.js";
import type { TaskId } from "../../shared/model/ids.js";
import type { LogOptions } from "../../shared/model/task-log.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { TaskObservation } from "../engine/core/observation.js";
import type { EngineIdentity } from "../engine/engine.js";
import { commandsOf } from "../engine/process/group-processes.js";
import type { ProcessEngine } from "../engine/process/process-engine.js";
import type { ContainerRequests } from "./container-api.js";
import { connectToPort, parsePort } from "./port-connection.js";

export interface ProcessRequestsOptions {
  readonly engine: ProcessEngine;
  readonly identity: EngineIdentity;
  readonly logger: Logger;
}

/** Docker's time between the stop signal and the kill. */
const DEFAULT_GRACE_S = 10;

/** A task that exists, and the query of the request. */
interface TaskRequest {
  readonly taskId: TaskId;
  readonly observation: TaskObservation;
  readonly parameters: URLSearchParams;
}

export class ProcessRequests implements ContainerRequests {
  readonly #options: ProcessRequestsOptions;

  constructor(options: ProcessRequestsOptions) {
    this.#options = options;
  }

  handle(request: IncomingMessage, response: ServerResponse, { path }: VersionedPath): void {
    const closed = new AbortController();
    response.once("close", () => closed.abort(new Error("the client has disconnected")));
    this.#answer(parseContainerRoute(request.method, path), response, closed.signal).catch(
      (error: unknown) => {
        if (closed.signal.aborted) return;
        this.#options.logger.warn({ error }, "a request about a process failed");
        if (response.headersSent) response.destroy();
        else sendError(response, { status: 500, message: (error as Error).message });
      },
    );
  }

  upgrade(request: IncomingMessage, client: HijackedConnection, { path }: VersionedPath): void {
    const refuse = (reply: ErrorReply): void =>
      sendError(responseOn(request, client.socket), reply);
    const route = parseContainerRoute(request.method, path);
    const port = route?.action === "connect" ? parsePort(route.query) : undefined;
    // The processes are in the host's network.
    if (port === undefined) refuse(this.#needsContainer(route));
    else connectToPort(client, { ...port, host: "127.0.0.1" }, refuse);
  }

  async #answer(
    route: ContainerRoute | undefined,
    response: ServerResponse,
    signal: AbortSignal,
  ): Promise<void> {
    const { engine } = this.#options;
    const taskId = (route?.id ?? "") as TaskId;
    // The id becomes part of a path.
    const isTask = route?.kind === "containers" && (await engine.list()).includes(taskId);
    if (!isTask) {
      sendError(response, { status: 404, message: `No such container: ${taskId}` });
      return;
    }
    const observation = await engine.observe(taskId);
    const parameters = new URLSearchParams(route.query);
    const request: TaskRequest = { observation, parameters, taskId };
    switch (route.action) {
      case "json":
        sendJson(response, 200, inspection(request));
        return;
      case "logs":
        await this.#sendLogs(request, response, signal);
        return;
      case "top":
        await this.#sendProcesses(request, response);
        return;
      case "kill":
        await this.#kill(request, response);
        return;
      case "restart": {
        // The cluster replaces the task, as it does with containers.
        const graceMs = Number(parameters.get("t") ?? DEFAULT_GRACE_S) * SECOND_MS;
        await engine.stop(taskId, { graceMs }, signal);
        response.writeHead(204).end();
        return;
      }
      default:
        sendError(response, this.#needsContainer(route));
    }
  }

  async #kill(
    { observation, parameters, taskId }: TaskRequest,
    response: ServerResponse,
  ): Promise<void> {
    const signal = parameters.get("signal") ?? "SIGKILL";
    if (observation.kind !== "running") {
      sendError(response, { status: 409, message: `task ${taskId} is not running` });
    } else if ((await this.#options.engine.signal(taskId, signal)) === "unknown-signal") {
      sendError(response, { status: 400, message: `Invalid signal: ${signal}` });
    } else response.writeHead(204).end();
  }

  async #sendProcesses(
    { observation, taskId }: TaskRequest,
    response: ServerResponse,
  ): Promise<void> {
    if (observation.kind !== "running") {
      sendError(response, { status: 409, message: `task ${taskId} is not running` });
      return;
    }
    const processes = await commandsOf(observation.pid);
    sendJson(response, 200, {
      Titles: ["PID", "PPID", "CMD"],
      Processes: processes.map(({ command, parent, pid }) => [
        String(pid),
        String(parent),
        command,
      ]),
    });
  }

  async #sendLogs(
    { parameters, taskId }: TaskRequest,
    response: ServerResponse,
    signal: AbortSignal,
  ): Promise<void> {
    response.writeHead(200, { "content-type": "application/vnd.docker.raw-stream" }).flushHeaders();
    const hasTimes = isSet(parameters, "timestamps");
    const groups = this.#options.engine.readLog(taskId, logOptions(parameters), signal);
    for await (const { lines } of groups)
      for (const { stream, text, time } of lines) {
        const shown = Buffer.concat([Buffer.from(hasTimes ? `${time} ` : ""), text]);
        const frame = Buffer.concat([frameHeader(stream, shown.length), shown]);
        if (!response.write(frame)) await once(response, "drain", { signal });
      }
    response.end();
  }

  #needsContainer(route: ContainerRoute | undefined): ErrorReply {
    const { hostname } = this.#options.identity;
    const what = route === undefined ? "this request" : `"${route.action}"`;
    const message = `${what} needs a container, and tasks on ${hostname} are plain processes`;
    return { status: 501, message };
  }
}

/** The fields that Docker's command line reads. */
function inspection({ observation, taskId }: TaskRequest): object {
  return {
    Id: taskId,
    Name: `/${taskId}`,
    State: {
      Running: observation.kind === "running",
      Status: observation.kind,
      Pid: observation.kind === "running" ? observation.pid : 0,
      ExitCode: observation.kind === "exited" ? observation.exitCode : 0,
    },
    Config: { Tty: false, Labels: { "com.docker.swarm.task.id": taskId } },
    NetworkSettings: { Ports: {} },
  };
}

function logOptions(parameters: URLSearchParams): LogOptions {
  const tail = Number(parameters.get("tail") ?? "all");
  const since = parameters.get("since") ?? "";
  return {
    follow: isSet(parameters, "follow"),
    streams: isSet(parameters, "stdout") ? ["stdout"] : ["stderr"],
    ...(tail >= 0 && { tail }),
    ...(since !== "" && since !== "0" && { since }),
  };
}

function isSet(parameters: URLSearchParams, name: string): boolean {
  return ["1", "true", "True"].includes(parameters.get(name) ?? "");
}
