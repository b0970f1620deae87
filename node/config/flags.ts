/** The command line of `skepd`. The keys of its configuration file are these flags. */
import { hostname } from "node:os";

import { Command, InvalidArgumentError as InvalidOptionError, Option } from "commander";

import { GIB } from "../../shared/core/bytes.js";
import { NODE_ROLES, type NodeRole } from "../../shared/model/node.js";
import { IMAGE_STORE_GIB } from "../../shared/model/stored-image.js";
import { LOG_LEVELS, type LogLevel } from "../../shared/ports/pino-logger.js";
import type { HostPort } from "../../shared/rpc/host-port.js";
import { SKEP_VERSION } from "../../shared/skep-version.js";
import { DEFAULT_DISK_LIMITS } from "../../worker/disk/core/disk-space.js";
import {
  PRIVILEGED_TASKS,
  type PrivilegedTasks,
} from "../../worker/engine/docker/engine-description.js";
import { DEFAULT_ARCHIVE_LIMITS } from "../../worker/logs/core/retention.js";
import {
  completeRemoteAddress,
  DEFAULT_LISTEN_ADDRESS,
  interfaceAddresses,
  parseAddress,
  parseApiAddress,
  parseMetricsAddress,
} from "../addresses/addresses.js";
import { isApiName } from "../addresses/api-names.js";
import { openJoinSource } from "../automatic-join/sources/open-join-source.js";
import {
  DEFAULT_ENGINE_SOCKET,
  ENGINE_CHOICES,
  type EngineChoice,
} from "../engine/choose-engine.js";
import { NETWORK_CHOICES, type NetworkChoice } from "../engine/engine-selection.js";
import { applyConfigFile, DEFAULT_CONFIG_PATH } from "./config-file.js";
import { parseGenericResources } from "./generic-resources.js";

export interface Flags {
  readonly dataDir: string;
  readonly socket: string;
  readonly listenAddr: HostPort;
  readonly advertiseAddr?: string;
  readonly managerAddr: readonly string[];
  readonly engine: EngineChoice;
  readonly engineSocket: string;
  readonly networks: NetworkChoice;
  readonly hostname: string;
  readonly genericResource: readonly string[];
  readonly privilegedTasks: PrivilegedTasks;
  readonly reservedMemory?: number;
  readonly taskCgroup: string;
  readonly cleanDiskAbove: number;
  readonly diskFullAbove: number;
  readonly poolDevice?: string;
  readonly imageStoreLimit: number;
  readonly taskLogLimit: number;
  readonly taskLogFiles: number;
  readonly logLevel: LogLevel;
  readonly metricsAddr?: HostPort;
  readonly api?: HostPort;
  readonly apiName: readonly string[];
  readonly joinFrom?: string;
  readonly joinRole: NodeRole;
  readonly replaces?: string;
}

/**
 * Reads the command line, and the configuration file for what it does not set. Exits on `--help`,
 * `--version` and invalid flags.
 * @throws InvalidArgumentError with the file and line of a mistake
 */
export async function readFlags(args: readonly string[]): Promise<Flags> {
  const program = flagParser().parse(args, { from: "user" });
  await applyConfigFile(program);
  return program.opts<Flags>();
}

export function flagParser(): Command {
  const program = new Command("skepd")
    .description(
      "The Skep daemon. Runs tasks, and manages the cluster where the node is a manager.",
    )
    .version(`skepd ${SKEP_VERSION}`)
    .option("--config <path>", "configuration file; flags take precedence", DEFAULT_CONFIG_PATH)
    .option("--data-dir <folder>", "directory for persistent state", "/var/lib/skep")
    .option("--socket <path>", "unix socket of the API", "/run/skep/skep.sock")
    .option(
      "--listen-addr <ip:port>",
      "address on which this host listens for other hosts",
      readListenAddress,
      readListenAddress(DEFAULT_LISTEN_ADDRESS),
    )
    .option("--advertise-addr <address>", "address or interface advertised to other hosts")
    .option(
      "--manager-addr <ip:port>",
      "address of a manager, in addition to the known ones; repeatable",
      readManagerAddress,
      [],
    )
    .addOption(
      new Option("--engine <kind>", "engine that runs the tasks")
        .choices(ENGINE_CHOICES)
        .default("auto"),
    )
    .option("--engine-socket <path>", "socket of the Docker engine", DEFAULT_ENGINE_SOCKET)
    .addOption(
      new Option("--networks <choice>", "whether to set up the cluster's networks on this host")
        .choices(NETWORK_CHOICES)
        .default("auto"),
    )
    .option("--hostname <name>", "name of this host in the cluster", hostname())
    .option(
      "--clean-disk-above <percent>",
      "remove kept logs and unused images of tasks when the disk is this full; 100: never",
      readPercentage,
      DEFAULT_DISK_LIMITS.cleanAbove,
    )
    .option(
      "--disk-full-above <percent>",
      "take no new tasks while the disk is this full; 100: never",
      readPercentage,
      DEFAULT_DISK_LIMITS.fullAbove,
    )
    .option(
      "--image-store-limit <GiB>",
      "a manager refuses pushes that would make the cluster's images larger",
      readGibibytes,
      IMAGE_STORE_GIB,
    )
    .addOption(
      new Option("--log-level <level>", "minimum level of log messages")
        .choices(LOG_LEVELS)
        .default("info"),
    )
    .option(
      "--metrics-addr <ip:port>",
      "address on which metrics are also served over TCP; a port alone means 127.0.0.1",
      readMetricsAddress,
    );
  return withJoinFlags(withApiFlags(withTaskFlags(program)));
}

/** Adds the flags for what this host offers to tasks. */
function withTaskFlags(program: Command): Command {
  return program
    .option(
      "--task-log-limit <GiB>",
      "space for the logs of ended tasks, which stay for 7 days; 0: keep none",
      readGibibytes,
      DEFAULT_ARCHIVE_LIMITS.bytes / GIB,
    )
    .option(
      "--task-log-files <number>",
      "number of ended tasks whose logs are kept",
      readCount,
      DEFAULT_ARCHIVE_LIMITS.files,
    )
    .option(
      "--pool-device <path>",
      "blank disk for the volumes with a standby, which skepd formats; default: a file in the data directory",
      readDevice,
    )
    .option(
      "--generic-resource <kind=name|kind=number>",
      "user-defined resource of this host, such as gpu=UUID1 or ssd=4; repeatable",
      readGenericResource,
      [],
    )
    .addOption(
      new Option(
        "--privileged-tasks <choice>",
        "whether tasks may be privileged, or use this host's devices, processes or IPC",
      )
        .choices(PRIVILEGED_TASKS)
        .default("deny"),
    )
    .option(
      "--reserved-memory <MiB>",
      "memory that tasks leave to the system, Docker and skepd; default: 384 and 5 % of the host's",
      readMebibytes,
    )
    .addOption(
      new Option(
        "--task-cgroup <path>",
        "cgroup that limits all tasks together: auto, off or a path",
      )
        .env("SKEP_TASK_CGROUP")
        .argParser(readCgroup)
        .default("auto"),
    );
}

function withApiFlags(program: Command): Command {
  return program
    .option(
      "--api <tcp://address:port>",
      "address on which a manager also serves the API over TCP, with TLS and client certificates",
      readApiAddress,
    )
    .option(
      "--api-name <name>",
      "name or address that clients of --api use, besides those of this host; repeatable",
      readApiName,
      [],
    );
}

/** Adds the flags for hosts that no user sets up. */
function withJoinFlags(program: Command): Command {
  return program
    .option(
      "--join-from <source>",
      "join the cluster found there: a file or directory, https://… or exec:PROGRAM",
      readJoinSource,
    )
    .addOption(
      new Option("--join-role <role>", "role with which --join-from joins")
        .choices(NODE_ROLES)
        .default("worker"),
    )
    .option(
      "--replaces <node>",
      "node that this host replaces when it joins; default with --join-from: one of the same name",
    );
}

function readListenAddress(text: string): HostPort {
  return validated(() => parseAddress("listen address", text, interfaceAddresses()));
}

function readManagerAddress(text: string, before: readonly string[]): readonly string[] {
  return validated(() => [...before, completeRemoteAddress(text)]);
}

function readMetricsAddress(text: string): HostPort {
  return validated(() => parseMetricsAddress(text, interfaceAddresses()));
}

function readApiAddress(text: string): HostPort {
  return validated(() => parseApiAddress(text, interfaceAddresses()));
}

function readApiName(text: string, before: readonly string[]): readonly string[] {
  if (!isApiName(text)) throw new InvalidOptionError("It must be a host name or an IP address.");
  return [...before, text];
}

function readPercentage(text: string): number {
  const value = Number(text.replace(/%$/, ""));
  if (/^\d+%?$/.test(text) && value >= 1 && value <= 100) return value;
  throw new InvalidOptionError("It must be a whole number from 1 to 100.");
}

function readCount(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new InvalidOptionError("It must be a whole number, such as 5000.");
}

function readGibibytes(text: string): number {
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text);
  throw new InvalidOptionError("It must be a number of GiB, such as 50 or 0.5.");
}

function readMebibytes(text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  throw new InvalidOptionError("It must be a whole number of MiB, such as 512.");
}

function readCgroup(text: string): string {
  if (text.split("/").includes("tasks"))
    throw new InvalidOptionError('A cgroup cannot be named "tasks", which is a file in cgroup v1.');
  if (/^(auto|off|(\/\w[\w.-]*)+)$/.test(text)) return text;
  throw new InvalidOptionError(
    "It must be auto, off, or the path of a cgroup, such as /skep.slice.",
  );
}

function readDevice(text: string): string {
  if (/^\/dev\/\S+$/.test(text)) return text;
  throw new InvalidOptionError(
    "It must be the path of a disk, such as /dev/disk/by-id/virtio-pool.",
  );
}

function readJoinSource(text: string): string {
  validated(() => openJoinSource(text));
  return text;
}

function readGenericResource(text: string, before: readonly string[]): readonly string[] {
  const all = [...before, text];
  validated(() => parseGenericResources(all));
  return all;
}

/** Makes an error one of the command line, which names the flag. */
function validated<Value>(read: () => Value): Value {
  try {
    return read();
  } catch (error) {
    throw new InvalidOptionError((error as Error).message);
  }
}
