/** The API through several managers, for commands that reboot or remove some of them. */
import type { JsonRoute, ResponseOf } from "../../shared/api-routes.js";
import type { Operation } from "../../shared/docker-api/operation.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { CommandContext } from "../context.js";
import { type Client, type RequestArguments, withOptions } from "../daemon/client.js";
import { Failover, newRequestId, NO_RETRY } from "../daemon/failover.js";
import { followOperation, readOperation } from "../operations/follow-operation.js";
import { get } from "./fleet.js";

export class Managers {
  readonly #context: CommandContext;
  readonly #failover: Failover;
  #clients: readonly Client[];

  constructor(context: CommandContext, clients: readonly Client[]) {
    this.#context = context;
    this.#failover = new Failover({ clock: context.clock, asksAllManagers: true });
    this.#clients = clients;
  }

  add(client: Client): void {
    this.#clients = [...new Set([...this.#clients, client])];
  }

  /** Moves this manager to the end of the order in which the managers are asked. */
  avoid(client: Client): void {
    this.#clients = [
      ...this.#clients.filter((other) => other !== client),
      ...this.#clients.filter((other) => other === client),
    ];
  }

  /** @throws ClusterError */
  async request<R extends JsonRoute>(
    route: R,
    ...options: RequestArguments<R>
  ): Promise<ResponseOf<R>> {
    const { client, interrupted: signal } = this.#context;
    const sent = withOptions<R>(options, { headers: newRequestId() });
    const send = (): Promise<ResponseOf<R>> => this.requestOnce(route, ...sent);
    return await this.#failover.request(route, send, { ...client.retry, waits: "always", signal });
  }

  /** Shows an operation until it has ended. Ctrl-C cancels it. */
  follow(operationId: string): Promise<Operation> {
    const context = { ...this.#context, client: this.#clients[0] ?? this.#context.client };
    return followOperation(context, operationId, {
      // After Ctrl-C, only the follower's own client still sends requests.
      read: (client, id, after) =>
        context.interrupted.aborted
          ? readOperation(client, id, after)
          : this.request("GET /skep/v1/operations/:id", { id, query: { after } }),
    });
  }

  /** Tries each manager once. @throws ClusterError */
  async requestOnce<R extends JsonRoute>(
    route: R,
    ...options: RequestArguments<R>
  ): Promise<ResponseOf<R>> {
    let failure: ClusterError | undefined;
    for (const client of this.#clients) {
      try {
        return await get(client.withRetry(NO_RETRY), route, ...options);
      } catch (error) {
        if (!isUnavailable(error)) throw error;
        failure ??= error;
        this.avoid(client);
      }
    }
    throw failure ?? new FailedPreconditionError("no manager of the cluster can be reached");
  }
}

function isUnavailable(error: unknown): error is ClusterError {
  return error instanceof ClusterError && error.code === "unavailable";
}
