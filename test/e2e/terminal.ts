/** A real terminal: a command in a tmux server of its own. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect } from "vitest";

import { commandLine } from "../setup/command-line.js";
import { eventuallyPasses } from "./eventually.js";

/** Keeps the screen after the command has ended. */
const SHOW_STATUS = '"$@"; echo "exit status $?"; sleep 600';

export class Terminal implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "skep-terminal-"));
  readonly #tmux = commandLine(
    ["tmux", "-u", "-f", "/dev/null", "-S", join(this.#folder, "socket")],
    process.env,
  );

  /** With 80 columns and 24 rows. */
  static async open(command: readonly string[]): Promise<Terminal> {
    const terminal = new Terminal();
    const session = ["new-session", "-d", "-x", "80", "-y", "24"];
    await terminal.#tmux.output([...session, "sh", "-c", SHOW_STATUS, "sh", ...command]);
    return terminal;
  }

  /** @param keys text, or names such as `Enter` and `C-c` */
  async press(...keys: readonly string[]): Promise<void> {
    await this.#tmux.output(["send-keys", ...keys]);
  }

  async resize(columns: number, rows: number): Promise<void> {
    await this.#tmux.output(["resize-window", "-x", String(columns), "-y", String(rows)]);
  }

  async waitFor(pattern: RegExp): Promise<void> {
    await eventuallyPasses(async () => {
      expect(await this.#tmux.output(["capture-pane", "-p"])).toMatch(pattern);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#tmux.run(["kill-server"]);
    rmSync(this.#folder, { recursive: true });
  }
}
