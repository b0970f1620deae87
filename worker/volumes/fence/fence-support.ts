/** Whether this host can fence tasks. */
import type { Kernel } from "../../network/kernel/kernel.js";
import { fenceRules } from "./core/fence-rules.js";

const SAMPLE = fenceRules([{ leaseId: "probe", macs: ["02:42:00:00:00:01"], ticket: 1 }], 1);

/**
 * The kernel checks the rules, and keeps none of them.
 * @param kernel undefined where the host has no cluster networks
 * @returns the reason with its remedy, or undefined if the host can
 */
export async function whyNoFence(
  kernel: Pick<Kernel, "run"> | undefined,
): Promise<string | undefined> {
  if (kernel === undefined)
    return "the host has no cluster networks, so it cannot fence a volume's tasks; run skepd as root, with Docker and nftables";
  const { status, stderr } = await kernel.run(["nft", "--check", "-f", "-"], { input: SAMPLE });
  if (status === 0) return undefined;
  const [error = ""] = stderr.trim().split("\n");
  const reason = error.replace(/^\S+: Error: /, "");
  return `the kernel cannot fence a volume's tasks (${reason}); use a kernel with nftables for bridges, CONFIG_NF_TABLES_BRIDGE`;
}
