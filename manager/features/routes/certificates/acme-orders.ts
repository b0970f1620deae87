/**
 * Gets and renews the certificates of an ACME directory. Each pass for a name checks the name,
 * takes one step and stores its result, so the next leader continues where this one stopped. The
 * key of an order is stored before the order exists.
 */
import { generateKeyPairSync } from "node:crypto";

import { Limiter } from "../../../../shared/async/limiter.js";
import { HOUR_MS } from "../../../../shared/core/time.js";
import { assert } from "../../../../shared/errors/assert.js";
import type { FailedCheck } from "../../../../shared/records/certificates.js";
import type { KeyedLoop } from "../../../leader/loops/loop.js";
import { WorkQueue } from "../../../leader/loops/work-queue.js";
import type { StoreEvent } from "../../../store/core/change.js";
import { findRecord, listRecords, recordChange } from "../../../store/records/core/read-records.js";
import { privateText } from "../../../store/records/private-text.js";
import { createRecord, updateRecord } from "../../../store/records/write-records.js";
import {
  type AcmeFailure,
  type AcmeReply,
  type AcmeRequests,
  type AcmeStep,
  callAcme,
} from "./acme-program.js";
import { replacedId } from "./certificate-id.js";
import { type NameState, nextCheck, nextStep } from "./core/attempts.js";
import { judgeRouters } from "./core/check-verdict.js";
import { withPortAdvice } from "./core/port-advice.js";
import { isRetryRequest } from "./core/retry.js";
import { mayBegin } from "./dns/core/plan-order.js";
import { DNS_POLL_MS, DnsOrders, type DnsOrdersOptions } from "./dns/dns-orders.js";
import { checkName, type NameCheckOptions } from "./name-check.js";
import { acmeState } from "./name-state.js";
import { noteStatus } from "./note-status.js";
import { checkIssued, countOrder, storeCertificate, storeFailure } from "./order-results.js";
import { RenewalPoller } from "./renewal-poller.js";

export type AcmeOrdersOptions = NameCheckOptions & DnsOrdersOptions;

/**
 * Many names are handled at once, because their checks mostly wait. Few ACME clients run at once,
 * because each is a Node.js process.
 */
const NAMES_AT_ONCE = 16;
const PROGRAMS_AT_ONCE = 3;

/** One step for one name, with the records and settings that it began with. */
interface Attempt extends NameState {
  readonly host: string;
  readonly email: string;
  readonly roots: string;
  readonly binding: string;
  readonly usesDns: boolean;
  readonly signal: AbortSignal;
}

export class AcmeOrders implements KeyedLoop {
  readonly name = "ACME orders";
  readonly concurrency = NAMES_AT_ONCE;
  readonly queue: WorkQueue<string>;
  readonly renewals: RenewalPoller;
  readonly #options: AcmeOrdersOptions;
  readonly #dns: DnsOrders;
  readonly #programs = new Limiter(PROGRAMS_AT_ONCE);
  /** All names share one account. */
  readonly #registrations = new Limiter(1);
  #hosts: ReadonlySet<string> = new Set();
  #settings = "";

  constructor(options: AcmeOrdersOptions) {
    this.#options = options;
    this.#dns = new DnsOrders(options);
    this.renewals = new RenewalPoller(options, (host) => this.queue.enqueue(host));
    this.queue = new WorkQueue(options.clock);
  }

  observe(events: readonly StoreEvent[]): void {
    for (const change of events.map(recordChange))
      if (change && isRetryRequest(change)) this.#wake(change.key);
  }

  async pass(host: string, signal: AbortSignal): Promise<void> {
    const open = findRecord(this.#options.store.committed, "dns-order", host);
    if (open !== undefined) {
      await this.#dns.advance(open, this.#hosts, signal);
      this.queue.enqueueAfter(host, DNS_POLL_MS);
      return;
    }
    if (!this.#hosts.has(host)) return;
    const delayMs = await this.#advance(host, signal);
    if (delayMs === 0) this.queue.enqueue(host);
    // The delay is limited, because timers do not follow the wall clock.
    else this.queue.enqueueAfter(host, Math.min(delayMs, HOUR_MS));
  }

  /**
   * Sets the host names that need certificates. Known names keep their schedule, unless the
   * settings have changed.
   */
  keep(hosts: readonly string[]): void {
    const view = this.#options.store.committed;
    const { version } = acmeState(view);
    for (const host of hosts)
      if (version !== this.#settings || !this.#hosts.has(host)) this.queue.enqueue(host);
    this.#hosts = new Set(hosts);
    this.#settings = version;
    // An open order is ended even if its route is gone.
    for (const { key } of listRecords(view, "dns-order")) this.queue.enqueue(key);
    this.renewals.keep(hosts);
  }

  /**
   * Ends the pause of a host name. If the key is a directory's, it ends the pauses of all names.
   */
  #wake(key: string): void {
    for (const host of this.#hosts.has(key) ? [key] : this.#hosts) this.queue.enqueue(host);
  }

  /** @returns the time until the next pass */
  async #advance(host: string, signal: AbortSignal): Promise<number> {
    const { clock, store } = this.#options;
    const before = acmeState(store.committed);
    const state = before.of(host);
    const step = nextStep(state, clock.wallMs());
    if (step.kind === "wait") {
      if (state.name?.facts.check) await this.#noteCheck(host, undefined);
      return Math.max(1, step.untilMs - clock.wallMs());
    }
    const usesDns = before.usesDns(host);
    const checked =
      state.check === "on" && !usesDns
        ? await checkName(host, before.suffix, this.#options, signal)
        : undefined;
    const verdict = usesDns ? { dead: [] } : judgeRouters(store.committed, checked, clock.wallMs());
    if ("problem" in verdict) {
      const { check, delayMs } = nextCheck(state.name?.facts.check, verdict, clock.wallMs());
      if (JSON.stringify(check) !== JSON.stringify(state.name?.facts.check))
        await this.#noteCheck(host, check);
      return delayMs;
    }
    if (state.name?.facts.check) await this.#noteCheck(host, undefined);
    if (usesDns && !mayBegin(store.committed, host, clock.wallMs())) return DNS_POLL_MS;
    await (step.kind === "register" ? this.#registrations : this.#programs).run(async () => {
      const now = acmeState(store.committed);
      const { acmeEmail: email, acmeRoots: roots, acmeBinding: binding } = now.settings;
      const attempt = { ...now.of(host), host, email, roots, binding, usesDns, signal };
      // Another name may have created the account, or used up the orders.
      const isSame =
        now.suffix === before.suffix &&
        now.version === before.version &&
        nextStep(attempt, clock.wallMs()).kind === step.kind;
      if (!isSame || !this.#hosts.has(host)) return;
      const failure = await this.#take(step.kind, attempt);
      if (failure) await this.#fail(step.kind, attempt, { ...failure, ...verdict });
    }, signal);
    return 0;
  }

  async #take(step: AcmeStep, attempt: Attempt): Promise<AcmeFailure | undefined> {
    if (step === "register") return await this.#register(attempt);
    if (attempt.account?.facts.email !== attempt.email) return await this.#updateContact(attempt);
    if (attempt.usesDns) return await this.#dns.begin(attempt.host);
    return await (step === "order" ? this.#order(attempt) : this.#complete(attempt));
  }

  async #register(attempt: Attempt): Promise<AcmeFailure | undefined> {
    const { store } = this.#options;
    const { binding: name, directory: key, email } = attempt;
    const secret = store.committed.secretByName(name);
    const [, kid, hmacKey] =
      /^(\S+):([\w-]+)=*$/.exec(secret ? privateText(secret).trim() : "") ?? [];
    const binding = kid && hmacKey ? { kid, hmacKey } : undefined;
    if (name !== "" && !binding)
      return {
        kind: "refused",
        problem: `the secret ${name} ${secret ? "does not have the form KEY-ID:HMAC-KEY" : "does not exist"}`,
      };
    const reply = await this.#call("register", attempt, { email, ...(binding && { binding }) });
    if ("problem" in reply) return reply;
    await store.update((tx) => {
      const { keyPem, suffix, url } = reply;
      const facts = { url, suffix, email };
      createRecord(tx, { kind: "acme-account", key, facts, privateText: keyPem });
      noteStatus(tx, "acme-directory", key, { failure: undefined });
    });
    // Other names may be waiting because an earlier registration failed.
    for (const host of this.#hosts) this.queue.enqueue(host);
    return undefined;
  }

  async #updateContact(attempt: Attempt): Promise<AcmeFailure | undefined> {
    const { account, email } = attempt;
    const reply = await this.#call("contact", attempt, { account: accountOf(attempt), email });
    if ("problem" in reply) return reply;
    if (account) await this.#options.store.update((tx) => updateRecord(tx, account, reply));
    return undefined;
  }

  async #order(attempt: Attempt): Promise<AcmeFailure | undefined> {
    const { store } = this.#options;
    const { directory: key, host } = attempt;
    const account = accountOf(attempt);
    const order = { kind: "acme-order", key: host, facts: { account: account.url } } as const;
    const isRepeated = attempt.order?.facts.account === account.url;
    if (!isRepeated) {
      const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
      const pem = privateKey.export({ type: "pkcs8", format: "pem" });
      await store.update((tx) => createRecord(tx, { ...order, privateText: pem }));
    }
    const replaces = replacedId(attempt);
    const reply = await this.#call("order", attempt, { account, host, isRepeated, replaces });
    if ("problem" in reply) return reply;
    await store.update((tx) => {
      // The record is gone if the route was removed meanwhile.
      const pending = findRecord(tx.view, "acme-order", host);
      if (pending) updateRecord(tx, pending, { url: reply.url });
      countOrder(tx, key);
    });
    return undefined;
  }

  async #complete(attempt: Attempt): Promise<AcmeFailure | undefined> {
    const { clock, logger, store } = this.#options;
    const { directory, host, order } = attempt;
    assert(order?.facts.url !== undefined, "an order is stored before it is completed");
    const keyPem = privateText(order);
    const reply = await this.#call("complete", attempt, {
      account: accountOf(attempt),
      host,
      url: order.facts.url,
      keyPem,
    });
    if ("problem" in reply) return reply;
    const pair = checkIssued(attempt, reply.chainPem + keyPem, clock.wallMs());
    if ("problem" in pair) return pair;
    await store.update((tx) => storeCertificate(tx, attempt, pair));
    logger.info({ host, directory }, "certificate issued");
    return undefined;
  }

  async #fail(step: AcmeStep, attempt: Attempt, failed: AcmeFailure): Promise<void> {
    const { logger, store } = this.#options;
    const { host } = attempt;
    logger.warn({ host, step, problem: failed.problem }, "no certificate was issued");
    await store.update((tx) =>
      storeFailure(tx, attempt, attempt.account?.uid, withPortAdvice(tx.view, failed)),
    );
  }

  #noteCheck(host: string, check: FailedCheck | undefined): Promise<void> {
    return this.#options.store.update((tx) => {
      if (this.#hosts.has(host)) noteStatus(tx, "certificate-status", host, { check });
    });
  }

  #call<Step extends AcmeStep>(
    step: Step,
    { directory, roots, signal }: Attempt,
    request: AcmeRequests[Step],
  ): Promise<AcmeReply<Step>> {
    return callAcme<Step>(
      { ...request, step, directory },
      { program: this.#options.acmeProgram, roots, signal },
    );
  }
}

function accountOf({ account }: NameState): { url: string; keyPem: string } {
  assert(account !== undefined, "orders follow the registration");
  return { url: account.facts.url, keyPem: privateText(account) };
}
