/** Hosts in namespaces, with a container for each task of their networks. */
import type { NodeId } from "../../shared/model/ids.js";
import type { IngressPort } from "../../shared/model/node-networks.js";
import { IngressReconciler } from "../../worker/network/ingress/ingress-reconciler.js";
import { bridgeName } from "../../worker/network/kernel/core/link-names.js";
import { Kernel } from "../../worker/network/kernel/kernel.js";
import { OverlayReconciler } from "../../worker/network/overlay/overlay-reconciler.js";
import type { Namespaces } from "./namespaces.js";
import { namespacePath, PATH } from "./namespaces.js";
import { gatewayOf, HOSTS, macOf, nodeNetworksFor, type TestNetwork } from "./two-hosts.js";

export interface TestHosts {
  readonly spaces: Namespaces;
  readonly hosts: readonly {
    readonly nodeId: NodeId;
    readonly name: string;
    readonly kernel: Kernel;
  }[];
  readonly tasks: ReadonlyMap<string, string>;
}

/** Two hosts with their overlays configured, and a container for each task. */
export async function createHosts(
  spaces: Namespaces,
  networks: readonly TestNetwork[],
): Promise<TestHosts> {
  const switchName = spaces.addSwitch();
  const hosts = HOSTS.map(({ nodeId, address }) => {
    const name = spaces.addHost(nodeId, switchName, `${address}/24`);
    return { nodeId, name, kernel: new Kernel({ path: PATH, namespace: namespacePath(name) }) };
  });
  const mtus = new Map<TestNetwork, number | undefined>();
  for (const { nodeId, kernel } of hosts) {
    const keeper = new OverlayReconciler(kernel);
    await keeper.apply(nodeNetworksFor(nodeId, networks));
    keeper.closeIdle();
    for (const network of networks) mtus.set(network, keeper.mtuOf(network));
  }
  const tasks = networks.flatMap((network) =>
    network.tasks.map(({ taskId, nodeId, address }) => {
      const host = hosts.find((one) => one.nodeId === nodeId)?.name ?? "";
      const link = {
        bridge: bridgeName(network),
        mac: macOf(address),
        address,
        prefix: 24,
        gateway: gatewayOf(network, nodeId),
        mtu: mtus.get(network),
      };
      return [taskId, spaces.addContainer(taskId, host, link)] as const;
    }),
  );
  return { spaces, hosts, tasks: new Map(tasks) };
}

/** Publishes the port on every host, with all backends. */
export async function publishPort(
  world: TestHosts,
  networks: readonly TestNetwork[],
  port: { readonly publishedPort: number; readonly backends: IngressPort["backends"] },
): Promise<void> {
  const published = { protocol: "tcp", targetPort: 80, spread: "cluster", ...port } as const;
  for (const { kernel, nodeId } of world.hosts) {
    const keeper = new IngressReconciler(kernel, nodeId);
    const node = nodeNetworksFor(nodeId, networks, [published]);
    await keeper.apply(node);
    await keeper.applyDeferred(node, []);
    keeper.closeIdle();
  }
}

export function nameOf({ tasks }: TestHosts, taskId: string): string {
  return tasks.get(taskId) ?? "";
}
