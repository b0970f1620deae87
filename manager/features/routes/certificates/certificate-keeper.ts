/**
 * The leader's loop that keeps a certificate for every route: it issues those of the local
 * authority, has `AcmeOrders` get the public ones, records which ones are expiring, and removes
 * unused records. Without routes and records it has no timer, and it reads nothing but the events.
 */
import { HOUR_MS } from "../../../../shared/core/time.js";
import { assert } from "../../../../shared/errors/assert.js";
import { newId } from "../../../../shared/model/ids.js";
import { type Route, ROUTE_LABEL } from "../../../../shared/model/route.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import type { LeaderLoop, Loop, Pass } from "../../../leader/loops/loop.js";
import type { StoreEvent } from "../../../store/core/change.js";
import { findRecord, listRecords, recordChange } from "../../../store/records/core/read-records.js";
import { createRecord, removeRecord } from "../../../store/records/write-records.js";
import { AcmeOrders, type AcmeOrdersOptions } from "./acme-orders.js";
import { planHousekeeping, REMOVABLE_KINDS, securedRoutes } from "./core/housekeeping.js";
import { warningMs } from "./core/lifetime.js";
import { keyPairOf } from "./key-pair.js";
import { createLocalRoot, issueLocally } from "./local-authority.js";
import { noteStatus } from "./note-status.js";
import { routeCertificates } from "./route-certificates.js";

/** Commands stay small, so that other writes do not wait long. */
const CHANGES_PER_PASS = 100;
const CERTIFICATES_PER_PASS = 10;

export function certificateLoops(context: AcmeOrdersOptions): LeaderLoop[] {
  const options = { ...context, logger: context.logger.child({ part: "certificate keeper" }) };
  const orders = new AcmeOrders(options);
  return [new CertificateKeeper(options, orders), orders, orders.renewals];
}

class CertificateKeeper implements Loop {
  readonly name = "certificate keeper";
  readonly #options: AcmeOrdersOptions;
  readonly #orders: AcmeOrders;
  #routes: ReadonlyMap<string, Route> = new Map();

  constructor(options: AcmeOrdersOptions, orders: AcmeOrders) {
    this.#options = options;
    this.#orders = orders;
  }

  wakesOn(event: StoreEvent): boolean {
    if (event.type === "service")
      return event.before?.frame.Labels?.[ROUTE_LABEL] !== event.after?.frame.Labels?.[ROUTE_LABEL];
    const kind = recordChange(event)?.kind;
    if (kind === "route-owners") return true;
    // The steps of an order change nothing here. A user's secret may be a certificate or a binding.
    if (kind !== undefined) return kind === "local-certificate" || kind === "acme-certificate";
    return (event.type === "cluster" || event.type === "secret") && this.#routes.size > 0;
  }

  async pass(pass: Pass): Promise<void> {
    const { clock, store } = this.#options;
    const routes = securedRoutes(store.committed);
    const records = listRecords(store.committed, ...REMOVABLE_KINDS);
    this.#routes = routes;
    this.#orders.keep(
      [...routes.values()].filter(({ tls }) => tls.kind === "acme").map(({ host }) => host),
    );
    if (routes.size === 0 && records.length === 0) return;
    const { issue, remove } = planHousekeeping(routes, records, clock.wallMs());
    // The loop runs every hour, because timers do not follow the wall clock. An hour is a small
    // part of a local certificate's lifetime.
    pass.repeatAfter(HOUR_MS);
    if (issue.length > 0) await this.#issue(issue.slice(0, CERTIFICATES_PER_PASS));
    else if (remove.length > 0) await this.#remove(remove.slice(0, CHANGES_PER_PASS), pass);
    else await this.#recordExpiring(pass);
  }

  /** Stores all certificates in one command, so that routers load their configuration once. */
  async #issue(groups: readonly (readonly string[])[]): Promise<void> {
    const { clock, random, store } = this.#options;
    const root = keyPairOf(await this.#root());
    assert(typeof root !== "string", "the root of the local authority can be read");
    const issued: { hosts: string[]; pem: string; notAfterMs: number }[] = [];
    // They are issued one after the other, so that the manager answers its peers in between.
    for (const hosts of groups)
      issued.push({ hosts: [...hosts], ...(await issueLocally(root, hosts, clock.wallMs())) });
    await store.update((tx) => {
      for (const { pem, ...facts } of issued)
        createRecord(tx, {
          kind: "local-certificate",
          key: newId(random),
          facts,
          privateText: pem,
        });
    });
  }

  async #root(): Promise<StoredRecord<"local-root">> {
    const { clock, store } = this.#options;
    const stored = findRecord(store.committed, "local-root", "");
    if (stored !== undefined) return stored;
    const cluster = store.committed.cluster();
    assert(cluster !== undefined, "services belong to a cluster");
    const pem = await createLocalRoot(cluster.id, clock.wallMs());
    await store.update((tx) => {
      if (!findRecord(tx.view, "local-root", ""))
        createRecord(tx, { kind: "local-root", key: "", facts: {}, privateText: pem });
    });
    return await this.#root();
  }

  async #remove(records: readonly StoredRecord[], pass: Pass): Promise<void> {
    await this.#options.store.update((tx) => {
      for (const { kind, key, version } of records)
        if (findRecord(tx.view, kind, key)?.version === version) removeRecord(tx, kind, key);
    });
    pass.repeat();
  }

  /**
   * Records which certificates are expiring. The change of the record causes the event, so each
   * certificate has one event, whichever manager leads.
   */
  async #recordExpiring(pass: Pass): Promise<void> {
    const { clock, store } = this.#options;
    const nowMs = clock.wallMs();
    const certificates = routeCertificates(store.committed, nowMs);
    const expiring: { key: string; expiringMs: number }[] = [];
    for (const [key, route] of this.#routes) {
      const { served } = certificates.of(route);
      if (served === undefined) continue;
      const leftMs = warningMs(served) - nowMs;
      if (leftMs > 0) pass.repeatAfter(Math.min(leftMs, HOUR_MS));
      else if (
        findRecord(store.committed, "certificate-status", key)?.facts.expiringMs !==
        served.notAfterMs
      )
        expiring.push({ key, expiringMs: served.notAfterMs });
    }
    if (expiring.length === 0) return;
    await store.update((tx) => {
      for (const { expiringMs, key } of expiring.slice(0, CHANGES_PER_PASS))
        noteStatus(tx, "certificate-status", key, { expiringMs });
    });
    pass.repeat();
  }
}
