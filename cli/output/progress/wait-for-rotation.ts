/** Shows the progress of a rotation of the root certificate, and returns when it is complete. */
import { createHash } from "node:crypto";

import type { Swarm } from "../../../shared/docker-api/swarm-spec.js";
import type { CommandContext } from "../../context.js";
import { rotationProgress } from "./core/rotation-rows.js";
import { createDisplay, NO_DISPLAY } from "./display.js";
import { Poller } from "./poller.js";

export async function waitForRotation(
  context: CommandContext,
  { progress }: { readonly progress: "shown" | "quiet" },
): Promise<"complete" | "interrupted"> {
  const { client, interrupted, stdout } = context;
  const display = progress === "quiet" ? NO_DISPLAY : createDisplay(stdout);
  const poller = new Poller(context);
  let shown = "";
  try {
    for (;;) {
      const swarm = await client.request("GET /swarm");
      const nodes = await client.request("GET /nodes");
      const { isDone, rows } = rotationProgress(swarm, nodes, digestOf(swarm));
      display.show(rows);
      if (isDone) return "complete";
      const now = JSON.stringify(rows);
      poller.adjustInterval({ hasChanged: now !== shown });
      shown = now;
      await poller.wait();
    }
  } catch (error) {
    if (!interrupted.aborted) throw error;
    stdout.write(
      "Operation continuing in background.\nUse `skep info` to check whether it is in progress.\n",
    );
    return "interrupted";
  }
}

function digestOf({ TLSInfo: tls }: Swarm): string {
  const digest = createHash("sha256").update(tls?.TrustRoot ?? "");
  return `sha256:${digest.digest("hex")}`;
}
