/**
 * Requests about the container of a task, wherever it runs: `docker exec web.1 …`. They are passed to
 * the node that has the task. A container of this host's engine with the same name takes precedence,
 * and everything else about containers is left to that engine.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import {
  type ContainerRoute,
  formatContainerRoute,
  isOwnAction,
  parseContainerRoute,
} from "../../../shared/docker-api/container-routes.js";
import type { VersionedPath } from "../../../shared/docker-api/core/versioned-path.js";
import { Task as TaskSchema } from "../../../shared/docker-api/task.js";
import { withZeroValues } from "../../../shared/docker-api/zero-values.js";
import { ClusterError, NotAManagerError } from "../../../shared/errors/cluster-error.js";
import {
  type EngineResponse,
  type ErrorReply,
  type HijackedConnection,
  type HttpProxy,
  responseOn,
  sendError,
  sendResponse,
} from "../../../shared/http-proxy.js";
import type { NetworkId, NodeId } from "../../../shared/model/ids.js";
import { networkName } from "../../../shared/model/network.js";
import type { Task } from "../../../shared/model/task.js";
import { clientOf } from "../access/api-client.js";
import type { ApiContext } from "../api-context.js";
import type { ApiManager } from "../api-host.js";
import type { Fields } from "../containers/core/container-request.js";
import {
  containerFor,
  mayHaveSecrets,
  withoutSecrets,
} from "../containers/core/hide-environment.js";
import { mayNeedRewriting, showContainer } from "../containers/core/show-container.js";
import { requestEngine } from "../engine/request-engine.js";
import { toErrorReply } from "../error-reply.js";
import { readRawBody } from "../raw-body.js";
import { showTask } from "../services/core/show/show-task.js";
import { checkConfined, ConfinedExecs, unprivilegedExec } from "./check-confined.js";
import { accessAction } from "./core/access-action.js";
import { formatExecId, parseExecId } from "./core/exec-id.js";
import { findContainerTasks, NoContainerError, onlyTask } from "./core/find-container-task.js";
import { proxyToNode } from "./node-proxy.js";

/**
 * Which containers a client may use. `confined`: those of tasks without access to their host
 * (`node-access/host-access.ts`).
 */
export type ContainerAccess = "all" | "confined";

/** A request that may concern a task of the cluster. */
export interface TaskRequest {
  readonly access: ContainerAccess;
  readonly manager: ApiManager;
  readonly route: ContainerRoute;
  /** The version of the API, as the client wrote it. */
  readonly version: string | undefined;
  /** The tasks that the name may mean; empty for an exec instance of another host. */
  readonly tasks: readonly Task[];
}

/** A request with the node that answers it, and the path there. */
interface Destination {
  readonly access: ContainerAccess;
  readonly manager: ApiManager;
  readonly nodeId: NodeId;
  readonly route: ContainerRoute;
  readonly target: VersionedPath;
  readonly task?: Task;
}

/** The engine's name of a cluster network: one network of the engine for each subnet. */
const ENGINE_NETWORK = /\bskep-(\w{25})(?:-\d+)?\b/g;

/** The actions of `docker cp` and `docker export`. */
const BULK_ACTIONS: ReadonlySet<string> = new Set(["archive", "export"]);

/** Answers a request by the host's own engine. */
type PassOn = () => void;

export class TaskContainerHandler {
  readonly #context: ApiContext;
  readonly #confinedExecs = new ConfinedExecs();

  constructor(context: ApiContext) {
    this.#context = context;
  }

  /** @returns undefined if only the host's engine can answer the request */
  find(
    method: string,
    { path, version }: VersionedPath,
    access: ContainerAccess,
  ): TaskRequest | undefined {
    const route = parseContainerRoute(method, path);
    const manager = this.#manager;
    if (route === undefined || manager === undefined) return undefined;
    const isExec = route.kind === "exec";
    const tasks = isExec ? [] : findContainerTasks(manager.store.committed, route.id);
    // Only tasks have ports to connect to: an unknown one is an error, not the engine's.
    const isTask = tasks.length > 0 || isOwnAction(route.action);
    const isRemote = isExec ? parseExecId(route.id) !== undefined : isTask;
    return isRemote ? { access, manager, route, tasks, version } : undefined;
  }

  handle(
    request: IncomingMessage,
    response: ServerResponse,
    found: TaskRequest,
    passOn: PassOn,
  ): void {
    this.#locate(found)
      .then(async (destination) => {
        if (destination === "this-host") return passOn();
        return await this.#answer(request, response, destination);
      })
      .catch((error: unknown) => sendError(response, this.#toReply(found.route, error)));
  }

  upgrade(
    request: IncomingMessage,
    client: HijackedConnection,
    found: TaskRequest,
    passOn: PassOn,
  ): void {
    this.#locate(found).then(
      (destination) => {
        if (destination === "this-host") passOn();
        else this.#proxy(destination).upgrade(request, client, destination.target);
      },
      (error: unknown) =>
        sendError(responseOn(request, client.socket), this.#toReply(found.route, error)),
    );
  }

  get #manager(): ApiManager | undefined {
    try {
      return this.#context.host.manager();
    } catch (error) {
      if (error instanceof NotAManagerError) return undefined;
      throw error;
    }
  }

  /**
   * @throws MalformedRequestError the name is ambiguous; NoContainerError; PermissionDeniedError
   */
  async #locate(found: TaskRequest): Promise<Destination | "this-host"> {
    const { access, manager, route, tasks, version } = found;
    const exec = route.kind === "exec" ? parseExecId(route.id) : undefined;
    if (exec !== undefined) {
      if (access === "confined") this.#confinedExecs.check(route.id);
      const path = formatContainerRoute({ ...route, id: exec.id });
      return { access, manager, nodeId: exec.nodeId, route, target: { version, path } };
    }
    const mayBeLocal = access === "all" && !isOwnAction(route.action);
    if (mayBeLocal && (await this.#isOnThisHost(route.id))) return "this-host";
    const view = manager.store.committed;
    const task = onlyTask(view, route.id, tasks);
    if (access === "confined") checkConfined(view, task);
    const id = task.status.container?.containerId;
    if (task.nodeId === undefined || id === undefined) throw new NoContainerError(view, task);
    const path = formatContainerRoute({ ...route, id });
    return { access, manager, nodeId: task.nodeId, route, target: { version, path }, task };
  }

  /** Whether the host's engine has a container with this name or id. */
  async #isOnThisHost(reference: string): Promise<boolean> {
    const { engine } = this.#context;
    if (engine.socketPath === undefined) return false;
    const path = `/containers/${encodeURIComponent(reference)}/json`;
    try {
      return (await requestEngine(engine, { method: "GET", path })).status === 200;
    } catch (error) {
      // An engine that is away has no running containers.
      if (error instanceof ClusterError) return false;
      throw error;
    }
  }

  async #answer(
    request: IncomingMessage,
    response: ServerResponse,
    destination: Destination,
  ): Promise<void> {
    const { route, target } = destination;
    const proxy = this.#proxy(destination);
    this.#recordAccess(request, response, destination);
    if (route.kind === "containers" && route.action === "json")
      sendResponse(response, await this.#inspect(request, proxy, destination));
    else if (route.action === "exec")
      sendResponse(response, await this.#createExec(request, proxy, destination));
    else proxy.forward(request, response, target);
  }

  /**
   * Shows the container as those of this host are shown. If the request names a task's id, the answer also has the
   * task's fields: `docker inspect` looks no further once it has a container, and `docker exec` needs one.
   */
  async #inspect(
    request: IncomingMessage,
    proxy: HttpProxy,
    { manager, route, target, task }: Destination,
  ): Promise<EngineResponse> {
    const answer = await proxy.send(request, target, "");
    const named = task?.id.startsWith(route.id) === true ? task : undefined;
    const { role } = clientOf(request);
    const isPlain = !mayNeedRewriting(answer.body) && !mayHaveSecrets(answer.body);
    const isUnchanged = role === "admin" && named === undefined && isPlain;
    if (answer.status !== 200 || isUnchanged) return answer;
    const view = manager.store.committed;
    const names = new Map<string, { readonly id: string; readonly name: string }>();
    for (const [engineName, id] of answer.body.toString("utf8").matchAll(ENGINE_NETWORK)) {
      const network = view.network(id as NetworkId);
      if (network !== undefined)
        names.set(engineName, { id: network.id, name: networkName(network.spec) });
    }
    const container = showContainer(containerFor(role, withoutSecrets(parse(answer)), view), names);
    if (named === undefined) return withBody(answer, container);
    // For these fields the CLI applies a template to the JSON, where a missing one is an error.
    const ofTask = withZeroValues(TaskSchema, showTask(view, named)) as Fields;
    // Go reads `Id` and `ID` as one field, and takes the last.
    return withBody(answer, { ...container, ...ofTask, Name: container["Name"] });
  }

  /** Publishes an event once the request has succeeded. */
  #recordAccess(
    request: IncomingMessage,
    response: ServerResponse,
    { manager, route, task }: Destination,
  ): void {
    const action = accessAction(request.method, route);
    if (action === undefined || task === undefined) return;
    const parameters = new URLSearchParams(route.query);
    const details: Record<string, string> = {};
    for (const name of ["path", "signal"]) {
      const value = parameters.get(name);
      if (value !== null && value !== "") details[name] = value;
    }
    const by = request.headers["user-agent"] ?? "unknown";
    response.on("finish", () => {
      if (response.statusCode < 400) manager.events.taskAccessed(task, action, { by, ...details });
    });
  }

  async #createExec(
    request: IncomingMessage,
    proxy: HttpProxy,
    { access, nodeId, target }: Destination,
  ): Promise<EngineResponse> {
    const { text } = await readRawBody(request, this.#context.clock);
    const body = access === "confined" ? unprivilegedExec(text) : text;
    const answer = await proxy.send(request, target, body);
    if (answer.status !== 201) return answer;
    const { Id: id } = parse(answer) as { readonly Id: string };
    const execId = formatExecId({ id, nodeId });
    if (access === "confined") this.#confinedExecs.add(execId);
    return withBody(answer, { Id: execId });
  }

  #proxy({ manager, nodeId, route }: Destination): HttpProxy {
    const content = BULK_ACTIONS.has(route.action) ? "bulk" : "messages";
    return proxyToNode(manager, { content, nodeId }, (error) => this.#toReply(route, error));
  }

  /**
   * `docker inspect` looks for a container first, and goes on to the cluster's tasks only if it is not
   * found.
   */
  #toReply({ action, kind }: ContainerRoute, error: unknown): ErrorReply {
    const reply = toErrorReply(error, this.#context.logger);
    const isInspect = kind === "containers" && action === "json";
    return isInspect && error instanceof ClusterError ? { ...reply, status: 404 } : reply;
  }
}

function parse({ body }: EngineResponse): Fields {
  return JSON.parse(body.toString("utf8")) as Fields;
}

function withBody(answer: EngineResponse, body: unknown): EngineResponse {
  return { ...answer, body: Buffer.from(`${JSON.stringify(body)}\n`) };
}
