/** The order of `skep --help`: how to start, the commands of every day, and the others by subject. */
import type { Example } from "./examples.js";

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

export const SUBJECTS: Readonly<Record<string, readonly string[]>> = {
  "Services and stacks": ["service", "stack", "task", "secret", "config", "cp", "port-forward"],
  Hosts: ["cluster", "node", "drill", "swarm"],
  Data: ["add", "volume", "backup"],
  "Addresses and networks": ["route", "router", "network"],
  Images: ["image", "registry"],
  Monitoring: [
    "problem",
    "dashboard",
    "top",
    "events",
    "operation",
    "webhook",
    "monitor",
    "audit",
    "info",
  ],
  Access: ["context", "client-cert", "system"],
  "Docker Swarm": ["import", "export"],
  "This program": ["docs", "completion", "version"],
};
