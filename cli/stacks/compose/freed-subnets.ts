/** A project that moves in from Compose needs the subnets that `docker compose down` has freed a moment ago. */
import { SECOND_MS } from "../../../shared/core/time.js";
import type { NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import { type IpRange, overlaps, parseStoredRange } from "../../../shared/model/ip-address.js";
import type { CommandContext } from "../../context.js";

/** A host reports its routes about a second after they have changed. */
const REPORT_MS = 5 * SECOND_MS;
const POLL_MS = 250;

/** Waits briefly while a host's route overlaps a new network. The plan refuses an overlap that remains. */
export async function awaitFreedSubnets(
  { client, clock, interrupted }: CommandContext,
  networks: readonly NetworkCreateRequest[],
): Promise<void> {
  const configs = networks.flatMap(({ IPAM }) => IPAM?.Config ?? []);
  const subnets = rangesOf(configs.map(({ Subnet = "" }) => Subnet));
  if (subnets.length === 0) return;
  const deadlineMs = clock.nowMs() + REPORT_MS;
  while (clock.nowMs() < deadlineMs) {
    const nodes = await client.request("GET /nodes");
    const routes = rangesOf(nodes.flatMap(({ Description }) => Description.Network?.Routes ?? []));
    if (!routes.some((route) => subnets.some((subnet) => overlaps(route, subnet)))) return;
    await clock.sleep(POLL_MS, interrupted);
  }
}

function rangesOf(cidrs: readonly string[]): IpRange[] {
  return cidrs.map(parseStoredRange).filter((range) => range !== undefined);
}
