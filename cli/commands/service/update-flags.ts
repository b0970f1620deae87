/** The flags of `service update`, with `…-add` and `…-rm` for single entries of lists. */
import { parseExtraHost, parseIp } from "../../flags/addresses.js";
import { parseFileReference, parseNetwork } from "../../flags/attachments.js";
import { namesOf } from "../../flags/completion-sources.js";
import {
  parseDnsSearch,
  parseGenericResource,
  parsePlacementPreference,
  parseUlimit,
} from "../../flags/container-values.js";
import { type FlagSet, type FlagValues, list, repeatable, single, text } from "../../flags/flag.js";
import { parseLabel, parseVariable } from "../../flags/key-values.js";
import { IGNORE_MINIMUM_FLAG } from "../../flags/min-available.js";
import { parseMount } from "../../flags/mount.js";
import { toggle } from "../../flags/numbers.js";
import { routeFlag } from "../../flags/routes.js";
import { shellWords } from "../../flags/shell-words.js";
import { ports } from "./create-flags.js";
import { UPDATE_OPTION_FLAGS } from "./option-flags.js";
import { SHARED_FLAGS } from "./shared-flags.js";

export const UPDATE_COMMAND_FLAGS = {
  ...SHARED_FLAGS,
  ...UPDATE_OPTION_FLAGS,
  args: single("command", "Service command args", shellWords),
  "config-add": repeatable(
    "config",
    "Add or update a config file on a service",
    parseFileReference,
    {
      completion: namesOf("config"),
    },
  ),
  "config-rm": list("Remove a configuration file", { completion: namesOf("config") }),
  "constraint-add": list("Add or update a placement constraint"),
  "constraint-rm": list("Remove a constraint"),
  "container-label-add": repeatable("list", "Add or update a container label", parseLabel),
  "container-label-rm": list("Remove a container label by its key"),
  "dns-add": repeatable("list", "Add or update a custom DNS server", parseIp),
  "dns-option-add": list("Add or update a DNS option"),
  "dns-option-rm": list("Remove a DNS option"),
  "dns-rm": list("Remove a custom DNS server"),
  "dns-search-add": repeatable("list", "Add or update a custom DNS search domain", parseDnsSearch),
  "dns-search-rm": list("Remove a DNS search domain"),
  "env-add": repeatable("list", "Add or update an environment variable", parseVariable, {
    completion: { kind: "environment" },
  }),
  "env-rm": list("Remove an environment variable"),
  force: toggle("Force update even if no changes require it"),
  "generic-resource-add": repeatable("list", "Add a Generic resource", parseGenericResource),
  "generic-resource-rm": list("Remove a Generic resource"),
  "group-add": list("Add an additional supplementary user group to the container"),
  "group-rm": list("Remove a previously added supplementary user group from the container"),
  "host-add": repeatable("list", 'Add a custom host-to-IP mapping ("host:ip")', parseExtraHost),
  "host-rm": list('Remove a custom host-to-IP mapping ("host:ip")'),
  image: text("Service image tag"),
  "label-add": repeatable("list", "Add or update a service label", parseLabel),
  "label-rm": list("Remove a label by its key"),
  "mount-add": repeatable("mount", "Add or update a mount on a service", parseMount),
  "mount-rm": list("Remove a mount by its target path"),
  "network-add": repeatable("network", "Add a network", parseNetwork, {
    completion: namesOf("network"),
  }),
  "network-rm": list("Remove a network", { completion: namesOf("network") }),
  "placement-pref-add": repeatable("pref", "Add a placement preference", parsePlacementPreference),
  "placement-pref-rm": repeatable(
    "pref",
    "Remove a placement preference",
    parsePlacementPreference,
  ),
  "publish-add": ports("Add or update a published port"),
  "publish-rm": ports("Remove a published port by its target port"),
  ...IGNORE_MINIMUM_FLAG,
  rollback: toggle("Rollback to previous specification"),
  "route-add": routeFlag("Add a route, or replace the one with the same host and path"),
  "route-rm": list("Remove a route by its HOST[/PATH]"),
  "secret-add": repeatable("secret", "Add or update a secret on a service", parseFileReference, {
    completion: namesOf("secret"),
  }),
  "secret-rm": list("Remove a secret", { completion: namesOf("secret") }),
  "sysctl-add": list("Add or update a Sysctl option"),
  "sysctl-rm": list("Remove a Sysctl option"),
  "ulimit-add": repeatable("ulimit", "Add or update a ulimit option (default [])", parseUlimit),
  "ulimit-rm": list("Remove a ulimit option"),
} satisfies FlagSet;

export type UpdateFlags = FlagValues<typeof UPDATE_COMMAND_FLAGS>;
