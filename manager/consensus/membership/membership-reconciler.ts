/**
 * The leader's loop that reconciles the Raft membership with the roles of the nodes, one step at a
 * time.
 */
import { assertNever } from "../../../shared/errors/assert.js";
import type { Loop, LoopContext } from "../../leader/loops/loop.js";
import type { MemberId } from "../../raft/core/member-id.js";
import type { MembershipChange } from "../../raft/core/membership.js";
import type { RaftStatus } from "../../raft/core/node.js";
import type { StoreEvent } from "../../store/core/change.js";
import { type MembershipStep, planMembership } from "./core/plan-membership.js";
import type { ManagerList } from "./manager-list.js";

/** The part of this manager's Raft member that the reconciler needs. */
export interface RaftGroup {
  readonly status: RaftStatus;
  changeMembership(change: MembershipChange): Promise<unknown>;
  transferLeadershipTo(to: MemberId): void;
}

export interface MembershipReconcilerOptions extends LoopContext {
  readonly raft: RaftGroup;
  readonly managers: Pick<ManagerList, "isReachable">;
}

/**
 * Poll interval while a learner catches up or leadership is transferred: both take some tenths of a
 * second.
 */
const POLL_MS = 100;

export function membershipReconciler(options: MembershipReconcilerOptions): Loop {
  return {
    name: "raft membership reconciler",
    wakesOn: concernsMember,
    async pass({ repeat, repeatAfter }) {
      const step = nextStep(options);
      if (step === undefined) return;
      await execute(step, options);
      if (step.kind === "wait" || step.kind === "transfer-leadership") repeatAfter(POLL_MS);
      else repeat();
    },
  };
}

function nextStep({
  managers,
  raft,
  store,
}: MembershipReconcilerOptions): MembershipStep | undefined {
  const { id, lastIndex, membership, progress } = raft.status;
  return planMembership(store.committed.nodes(), {
    id,
    membership,
    lastIndex,
    matchIndex: (member) => progress.get(member)?.matchIndex ?? 0,
    isUp: (member) => managers.isReachable(member),
  });
}

async function execute(
  step: MembershipStep,
  { logger, raft, store }: MembershipReconcilerOptions,
): Promise<void> {
  switch (step.kind) {
    case "wait":
      return;
    case "change":
      logger.info({ ...step.change }, "changing the raft membership");
      await raft.changeMembership({
        kind: "change",
        changes: [step.change],
        joint: "if-needed",
      });
      return;
    case "transfer-leadership":
      logger.info({ to: step.to }, "transferring leadership before this manager is removed");
      raft.transferLeadershipTo(step.to);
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

/** A pass reads all nodes, and most changes are those of workers. */
function concernsMember({ after, before, type }: StoreEvent): boolean {
  return type === "node" && (before?.manager ?? after?.manager) !== undefined;
}
