/** Settings of a new cluster network that are stored, but have no effect. */
import type { NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import { MTU_OPTION } from "../../../shared/model/network.js";
import { labelWarnings } from "../../../shared/settings/core/check-labels.js";

const APPLIED_OPTIONS = [MTU_OPTION, "encrypted"];

/** @returns empty without any */
export function ignoredSettings({
  ConfigFrom,
  IPAM = {},
  Labels,
  Options: options = {},
}: NetworkCreateRequest): string {
  const { Driver = "", Options = {} } = IPAM;
  const isSet = {
    "the configuration of another network": (ConfigFrom?.Network ?? "") !== "",
    "the IPAM driver": !["", "default"].includes(Driver),
    "options of the IPAM driver": Object.keys(Options).length > 0,
  };
  const ignored = [
    ...Object.entries(isSet)
      .filter(([, value]) => value)
      .map(([name]) => name),
    ...Object.keys(options)
      .filter((name) => !APPLIED_OPTIONS.includes(name))
      .map((name) => `the option ${name}`),
  ];
  const sentences =
    ignored.length === 0 ? [] : [`Skep ignores ${ignored.join(", ")} of this network.`];
  return [...sentences, ...labelWarnings("network", Labels)].join("\n");
}
