/** Polls slowly, because the hosts share this machine's processors with the trial. */
import { setTimeout as sleep } from "node:timers/promises";

import { eventually } from "../../e2e/eventually.js";
import { patienceMs } from "../../setup/patience.js";

export const POLL_MS = 400;

export async function waitFor(
  what: string,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  const check = async (): Promise<true | undefined> => {
    await sleep(POLL_MS);
    return (await holds()) || undefined;
  };
  await eventually(what, check, patienceMs(240_000));
}
