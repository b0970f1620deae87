/** The disk of a host's engine, in a laboratory with `data: "ext4"`. */
import { join } from "node:path";

import type { Host, TestCluster } from "./cluster/test-cluster.js";

export class SmallDisk {
  readonly #cluster: TestCluster;
  readonly #host: Host;

  constructor(cluster: TestCluster, host: Host) {
    this.#cluster = cluster;
    this.#host = host;
  }

  /** Without the blocks that only root may use. */
  async freeBytes(): Promise<number> {
    return await this.#column("avail");
  }

  async totalBytes(): Promise<number> {
    return (await this.#column("used")) + (await this.#column("avail"));
  }

  /** Fills all but so many bytes with one file, which takes the place of the previous one. */
  async leave(bytes: number): Promise<void> {
    const filler = join(this.#folder, "filler");
    await this.#cluster.run(this.#host, ["rm", "-f", filler]);
    const length = String((await this.freeBytes()) - bytes);
    await this.#cluster.run(this.#host, ["fallocate", "--length", length, filler]);
  }

  get #folder(): string {
    return this.#cluster.lab.host(this.#host).dockerData;
  }

  async #column(name: "avail" | "used"): Promise<number> {
    const df = ["df", "--block-size=1", `--output=${name}`, this.#folder] as const;
    return Number(/\d+/.exec(await this.#cluster.run(this.#host, df))?.[0]);
  }
}
