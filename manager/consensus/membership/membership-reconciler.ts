/**
 * The leader's loop that reconciles the Raft membership with the roles of the nodes, one step at a
 * time.
 */
import { assertNever } from "../../../shared/errors/assert.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { ControlLoop } from "../../loops/control-loop.js";
import type { LeaderLoop } from "../../loops/leader-loops.js";
import type { MemberId } from "../../raft/core/member-id.js";
import type { MembershipChange } from "../../raft/core/membership.js";
import type { RaftStatus } from "../../raft/core/node.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreAccess } from "../../store/store-access.js";
import { type MembershipStep, planMembership } from "./core/plan-membership.js";

/** The part of this manager's Raft member that the reconciler needs. */
export interface RaftGroup {
  readonly status: RaftStatus;
  changeMembership(change: MembershipChange): Promise<unknown>;
  transferLeadershipTo(to: MemberId): void;
}

export interface MembershipReconcilerOptions {
  readonly store: StoreAccess;
  readonly consensus: RaftGroup;
  readonly isUp: (member: MemberId) => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Poll interval while a learner catches up or leadership is transferred: both take some tenths of a
 * second.
 */
const POLL_MS = 100;

export class MembershipReconciler implements LeaderLoop {
  readonly name = "raft membership reconciler";
  readonly #options: MembershipReconcilerOptions;
  readonly #loop: ControlLoop<"members">;

  constructor(options: MembershipReconcilerOptions) {
    this.#options = options;
    this.#loop = new ControlLoop({
      name: this.name,
      clock: options.clock,
      logger: options.logger,
      reconcile: () => this.#reconcile(),
    });
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const watch = this.#options.store.watch(({ events }) => {
      if (events.some(concernsMember)) this.#loop.enqueue("members");
    });
    try {
      this.#loop.enqueue("members");
      await this.#loop.run({ signal });
    } finally {
      watch.close();
    }
  }

  async #reconcile(): Promise<void> {
    const step = this.#nextStep();
    if (step === undefined) return;
    await this.#execute(step);
    if (step.kind === "wait" || step.kind === "transfer-leadership") {
      this.#loop.enqueueAfter("members", POLL_MS);
    } else this.#loop.enqueue("members");
  }

  #nextStep(): MembershipStep | undefined {
    const { consensus, isUp, store } = this.#options;
    const { id, lastIndex, membership, progress } = consensus.status;
    return planMembership(store.committed.nodes(), {
      id,
      membership,
      lastIndex,
      matchIndex: (member) => progress.get(member)?.matchIndex ?? 0,
      isUp,
    });
  }

  async #execute(step: MembershipStep): Promise<void> {
    const { consensus, logger, store } = this.#options;
    switch (step.kind) {
      case "wait":
        return;
      case "change":
        logger.info({ ...step.change }, "changing the raft membership");
        await consensus.changeMembership({
          kind: "change",
          changes: [step.change],
          joint: "if-needed",
        });
        return;
      case "transfer-leadership":
        logger.info({ to: step.to }, "transferring leadership before this manager is removed");
        consensus.transferLeadershipTo(step.to);
        return;
      case "clear":
        await store.update((tx) => {
          if (tx.view.node(step.nodeId)?.manager === undefined) return;
          tx.apply({ kind: "set-manager", nodeId: step.nodeId });
        });
        return;
      default:
        assertNever(step);
    }
  }
}

/** A pass reads all nodes, and most changes are those of workers. */
function concernsMember({ after, before, type }: StoreEvent): boolean {
  return type === "node" && (before?.manager ?? after?.manager) !== undefined;
}
