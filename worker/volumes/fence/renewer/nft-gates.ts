/** The gates in the host's nftables. */
import { NS_PER_MS } from "../../../../shared/core/time.js";
import { type Kernel, refusedError } from "../../../network/kernel/kernel.js";
import { NftRuleset } from "../../../network/kernel/nft-ruleset.js";
import { FENCE_TABLE, fenceRules, parseTickets } from "../core/fence-rules.js";
import type { GateKernel } from "./lease-renewer.js";

export function nftGates(kernel: Kernel): GateKernel {
  const ruleset = new NftRuleset(kernel);
  return {
    uptimeMs: () => Number(process.hrtime.bigint()) / NS_PER_MS,
    readTickets: async () => {
      const command = ["nft", `list table ${FENCE_TABLE}`] as const;
      const answer = await kernel.run(command);
      if (answer.status === 0 || answer.stderr.includes("No such file or directory"))
        return parseTickets(answer.stdout);
      throw refusedError(command, answer);
    },
    write: (gates, newTicket) => ruleset.apply(fenceRules(gates, newTicket)),
  };
}
