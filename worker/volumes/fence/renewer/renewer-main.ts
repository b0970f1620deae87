/**
 * The process that renews the leases of this host's copies. It outlives `skepd`, and follows the last plan that it got.
 * It runs in the folder of its socket, and exits when that socket is deleted.
 *
 * Usage: `renewer-main PATH`, with the search path for `nft`.
 */
import { existsSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { json } from "node:stream/consumers";

import { SECOND_MS } from "../../../../shared/core/time.js";
import { pinoLogger } from "../../../../shared/ports/pino-logger.js";
import { systemClock as clock } from "../../../../shared/ports/system-clock.js";
import type { TlsIdentity } from "../../../../shared/rpc/tls-identity.js";
import { Kernel } from "../../../network/kernel/kernel.js";
import { type ControlAnswer, type ControlRequest, socketName } from "./control.js";
import { GrantorClients } from "./grantor-clients.js";
import { LeaseRenewer } from "./lease-renewer.js";
import { nftGates } from "./nft-gates.js";

const SOCKET_CHECK_MS = 2 * SECOND_MS;
const NEVER_ABORTED = new AbortController().signal;

async function serve(path: string): Promise<never> {
  const logger = pinoLogger("info");
  const kernel = new Kernel({ path });
  // Under this name, the changes of each second do not count as drift.
  await kernel.useNftAlias(process.cwd(), logger);
  let identity: TlsIdentity | undefined;
  const { ask } = new GrantorClients(() => identity as TlsIdentity, clock);
  const renewer = await LeaseRenewer.open({ kernel: nftGates(kernel), ask, clock, logger });
  const answer = async (socket: Socket): Promise<ControlAnswer> => {
    const request = (await json(socket.iterator({ destroyOnReturn: false }))) as ControlRequest;
    // The parsed keys are cached by the object.
    if (JSON.stringify(request.identity) !== JSON.stringify(identity)) identity = request.identity;
    return { granted: await renewer.apply(request.plan) };
  };
  const socketPath = socketName(process.pid);
  createServer({ allowHalfOpen: true }, (socket) => {
    socket.on("error", () => undefined); // `skepd` has ended, and the next one asks again
    void answer(socket)
      .catch((error: unknown) => ({ error: (error as Error).message }))
      .then((result) => socket.end(JSON.stringify(result)));
  }).listen(socketPath);
  void renewer.run(NEVER_ABORTED);
  for (;;) {
    await clock.sleep(SOCKET_CHECK_MS, NEVER_ABORTED);
    if (!existsSync(socketPath)) process.exit(0);
  }
}

void serve(process.argv[2] ?? "");
