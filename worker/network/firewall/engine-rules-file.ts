/** Docker's rules on disk, for a flush of the firewall while skepd is stopped. */
import { join } from "node:path";

import { readReplaceableJson, replaceFile } from "../../../shared/durable-file.js";
import { isEngineInterface } from "../../../shared/model/interface-names.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Kernel } from "../kernel/kernel.js";
import type { EngineRules } from "./core/engine-rules.js";
import {
  type HostLinks,
  type RememberedRules,
  type UsableRules,
  usableRules,
} from "./core/remembered-rules.js";

const BOOT_ID = "/proc/sys/kernel/random/boot_id";

export class EngineRulesFile {
  readonly #path: string;
  readonly #kernel: Kernel;
  readonly #logger: Logger;

  constructor(folder: string, kernel: Kernel, logger: Logger) {
    this.#path = join(folder, "engine-rules.json");
    this.#kernel = kernel;
    this.#logger = logger;
  }

  async read(): Promise<UsableRules | undefined> {
    const remembered = await readReplaceableJson<RememberedRules>(this.#path, this.#logger);
    return remembered && usableRules(remembered, await this.#hostLinks());
  }

  /** A failure is only logged, because a full disk must not stop the repair of the firewall. */
  async write(rules: ReadonlyMap<string, EngineRules>): Promise<void> {
    const programs = Object.fromEntries(
      [...rules].map(([program, tables]) => [program, Object.fromEntries(tables)]),
    );
    try {
      const remembered: RememberedRules = { ...(await this.#hostLinks()), programs };
      await replaceFile(this.#path, JSON.stringify(remembered), "soon");
    } catch (error) {
      this.#logger.warn({ error }, "cannot store the firewall rules of Docker");
    }
  }

  async #hostLinks(): Promise<HostLinks> {
    const [bootId = ""] = await this.#kernel.readLines([BOOT_ID]);
    const links = (await this.#kernel.links()).map(({ ifname }) => ifname);
    return { bootId, links: links.filter(isEngineInterface) };
  }
}
