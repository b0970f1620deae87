/**
 * Partial network partitions: the switch drops all frames between two hosts, while both still reach
 * the others. This is harder for a cluster than a disconnected host, because the other nodes see
 * both hosts as healthy.
 */
import { commandInNetworkOf } from "./host-command.js";
import { LabError } from "./lab-error.js";
import { runProgram } from "./run-program.js";

/** Created by `up` in the switch's network namespace. */
export const PARTITIONS_TABLE = `
table bridge lab {
  set apart { type ifname . ifname; }
  chain forward {
    type filter hook forward priority 0
    iifname . oifname @apart drop
  }
}`;

/** `one way`: only the frames that the first host sends to the second. */
export type Direction = "both ways" | "one way";

/** @throws LabError if nothing would change. */
export async function setPartition(
  switchPid: number,
  [host, other]: readonly [string, string],
  state: "apart" | "together",
  direction: Direction,
): Promise<void> {
  if (host === other) throw new LabError(`${host} cannot be cut off from itself`);
  const blocked = await listPartitions(switchPid);
  const paths = [{ from: host, to: other }];
  if (direction === "both ways") paths.push({ from: other, to: host });
  const changed = paths.filter(
    ({ from, to }) => (blocked.get(from) ?? []).includes(to) !== (state === "apart"),
  );
  if (changed.length === 0) {
    const present = state === "apart" ? "already" : "not";
    throw new LabError(
      direction === "one way"
        ? `the way from ${host} to ${other} is ${present} cut`
        : `${host} and ${other} are ${present} cut off from each other`,
    );
  }
  const verb = state === "apart" ? "add" : "delete";
  const pairs = changed.map(({ from, to }) => `"${from}" . "${to}"`).join(", ");
  const command = `${verb} element bridge lab apart { ${pairs} }`;
  await runProgram(commandInNetworkOf(switchPid, ["nft", command]));
}

/** Blocked receivers by sender, sorted; read from the kernel. */
export async function listPartitions(
  switchPid: number,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const list = ["nft", "--json", "list", "set", "bridge", "lab", "apart"] as const;
  const stdout = await runProgram(commandInNetworkOf(switchPid, list));
  const { nftables } = JSON.parse(stdout) as {
    nftables: { set?: { elem?: { concat: [string, string] }[] } }[];
  };
  const pairs = nftables.flatMap(({ set }) => set?.elem ?? []).map(({ concat }) => concat);
  const senders = new Set(pairs.map(([sender]) => sender));
  const receiversOf = (host: string): string[] =>
    pairs
      .filter(([sender]) => sender === host)
      .map(([, receiver]) => receiver)
      .sort();
  return new Map([...senders].map((host) => [host, receiversOf(host)]));
}
