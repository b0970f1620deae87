/** The labels that Skep's own programs put on objects. They are no settings, and get no warning. */
import type { LabelPlace } from "./setting.js";

/** Agents recognize their containers and volumes by these, and managers the current copy of a volume. */
export const AGENT_MARKS = {
  container: [
    "skep.attachment.aliases",
    "skep.attachment.id",
    "skep.cluster.id",
    "skep.node.id",
    "skep.secret-variables",
    "skep.task.id",
    "skep.volume.node",
    "skep.volume.pool",
  ],
  volume: [
    "skep.copy",
    "skep.inherited",
    "skep.lineage",
    "skep.renamed",
    "skep.restored",
    "skep.slot",
    "skep.volume.unfinished",
  ],
} as const;

const FILE_MARKS = ["skep.shipped", "skep.version-of"];

export const MARKS: Readonly<Record<LabelPlace, readonly string[]>> = {
  cluster: ["skep.cluster.hosts"],
  config: FILE_MARKS,
  container: [...AGENT_MARKS.container, "skep.commit", "skep.disk-guard", "skep.one-off"],
  network: [
    "skep.import.subnets",
    "skep.network.clear-text",
    "skep.network.id",
    "skep.network.name",
  ],
  node: [
    "skep.aws.archives",
    "skep.aws.successor",
    "skep.drill.until",
    "skep.network",
    "skep.network.encrypted",
  ],
  secret: [...FILE_MARKS, "skep.recipe.from-variable"],
  service: [
    "skep.backup",
    "skep.default-order",
    "skep.default-parallelism",
    "skep.dns-challenge",
    "skep.import.cronjob",
    "skep.import.handed-over",
    "skep.import.host-ports",
    "skep.import.waiting",
    "skep.one-off",
    "skep.one-off.stack",
    "skep.recipe",
    "skep.recipe.database",
    "skep.recipe.former-of",
    "skep.recipe.revision",
    "skep.recipe.settings",
    "skep.restored-copy",
    "skep.router",
    "skep.volume-operation",
  ],
  volume: [...AGENT_MARKS.volume, "skep.directory", "skep.directory.seeded"],
};
