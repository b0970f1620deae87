/** The nftables ruleset of the host, accessed through `nft`. */
import { diffTable, type NftTable, replaceTable } from "./core/nft-table.js";
import { parseNftTable } from "./core/parse-nft-table.js";
import type { PresentTable } from "./core/table-changes.js";
import { type InteractiveCommand, InteractiveProcess } from "./interactive-process.js";
import { type Kernel, refusedError } from "./kernel.js";
import type { Ruleset } from "./nft-table-reconciler.js";

const NFT: InteractiveCommand = {
  interactive: ["nft", "-i"],
  oneShot: ["nft", "-f", "-"],
  // One line is one transaction.
  separator: "; ",
};

export class NftRuleset implements Ruleset<NftTable> {
  readonly #kernel: Kernel;
  readonly #nft: InteractiveProcess;

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
    this.#nft = new InteractiveProcess(kernel, NFT);
  }

  /** Applies the text as one transaction. One call at a time. @throws KernelRefusedError */
  async apply(text: string): Promise<void> {
    await this.#nft.execute(text);
  }

  change(present: PresentTable | undefined, wanted: NftTable): Promise<void> {
    return this.apply(present === undefined ? replaceTable(wanted) : diffTable(present, wanted));
  }

  async read({
    family,
    name,
  }: Pick<NftTable, "family" | "name">): Promise<PresentTable | undefined> {
    // Numeric, because the names of protocols depend on the host's /etc/protocols.
    const command = ["nft", "-n", "-j", "list", "table", family, name] as const;
    const answer = await this.#kernel.run(command);
    if (answer.status === 0) return parseNftTable(JSON.parse(answer.stdout));
    if (/No such file or directory/.test(answer.stderr)) return undefined;
    throw refusedError(command, answer);
  }

  /** Closes the process until the next change. */
  close(): void {
    this.#nft.close();
  }
}
