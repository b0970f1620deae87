/** Mutants that give a volume with a standby two writers, or start the standby on the wrong data. */
import type { Mutant } from "./mutant.js";

type Bug = readonly [name: string, file: string, find: string, replace: string];

const GRANTOR = "shared/standby/lease-grantor.ts";
const TAKE_OVER = "worker/volumes/standby/take-over.ts";
const RENEWER = "worker/volumes/fence/renewer/lease-renewer.ts";
const OPERATIONS = "manager/features/volumes/operations";

const BUGS: readonly Bug[] = [
  [
    "a standby takes over without waiting for its grants to end",
    TAKE_OVER,
    "await grantor.untilEnded(leaseIds, signal);",
    "",
  ],
  [
    "a recovery does not wait for the leader's grants to end",
    `${OPERATIONS}/effects.ts`,
    "await options.leases.untilEnded(effect.leaseIds, signal);",
    "",
  ],
  [
    "the leader grants a lease without a linearizable read",
    "manager/features/volumes/leases/leader-grantor.ts",
    "await catchUp();",
    "",
  ],
  [
    "a new leader assumes that no lease was granted before its term",
    GRANTOR,
    "this.#createdMs = options.clock.nowMs();",
    "this.#createdMs = -Infinity;",
  ],
  [
    "the wait for a lease has no margin for slow clocks",
    GRANTOR,
    " + COPY_LEASE.durationMs / 10;",
    ";",
  ],
  [
    "a revoked lease is granted",
    GRANTOR,
    "leaseIds.filter((leaseId) => this.#granteeOf(leaseId) === nodeId)",
    "[...leaseIds]",
  ],
  [
    "the standby ignores a revocation",
    "shared/model/standby/lease-holder.ts",
    ", revokedBy: volume.revokedBy",
    "",
  ],
  [
    "the leader ignores a revocation",
    "manager/features/volumes/leases/core/lease-holder.ts",
    ", revokedBy: revokingOperation(view, volume)",
    "",
  ],
  [
    "a ticket is added after the answer",
    RENEWER,
    "await this.#tryWrite();",
    "const late = this.#ticketOfNow() + 0.5 + ticket / 1e9; for (const id of renewed) this.#tickets.set(id, late); await this.#tryWrite(late);",
  ],
  ["a lease is renewed without a grant", RENEWER, "response.grantedIds.includes(id) &&", ""],
  [
    "a surrender leaves the gate open",
    RENEWER,
    "this.#tickets.set(leaseId, ticket);\n      this.#surrenders.set(leaseId, { revokedBy, ticket });",
    "this.#surrenders.set(leaseId, { revokedBy, ticket: present });",
  ],
  [
    "a fence is lifted when its host returns after a recovery",
    "worker/volumes/fence/host-fence.ts",
    "if (isEmpty(planned) && ",
    "if (assignedCopies(input).length === 0 && ",
  ],
  [
    "the managers are not asked when the standby is silent",
    RENEWER,
    "if (missing.length === 0 || signal.aborted) return;",
    "return;",
  ],
  [
    "a takeover does not wait for the primary's last round",
    TAKE_OVER,
    "await awaitLastRound(parts, key, limitMs, signal);",
    ";",
  ],
  [
    "a standby of any age starts without the user",
    `${OPERATIONS}/core/replace/recovery-outlook.ts`,
    "if (moment.takenAtMs + maxAgeMs < atMs)",
    "if (false)",
  ],
];

export const FENCE_MUTANTS: readonly Mutant[] = BUGS.map(([name, file, find, replace]) => ({
  name,
  file,
  find,
  replace,
  caughtBy: "test/sim/volumes/standbys/standbys.sim.test.ts",
}));
