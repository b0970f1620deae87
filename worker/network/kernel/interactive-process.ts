/**
 * Runs changes through `nft`, `ip` or `bridge`: small ones in a process that stays open, large ones
 * in a process of their own, which frees its memory when it ends.
 */
import { type Kernel, KernelRefusedError } from "./kernel.js";
import { ProcessSession } from "./process-session.js";

/** `nft -i` reads byte by byte; a larger text is faster in a process that reads a file. */
const SMALL_MAX_CHARS = 8_000;
/** Error lines of `nft` and `ip`; other output is warnings. */
const REFUSAL = /^(?:Error:|Command failed)/m;

export interface InteractiveCommand {
  /** Command of the process that stays open. */
  readonly interactive: readonly [string, ...string[]];
  /** Command of a process for one change. */
  readonly oneShot: readonly [string, ...string[]];
  /** Joins the commands of one change in the open process. */
  readonly separator: "; " | "\n";
}

export class InteractiveProcess {
  readonly #kernel: Kernel;
  readonly #command: InteractiveCommand;
  /** `per-change` for a program without an interactive mode. */
  #mode: "kept-open" | "per-change" = "kept-open";
  #session: ProcessSession | undefined;

  constructor(kernel: Kernel, command: InteractiveCommand) {
    this.#kernel = kernel;
    this.#command = command;
  }

  /** One change at a time. @param text one command per line @throws KernelRefusedError */
  async execute(text: string): Promise<void> {
    if (text === "") return;
    const program = text.length > SMALL_MAX_CHARS ? undefined : this.#open();
    if (program === undefined) {
      await this.#kernel.runOrThrow(this.#command.oneShot, {
        input: text,
      });
      return;
    }
    const { interactive, separator } = this.#command;
    const { kind, errorOutput } = await program.execute(text.trimEnd().replaceAll("\n", separator));
    if (kind === "completed" && !REFUSAL.test(errorOutput)) return;
    if (!program.hasResponded) this.#mode = "per-change";
    // Its cached state may be outdated.
    this.close();
    const [name] = interactive;
    throw new KernelRefusedError(
      `${name} ${kind === "exited" ? "exited" : "refused"}: ${errorOutput}`,
    );
  }

  #open(): ProcessSession | undefined {
    if (this.#mode === "per-change") return undefined;
    if (this.#session?.state === "expired") this.close();
    if (this.#session?.state !== "open") {
      this.#session = new ProcessSession(this.#kernel.spawnInteractive(this.#command.interactive));
    }
    return this.#session;
  }

  /** Closes the process until the next change. */
  close(): void {
    this.#session?.end();
    this.#session = undefined;
  }
}
