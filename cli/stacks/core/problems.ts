/** Collects the errors and warnings of Compose files, each with its file and line. */
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { Position } from "./yaml-tree.js";

/** Only this many errors are printed. A file with more is probably not a Compose file. */
const ERRORS_MAX = 20;

export class ComposeFileError extends InvalidArgumentError {
  /** The keys that lead from the value being read to the one that is wrong. */
  readonly keys: readonly string[];

  constructor(message: string, ...keys: readonly string[]) {
    super(message);
    this.keys = keys;
  }
}

export class Problems {
  readonly #warnings = new Set<string>();
  readonly #errors = new Set<string>();

  get warnings(): readonly string[] {
    return [...this.#warnings];
  }

  warn(at: Position, message: string): void {
    this.#warnings.add(located(at, message));
  }

  /**
   * Records an error without stopping, so that one run shows all errors. `throwErrors` throws them.
   */
  error(at: Position, message: string): void {
    this.#errors.add(located(at, `${message}${noBreakSpaceHint(message)}`));
  }

  /** @throws ComposeFileError with a line per error */
  throwErrors(): void {
    if (this.#errors.size === 0) return;
    const lines = [...this.#errors].slice(0, ERRORS_MAX);
    const left = this.#errors.size - lines.length;
    throw new ComposeFileError([...lines, ...(left > 0 ? [`and ${left} more`] : [])].join("\n"));
  }
}

/** Text copied from a web page often has no-break spaces, which YAML treats like letters. */
export function noBreakSpaceHint(text: string): string {
  return text.includes("\u00a0") ? " (replace the no-break space by a normal one)" : "";
}

export function located({ file, line }: Position, message: string): string {
  return `${file}:${line}: ${message}`;
}
