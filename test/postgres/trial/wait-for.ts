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

/** Gives up on work that has no limit of its own, such as a command on a frozen host. */
export async function inTime<T>(what: string, limitMs: number, work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`timed out after ${limitMs} ms: ${what}`)), limitMs);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
