/** Says where the ports of a stack are published. */
import type { Node } from "../../shared/docker-api/node-spec.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { boundPorts } from "../../shared/model/bound-ports.js";
import { routesOf, routeUrl } from "../../shared/model/route.js";
import { formatHostPort } from "../../shared/rpc/host-port.js";
import { type CommandContext, printLine } from "../context.js";
import { ofStack } from "./stack-objects.js";

const ADDRESSES_SHOWN = 3;

export async function printAddresses(
  { client, stdout }: CommandContext,
  stack: string,
): Promise<void> {
  const [services, nodes] = await Promise.all([
    client.request("GET /services", ofStack(stack)),
    client.request("GET /nodes"),
  ]);
  const hostsOf = (serving: readonly Node[]): string[] =>
    serving
      .filter(({ Status }) => Status.State === "ready")
      .map(({ Status }) => Status.Addr)
      .filter((address) => address !== undefined)
      .sort();
  for (const { Endpoint, ID, Spec } of services.toSorted((a, b) =>
    (a.Spec.Name ?? "").localeCompare(b.Spec.Name ?? ""),
  )) {
    const filters = JSON.stringify({ service: [ID], "desired-state": ["running"] });
    for (const port of Endpoint.Ports ?? []) {
      const { Protocol = "tcp", PublishedPort = 0, PublishMode } = port;
      const tasks =
        PublishMode === "host"
          ? await client.request("GET /tasks", { query: { filters } })
          : undefined;
      const serving = nodes.filter(
        (node) => tasks?.some(({ NodeID }) => NodeID === node.ID) ?? true,
      );
      const bound = boundPorts(Spec)(port);
      const hosts = bound === undefined || bound.includes("0.0.0.0") ? hostsOf(serving) : bound;
      // Without a published port, Docker has chosen a different port for each task.
      if (PublishedPort === 0 || hosts.length === 0) continue;
      const shown = hosts
        .slice(0, ADDRESSES_SHOWN)
        .map((host) => formatHostPort({ host, port: PublishedPort }));
      const more =
        hosts.length > ADDRESSES_SHOWN ? ` and ${hosts.length - ADDRESSES_SHOWN} more` : "";
      const where = `${shown.join(", ")}${more}${hosts === bound ? " of the nodes" : ""}`;
      printLine(stdout, `${Spec.Name ?? ID} is published on ${where} (${Protocol})`);
    }
  }
}

/** Prints the URLs of the routes, for a deployment that does not wait until they answer. */
export function printRoutes({ stdout }: CommandContext, specs: readonly ServiceSpec[]): void {
  for (const spec of specs) {
    for (const route of routesOf(spec))
      printLine(stdout, `${spec.Name ?? ""} is routed at ${routeUrl(route)}`);
  }
}
