/** Reads a service and sends its updated spec. */
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { type CommandContext, printLine } from "../context.js";
import type { Client, RequestOptions } from "../daemon/client.js";
import type { FlagSet } from "../flags/flag.js";
import { toggle } from "../flags/numbers.js";

export const WAIT_FLAGS = {
  detach: toggle("Exit immediately instead of waiting for the service to converge", {
    short: "d",
  }),
  quiet: toggle("Suppress progress output", { short: "q" }),
} satisfies FlagSet;

export function inspectService(client: Client, reference: string): Promise<Service> {
  return client.request("GET /services/:id", { id: reference });
}

export interface ServiceUpdate {
  /** The service as read before the update: the daemon rejects the update if the service has changed since. */
  readonly before: Service;
  readonly spec: ServiceSpec;
  readonly rollback?: "previous";
  readonly ignoreMinAvailable?: boolean | undefined;
  readonly allowOutdatedVolumes?: boolean | undefined;
  /** The user has chosen no number of replicas, so an autoscaled service keeps its present number. */
  readonly keepReplicas?: true | undefined;
  /** If this is undefined, the service keeps the credentials of its current spec. */
  readonly registryAuth?: string | undefined;
}

export async function applyUpdate(
  { client, stderr }: CommandContext,
  update: ServiceUpdate,
): Promise<void> {
  const updated = await client.request("POST /services/:id/update", updateRequest(update));
  for (const warning of updated.Warnings ?? []) printLine(stderr, warning);
}

/** The request of an update, for the update itself and for its dry run. */
export function updateRequest({
  before,
  spec,
  rollback,
  ignoreMinAvailable,
  allowOutdatedVolumes,
  keepReplicas,
  registryAuth,
}: ServiceUpdate): RequestOptions<"POST /services/:id/update"> {
  return {
    id: before.ID,
    query: {
      version: before.Version.Index,
      rollback,
      ignoreMinAvailable,
      allowOutdatedVolumes,
      keepReplicas,
      registryAuthFrom: registryAuth === undefined ? "spec" : undefined,
    },
    body: spec,
    headers: registryAuth === undefined ? {} : { "x-registry-auth": registryAuth },
  };
}
