/** The flags of `service create`. */
import type { EndpointPortConfig } from "../../../shared/docker-api/endpoint.js";
import { parseExtraHost, parseIp } from "../../flags/addresses.js";
import { parseFileReference, parseNetwork } from "../../flags/attachments.js";
import { namesOf, words } from "../../flags/completion-sources.js";
import {
  parseDnsSearch,
  parseGenericResource,
  parsePlacementPreference,
  parseUlimit,
} from "../../flags/container-values.js";
import {
  type Flag,
  type FlagSet,
  type FlagValues,
  list,
  repeatable,
  text,
} from "../../flags/flag.js";
import { parseLabel, parseVariable } from "../../flags/key-values.js";
import { parseMount } from "../../flags/mount.js";
import { parsePublish } from "../../flags/publish.js";
import { routeFlag } from "../../flags/routes.js";
import { CREATE_OPTION_FLAGS } from "./option-flags.js";
import { SHARED_FLAGS } from "./shared-flags.js";

const ENVIRONMENT = { kind: "environment" } as const;

/** A single value can publish a range of ports. */
export function ports(summary: string, short?: string): Flag<EndpointPortConfig[]> {
  return {
    short,
    valueType: "port",
    summary,
    parse: (input, before = []) => [...before, ...parsePublish(input)],
  };
}

export const CREATE_FLAGS = {
  ...SHARED_FLAGS,
  ...CREATE_OPTION_FLAGS,
  config: repeatable(
    "config",
    "Specify configurations to expose to the service",
    parseFileReference,
    {
      completion: namesOf("config"),
    },
  ),
  constraint: list("Placement constraints"),
  "container-label": repeatable("list", "Container labels", parseLabel),
  dns: repeatable("list", "Set custom DNS servers", parseIp),
  "dns-option": list("Set DNS options"),
  "dns-search": repeatable("list", "Set custom DNS search domains", parseDnsSearch),
  env: repeatable("list", "Set environment variables", parseVariable, {
    short: "e",
    completion: ENVIRONMENT,
  }),
  "env-file": list("Read in a file of environment variables", { completion: { kind: "files" } }),
  "generic-resource": repeatable("list", "User defined resources", parseGenericResource),
  group: list("Set one or more supplementary user groups for the container"),
  host: repeatable("list", "Set one or more custom host-to-IP mappings (host:ip)", parseExtraHost),
  label: repeatable("list", "Service labels", parseLabel, { short: "l" }),
  mode: text(
    'Service mode ("replicated", "global", "replicated-job", "global-job") (default "replicated")',
    { completion: words("replicated", "global", "replicated-job", "global-job") },
  ),
  mount: repeatable("mount", "Attach a filesystem mount to the service", parseMount),
  name: text("Service name"),
  network: repeatable("network", "Network attachments", parseNetwork, {
    completion: namesOf("network"),
  }),
  "placement-pref": repeatable("pref", "Add a placement preference", parsePlacementPreference),
  publish: ports("Publish a port as a node port", "p"),
  route: routeFlag("Serve the service over HTTPS (HOST[/PATH]:PORT[,OPTION]...)"),
  secret: repeatable("secret", "Specify secrets to expose to the service", parseFileReference, {
    completion: namesOf("secret"),
  }),
  sysctl: list("Sysctl options"),
  ulimit: repeatable("ulimit", "Ulimit options (default [])", parseUlimit),
} satisfies FlagSet;

export type CreateFlags = FlagValues<typeof CREATE_FLAGS>;
