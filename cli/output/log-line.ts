/** Formats log lines as Docker does: `web.1.x4rlbiqfxbso@host1    | text`. */
import { EARLIER_DETAILS } from "../../shared/docker-api/log-search.js";
import { shortName } from "../../shared/model/stack.js";
import { printable } from "../../shared/printable-text.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError } from "../errors.js";
import { shortId } from "./human.js";
import { IDS_AS_NAMES, type NameResolver } from "./name-resolver.js";
import { replicaNumber } from "./short-task-name.js";

export interface LogLineOptions {
  readonly client: Client;
  readonly names: NameResolver;
  readonly timestamps: boolean;
  /** Shows the attributes that the log driver adds. */
  readonly details: boolean;
  readonly taskIds: "none" | "short" | "full";
  /** Digits of the highest slot, for alignment. */
  readonly slotWidth: number;
  /** In a project, services have their short names, and the tasks of a job the numbers of `skep ps`. */
  readonly stack: string | undefined;
  readonly isReplicatedJob: boolean;
}

const CONTEXT_KEYS = ["node", "service", "task"].map((kind) => `com.docker.swarm.${kind}.id`);
const SPACE = 0x20;

export class LogLineFormatter {
  readonly #options: LogLineOptions;
  /** The prefixes by the details of a line, which are usually the same for all lines of a task. */
  readonly #prefixes = new Map<string, string>();

  constructor(options: LogLineOptions) {
    this.#options = options;
  }

  /** @param line `[TIME ]DETAILS TEXT`, as the daemon sends it with `details` */
  async format(line: Buffer): Promise<Buffer> {
    const timeEnd = this.#options.timestamps ? line.indexOf(SPACE) + 1 : 0;
    const detailsEnd = line.indexOf(SPACE, timeEnd);
    const details = line.toString("utf8", timeEnd, detailsEnd);
    const prefix = this.#prefixes.get(details) ?? (await this.#prefixOf(details));
    this.#prefixes.set(details, prefix);
    const text = line.subarray(detailsEnd + 1);
    return Buffer.concat([line.subarray(0, timeEnd), Buffer.from(prefix), text]);
  }

  async #prefixOf(details: string): Promise<string> {
    const attributes = new Map(details.split(",").map(decodePair));
    const [nodeId = "", serviceId = "", taskId = ""] = CONTEXT_KEYS.map((key) =>
      attributes.get(key),
    );
    // A line without a task is a warning of the manager about a node.
    if (taskId === "") return "";
    const { names, stack } = this.#options;
    const earlierName =
      names === IDS_AS_NAMES ? undefined : attributes.get(EARLIER_DETAILS.serviceName);
    const earlierSlot = attributes.get(EARLIER_DETAILS.slot);
    for (const key of [...CONTEXT_KEYS, ...Object.values(EARLIER_DETAILS)]) attributes.delete(key);
    const fullName = earlierName ?? (await names.service(serviceId));
    const service = stack === undefined ? fullName : shortName(stack, fullName);
    const slot =
      earlierSlot === undefined
        ? await slotOf(this.#options, taskId)
        : shownSlot(this.#options, Number(earlierSlot));
    const suffix = this.#taskSuffix(taskId, String(slot), await names.node(nodeId));
    const source = `${printable(`${service}${suffix}`)}    | `;
    if (!this.#options.details) return source;
    const pairs = [...attributes].map(([key, value]) => `${key}=${value}`);
    return `${source}${printable(pairs.sort().join(","))} `;
  }

  #taskSuffix(taskId: string, slot: string, node: string): string {
    const { slotWidth, taskIds } = this.#options;
    const shownId = taskIds === "full" ? taskId : shortId(taskId);
    const id = taskIds === "none" ? "" : `.${shownId}`;
    return `.${slot}${id}@${node}${" ".repeat(Math.max(0, slotWidth - slot.length))}`;
  }
}

/** Hosts count all slots from 1, but Docker's API counts those of a job from 0. */
function shownSlot({ isReplicatedJob, stack }: LogLineOptions, slot: number): number {
  return isReplicatedJob && stack === undefined ? Math.max(0, slot - 1) : slot;
}

/** Returns 0, as for a global service, if the task has been removed meanwhile. */
async function slotOf({ client, stack }: LogLineOptions, taskId: string): Promise<number> {
  try {
    const task = await client.request("GET /tasks/:id", { id: taskId });
    return (stack === undefined ? task.Slot : replicaNumber(task)) ?? 0;
  } catch (error) {
    if (error instanceof DaemonResponseError && error.code === "not-found") return 0;
    throw error;
  }
}

function decodePair(pair: string): [string, string] {
  const at = pair.indexOf("=");
  return [decode(pair.slice(0, at)), decode(pair.slice(at + 1))];
}

/** Decodes like Go's `QueryUnescape`. */
function decode(text: string): string {
  return decodeURIComponent(text.replaceAll("+", " "));
}
