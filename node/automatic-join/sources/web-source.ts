/** A join document at an HTTPS address. It is only read: an operator or another program writes it. */
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { JoinSource } from "./join-source.js";

const TIMEOUT_MS = 10_000;

export class WebSource implements JoinSource {
  /** The name omits the query, which may contain a signature. */
  readonly name: string;
  readonly #url: URL;

  constructor(url: URL) {
    this.#url = url;
    this.name = url.origin + url.pathname;
  }

  async read(_role: unknown, signal: AbortSignal): Promise<Uint8Array | undefined> {
    try {
      const until = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
      const response = await fetch(this.#url, { redirect: "error", signal: until });
      if (response.status === 404) return undefined;
      if (response.ok) return Buffer.from(await response.arrayBuffer());
      throw new UnavailableError(`${this.name} responds with status ${response.status}`);
    } catch (cause) {
      if (cause instanceof UnavailableError) throw cause;
      throw new UnavailableError(`${this.name} does not respond: ${reasonOf(cause)}`, { cause });
    }
  }

  isWritable(): Promise<boolean> {
    return Promise.resolve(false);
  }

  claim(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  write(): Promise<void> {
    return Promise.reject(new UnavailableError(`${this.name} is read only`));
  }
}

/** `fetch` reports "fetch failed", with the reason as the cause. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
