/** `skep node update`: changes a node's availability, role and labels. */
import type { NodeSpec } from "../../../shared/docker-api/node-spec.js";
import { labelWarnings } from "../../../shared/settings/core/check-labels.js";
import { defineCommand, ONE_ARGUMENT } from "../../command.js";
import { printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { namesOf, words } from "../../flags/completion-sources.js";
import { type FlagSet, type FlagValues, list, repeatable, text } from "../../flags/flag.js";
import { parseLabel, toMap } from "../../flags/key-values.js";
import { omitUndefined } from "../../omit-undefined.js";
import { updateNode } from "../../operations/update-node.js";
import { AVAILABILITIES } from "../swarm/availability.js";
import { volumeEffects } from "../volume/node-effects.js";

const FLAGS = {
  availability: text('Availability of the node ("active", "pause", "drain")', {
    completion: words(...AVAILABILITIES),
  }),
  "label-add": repeatable("list", 'Add or update a node label ("key=value")', parseLabel),
  "label-rm": list("Remove a node label if exists"),
  role: text('Role of the node ("worker", "manager")', { completion: words("worker", "manager") }),
} satisfies FlagSet;

export const updateCommand = defineCommand({
  name: "update",
  summary: "Update a node",
  synopsis: "[OPTIONS] NODE",
  arguments: ONE_ARGUMENT,
  completion: namesOf("node"),
  flags: FLAGS,
  async run({ client, stderr, stdout }, { flags, args }) {
    const [reference = ""] = args;
    const isDrain = flags.availability === "drain";
    const effects = isDrain ? await volumeEffects(client, reference, "drain") : [];
    await updateNode(client, reference, ({ Spec: spec }) => ({
      ...spec,
      ...omitUndefined({
        // The daemon validates these values, and lists the valid values in its error.
        Role: flags.role as NodeSpec["Role"] | undefined,
        Availability: flags.availability as NodeSpec["Availability"] | undefined,
      }),
      Labels: editedLabels(spec.Labels ?? {}, flags),
    }));
    const ignored = labelWarnings("node", toMap(flags["label-add"] ?? []));
    for (const warning of [...effects, ...ignored]) printLine(stderr, warning);
    printLine(stdout, reference);
  },
});

/** Adds before removing. Removing a missing label is an error, because it may be misspelt. */
function editedLabels(
  before: Readonly<Record<string, string>>,
  flags: FlagValues<typeof FLAGS>,
): Record<string, string> {
  const labels = new Map(Object.entries({ ...before, ...toMap(flags["label-add"] ?? []) }));
  for (const key of flags["label-rm"] ?? []) {
    if (!labels.delete(key)) throw new UsageError(`key ${key} doesn't exist in node's labels`);
  }
  return Object.fromEntries(labels);
}
