/**
 * Sends the requests of the ACME library, as its adapter for axios. With its default adapter, the
 * library sleeps through rate limits, and its errors lack the status, the type and `Retry-After`.
 */
import type { axios } from "acme-client";

import { SECOND_MS } from "../../../../shared/core/time.js";
import type { AcmeProblem } from "./core/acme-problem.js";

type Adapter = Extract<typeof axios.defaults.adapter, (config: never) => unknown>;

const REQUEST_TIMEOUT_MS = 30 * SECOND_MS;

/** The authority has answered with an error. */
export class AcmeRefusal extends Error {
  readonly response: Response;
  readonly problem: AcmeProblem;

  constructor(response: Response, problem: AcmeProblem) {
    super(`status ${response.status}`);
    this.response = response;
    this.problem = problem;
  }
}

export class AcmeTransport {
  /** The library returns no headers, so the links between the pages of a list are kept here. */
  readonly #nextPages = new Map<string, string | undefined>();

  /** @throws AcmeRefusal */
  readonly send: Adapter = async (config) => {
    const { method = "get", url = "" } = config;
    const response = await fetch(url, {
      method,
      headers: { "content-type": "application/jose+json", "user-agent": "skep" },
      body: (config.data as string | undefined) ?? null,
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    });
    const { ok, status, statusText } = response;
    const data = ok ? await response.text() : await badNonceIn(response);
    const headers = Object.fromEntries(response.headers);
    this.#nextPages.set(url, /<([^>]+)>;\s*rel="next"/.exec(headers["link"] ?? "")?.[1]);
    return { config, data, headers, status, statusText };
  };

  /** @param url the URL of a page that has been requested */
  pageAfter(url: string): string | undefined {
    return this.#nextPages.get(url);
  }
}

/**
 * The library repeats a request with a bad nonce, for which it needs the response.
 * @throws AcmeRefusal it is another error
 */
async function badNonceIn(response: Response): Promise<AcmeProblem> {
  const problem = ((await response.json().catch(() => null)) ?? {}) as AcmeProblem;
  if (problem.type === "urn:ietf:params:acme:error:badNonce") return problem;
  throw new AcmeRefusal(response, problem);
}
