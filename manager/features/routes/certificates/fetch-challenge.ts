/** One request for a challenge. Like an authority, it does not verify the server's certificate. */
import { get as getHttp, type IncomingMessage } from "node:http";
import { get as getHttps } from "node:https";

import { childController } from "../../../../shared/async/signals.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Answer } from "./core/check-verdict.js";

export type Fetched = Omit<Answer, "address"> | { readonly kind: "redirect"; readonly url: URL };

interface ChallengeRequest {
  readonly url: URL;
  readonly address: string;
  readonly port: number;
  readonly expected: string;
}

const TIMEOUT_MS = 3 * SECOND_MS;
/** Public authorities may follow only these (Baseline Requirements, 3.2.2.4.19). */
const REDIRECTS = [301, 302, 307, 308];

export async function fetchChallenge(
  request: ChallengeRequest,
  clock: Clock,
  signal: AbortSignal,
): Promise<Fetched> {
  using deadline = childController(signal);
  const timer = clock.after(TIMEOUT_MS, () => deadline.abort());
  let response: IncomingMessage | undefined;
  try {
    response = await send(request, deadline.signal);
    return await judge(response, request);
  } catch (cause) {
    const { code = "closed" } = cause as NodeJS.ErrnoException;
    if (code.startsWith("HPE_")) return { kind: "wrong", detail: "not HTTP" };
    if (/^(EPROTO|ERR_SSL_)/.test(code)) return { kind: "wrong", detail: "no TLS handshake" };
    return { kind: "dead", detail: deadline.signal.aborted ? "timeout" : code };
  } finally {
    timer.cancel();
    response?.destroy();
  }
}

function send(
  { address, port, url }: ChallengeRequest,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const get = url.protocol === "https:" ? getHttps : getHttp;
  // Some proxies turn away requests without a user agent.
  const headers = { host: url.host, "user-agent": "skep-name-check" };
  const path = url.pathname + url.search;
  return new Promise((resolve, reject) => {
    get({ host: address, port, path, headers, agent: false, rejectUnauthorized: false, signal })
      .on("response", resolve)
      .on("error", reject)
      .on("close", () => reject(new Error("closed without a response")));
  });
}

async function judge(
  response: IncomingMessage,
  { expected, url }: ChallengeRequest,
): Promise<Fetched> {
  const { statusCode = 0 } = response;
  const { location } = response.headers;
  if (REDIRECTS.includes(statusCode) && location && URL.canParse(location, url.href))
    return { kind: "redirect", url: new URL(location, url) };
  if (statusCode !== 200) return { kind: "wrong", detail: `status ${statusCode}` };
  let body = "";
  for await (const chunk of response) {
    body += String(chunk);
    if (body.length > 2 * expected.length) break;
  }
  return { kind: body.trimEnd() === expected ? "right" : "wrong", detail: "another text" };
}
