/**
 * All commands and command groups. The code of a group is loaded on first use, so that `skep
 * --version` does not load the flags of `service create`.
 */
import type { Command, CommandGroup, Subcommand } from "./command.js";
import { CLI_FEATURES } from "./features/features.js";

/** A command outside any group, such as `skep info`. */
export interface TopLevelCommand {
  readonly kind: "command";
  readonly name: string;
  readonly summary: string;
  load(): Promise<Command>;
}

export const COMMAND_TREE: readonly (CommandGroup | TopLevelCommand)[] = [
  {
    kind: "command",
    name: "add",
    summary: "Add a PostgreSQL that survives the loss of a host to the project",
    load: async () => (await import("./commands/add.js")).addCommand,
  },
  {
    kind: "command",
    name: "audit",
    summary: "Show who changed what, when and from where",
    load: async () => (await import("./commands/audit.js")).auditCommand,
  },
  {
    kind: "group",
    name: "backup",
    summary: "Back up and restore volumes, and back up the cluster's state",
    load: async () => (await import("./commands/backup.js")).BACKUP_COMMANDS,
  },
  {
    kind: "group",
    name: "client-cert",
    summary: "Manage the certificates of clients that use the API over TCP",
    impliedVerb: "create",
    load: async () => (await import("./commands/client-cert.js")).CLIENT_CERT_COMMANDS,
  },
  {
    kind: "group",
    name: "cluster",
    summary: "Set up, extend, upgrade and check a cluster over SSH",
    load: async () => (await import("./commands/cluster.js")).CLUSTER_COMMANDS,
  },
  {
    kind: "command",
    name: "completion",
    summary: "Print the completion script for a shell",
    load: async () => (await import("./commands/completion.js")).completionCommand,
  },
  {
    kind: "group",
    name: "config",
    summary: "Manage configs",
    load: async () => (await import("./commands/config.js")).CONFIG_COMMANDS,
  },
  {
    kind: "group",
    name: "context",
    summary: "Choose the cluster that commands go to",
    load: async () => (await import("./commands/context.js")).CONTEXT_COMMANDS,
  },
  {
    kind: "command",
    name: "cp",
    summary: "Copy files between this host and the container of a task, on any host",
    load: async () => (await import("./commands/cp.js")).cpCommand,
  },
  {
    kind: "command",
    name: "dashboard",
    summary: "Open the dashboard in a browser",
    load: async () => (await import("./commands/dashboard.js")).dashboardCommand,
  },
  {
    kind: "command",
    name: "deploy",
    summary: "Build and deploy the Compose project of this directory",
    load: async () => (await import("./commands/deploy.js")).deployCommand,
  },
  {
    kind: "command",
    name: "docs",
    summary: "Show a page of the manual, search it, or list the pages",
    load: async () => (await import("./commands/docs.js")).docsCommand,
  },
  {
    kind: "command",
    name: "drill",
    summary: "Show what happens if a host is lost, or try it out",
    load: async () => (await import("./commands/drill.js")).drillCommand,
  },
  {
    kind: "command",
    name: "events",
    summary: "Show the events of the swarm and of this host as they occur",
    load: async () => (await import("./commands/events.js")).eventsCommand,
  },
  {
    kind: "command",
    name: "exec",
    summary: "Run a command in the container of a task, on any host",
    load: async () => (await import("./commands/exec.js")).execCommand,
  },
  {
    kind: "command",
    name: "export",
    summary: "Write stack files that Docker Swarm deploys",
    load: async () => (await import("./commands/export.js")).exportCommand,
  },
  {
    kind: "command",
    name: "history",
    summary: "List the releases of this project, or show one",
    load: async () => (await import("./commands/history.js")).historyCommand,
  },
  {
    kind: "command",
    name: "import",
    summary: "Take over the services of a Docker Swarm",
    load: async () => (await import("./commands/import.js")).importCommand,
  },
  {
    kind: "command",
    name: "info",
    summary: "Display information about this host and its swarm",
    load: async () => (await import("./commands/info.js")).infoCommand,
  },
  {
    kind: "group",
    name: "image",
    summary: "Manage the images that the cluster keeps",
    load: async () => (await import("./commands/image.js")).IMAGE_COMMANDS,
  },
  {
    kind: "command",
    name: "logs",
    summary: "Fetch the logs of the project in this directory",
    load: async () => (await import("./commands/logs.js")).logsCommand,
  },
  {
    kind: "group",
    name: "network",
    summary: "Manage networks",
    load: async () => (await import("./commands/network.js")).NETWORK_COMMANDS,
  },
  {
    kind: "group",
    name: "node",
    summary: "Manage the nodes of the swarm",
    load: async () => (await import("./commands/node.js")).NODE_COMMANDS,
  },
  {
    kind: "command",
    name: "port-forward",
    summary: "Forward local ports to the ports of a task, on any host",
    load: async () => (await import("./commands/port-forward.js")).portForwardCommand,
  },
  {
    kind: "command",
    name: "status",
    summary: "Show the cluster's problems, hosts, stacks and backups",
    load: async () => (await import("./commands/status.js")).statusCommand,
  },
  {
    kind: "group",
    name: "problem",
    summary: "List, inspect and silence the problems of the cluster",
    load: async () => (await import("./commands/problem.js")).PROBLEM_COMMANDS,
  },
  {
    kind: "command",
    name: "ps",
    summary: "List the tasks of the project in this directory",
    load: async () => (await import("./commands/ps.js")).psCommand,
  },
  {
    kind: "group",
    name: "registry",
    summary: "Manage the logins to image registries",
    load: async () => (await import("./commands/registry.js")).REGISTRY_COMMANDS,
  },
  {
    kind: "command",
    name: "restart",
    summary: "Restart the services of the project in this directory",
    load: async () => (await import("./commands/restart.js")).restartCommand,
  },
  {
    kind: "command",
    name: "rollback",
    summary: "Return this project to an earlier release",
    load: async () => (await import("./commands/rollback.js")).rollbackCommand,
  },
  {
    kind: "group",
    name: "route",
    summary: "Manage the HTTPS addresses of services",
    load: async () => (await import("./commands/route.js")).ROUTE_COMMANDS,
  },
  {
    kind: "group",
    name: "router",
    summary: "Manage the routers that serve the routes",
    load: async () => (await import("./commands/router.js")).ROUTER_COMMANDS,
  },
  {
    kind: "command",
    name: "run",
    summary: "Run a one-off command with the settings of a service",
    load: async () => (await import("./commands/run.js")).runCommand,
  },
  {
    kind: "command",
    name: "scale",
    summary: "Set the number of replicas of the project's services",
    load: async () => (await import("./commands/scale.js")).scaleCommand,
  },
  {
    kind: "group",
    name: "secret",
    summary: "Manage secrets",
    load: async () => (await import("./commands/secret.js")).SECRET_COMMANDS,
  },
  {
    kind: "group",
    name: "service",
    summary: "Manage services",
    load: async () => (await import("./commands/service.js")).SERVICE_COMMANDS,
  },
  {
    kind: "group",
    name: "stack",
    summary: "Manage stacks",
    load: async () => (await import("./commands/stack.js")).STACK_COMMANDS,
  },
  {
    kind: "group",
    name: "swarm",
    summary: "Manage the swarm",
    load: async () => (await import("./commands/swarm.js")).SWARM_COMMANDS,
  },
  {
    kind: "group",
    name: "system",
    summary: "Connect to skepd from another host",
    load: async () => (await import("./commands/system.js")).SYSTEM_COMMANDS,
  },
  {
    kind: "group",
    name: "task",
    summary: "Inspect the history and state of tasks",
    load: async () => (await import("./commands/task.js")).TASK_COMMANDS,
  },
  {
    kind: "group",
    name: "volume",
    summary: "Manage the volumes of all nodes",
    load: async () => (await import("./commands/volume.js")).VOLUME_COMMANDS,
  },
  {
    kind: "group",
    name: "operation",
    summary: "Follow or cancel deployments and other long operations",
    load: async () => (await import("./commands/operation.js")).OPERATION_COMMANDS,
  },
  {
    kind: "group",
    name: "webhook",
    summary: "Manage the webhooks that are notified of failures",
    load: async () => (await import("./commands/webhook.js")).WEBHOOK_COMMANDS,
  },
  ...CLI_FEATURES.flatMap(({ groups = [] }) => groups),
  {
    kind: "command",
    name: "top",
    summary: "Show what nodes, services and tasks use, live in the terminal",
    load: async () => (await import("./commands/top.js")).topCommand,
  },
  {
    kind: "command",
    name: "version",
    summary: "Show the version of skep and of skepd",
    load: async () => (await import("./commands/version.js")).versionCommand,
  },
];

export function findSubcommand(verbs: readonly Subcommand[], name: string): Subcommand | undefined {
  return verbs.find(
    (verb) => verb.name === name || (verb.kind === "command" && verb.aliases.includes(name)),
  );
}
