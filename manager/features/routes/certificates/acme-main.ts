/**
 * The ACME client (RFC 8555): it reads one request as JSON, takes that step and prints the reply.
 * `acme-program.ts` starts it. It keeps no state, and each step can be repeated.
 */
import { createHash } from "node:crypto";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import { axios, Client, crypto, type Order } from "acme-client";

import { allowDistantHosts } from "../../../../shared/connect-attempts.js";
import { SECOND_MS } from "../../../../shared/core/time.js";
import { authorityText } from "../../../../shared/model/authority-text.js";
import { systemClock } from "../../../../shared/ports/system-clock.js";
import type { AcmeFailure, AcmeReply, AcmeRequest, AcmeResults, AcmeStep } from "./acme-program.js";
import { AcmeRefusal, AcmeTransport } from "./acme-transport.js";
import { type AcmeProblem, describeProblem, failureOf } from "./core/acme-problem.js";
import { parseWindow, type RenewalAnswer } from "./core/renewal-info.js";

type Request = { [Step in AcmeStep]: AcmeRequest<Step> }[AcmeStep];

interface Directory {
  readonly newOrder?: unknown;
  readonly renewalInfo?: unknown;
  readonly meta?: { readonly externalAccountRequired?: boolean };
}

const POLL_FIRST_MS = 250;
const POLL_LIMIT_MS = 5 * SECOND_MS;
/** At most this many orders are searched for an order whose URL was lost. */
const SEARCHED_MAX = 100;
const COMMON_NAME_LENGTH_MAX = 64;

allowDistantHosts();

const transport = new AcmeTransport();
axios.defaults.adapter = transport.send;

void json(process.stdin).then(async (input) => {
  const request = input as Request;
  const reply = await takeStep(request).catch((error: unknown) => explain(request, error as Error));
  process.stdout.write(JSON.stringify(reply), () => process.exit());
});

async function takeStep(request: Request): Promise<AcmeReply<AcmeStep>> {
  const { data } = await axios.get<string>(request.directory, { responseType: "text" });
  const directory = JSON.parse(data) as Directory | null;
  if (typeof directory?.newOrder !== "string") throw new Error("it is not an ACME directory");
  if (request.step === "register") return await register(directory, request);
  if (request.step === "renewal") return await askRenewal(directory, request);
  const client = new Client({
    directoryUrl: request.directory,
    accountKey: request.account.keyPem,
    accountUrl: request.account.url,
  });
  if (request.step === "order") return await order(client, directory, request);
  if (request.step === "complete") return await complete(client, request);
  await client.updateAccount({ contact: contactOf(request.email) });
  return { email: request.email };
}

async function register(
  { meta }: Directory,
  { binding, directory, email }: AcmeRequest<"register">,
): Promise<AcmeReply<"register">> {
  if (meta?.externalAccountRequired && !binding)
    return {
      kind: "refused",
      problem:
        "the authority requires an external account binding; set one with `skep router update --acme-binding SECRET`",
    };
  const keyPem = (await crypto.createPrivateEcdsaKey("P-256")).toString();
  const client = new Client({
    directoryUrl: directory,
    accountKey: keyPem,
    ...(binding && { externalAccountBinding: binding }),
  });
  await client.createAccount({ contact: contactOf(email), termsOfServiceAgreed: true });
  // The thumbprint of RFC 7638, for which the library sorts the fields.
  const suffix = createHash("sha256")
    .update(JSON.stringify(crypto.getJwk(keyPem)))
    .digest("base64url");
  return { url: client.getAccountUrl(), suffix, keyPem };
}

function contactOf(email: string): string[] {
  return email === "" ? [] : [`mailto:${email}`];
}

async function order(
  client: Client,
  { renewalInfo }: Directory,
  { host, isRepeated, replaces }: AcmeRequest<"order">,
): Promise<AcmeResults["order"]> {
  // A failed search is ignored, because it only costs an order. If the account is the cause, the
  // order reports that.
  const open = isRepeated ? await findOpenOrder(client, host).catch(() => undefined) : undefined;
  if (open !== undefined) return { url: open };
  const plain = { identifiers: [{ type: "dns", value: host }] };
  if (renewalInfo !== undefined && replaces !== undefined) {
    try {
      const replacing = { ...plain, replaces };
      return { url: (await client.createOrder(replacing)).url };
    } catch (error) {
      // An earlier order may have replaced the certificate already, and authorities differ in their
      // errors for that. The order is then placed without `replaces`.
      if (!(error instanceof AcmeRefusal) || error.response.headers.has("retry-after")) throw error;
    }
  }
  return { url: (await client.createOrder(plain)).url };
}

/** Let's Encrypt lists no orders, but it answers a repeated request with the open one. */
async function findOpenOrder(client: Client, host: string): Promise<string | undefined> {
  const urls: string[] = [];
  let page = (await read<{ orders?: string }>(client, client.getAccountUrl())).orders;
  for (let pages = 0; page && pages < SEARCHED_MAX; pages++) {
    urls.push(...(await read<{ orders: string[] }>(client, page)).orders);
    page = transport.pageAfter(page);
  }
  for (const url of urls.slice(-SEARCHED_MAX).reverse()) {
    const { identifiers, status } = await read<Order>(client, url);
    if (
      ["pending", "ready"].includes(status) &&
      identifiers.map(({ value }) => value).join() === host
    )
      return url;
  }
  return undefined;
}

async function complete(
  client: Client,
  { host, keyPem, url }: AcmeRequest<"complete">,
): Promise<AcmeReply<"complete">> {
  let isSubmitted = false;
  for (let delayMs = POLL_FIRST_MS; ; delayMs = Math.min(POLL_LIMIT_MS, 2 * delayMs)) {
    const current = await read<Order>(client, url);
    const { error, status } = current;
    if (status === "valid") return { chainPem: await client.getCertificate(current) };
    if (status === "ready") {
      const subject = host.length <= COMMON_NAME_LENGTH_MAX ? { commonName: host } : {};
      const [, request] = await crypto.createCsr({ ...subject, altNames: [host] }, keyPem);
      await client.finalizeOrder(current, request);
      delayMs = POLL_FIRST_MS;
    } else if (status === "invalid" || (status === "pending" && !isSubmitted)) {
      const [authorization] = await client.getAuthorizations(current);
      const challenge = authorization?.challenges.find(({ type }) => type === "http-01");
      if (status === "invalid" || challenge === undefined) {
        const problem: AcmeProblem = challenge?.error ?? error ?? {};
        const unexplained = challenge ? "it has expired" : "it offers no HTTP challenge";
        return {
          kind: "invalid",
          lost: "order",
          ...(problem.type === "urn:ietf:params:acme:error:connection" && { isUnreached: true }),
          problem: `the order has failed: ${describeProblem(problem) ?? unexplained}`,
        };
      }
      if (challenge.status === "pending") await client.completeChallenge(challenge);
      isSubmitted = true;
    }
    await sleep(delayMs);
  }
}

async function askRenewal(
  { renewalInfo }: Directory,
  request: AcmeRequest<"renewal">,
): Promise<AcmeResults["renewal"]> {
  if (typeof renewalInfo !== "string") return { answers: [] };
  const ask = async (id: string): Promise<RenewalAnswer> => {
    try {
      const { data, headers } = await axios.get<unknown>(`${renewalInfo.replace(/\/$/, "")}/${id}`);
      const window = parseWindow(data);
      const found = window ? { window } : { problem: "the answer has no valid window" };
      return { ...found, ...retryAfter(headers["retry-after"]) };
    } catch (error) {
      return explain(request, error as Error);
    }
  };
  return { answers: await Promise.all(request.ids.map(ask)) };
}

/**
 * Reads any resource. All are read in the same way (RFC 8555, 6.3), so the library's `getOrder`
 * serves, which needs only the URL.
 */
async function read<T>(client: Client, url: string): Promise<T> {
  return (await client.getOrder({ url } as Order)) as T;
}

function explain({ directory, step }: Request, error: Error): AcmeFailure {
  if (!(error instanceof AcmeRefusal)) {
    // `fetch` has the reason in the cause.
    const { code, message = "" } = (error.cause ?? error) as Partial<NodeJS.ErrnoException>;
    const reason =
      error instanceof SyntaxError ? "its answer is not JSON" : message || (code ?? error.message);
    return { kind: "unavailable", problem: `cannot use ${directory}: ${authorityText(reason)}` };
  }
  const { headers, status } = error.response;
  const failure = failureOf(step, status, error.problem);
  const problem = `${directory} answered: ${describeProblem(error.problem) ?? `status ${status}`}`;
  return { ...failure, problem, ...retryAfter(headers.get("retry-after")) };
}

function retryAfter(header: unknown): { readonly retryAfterMs?: number } {
  if (typeof header !== "string") return {};
  const retryAfterMs = /^\d+$/.test(header)
    ? Number(header) * SECOND_MS
    : Date.parse(header) - systemClock.wallMs();
  return retryAfterMs >= 0 ? { retryAfterMs } : {};
}
