/** Formats log lines as Docker does: `web.1.x4rlbiqfxbso@host1    | text`. */
import { printable } from "../../shared/printable-text.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError } from "../errors.js";
import { shortId } from "./human.js";
import type { NameResolver } from "./name-resolver.js";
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
  /** The tasks of a job have the numbers that `skep ps` shows. */
  readonly isInProject: boolean;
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
    for (const key of CONTEXT_KEYS) attributes.delete(key);
    const { names } = this.#options;
    const [service, node] = await Promise.all([names.service(serviceId), names.node(nodeId)]);
    const suffix = await this.#taskSuffix(taskId, node);
    const source = `${printable(`${service}${suffix}`)}    | `;
    if (!this.#options.details) return source;
    const pairs = [...attributes].map(([key, value]) => `${key}=${value}`);
    return `${source}${printable(pairs.sort().join(","))} `;
  }

  async #taskSuffix(taskId: string, node: string): Promise<string> {
    const { slotWidth, taskIds } = this.#options;
    const id = taskIds === "none" ? "" : `.${taskIds === "full" ? taskId : shortId(taskId)}`;
    const slot = String(await slotOf(this.#options, taskId));
    return `.${slot}${id}@${node}${" ".repeat(Math.max(0, slotWidth - slot.length))}`;
  }
}

/** 0, as of a global service, if the task was removed meanwhile. */
async function slotOf({ client, isInProject }: LogLineOptions, taskId: string): Promise<number> {
  try {
    const task = await client.request("GET /tasks/:id", { id: taskId });
    return (isInProject ? replicaNumber(task) : task.Slot) ?? 0;
  } catch (error) {
    if (error instanceof DaemonResponseError && error.code === "not-found") return 0;
    throw error;
  }
}

function decodePair(pair: string): [string, string] {
  const at = pair.indexOf("=");
  return [decode(pair.slice(0, at)), decode(pair.slice(at + 1))];
}

/** Go's `QueryUnescape`. */
function decode(text: string): string {
  return decodeURIComponent(text.replaceAll("+", " "));
}
