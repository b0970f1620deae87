/** The order of `skep --help`: how to start, the commands of every day, and the others by subject. */
import type { Example } from "../command.js";
import { CLI_FEATURES } from "../features/features.js";

export const GET_STARTED: readonly Example[] = [
  ["Turn three machines into a cluster", "skep cluster up admin@host1 admin@host2 admin@host3"],
  ["Deploy the compose.yaml of this directory", "skep deploy"],
];

export const EVERY_DAY = [
  "deploy",
  "status",
  "ps",
  "logs",
  "exec",
  "run",
  "restart",
  "scale",
  "history",
  "rollback",
];

const CORE_SUBJECTS: Readonly<Record<string, readonly string[]>> = {
  "Services and stacks": ["service", "stack", "task", "secret", "config", "cp", "port-forward"],
  Hosts: ["cluster", "node", "drill", "swarm"],
  Data: ["add", "volume", "backup"],
  "Addresses and networks": ["route", "router", "network"],
  Images: ["image", "registry"],
  Monitoring: ["problem", "dashboard", "top", "events", "operation", "webhook", "audit", "info"],
  Access: ["context", "client-cert", "system"],
  "Docker Swarm": ["import", "export"],
  "This program": ["docs", "completion", "version"],
};

export const SUBJECTS: Readonly<Record<string, readonly string[]>> = Object.fromEntries(
  Object.entries(CORE_SUBJECTS).map(([title, names]) => [title, names.flatMap(withFeatureGroups)]),
);

function withFeatureGroups(command: string): string[] {
  const following = CLI_FEATURES.flatMap(({ groups = [] }) => groups).filter(
    ({ listedAfter }) => listedAfter === command,
  );
  return [command, ...following.map(({ name }) => name)];
}
