/** Mutants of the Raft driver: proposals, reads, writes, snapshots, restarts. */
import type { Mutant } from "./mutant.js";

const RAFT = "manager/raft";

export const DRIVER_MUTANTS: readonly Mutant[] = [
  {
    name: "the vote is forgotten at a restart",
    file: `${RAFT}/recover-member.ts`,
    find: "hardState: { term, vote } } };",
    replace: "hardState: { term, vote: undefined as typeof vote } } };",
    caughtBy: "manager/raft/recover-member.test.ts",
  },
  {
    name: "the term is forgotten at a restart",
    file: `${RAFT}/recover-member.ts`,
    find: "hardState: { term, vote } } };",
    replace: "hardState: { term: Math.max(1, term - 1), vote } } };",
    caughtBy: "simulation",
  },
  {
    name: "the membership is forgotten at a restart from a snapshot",
    file: `${RAFT}/recover-member.ts`,
    find: "if (file !== undefined) membership = await snapshots.membershipOf(file);",
    replace: "",
    caughtBy: "simulation",
  },
  {
    name: "a snapshot lacks the membership",
    file: "manager/raft/snapshots/snapshot-stream.ts",
    find: "encodeMembership(snapshot.membership)",
    replace:
      "encodeMembership({ ...snapshot.membership, voters: snapshot.membership.voters.slice(0, 1) })",
    caughtBy: "simulation",
  },
  {
    name: "membership changes since the snapshot are forgotten at a restart",
    file: `${RAFT}/recover-member.ts`,
    find: "membership = changes.reduce(withChange, membership);",
    replace: "",
    caughtBy: "simulation",
  },
  {
    name: "a restart applies uncommitted entries",
    file: `${RAFT}/recover-member.ts`,
    find: "const upTo = Math.min(committed, log.lastIndex);",
    replace: "const upTo = Math.max(Math.min(committed, log.lastIndex), log.lastIndex);",
    caughtBy: "simulation",
  },
  {
    name: "writes are reported before they are durable",
    file: `${RAFT}/write-queue.ts`,
    find: 'item.state = "writing";',
    replace: 'item.state = "writing"; this.#options.onWritten(item.write); item.reported = true;',
    caughtBy: "simulation",
  },
  {
    name: "the commit index is not written with the next entries",
    file: `${RAFT}/write-queue.ts`,
    find: "this.#hardState = write.hardState ?? this.#hardState;",
    replace: "this.#hardState = write.mustSync ? write.hardState : undefined;",
    caughtBy: "simulation",
  },
  {
    name: "entries received together with a snapshot are not persisted",
    file: "manager/raft/snapshots/snapshot-exchange.ts",
    find: "await log.append({ reset: { index, term }, ...follows });",
    replace: "await log.append({ reset: { index, term }, ...follows, entries: [] });",
    caughtBy: "manager/raft/snapshots/snapshot-exchange.test.ts",
  },
  {
    name: "the log is not reset after an installed snapshot",
    file: "manager/raft/snapshots/snapshot-exchange.ts",
    find: "await log.append({ reset: { index, term }, ...follows });",
    replace: "if (follows.hardState) await log.append({ hardState: follows.hardState });",
    caughtBy: "simulation",
  },
  {
    name: "a snapshot installation interrupted by a crash is not resumed",
    file: `${RAFT}/recover-member.ts`,
    find: "await finishInstall(log, snapshots);",
    replace: "void finishInstall;",
    caughtBy: "manager/raft/recover-member.test.ts",
  },
  {
    name: "a snapshot overwrites one that is not installed yet",
    file: "manager/raft/snapshots/snapshot-exchange.ts",
    find: "if (this.#receiving || this.#options.awaitsInstall()) {",
    replace: "if (this.#receiving) {",
    caughtBy: "simulation",
  },
  {
    name: "a retried snapshot installation has lost its file",
    file: "manager/raft/snapshots/snapshot-store.ts",
    find: "if (this.#kept.some(isThere)) return;",
    replace: "void isThere;",
    caughtBy: "manager/raft/snapshots/snapshot-store.test.ts",
  },
  {
    name: "a snapshot is taken while another member's is being installed",
    file: `${RAFT}/raft-member.ts`,
    find: "if (!this.#node.awaitsSnapshot) return this.#node.status.membership;",
    replace: "if (this.#node.status.term >= 0) return this.#node.status.membership;",
    caughtBy: "manager/raft/snapshots/snapshot-exchange.test.ts",
  },
  {
    name: "an older local snapshot replaces an installed one",
    file: "manager/raft/snapshots/snapshot-exchange.ts",
    find: "if (snapshot.index > (this.#latest?.index ?? 0)) this.#latest = snapshot;",
    replace: "this.#latest = snapshot;",
    caughtBy: "manager/raft/snapshots/snapshot-exchange.test.ts",
  },
  {
    name: "a proposal is acknowledged by another entry at its index",
    file: `${RAFT}/pending-proposals.ts`,
    find: "if (term > this.#term) this.#dropBefore(term);\n    const waiting = this.#waiting.get(index);",
    replace:
      "const waiting = this.#waiting.get(index);\n    if (waiting) waiting.resolve({ index, term: waiting.term });",
    caughtBy: "simulation",
  },
  {
    name: "proposals of a lost term wait until their index is committed",
    file: `${RAFT}/pending-proposals.ts`,
    find: "if (term > this.#term) this.#dropBefore(term);",
    replace: "",
    caughtBy: "manager/raft/pending-proposals.test.ts",
  },
  {
    name: "proposals with an unknown outcome are reported as dropped",
    file: `${RAFT}/leadership-tracker.ts`,
    find: 'this.#proposals.giveUp(new OutcomeUnknownError("this manager lost leadership"));',
    replace: "this.#proposals.giveUp(notLeaderError());",
    caughtBy: "simulation",
  },
  {
    name: "proposals are acknowledged before they are applied",
    file: `${RAFT}/entry-applier.ts`,
    find: "stateMachine.apply(entries.map(toCommitted));",
    replace:
      "proposals.applied(entries); setImmediate(() => stateMachine.apply(entries.map(toCommitted)));",
    caughtBy: "simulation",
  },
  {
    name: "entries are applied again after an installed snapshot",
    file: `${RAFT}/core/log.ts`,
    find: "this.#applyingIndex = Math.max(this.#applyingIndex, index);",
    replace: "this.#applyingIndex = Math.max(this.#applyingIndex, index - 1);",
    caughtBy: "simulation",
  },
  {
    name: "a read does not wait until its index is applied",
    file: `${RAFT}/pending-reads.ts`,
    find: "const ready = this.#confirmed.filter((answer) => answer.index <= index);",
    replace: "const ready = this.#confirmed.filter((answer) => answer.index <= index + 1e9);",
    caughtBy: "simulation",
  },
  {
    name: "a read joins a quorum check that started before it",
    file: `${RAFT}/pending-reads.ts`,
    find: "    const { reads } = this.#current;\n",
    replace:
      "    const reads = new Set([...this.#current.reads, ...this.#next]);\n    this.#next = new Set();\n",
    caughtBy: "manager/raft/pending-reads.test.ts",
  },
  {
    name: "a membership change is acknowledged before it is permanent",
    file: `${RAFT}/entry-applier.ts`,
    find: "proposals.membershipChanged(entry, node.changeBarrier);\n",
    replace: "",
    caughtBy: "test/sim/raft/removal.sim.test.ts",
  },
  {
    name: "a leader with a full disk does not step down",
    file: `${RAFT}/raft-member.ts`,
    find: "    this.transferLeadership();\n  }\n\n  /** A storage failure",
    replace: "  }\n\n  /** A storage failure",
    caughtBy: "test/sim/raft/full-disk.sim.test.ts",
  },
];
