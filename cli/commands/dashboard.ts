/** `skep dashboard`: the dashboard of a manager in this machine's browser. */
import { once } from "node:events";

import { defineCommand, NO_ARGUMENTS } from "../command.js";
import { printLine } from "../context.js";
import { DashboardProxy } from "../dashboard/dashboard-proxy.js";
import { openBrowser } from "../dashboard/open-browser.js";
import { DaemonResponseError, UsageError } from "../errors.js";
import { toggle, uint } from "../flags/numbers.js";

export const dashboardCommand = defineCommand({
  name: "dashboard",
  summary: "Open the dashboard in a browser",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: {
    "no-open": toggle("Only print the address"),
    port: uint("Port on 127.0.0.1 (default: a free one)"),
  },
  async run({ client, env, interrupted, stdout }, { flags }) {
    await client.check("GET /dashboard").catch((cause: unknown) => {
      if (!(cause instanceof DaemonResponseError) || cause.code !== "not-found") throw cause;
      throw new UsageError(
        `${client.address} has no dashboard: it is Docker, or an earlier release of Skep`,
        { cause },
      );
    });
    const proxy = await DashboardProxy.listen(() => client.connect(), flags.port).catch(
      (cause: unknown) => {
        throw new UsageError(`cannot listen: ${(cause as Error).message}`, { cause });
      },
    );
    printLine(stdout, `Dashboard: ${proxy.url}`);
    printLine(stdout, "This address gives your rights to anyone on this machine. Ctrl-C ends it.");
    if (flags["no-open"] !== true) openBrowser(proxy.url, env);
    if (!interrupted.aborted) await once(interrupted, "abort");
    proxy[Symbol.dispose]();
    throw interrupted.reason as Error;
  },
});
