/** How a message names a page of the manual: by the command that shows it. */

/** A topic, with or without a section. `test/manual-references.test.ts` checks that each exists. */
export const CITED_TOPICS = [
  "address",
  "address use-a-floating-ip-address",
  "address-details address-jobs",
  "aws",
  "backup-details automatic-recovery",
  "backup-details if-a-key-has-leaked",
  "backups",
  "data",
  "database",
  "deploy-details",
  "directory-details anonymous-volumes",
  "directory-details get-the-data-back",
  "firewall",
  "from-swarm",
  "host-details a-host-has-a-new-address",
  "host-details managers-and-the-quorum",
  "host-details slow-links-and-busy-hosts",
  "image-details",
  "install",
  "install uninstall",
  "lost-host lost-quorum",
  "lost-host remove-the-host",
  "maintenance work-on-one-host",
  "network-details encryption",
  "network-details trusted-addresses",
  "point-in-time",
  "postgres-details converting-a-copy",
  "postgres-details if-the-move-fails",
  "postgres-details major-upgrades",
  "postgres-details moving-a-dump-in",
  "postgres-details other-replicated-databases",
  "production",
  "production the-address",
  "restore",
  "route-details headers-with-underscores",
  "security-details replace-the-root-certificate",
  "set-up in-a-container",
  "standbys",
  "task-details placement",
  "task-details the-minimum-of-ready-tasks",
  "volume-details a-copy-whose-owner-is-unknown",
  "volume-details when-the-node-is-not-available",
] as const;

/** The command is in backticks, by which the dashboard recognizes it and makes it a link. */
export function docsCommand(topic: (typeof CITED_TOPICS)[number]): string {
  return `\`skep docs ${topic}\``;
}
