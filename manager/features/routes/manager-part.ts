/** The leader runs the routers, sends them their table, orders certificates, and watches the routes. */
import { within } from "../../../shared/async/time-limit.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { RouterReport } from "../../../shared/model/route-table.js";
import { programPath } from "../../../shared/program-path.js";
import { runCommand } from "../../dispatcher/node-access/tunnels/container-commands.js";
import { runInTurns } from "../../leader/loops/run-in-turns.js";
import type { ManagerPart, PartContext } from "../../manager-feature.js";
import { addressJobKeeper } from "./address-jobs/address-job-keeper.js";
import { certificateLoops } from "./certificates/certificate-keeper.js";
import { type DnsOrdersOptions, LEGO_COMMAND_LIMIT_MS } from "./certificates/dns/dns-orders.js";
import { parseCertificates } from "./certificates/route-certificates.js";
import { imageChangeKeeper } from "./image-change/image-change.js";
import { ROUTERS } from "./memory.js";
import { publishRoutes } from "./route-publisher.js";
import { routerKeeper } from "./router-keeper.js";
import { routeMonitor } from "./traffic/route-monitor.js";

const ACME_PROGRAM = programPath("manager/features/routes/certificates/acme-main.js");

export function createPart(context: PartContext): ManagerPart {
  const { clock, memory, store } = context;
  const reportOf = (nodeId: NodeId): RouterReport | undefined =>
    memory.find(ROUTERS)?.reportOf(nodeId);
  return {
    prepareTerm: (signal) =>
      runInTurns(parseCertificates(store.committed, clock.wallMs()), clock, signal),
    loops: () => [
      routeMonitor({ ...context, routers: () => memory.find(ROUTERS) }),
      routerKeeper(context),
      imageChangeKeeper(context),
      addressJobKeeper({ ...context, reportOf }),
      ...certificateLoops({
        ...context,
        acmeProgram: ACME_PROGRAM,
        runInTask: legoCommands(context),
      }),
    ],
    publisher: (options) => publishRoutes(options, memory),
  };
}

function legoCommands({ clock, tunnels }: PartContext): DnsOrdersOptions["runInTask"] {
  const title = "a command in lego's container";
  return (container, command, signal) =>
    within({ clock, tunnels, signal }, LEGO_COMMAND_LIMIT_MS, title, (limited) =>
      runCommand(limited, container, { ...command, title }),
    );
}
