/** Reads from the cluster's events when a node was down. The observer misses a node that is back before its next look. */
import { withClient } from "../../../deploy/demo/recovery/call-socket.js";
import type { Laboratory } from "../../../deploy/lab/laboratory.js";
import { NS_PER_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { ShownEvent } from "../../../shared/docker-api/events.js";
import type { Span } from "../evidence.js";
import { HOSTS } from "./hosts.js";

/**
 * Asks all managers, because one that has restarted may lack older events.
 * @returns undefined if none of the hosts went down in this time
 * @throws AggregateError no manager answers
 */
export async function firstDownMs(
  lab: Laboratory,
  hosts: readonly string[],
  span: Span,
): Promise<number | undefined> {
  const asking = HOSTS.map((host) => readEvents(lab.host(host).skepSocket, span));
  await Promise.any(asking);
  const times = (await Promise.allSettled(asking))
    .flatMap((answer) => (answer.status === "fulfilled" ? answer.value : []))
    .filter(({ Actor: { Attributes } }) => Attributes["state.new"] === "down")
    .filter(({ Actor: { Attributes } }) => hosts.includes(Attributes["name"] ?? ""))
    .map(({ timeNano }) => Math.round(timeNano / NS_PER_MS));
  return times.length === 0 ? undefined : Math.min(...times);
}

function readEvents(socketPath: string, { fromMs, untilMs }: Span): Promise<ShownEvent[]> {
  const query = {
    since: (fromMs / SECOND_MS).toFixed(3),
    until: (untilMs / SECOND_MS).toFixed(3),
    filters: JSON.stringify({ scope: ["swarm"], type: ["node"] }),
  };
  return withClient(socketPath, async (client) =>
    Array.fromAsync(await client.jsonLines("GET /events", { query })),
  );
}
