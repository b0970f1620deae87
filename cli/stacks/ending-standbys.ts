/** Says which volumes lose their standby when services are removed. */
import { Multimap } from "../../shared/core/multimap.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { asksForStandby } from "../../shared/model/standby/standby-policy.js";
import { printable } from "../../shared/printable-text.js";
import type { Client } from "../daemon/client.js";
import { unless } from "../optional-answer.js";

interface ListedService {
  readonly ID: string;
  readonly Spec: ServiceSpec;
}

/**
 * Call it before the removal, after which the volumes no longer show their standbys.
 * @returns a sentence for each host
 */
export async function describeEndingStandbys(
  client: Client,
  removed: readonly ListedService[],
): Promise<string[]> {
  if (!removed.some(({ Spec }) => asksForStandby(Spec.Labels))) return [];
  const [services, volumes = []] = await Promise.all([
    client.request("GET /services"),
    unless("failed", client.request("GET /skep/v1/volume-status")),
  ]);
  const staying = services.filter(({ ID }) => !removed.some((service) => service.ID === ID));
  const keysByHost = new Multimap<string>();
  for (const { Copies, Key, Slots, Standby } of volumes) {
    const current = Copies.find(({ Role }) => Role === "current");
    if (Standby === undefined || current === undefined) continue;
    if (ownsAny(removed, Slots) && !ownsAny(staying, Slots)) keysByHost.add(current.Hostname, Key);
  }
  return [...keysByHost.keys()].map((host) => printable(describe(keysByHost.get(host), host)));
}

function ownsAny(services: readonly ListedService[], slots: readonly string[]): boolean {
  const owners = slots.map((slot) => slot.slice(0, slot.lastIndexOf(".")));
  return services.some(({ Spec }) => owners.includes(Spec.Name ?? ""));
}

function describe(keys: readonly string[], host: string): string {
  const names = keys.join(", ");
  return keys.length === 1
    ? `The volume ${names} stays on ${host}, and no longer has a standby.`
    : `The volumes ${names} stay on ${host}, and no longer have a standby.`;
}
