/** Mutants of Raft elections and membership. */
import type { Mutant } from "./mutant.js";

const CORE = "manager/raft/core";

export const ELECTION_MUTANTS: readonly Mutant[] = [
  {
    name: "a vote is granted to a candidate with an outdated log",
    file: `${CORE}/node.ts`,
    find: "const granted = canVote && state.log.isUpToDate(last);",
    replace: "const granted = canVote;",
    caughtBy: "simulation",
  },
  {
    name: "a member votes twice in a term",
    file: `${CORE}/node.ts`,
    find: "(state.vote === undefined && state.leader === undefined) ||",
    replace: "state.leader === undefined ||",
    caughtBy: "manager/raft/core/paper.test.ts",
  },
  {
    name: "a changed vote within a term is not persisted",
    file: `${CORE}/node.ts`,
    find: "entries.length > 0 || before.term !== hardState.term || before.vote !== hardState.vote;",
    replace: "entries.length > 0 || before.term !== hardState.term;",
    caughtBy: "manager/raft/core/paper.test.ts",
  },
  {
    name: "half of an even number is a majority",
    file: "shared/model/quorum.ts",
    find: "return Math.floor(voters / 2) + 1;",
    replace: "return Math.ceil(voters / 2);",
    caughtBy: "manager/raft/core/quorum.test.ts",
  },
  {
    name: "commits in a joint configuration count the new voters only",
    file: `${CORE}/quorum.ts`,
    find: "return Math.min(reachedByMajority(voters, reached), reachedByMajority(outgoing, reached));",
    replace: "return outgoing.length >= 0 ? reachedByMajority(voters, reached) : 0;",
    caughtBy: "manager/raft/core/quorum.test.ts",
  },
  {
    name: "elections in a joint configuration count the new voters only",
    file: `${CORE}/quorum.ts`,
    find: "const results = [majorityResult(voters, votes), majorityResult(outgoing, votes)];",
    replace: "const results = outgoing.length >= 0 ? [majorityResult(voters, votes)] : [];",
    caughtBy: "manager/raft/core/quorum.test.ts",
  },
  {
    name: "several voters change at once without a joint configuration",
    file: `${CORE}/membership.ts`,
    find: 'if (joint === "if-needed" && changes.length <= 1) return changeOne(membership, changes);',
    replace: 'if (joint === "if-needed") return applyChanges(membership, changes);',
    caughtBy: "manager/raft/core/paper.test.ts",
  },
  {
    name: "commits count learners",
    file: `${CORE}/replication.ts`,
    find: "const index = reachedByQuorum(membership, (id)",
    replace:
      "const voters = [...membership.voters, ...membership.learners];\n" +
      "    const index = reachedByQuorum({ ...membership, voters }, (id)",
    caughtBy: "manager/raft/core/paper.test.ts",
  },
  {
    name: "a membership change is proposed while another is in progress",
    file: `${CORE}/leader.ts`,
    find: 'if (this.#changeIndex > this.#state.log.appliedIndex) return "change-pending";',
    replace: "",
    caughtBy: "manager/raft/core/paper.test.ts",
  },
  {
    name: "no entry follows a membership change",
    file: `${CORE}/leader.ts`,
    find:
      'this.#append([{ kind: "data", data: new Uint8Array() }]);\n' +
      "    this.#barrierIndex = this.#state.log.lastIndex;",
    replace: "this.#barrierIndex = this.#changeIndex;",
    caughtBy: "manager/raft/core/paper.test.ts",
  },
  {
    name: "votes do not carry the commit index",
    file: `${CORE}/node.ts`,
    find: 'if (this.#role.kind === "leader" || !log.has(committed)) return;',
    replace: "if (committed.index >= 0) return;",
    caughtBy: "manager/raft/core/paper.test.ts",
  },
  {
    name: "a new member rejects a snapshot from before it joined",
    file: `${CORE}/follower.ts`,
    find: "if (snapshot.index <= log.committedIndex) return;",
    replace:
      "if (snapshot.index <= log.committedIndex) return;\n" +
      "    const { voters, outgoing, learners } = snapshot.membership;\n" +
      "    if (![...voters, ...outgoing, ...learners].includes(this.#state.id)) return;",
    caughtBy: "simulation",
  },
  {
    name: "a pre-vote raises the receiver's term",
    file: `${CORE}/node.ts`,
    find: "if (isPreVoteRequest || isGrantedPreVote) return true;",
    replace: "if (isGrantedPreVote) return true;",
    caughtBy: "simulation",
  },
  {
    name: "elections skip the pre-vote",
    file: `${CORE}/member-state.ts`,
    find: "preVote: true,",
    replace: "preVote: false,",
    caughtBy: "simulation",
  },
  {
    name: "a leader without a quorum does not step down",
    file: `${CORE}/leader.ts`,
    find: 'if (isIsolated) return { become: "follower", leader: undefined };',
    replace: "",
    caughtBy: "simulation",
  },
  {
    name: "a read is answered without confirming the quorum",
    file: `${CORE}/leader.ts`,
    find: "else this.#confirm(read);",
    replace: "else this.#answer(read, log.committedIndex);",
    caughtBy: "manager/raft/core/paper.test.ts",
  },
];
