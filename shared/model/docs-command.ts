/** How a message names a page of the manual: by the command that shows it. */

/** A topic, with or without a section. `test/manual-references.test.ts` checks that each exists. */
export const CITED_TOPICS = [
  "address-job",
  "anonymous-volumes",
  "anonymous-volumes get-the-data-back",
  "availability",
  "aws",
  "concepts/backups when-a-host-is-lost",
  "encryption",
  "encryption trusted-addresses",
  "firewall",
  "floating-address",
  "from-swarm",
  "guides/backups",
  "guides/backups if-a-key-has-leaked",
  "guides/postgres",
  "guides/postgres moving-a-database-in",
  "images",
  "install",
  "install in-a-container",
  "install uninstall",
  "lost-host a-host-has-a-new-address",
  "lost-host lost-quorum",
  "lost-host remove-the-host",
  "managers",
  "placement",
  "point-in-time",
  "primary",
  "production",
  "production the-address",
  "reboot work-on-one-host",
  "restore",
  "root-certificate",
  "routes headers-with-underscores",
  "routes when-a-host-is-lost",
  "stacks",
  "standbys",
  "uploads",
  "volumes a-copy-whose-owner-is-unknown",
  "volumes when-the-node-is-not-available",
] as const;

/** The command is in backticks, by which the dashboard recognizes it and makes it a link. */
export function docsCommand(topic: (typeof CITED_TOPICS)[number]): string {
  return `\`skep docs ${topic}\``;
}
