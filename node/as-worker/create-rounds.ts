/** Creates the rounds of this host's standbys, and lets other nodes call them and renew their leases. */
import { readFileSync } from "node:fs";
import { uptime } from "node:os";
import { join } from "node:path";

import { SECOND_MS } from "../../shared/core/time.js";
import { newId } from "../../shared/model/ids.js";
import type { Random } from "../../shared/ports/random.js";
import { serveRenewals, standbyGrantor } from "../../worker/volumes/fence/standby-grantor.js";
import { HostRounds, type HostRoundsOptions } from "../../worker/volumes/standby/host-rounds.js";
import { ledgerFiles } from "../../worker/volumes/standby/ledger-store.js";
import { rpcDial, serveRounds } from "../../worker/volumes/standby/rpc-link.js";
import type { WorkerOptions } from "./worker-options.js";

export type RoundParts = Pick<
  HostRoundsOptions,
  "assigned" | "fence" | "holds" | "onChange" | "snapshots" | "users"
>;

export function createRounds(options: WorkerOptions, parts: RoundParts): HostRounds {
  const { clock, dataDir, identity, peers } = options;
  const { nodeId } = identity.node;
  const logger = options.logger.child({ part: "rounds" });
  const random = options.random.fork("rounds");
  const grantor = standbyGrantor({ nodeId, clock, assignments: () => parts.assigned.current });
  const rounds = new HostRounds({
    ...parts,
    nodeId,
    grantor,
    files: ledgerFiles(join(dataDir, "worker"), logger),
    dial: rpcDial(identity, clock),
    boot: { bootId: readBootId(random), uptimeMs: uptime() * SECOND_MS },
    clock,
    random,
    logger,
  });
  peers?.add((server) => {
    serveRenewals(server, grantor);
    serveRounds(server, rounds.receiver, clock);
  });
  return rounds;
}

/** Without the kernel's id, each start of the daemon counts as a reboot, which can only make a standby look older. */
function readBootId(random: Random): string {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    return newId(random);
  }
}
