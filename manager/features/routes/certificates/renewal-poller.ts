/**
 * Asks the authority when each certificate should be renewed. The answer and the time of the next
 * request are stored with the certificate, so an election causes no requests.
 */
import { HOUR_MS, MINUTE_MS } from "../../../../shared/core/time.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import type { KeyedLoop } from "../../../leader/loops/loop.js";
import { WorkQueue } from "../../../leader/loops/work-queue.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../../store/core/manager-formats.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { updateRecord } from "../../../store/records/write-records.js";
import { callAcme } from "./acme-program.js";
import { certificateId } from "./certificate-id.js";
import { askAtMs, nextRenewalInfo, type RenewalAnswer } from "./core/renewal-info.js";
import { acmeState } from "./name-state.js";
import type { OrderOptions } from "./order-results.js";

/** One process asks about this many certificates at once, and one command stores the answers. */
const CERTIFICATES_PER_PASS = 20;

export class RenewalPoller implements KeyedLoop<"all"> {
  readonly name = "renewal poller";
  readonly queue: WorkQueue<"all">;
  readonly #options: OrderOptions;
  readonly #onStored: (host: string) => void;
  #hosts: readonly string[] = [];

  constructor(options: OrderOptions, onStored: (host: string) => void) {
    this.#options = options;
    this.#onStored = onStored;
    this.queue = new WorkQueue(options.clock);
  }

  /** Sets the host names. It must also be called when a name has a new certificate. */
  keep(hosts: readonly string[]): void {
    this.#hosts = hosts;
    this.queue.enqueue("all");
  }

  async pass(_key: "all", signal: AbortSignal): Promise<void> {
    const { clock, logger, store } = this.#options;
    // Release 0.3.0 reports each change of a certificate's record as a new certificate.
    if (this.#hosts.length === 0 || !isReadableByManagers(store.committed, RECORDS_FORMAT)) return;
    const { acmeDirectory } = acmeState(store.committed).settings;
    const nowMs = clock.wallMs();
    const all = this.#hosts
      .map((host) => findRecord(store.committed, "acme-certificate", host))
      .filter((certificate) => certificate !== undefined)
      .filter(({ facts }) => facts.directory === acmeDirectory);
    const due = all
      .filter((certificate) => askAtMs(certificate, nowMs) <= nowMs)
      .slice(0, CERTIFICATES_PER_PASS);
    if (due.length === 0) {
      const delayMs = Math.min(
        HOUR_MS,
        ...all.map((certificate) => askAtMs(certificate, nowMs) - nowMs),
      );
      // Certificates that are due within a minute share a pass.
      this.queue.enqueueAfter("all", Math.max(MINUTE_MS, delayMs));
      return;
    }
    const answers = await this.#ask(due, signal);
    await store.update((tx) => {
      for (const [at, certificate] of due.entries()) {
        const renewal = nextRenewalInfo(certificate.facts.renewal, answers[at] ?? {}, tx.atMs);
        updateRecord(tx, certificate, { renewal });
      }
    });
    for (const [at, { key: host }] of due.entries()) {
      const problem = answers[at]?.problem;
      if (problem !== undefined) logger.info({ host, problem }, "no renewal information");
      this.#onStored(host);
    }
    this.queue.enqueue("all");
  }

  async #ask(
    certificates: readonly StoredRecord<"acme-certificate">[],
    signal: AbortSignal,
  ): Promise<readonly (RenewalAnswer | undefined)[]> {
    const { acmeProgram: program, store } = this.#options;
    const { acmeDirectory: directory, acmeRoots: roots } = acmeState(store.committed).settings;
    const all = certificates.map(certificateId);
    const ids = all.filter((id) => id !== undefined);
    if (ids.length === 0) return [];
    const reply = await callAcme({ step: "renewal", directory, ids }, { program, roots, signal });
    return all.map((id = "") => ("problem" in reply ? reply : reply.answers[ids.indexOf(id)]));
  }
}
