/** The loss of all hosts of a laboratory's cluster, and the steps of `docs/guides/disaster.md` on new ones. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { eventually } from "./eventually.js";

/** Cuts the power of all at once, and boots them with empty disks. Their engines keep only these directories. */
export async function destroyHosts(
  lab: Laboratory,
  hosts: readonly string[],
  keeps: (directory: string) => boolean = () => false,
): Promise<void> {
  await Promise.all(hosts.map((host) => lab.off(host)));
  for (const host of hosts) {
    const { dockerData, skepData } = lab.host(host);
    const lost = [
      ...readdirSync(skepData).map((name) => join(skepData, name)),
      ...readdirSync(dockerData)
        .filter((name) => !keeps(name))
        .map((name) => join(dockerData, name)),
    ];
    for (const path of lost) rmSync(path, { recursive: true });
  }
  await Promise.all(hosts.map((host) => lab.on(host)));
}

/** For `destroyHosts`: the images stand for those that new hosts would pull from a registry. */
export function isNoData(directory: string): boolean {
  return !["containers", "network", "volumes"].includes(directory);
}

/**
 * Restores the state on the first host, lets the others join as managers, and removes the lost nodes.
 * @param repository the arguments of `skep backup setup`
 */
export async function restoreCluster(
  lab: Laboratory,
  [first = "", ...others]: readonly string[],
  repository: readonly string[],
): Promise<void> {
  await skepOn(lab, first, "swarm", "restore", ...repository);
  const own = await skepOn(lab, first, "info", "--format={{.Swarm.NodeID}}");
  const lost = (await skepOn(lab, first, "node", "ls", "--quiet"))
    .split("\n")
    .filter((id) => id !== own);
  await joinAsManagers(lab, first, others);
  await eventually("the lost nodes to be down", async () => {
    const states = await skepOn(
      lab,
      first,
      "node",
      "inspect",
      "--format={{.Status.State}}",
      ...lost,
    );
    return states.split("\n").every((state) => state === "down") || undefined;
  });
  await skepOn(lab, first, "node", "rm", "--force", ...lost);
}

export async function joinAsManagers(
  lab: Laboratory,
  manager: string,
  hosts: readonly string[],
): Promise<void> {
  const token = await skepOn(lab, manager, "swarm", "join-token", "--quiet", "manager");
  for (const host of hosts)
    await skepOn(lab, host, "swarm", "join", "--token", token, lab.host(manager).address);
}

export async function skepOn(lab: Laboratory, host: string, ...words: string[]): Promise<string> {
  return (
    await runProgram(lab.commandFor(host, ["skep", ...words]), { env: lab.environment() })
  ).trim();
}
