/**
 * The ACME client (RFC 8555): it reads one request as JSON, takes that step and prints the reply.
 * `acme-program.ts` starts it. It keeps no state, and each step can be repeated.
 */
import { createHash, KeyObject, type webcrypto } from "node:crypto";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import { AcmeAccount, AcmeClient } from "@fishballpkg/acme";
import { importKeyPairFromPemPrivateKey } from "@fishballpkg/acme/CryptoKeyUtils";
import { generateCSR } from "@fishballpkg/acme/generateCSR";

import { SECOND_MS } from "../../../shared/core/time.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import type { AcmeReply, AcmeRequest, AcmeResults, AcmeStep } from "./acme-program.js";
import { type AcmeProblem, failureOf } from "./core/acme-problem.js";

declare global {
  /** The library uses this name, which the types of Node 20 lack. */
  type CryptoKeyPair = webcrypto.CryptoKeyPair;
}

type Request = { [Step in AcmeStep]: AcmeRequest<Step> }[AcmeStep];

interface Order {
  readonly status: string;
  readonly identifiers: readonly { readonly value: string }[];
  readonly authorizations: readonly string[];
  readonly finalize: string;
  readonly certificate: string;
  readonly error?: AcmeProblem;
}

interface Challenge {
  readonly type: string;
  readonly url: string;
  readonly status: string;
  readonly error?: AcmeProblem;
}

const REQUEST_TIMEOUT_MS = 30 * SECOND_MS;
const POLL_FIRST_MS = 250;
const POLL_LIMIT_MS = 5 * SECOND_MS;
/** The orders that are searched for one whose URL was lost. */
const SEARCHED_MAX = 100;

// The library resizes buffers with this method of Node 21, and does not use the old buffer again.
if (!("transfer" in ArrayBuffer.prototype)) {
  Object.assign(ArrayBuffer.prototype, {
    transfer(this: ArrayBuffer, length: number) {
      const bytes = new Uint8Array(length);
      bytes.set(new Uint8Array(this).subarray(0, length));
      return bytes.buffer;
    },
  });
}

/** The library's errors lack the status and `Retry-After`, so the last answer is kept if it is an error. */
let refusal: Response | undefined;
const plainFetch = fetch;
globalThis.fetch = async (url, init) => {
  refusal = undefined;
  const headers = { ...(init?.headers as Record<string, string>), "user-agent": "skep" };
  const response = await plainFetch(url, {
    ...init,
    headers,
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
  });
  // The library repeats a request with a bad nonce, for which it needs the response.
  if (response.ok || (await response.clone().text()).includes(":badNonce")) return response;
  refusal = response;
  throw new Error("refused");
};

void json(process.stdin).then(async (input) => {
  const request = input as Request;
  const reply = await take(request).catch((error: unknown) => explain(request, error as Error));
  process.stdout.write(JSON.stringify(reply), () => process.exit());
});

async function take(request: Request): Promise<AcmeReply<AcmeStep>> {
  const client = await AcmeClient.init(request.directory);
  if (typeof client.directory.newOrder !== "string") throw new Error("it is not an ACME directory");
  if (request.step === "register") return await register(client, request);
  const { keyPem, url } = request.account;
  const account = new AcmeAccount({
    client,
    url,
    keyPair: await importKeyPairFromPemPrivateKey(keyPem),
  });
  return await (request.step === "order" ? order(account, request) : complete(account, request));
}

async function register(
  client: AcmeClient,
  { binding, email }: AcmeRequest<"register">,
): Promise<AcmeReply<"register">> {
  if (client.directory.meta?.externalAccountRequired && !binding)
    return {
      kind: "refused",
      problem:
        "the authority requires an external account binding; set one with `skep router update --acme-binding`",
    };
  const { keyPair, url } = await client.createAccount({
    emails: email === "" ? [] : [email],
    ...(binding && { externalAccountBinding: binding }),
  });
  const key = KeyObject.from(keyPair.privateKey);
  const { crv, kty, x, y } = key.export({ format: "jwk" });
  // The thumbprint of RFC 7638.
  const suffix = createHash("sha256")
    .update(JSON.stringify({ crv, kty, x, y }))
    .digest("base64url");
  return { url, suffix, keyPem: key.export({ type: "pkcs8", format: "pem" }).toString() };
}

async function order(
  account: AcmeAccount,
  { email, host, isRepeated }: AcmeRequest<"order">,
): Promise<AcmeResults["order"]> {
  if (email !== undefined) await account.update({ emails: email === "" ? [] : [email] });
  // The search only saves an order. If the account is the cause of its failure, the order reports that.
  const open = isRepeated ? await findOpenOrder(account, host).catch(() => undefined) : undefined;
  return { url: open ?? (await account.createOrder({ domains: [host] })).url };
}

/** Let's Encrypt lists no orders, but it answers a repeated request with the open one. */
async function findOpenOrder(account: AcmeAccount, host: string): Promise<string | undefined> {
  const urls: string[] = [];
  let page = (await account.fetch()).orders;
  for (let pages = 0; page && pages < SEARCHED_MAX; pages++) {
    const response = await account.jwsFetch(page);
    urls.push(...((await response.json()) as { orders: string[] }).orders);
    page = /<([^>]+)>;\s*rel="next"/.exec(response.headers.get("link") ?? "")?.[1];
  }
  for (const url of urls.slice(-SEARCHED_MAX).reverse()) {
    const { identifiers, status } = await read<Order>(account, url);
    if (
      ["pending", "ready"].includes(status) &&
      identifiers.map(({ value }) => value).join() === host
    )
      return url;
  }
  return undefined;
}

async function complete(
  account: AcmeAccount,
  { host, keyPem, url }: AcmeRequest<"complete">,
): Promise<AcmeReply<"complete">> {
  let isSubmitted = false;
  for (let delayMs = POLL_FIRST_MS; ; delayMs = Math.min(POLL_LIMIT_MS, 2 * delayMs)) {
    const { authorizations, certificate, error, finalize, status } = await read<Order>(
      account,
      url,
    );
    if (status === "valid") return { chainPem: await (await account.jwsFetch(certificate)).text() };
    if (status === "ready") {
      const der = await generateCSR({
        domains: [host],
        keyPair: await importKeyPairFromPemPrivateKey(keyPem),
      });
      await account.jwsFetch(finalize, {
        payload: { csr: Buffer.from(der).toString("base64url") },
      });
      delayMs = POLL_FIRST_MS;
    } else if (status === "invalid" || (status === "pending" && !isSubmitted)) {
      const { challenges } = await read<{ challenges: Challenge[] }>(
        account,
        authorizations[0] ?? "",
      );
      const challenge = challenges.find(({ type }) => type === "http-01");
      if (status === "invalid" || challenge === undefined) {
        const { detail = challenge ? "it has expired" : "it offers no HTTP challenge" } =
          challenge?.error ?? error ?? {};
        return {
          kind: "invalid",
          lost: "order",
          problem: `the order has failed: ${printable(detail)}`,
        };
      }
      if (challenge.status === "pending") await account.jwsFetch(challenge.url, { payload: {} });
      isSubmitted = true;
    }
    await sleep(delayMs);
  }
}

async function read<T>(account: AcmeAccount, url: string): Promise<T> {
  return (await (await account.jwsFetch(url)).json()) as T;
}

async function explain({ directory, step }: Request, error: Error): Promise<AcmeReply<AcmeStep>> {
  if (refusal === undefined) {
    // `fetch` has the reason in the cause.
    const { code, message = "" } = (error.cause ?? error) as Partial<NodeJS.ErrnoException>;
    const reason =
      error instanceof SyntaxError ? "its answer is not JSON" : message || (code ?? error.message);
    return { kind: "unavailable", problem: `cannot use ${directory}: ${printable(reason)}` };
  }
  const { headers, status } = refusal;
  const body = ((await refusal.json().catch(() => null)) ?? {}) as AcmeProblem;
  const failure = failureOf(step, status, body);
  const after = headers.get("retry-after") ?? "";
  const retryAfterMs = /^\d+$/.test(after)
    ? Number(after) * SECOND_MS
    : Date.parse(after) - systemClock.wallMs();
  const problem = `${directory} answered: ${printable(body.detail ?? `status ${status}`)}`;
  return { ...failure, problem, ...(retryAfterMs > 0 && { retryAfterMs }) };
}

/** The text is stored, and shown in terminals. It may quote what a foreign server has answered. */
function printable(text: unknown): string {
  return String(text)
    .replace(/[^ -~]+/g, " ")
    .slice(0, 400);
}
