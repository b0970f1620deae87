/** Prints the command that joins another host to the swarm. */
import type { CommandContext } from "../../context.js";

export type JoinRole = "worker" | "manager";

export async function printJoinCommands(
  { client, stdout }: Pick<CommandContext, "client" | "stdout">,
  nodeId: string,
  roles: readonly JoinRole[],
): Promise<void> {
  const [node, swarm] = await Promise.all([
    client.request("GET /nodes/:id", { id: nodeId }),
    client.request("GET /swarm"),
  ]);
  const address = node.ManagerStatus?.Addr;
  if (address === undefined) return;
  for (const role of roles) {
    const token = role === "worker" ? swarm.JoinTokens.Worker : swarm.JoinTokens.Manager;
    stdout.write(
      `To add a ${role} to this swarm, run the following command:\n\n` +
        `    skep swarm join --token ${token} ${address}\n\n`,
    );
  }
}
