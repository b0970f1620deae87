/**
 * Orders with a DNS challenge, which lego places with the cluster's account. lego gets only a
 * request to sign, so the certificate's key stays in the store. `AcmeOrders` decides when a name is
 * due.
 */
import { createServerRequest } from "../../../../../shared/certificate-request.js";
import { SECOND_MS } from "../../../../../shared/core/time.js";
import { newId, type ServiceId } from "../../../../../shared/model/ids.js";
import type { Random } from "../../../../../shared/ports/random.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import type { TaskContainer } from "../../../../orchestration/own-services/core/helper-state.js";
import {
  createHelperService,
  removeHelperService,
} from "../../../../orchestration/own-services/helper-service.js";
import { privateText } from "../../../../store/records/private-text.js";
import { createRecord, removeRecord } from "../../../../store/records/write-records.js";
import type { Transaction } from "../../../../store/store-access.js";
import type { AcmeFailure } from "../acme-program.js";
import type { KeyPair } from "../key-pair.js";
import { acmeState } from "../name-state.js";
import {
  checkIssued,
  countOrder,
  type OrderOptions,
  storeCertificate,
  storeFailure,
} from "../order-results.js";
import { legoService, REPORT_COMMAND, submitCommand } from "./core/lego-container.js";
import { legoFailure } from "./core/lego-failure.js";
import { isOutdated, mayBegin, planOrder } from "./core/plan-order.js";
import { readDnsCredentials } from "./dns-credentials.js";
import { legoScript } from "./lego-script.js";

export interface TaskCommand {
  readonly command: readonly string[];
  readonly input?: readonly Uint8Array[];
}

export interface DnsOrdersOptions extends OrderOptions {
  readonly random: Random;
  /** @returns the command's output @throws ClusterError, also after `LEGO_COMMAND_LIMIT_MS` */
  readonly runInTask: (
    container: TaskContainer,
    command: TaskCommand,
    signal: AbortSignal,
  ) => Promise<string>;
}

type Order = StoredRecord<"dns-order">;

/**
 * Waiting orders poll instead of following the store, because a busy cluster commits far more often
 * than this.
 */
export const DNS_POLL_MS = SECOND_MS;
/** A report waits up to ten seconds for lego. */
export const LEGO_COMMAND_LIMIT_MS = 30 * SECOND_MS;

export class DnsOrders {
  readonly #options: DnsOrdersOptions;

  constructor(options: DnsOrdersOptions) {
    this.#options = options;
  }

  /** Begins an order. It does nothing if other names have used up the allowed orders meanwhile. */
  async begin(host: string): Promise<AcmeFailure | undefined> {
    const { random, store } = this.#options;
    const { csrPem, keyPem } = await createServerRequest(host);
    const id = newId<ServiceId>(random);
    return await store.update((tx): AcmeFailure | undefined => {
      const acme = acmeState(tx.view);
      const { acmeDns, acmeDnsCredentials, acmeDnsImage: image } = acme.settings;
      const { account, directory, settings } = acme.of(host);
      if (!account || !acme.usesDns(host) || !mayBegin(tx.view, host, tx.atMs)) return undefined;
      if (acmeDns === "")
        return {
          kind: "refused",
          problem: "it needs a DNS provider; set one with `skep router update --acme-dns PROVIDER`",
        };
      const variables = readDnsCredentials(tx.view, acmeDnsCredentials);
      if (typeof variables === "string") return { kind: "refused", problem: variables };
      createHelperService(tx, id, legoService({ host, id, image }, tx.view.nodes()));
      const facts = { serviceId: id, directory, account: account.uid, settings, csrPem };
      createRecord(tx, { kind: "dns-order", key: host, facts, privateText: keyPem });
      return undefined;
    });
  }

  /**
   * Takes one step of an open order.
   * @param hosts the names that routes need
   * @throws ClusterError the container cannot be reached, in which lego goes on
   */
  async advance(order: Order, hosts: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const { clock, runInTask, store } = this.#options;
    const acme = acmeState(store.committed);
    const state = hosts.has(order.key) ? acme.of(order.key) : undefined;
    const plan = planOrder(store.committed, order, state, clock.wallMs());
    if (plan.kind === "wait") return;
    if (plan.kind === "discard") {
      await store.update((tx) => remove(tx, order));
      return;
    }
    if (plan.kind === "fail") {
      await this.#end(order, { ...plan, kind: "unavailable" });
      return;
    }

    const read = readDnsCredentials(store.committed, acme.settings.acmeDnsCredentials);
    const variables = typeof read === "string" || isOutdated(order, state) ? undefined : read;
    const report = await runInTask(plan.container, { command: REPORT_COMMAND }, signal);
    const [, progress, text = ""] = /^(\w+)\n(.*)/s.exec(report) ?? [];
    if (progress === "issued") {
      const pem = text + privateText(order);
      await this.#end(order, checkIssued({ ...order.facts, host: order.key }, pem, clock.wallMs()));
    } else if (progress === "failed") {
      await this.#end(order, legoFailure(text, variables, clock.wallMs()));
    } else if (progress === "idle") {
      if (!state || !variables) {
        await store.update((tx) => remove(tx, order));
        return;
      }
      const script = Buffer.from(legoScript(order, state, acme.settings, variables));
      await runInTask(
        plan.container,
        { command: submitCommand(script.length), input: [script] },
        signal,
      );
    }
  }

  async #end(order: Order, result: AcmeFailure | KeyPair): Promise<void> {
    const { logger, store } = this.#options;
    const ordered = { ...order.facts, host: order.key };
    const { account, directory, host } = ordered;
    await store.update((tx) => {
      remove(tx, order);
      if ("problem" in result) storeFailure(tx, ordered, account, result);
      else storeCertificate(tx, ordered, result);
      // An image that cannot be pulled must not use up the orders of all names.
      if (!("problem" in result) || result.kind !== "unavailable") countOrder(tx, directory);
    });
    if ("problem" in result)
      logger.warn({ host, problem: result.problem }, "no certificate was issued");
    else logger.info({ host, directory }, "certificate issued");
  }
}

function remove(tx: Transaction, { facts, key }: Order): void {
  removeHelperService(tx, facts.serviceId as ServiceId);
  removeRecord(tx, "dns-order", key);
}
