/** The API for commands that outlast elections and the reboots of managers. */
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import type { JsonRoute, ResponseOf } from "../../shared/docker-api/api-routes.js";
import { ClusterError, FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { CommandContext } from "../context.js";
import type { Client, RequestArguments } from "../daemon/client.js";
import { get } from "./fleet.js";

/** A login through a jump host that has rebooted takes 45 s to end. */
const UNAVAILABLE_LIMIT_MS = MINUTE_MS;

export class Managers {
  readonly #context: CommandContext;
  #clients: readonly Client[];

  constructor(context: CommandContext, clients: readonly Client[]) {
    this.#context = context;
    this.#clients = clients;
  }

  add(client: Client): void {
    this.#clients = [...new Set([...this.#clients, client])];
  }

  /** Asks this one last from now on. */
  avoid(client: Client): void {
    this.#clients = this.#clients.toSorted((a, b) => Number(a === client) - Number(b === client));
  }

  /** Only for requests that can be repeated. @throws ClusterError */
  async request<R extends JsonRoute>(
    route: R,
    ...options: RequestArguments<R>
  ): Promise<ResponseOf<R>> {
    const { clock, interrupted } = this.#context;
    const endMs = clock.nowMs() + UNAVAILABLE_LIMIT_MS;
    for (;;) {
      try {
        return await this.requestOnce(route, ...options);
      } catch (error) {
        if (!isUnavailable(error) || clock.nowMs() >= endMs) throw error;
      }
      await clock.sleep(SECOND_MS, interrupted);
    }
  }

  /** Tries each manager once. @throws ClusterError */
  async requestOnce<R extends JsonRoute>(
    route: R,
    ...options: RequestArguments<R>
  ): Promise<ResponseOf<R>> {
    let failure: ClusterError | undefined;
    for (const client of this.#clients) {
      try {
        return await get(client, route, ...options);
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
