/** The order of `skep --help`: how to start, what a site needs, and the other commands by subject. */
import type { Example } from "../command.js";
import { CLI_FEATURES } from "../features/features.js";

export const GET_STARTED: readonly Example[] = [
  ["Turn three machines into a cluster", "skep cluster up admin@host1 admin@host2 admin@host3"],
  ["Deploy the compose.yaml of this directory", "skep deploy"],
];

/**
 * The commands that a site needs, in the order of its life. The purposes are written here, because
 * loading the commands for their summaries would slow the help down.
 */
export const SITE_COMMANDS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "Set up": {
    "cluster up": "Install Skep on hosts over SSH, and make a cluster of them",
    add: "Add a PostgreSQL that survives the loss of a host",
    "secret create": "Store a password or a key",
    "backup setup": "Choose the place of the backups",
    "webhook create": "Get a message when something fails",
  },
  Deploy: {
    deploy: "Build and deploy the Compose project of this directory",
    history: "List the releases",
    rollback: "Return to an earlier release",
    scale: "Set the number of replicas",
    restart: "Restart services",
    "secret rotate": "Change a password or a key",
  },
  "Look inside": {
    status: "Show the problems, with their causes and remedies",
    ps: "List the tasks and their hosts",
    logs: "Show the logs",
    exec: "Run a command in a running container",
    run: "Run a command once, in a new container",
    "route ls": "List the HTTPS addresses and their certificates",
    dashboard: "Open the dashboard in a browser",
  },
  "Keep the data": {
    "volume ls": "List the volumes, their hosts and their standbys",
    "backup ls": "List the backups",
    "backup restore": "Get data back from a backup",
  },
  "Maintain the hosts": {
    drill: "Show what happens if a host is lost, or try it out",
    "cluster reboot": "Drain and reboot the hosts, one after the other",
    "cluster add": "Add hosts",
    "cluster remove": "Remove hosts",
    "cluster upgrade": "Install this release of Skep on the hosts",
    "node ls": "List the hosts",
  },
};

/** The other commands and all groups. */
const CORE_SUBJECTS: Readonly<Record<string, readonly string[]>> = {
  "Services and stacks": ["service", "stack", "task", "secret", "config", "cp", "port-forward"],
  Hosts: ["cluster", "node", "swarm"],
  Data: ["volume", "backup"],
  "Addresses and networks": ["route", "router", "network"],
  Images: ["image", "registry"],
  Monitoring: ["problem", "top", "events", "operation", "webhook", "audit", "info"],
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
