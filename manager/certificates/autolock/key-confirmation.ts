/** Records in the replicated state that a client has fetched the unlock key, from any manager. */
import type { Logger } from "../../../shared/ports/logger.js";
import { CONFIRM_UNLOCK_KEY } from "../../../shared/rpc/ca-rpc.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { LeaderClient } from "../../leader/forward/leader-client.js";
import type { StoreWriter } from "../../store/store-access.js";

export interface KeyConfirmationOptions {
  readonly store: StoreWriter;
  readonly leader: LeaderClient;
  /** Applies everything that was committed before the call. */
  readonly catchUp: () => Promise<void>;
  readonly logger: Logger;
}

export class KeyConfirmation {
  /** Resolves when this manager's state has the last confirmation, or that has failed. */
  last: Promise<void> | undefined;
  readonly #options: KeyConfirmationOptions;

  constructor(options: KeyConfirmationOptions) {
    this.#options = options;
  }

  serveOn(leader: Pick<RpcServer, "unary">): void {
    leader.unary(CONFIRM_UNLOCK_KEY, ({ unlockKey }) => this.#record(unlockKey));
  }

  confirm(unlockKey: string): void {
    const { catchUp, leader, logger } = this.#options;
    const handleLocally = (): Promise<Record<string, never>> => this.#record(unlockKey);
    this.last = leader
      .call({
        method: CONFIRM_UNLOCK_KEY,
        request: { unlockKey },
        handleLocally,
        idempotent: "yes",
      })
      .then(catchUp)
      .catch((error: unknown) => {
        logger.warn({ error }, "the unlock key still counts as unseen: fetch it again");
      });
  }

  /** This has no effect if the key has been replaced meanwhile. */
  async #record(unlockKey: string): Promise<Record<string, never>> {
    await this.#options.store.update((tx) => {
      const cluster = tx.view.cluster();
      if (cluster?.unlockKeyUnseen === true && cluster.unlockKey === unlockKey)
        tx.apply({ kind: "update-cluster", unlockKey });
    });
    return {};
  }
}
