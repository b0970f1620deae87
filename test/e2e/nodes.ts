/**
 * Joins hosts and reads the state of nodes. Reads use the API, because tests poll them and each start
 * of a command line takes processor time from the daemons.
 */
import { expect } from "vitest";

import type { Node } from "../../shared/docker-api/node-spec.js";
import type { RaftReport } from "../../shared/docker-api/raft-report.js";
import { eventuallyPasses } from "./eventually.js";
import type { SkepdProcess } from "./skepd-process.js";
import { taskCommands, type TaskProcess } from "./task-processes.js";

/** The `Swarm` part of a host's `GET /info`. */
export interface LocalSwarm {
  readonly LocalNodeState: string;
  readonly NodeID: string;
  readonly NodeAddr: string;
  readonly Error: string;
  readonly RemoteManagers: readonly { readonly Addr: string }[] | null;
}

export async function swarmOf(skepd: SkepdProcess): Promise<LocalSwarm> {
  return (await skepd.request<{ readonly Swarm: LocalSwarm }>("/info")).Swarm;
}

/** The manager's advertised address as `host:port`. */
export async function managerAddress(manager: SkepdProcess): Promise<string> {
  const { NodeID } = await swarmOf(manager);
  const { ManagerStatus } = await manager.request<Node>(`/nodes/${NodeID}`);
  if (!ManagerStatus?.Addr) throw new Error(`manager ${NodeID} has no address yet`);
  return ManagerStatus.Addr;
}

export async function joinToken(
  manager: SkepdProcess,
  role: "Worker" | "Manager" = "Worker",
): Promise<string> {
  const swarm = await manager.request<{ JoinTokens: Record<typeof role, string> }>("/swarm");
  return swarm.JoinTokens[role];
}

/** @param flags of `swarm join` */
export async function join(
  worker: SkepdProcess,
  manager: SkepdProcess,
  ...flags: string[]
): Promise<void> {
  const token = ["--token", await joinToken(manager)];
  await worker.skep.output(["swarm", "join", ...token, ...flags, await managerAddress(manager)]);
}

export async function joinAsManager(joiner: SkepdProcess, manager: SkepdProcess): Promise<void> {
  const token = ["--token", await joinToken(manager, "Manager")];
  await joiner.skep.output(["swarm", "join", ...token, await managerAddress(manager)]);
}

/** Sorted lines in the words of `node ls`, such as `Leader host-a Ready` or `host-b Down`. */
export async function nodesOf(manager: SkepdProcess): Promise<string[]> {
  const lines = (await manager.request<Node[]>("/nodes")).map((node) => {
    const words = [managerStatus(node), node.Description.Hostname, capitalized(node.Status.State)];
    return words.join(" ").trim();
  });
  return lines.sort();
}

/** Waits until `nodesOf` returns these lines. */
export async function expectNodes(manager: SkepdProcess, lines: readonly string[]): Promise<void> {
  await eventuallyPasses(async () => expect(await nodesOf(manager)).toEqual(lines));
}

/** Waits until the node is listed with this IP address. */
export async function expectAddress(
  manager: SkepdProcess,
  hostname: string,
  address: string,
): Promise<void> {
  await eventuallyPasses(async () => {
    expect((await manager.request<Node>(`/nodes/${hostname}`)).Status.Addr).toBe(address);
  });
}

/**
 * Waits until each of these managers has exactly them as voters, reaches them and lists them as ready.
 * Any of them may lead. It compares ids, because a replaced host has the name of its successor.
 */
export async function expectManagers(managers: readonly SkepdProcess[]): Promise<void> {
  await eventuallyPasses(async () => {
    const ids = (await Promise.all(managers.map(swarmOf))).map(({ NodeID }) => NodeID).sort();
    for (const manager of managers) {
      const nodes = await manager.request<Node[]>("/nodes");
      const ready = nodes.filter(({ Status }) => Status.State === "ready").map(({ ID }) => ID);
      expect(ready).toEqual(expect.arrayContaining(ids));
      const { members } = await manager.request<RaftReport>("/skep/v1/swarm/raft");
      expect(members.map(({ nodeId }) => nodeId).sort()).toEqual(ids);
      for (const { role, reachability } of members) {
        expect(`${role} ${reachability}`).toMatch(/^(leader|follower) reachable$/);
      }
    }
  });
}

/** Waits until this many tasks run `sleep` on the host. @returns their processes */
export async function expectSleepingTasks(
  skepd: SkepdProcess,
  count: number,
): Promise<TaskProcess[]> {
  let tasks: TaskProcess[] = [];
  await eventuallyPasses(async () => {
    tasks = await taskCommands(skepd.dataDir);
    // For a moment a new task is still the shell that starts it.
    expect(tasks.map(({ argv }) => argv[0])).toEqual(Array.from({ length: count }, () => "sleep"));
  });
  return tasks;
}

function managerStatus({ ManagerStatus: status }: Node): string {
  if (status?.Locked === true) return "Locked";
  return status?.Leader === true ? "Leader" : capitalized(status?.Reachability);
}

function capitalized(word = ""): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}
