/** Says which hosts a stack cannot do without, from the prediction of a drill. */
import type { Loss } from "../../shared/docker-api/drill.js";
import type { RouteList } from "../../shared/docker-api/routes.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { isScheduled } from "../../shared/model/schedule.js";
import { isJob } from "../../shared/model/service.js";
import { printable } from "../../shared/printable-text.js";
import type { Client } from "../daemon/client.js";
import { predictLosses } from "../drill/predict-losses.js";
import { stackQuery } from "./stack-objects.js";

/** Each host costs the manager a dry run. */
const HOSTS_MAX = 32;

/** @param routes those of the stack @returns undefined if nothing of the stack runs */
export async function neededHostsLine(
  client: Client,
  stack: string,
  specs: readonly ServiceSpec[],
  routes: RouteList | undefined,
): Promise<string | undefined> {
  const filters = stackQuery(stack, { "desired-state": ["running"] });
  const [tasks, nodes] = await Promise.all([
    client.request("GET /tasks", { query: { filters } }),
    client.request("GET /nodes"),
  ]);
  const routers =
    routes?.Routers.filter(({ Health, State }) => State === "ready" && Health !== "unhealthy") ??
    [];
  const holders = routes?.FloatingAddresses?.flatMap(({ Holders }) => Holders) ?? [];
  const used = new Set(
    [...tasks, ...holders, ...(routers.length === 1 ? routers : [])].map(({ NodeID }) => NodeID),
  );
  const node = nodes.flatMap(({ ID, Status }) =>
    used.has(ID) && Status.State !== "down" ? ID : [],
  );
  if (node.length === 0) return undefined;
  if (node.length > HOSTS_MAX)
    return `Stack ${stack} runs on ${node.length} hosts; \`skep drill\` says which it cannot do without`;
  const services = specs.flatMap((spec) => (isJob(spec) || isScheduled(spec) ? [] : spec.Name));
  const needed = (await predictLosses(client, { node })).flatMap((loss) => {
    const lost = lostServices(loss).filter((name) => services.includes(name));
    if (routers.length === 1 && routers[0]?.Hostname === loss.Name) lost.push("the only router");
    else if (routes !== undefined) lost.push(...lostAddresses(loss));
    return lost.length === 0 ? [] : `${loss.Name} (${lost.join(", ")})`;
  });
  if (needed.length === 0) return `Stack ${stack} can do without any one host`;
  return printable(`Stack ${stack} cannot do without ${needed.join(" or ")}; see \`skep drill\``);
}

function lostAddresses({ Addresses = [] }: Loss): string[] {
  return Addresses.flatMap(({ Address, Outcome }) =>
    Outcome === "lost" ? `the address ${Address}` : [],
  );
}

/** A start from a backup takes time and loses writes, so it does not count. */
function lostServices({ Services, Tasks }: Loss): string[] {
  const recovered = (service: string): number =>
    Tasks.filter(({ Name, Outcome }) => Outcome === "recovers" && Name.startsWith(`${service}.`))
      .length;
  return Services.flatMap(({ After, Name }) => (After > recovered(Name) ? [] : Name));
}
