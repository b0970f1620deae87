/**
 * Attaches veths to their bridges again after a bridge was deleted and recreated, which no engine
 * does.
 */
import type { TaskId } from "../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import { attachmentsOf } from "../core/task-attachments.js";
import { bridgeName } from "../kernel/core/link-names.js";
import { type Kernel, namespaceOf } from "../kernel/kernel.js";

/** @param pids of the tasks running on this host @throws KernelRefusedError */
export async function reattachVeths(
  kernel: Kernel,
  node: NodeNetworks,
  pids: ReadonlyMap<TaskId, number>,
): Promise<void> {
  const hostLinks = new Map((await kernel.links()).map((link) => [link.ifindex, link]));
  const lines: string[] = [];
  for (const [taskId, pid] of pids) {
    const links = await kernel.links(namespaceOf(pid)).catch(() => []); // the task has ended
    for (const { network, endpoint } of attachmentsOf(node, taskId)) {
      const inside = links.find(({ addr_info: ips = [] }) =>
        ips.some(({ local = "" }) => endpoint.addresses.includes(local)),
      );
      const outside = hostLinks.get(inside?.link_index ?? 0);
      if (outside === undefined || outside.master === bridgeName(network)) continue;
      lines.push(`link set ${outside.ifname} master ${bridgeName(network)}`);
    }
  }
  await kernel.ipBatch(lines);
}
