/**
 * The subnet flags of `network create` and `network update`, and the IPAM configuration they
 * describe.
 */
import type { IPAMConfig } from "../../../shared/docker-api/network.js";
import { addressAt, type IpRange, offsetIn, parseRange } from "../../../shared/model/ip-address.js";
import { BadValueError, UsageError } from "../../errors.js";
import { parseIp } from "../../flags/addresses.js";
import { csvFields } from "../../flags/csv.js";
import type { Flag, FlagSet, FlagValues } from "../../flags/flag.js";
import { cut } from "../../flags/parse-line.js";
import { omitUndefined } from "../../omit-undefined.js";

function texts(summary: string): Flag<string[]> {
  return {
    valueType: "strings",
    summary,
    parse: (input, before = []) => [...before, ...csvFields(input).map((field) => field.trim())],
  };
}

export const SUBNET_FLAGS = {
  "aux-address": {
    valueType: "map",
    summary: "Reserved addresses that are never assigned to a task (name=address)",
    parse: (input: string, before: readonly string[] = []) => [...before, input],
  },
  gateway: texts("Gateway address; applies to the subnet that contains it"),
  "ip-range": texts("Allocate task addresses from a sub-range, in CIDR format"),
  subnet: texts("Subnet in CIDR format (default: the next free one of the swarm's address pools)"),
} satisfies FlagSet;

interface SubnetRequest {
  readonly range: IpRange;
  readonly config: IPAMConfig;
}

/** @throws BadValueError, UsageError for an address outside every subnet */
export function subnetsFrom(flags: FlagValues<typeof SUBNET_FLAGS>): IPAMConfig[] {
  const ranges = (flags.subnet ?? []).map((text) => ({ range: range(text), text }));
  const subnets: SubnetRequest[] = ranges.map(({ range, text }) => ({
    range,
    config: { Subnet: text },
  }));
  for (const gateway of flags.gateway ?? []) {
    assignToSubnet(subnets, parseIp(gateway), `gateway ${gateway}`, (config) =>
      config.Gateway === undefined ? { ...config, Gateway: gateway } : undefined,
    );
  }
  for (const part of flags["ip-range"] ?? []) {
    assignToSubnet(subnets, addressAt(range(part), 0n), `range ${part}`, (config) =>
      config.IPRange === undefined ? { ...config, IPRange: part } : undefined,
    );
  }
  for (const pair of flags["aux-address"] ?? []) {
    const [name, address = ""] = cut(pair, "=");
    assignToSubnet(subnets, parseIp(address), `aux-address ${pair}`, (config) => ({
      ...config,
      AuxiliaryAddresses: { ...config.AuxiliaryAddresses, [name]: address },
    }));
  }
  return subnets.map(({ config }) => omitUndefined(config));
}

function range(text: string): IpRange {
  const parsed = parseRange(text);
  if (parsed === undefined) throw new BadValueError(`invalid subnet ${text}: invalid CIDR address`);
  return parsed;
}

/** @param add returns undefined if the subnet already has such a value */
function assignToSubnet(
  subnets: SubnetRequest[],
  address: string,
  what: string,
  add: (config: IPAMConfig) => IPAMConfig | undefined,
): void {
  const at = subnets.findIndex((subnet) => offsetIn(subnet.range, address) !== undefined);
  const subnet = subnets[at];
  if (subnet === undefined) throw new UsageError(`no matching subnet for ${what}`);
  const config = add(subnet.config);
  if (config === undefined) {
    throw new UsageError(`cannot set ${what}: ${subnet.config.Subnet ?? ""} already has one`);
  }
  subnets[at] = { ...subnet, config };
}
