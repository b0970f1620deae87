/**
 * The Docker Swarm that services come from. An import only reads it; a hand-over stops the tasks of a
 * service there, and keeps the service.
 */
import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { CommandContext } from "../../context.js";
import { Client } from "../../daemon/client.js";
import { parseAddress } from "../../daemon/endpoint.js";
import { DaemonUnreachableError, UsageError } from "../../errors.js";
import { applyUpdate, inspectService } from "../../operations/apply-update.js";
import { beforeHandOver, handedOver } from "./hand-over-marks.js";
import { waitUntilStopped } from "./wait-until-stopped.js";

export class SourceSwarm {
  readonly client: Client;
  readonly #context: CommandContext;

  /** @throws UsageError if the address is not that of a manager */
  static async connect(context: CommandContext, address: string): Promise<SourceSwarm> {
    const endpoint = parseAddress(address.startsWith("/") ? `unix://${address}` : address);
    const client = new Client({ endpoint, apiVersion: "", signal: context.interrupted });
    try {
      const info = await client.request("GET /info");
      if (info.Swarm?.ControlAvailable !== true) {
        throw new UsageError(`${address} is not a manager of a Docker Swarm`);
      }
      await checkTarget(context, { address, clusterId: info.Swarm.Cluster?.ID });
      return new SourceSwarm(context, client);
    } catch (cause) {
      client.close();
      if (!(cause instanceof DaemonUnreachableError)) throw cause;
      const reason = (cause.cause as Error).message;
      throw new UsageError(`cannot connect to Docker at ${address}: ${reason}`, { cause });
    }
  }

  private constructor(context: CommandContext, client: Client) {
    this.client = client;
    this.#context = { ...context, client };
  }

  close(): void {
    this.client.close();
  }

  /** Stops the tasks of the service. */
  stop(service: Service): Promise<void> {
    return this.#change(service, handedOver);
  }

  /** Undoes `stop`. */
  resume(service: Service): Promise<void> {
    return this.#change(service, beforeHandOver);
  }

  async #change({ ID: id }: Service, change: (spec: ServiceSpec) => ServiceSpec): Promise<void> {
    const before = await inspectService(this.client, id);
    const spec = change(before.Spec);
    if (spec !== before.Spec) await applyUpdate(this.#context, { before, spec });
  }

  /** Resolves when no task of the services runs. @throws UsageError after `timeoutMs` */
  stopped(services: readonly Service[], timeoutMs: number): Promise<void> {
    const ids = services.map(({ ID: id }) => id);
    return waitUntilStopped(this.#context, ids, timeoutMs);
  }
}

/** `skep` follows `DOCKER_HOST`, which may name the Docker Swarm itself. */
async function checkTarget(
  { client }: CommandContext,
  source: { readonly address: string; readonly clusterId: string | undefined },
): Promise<void> {
  const info = await client.request("GET /info");
  if (info.Swarm?.Cluster?.ID !== source.clusterId) return;
  throw new UsageError(
    `${client.address} and ${source.address} are the same swarm: set SKEP_HOST to the socket of skepd, such as unix:///run/skep/skep.sock`,
  );
}
