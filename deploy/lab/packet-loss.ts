/** Makes the switch of a laboratory drop frames: a share of all, or those of one direction. */
import type { Laboratory } from "./laboratory.js";
import { SWITCH } from "./layout.js";
import { runProgram } from "./run-program.js";

export interface PacketLoss {
  /** The loss, from 1 to 100. */
  readonly percent: number;
  /**
   * The names of the sending and the receiving host. By default, frames between all hosts are
   * dropped.
   */
  readonly path?: readonly [from: string, to: string];
}

/** Drops frames until the result is disposed of. Only one such loss can be active at a time. */
export async function dropPackets(
  lab: Laboratory,
  { path, percent }: PacketLoss,
): Promise<AsyncDisposable> {
  const nft = async (command: string): Promise<void> => {
    await runProgram(lab.commandFor(SWITCH, ["nft", command]));
  };
  const match = path === undefined ? "" : `iifname "${path[0]}" oifname "${path[1]}"`;
  const rule = `${match} numgen random mod 100 <= ${percent - 1} drop`;
  await nft(
    `table bridge loss { chain forward { type filter hook forward priority 0; ${rule}; }; }`,
  );
  return { [Symbol.asyncDispose]: () => nft("delete table bridge loss") };
}
