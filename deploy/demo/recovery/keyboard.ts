/** Lets the user choose what to break. */
import { on } from "node:events";
import { emitKeypressEvents } from "node:readline";

import { REPLICAS } from "./core/figures.js";
import type { Experiment, Scenario } from "./experiment.js";
import { HOSTS } from "./testbed.js";

const FAULT_KEYS = (["cut", "kill", "pause"] as const).flatMap((fault) =>
  HOSTS.map((host) => ({ fault, host })),
);
const HELP = `
                     host1  host2  host3
  pull the cable       1      2      3     Any key of a broken host repairs it.
  kill the daemon      4      5      6     Enter: the prepared scenario
  pause the host       7      8      9     q: finish, and write the report
`;
const CTRL_C = "\u0003";
const STATE_EVERY_MS = 100;

export interface PressedKey {
  readonly key: string;
  /** The time since the previous key was handled. */
  readonly afterMs: number;
  /** The cluster had recovered from all faults so far. */
  readonly hadRecovered: boolean;
}

/**
 * @param prepared what Enter does
 * @param pressed receives the keys
 */
export function byKeyboard(prepared: Scenario, pressed: PressedKey[]): Scenario {
  return async (experiment) => {
    const { stdin } = process;
    const interrupt = (key: string | undefined): void => {
      if (key === CTRL_C) process.kill(process.pid, "SIGINT"); // a raw terminal sends no signal
    };
    emitKeypressEvents(stdin);
    stdin.setRawMode(true).on("keypress", interrupt).resume();
    console.log(HELP);
    const printing = printChanges(experiment);
    let handledMs = experiment.elapsedMs;
    try {
      for await (const [key] of on(stdin, "keypress", { signal: experiment.signal })) {
        const hadRecovered =
          experiment.observer.samples.at(-1)?.running.length === REPLICAS &&
          experiment.observer.brokenHosts.size <= 1;
        pressed.push({ key: String(key), afterMs: experiment.elapsedMs - handledMs, hadRecovered });
        if (key === "q") return;
        await handleKey(String(key), experiment, prepared);
        handledMs = experiment.elapsedMs;
      }
    } finally {
      clearInterval(printing);
      stdin.setRawMode(false).off("keypress", interrupt).pause();
    }
  };
}

/**
 * Presses the same keys after the same pauses. Where the user saw a recovery, this cluster gets the
 * time to recover, too.
 */
export function replay(prepared: Scenario, pressed: readonly PressedKey[]): Scenario {
  return async (experiment) => {
    for (const { afterMs, hadRecovered, key } of pressed) {
      await experiment.sleep(afterMs);
      if (hadRecovered) await experiment.waitUntilWhole();
      await handleKey(key, experiment, prepared);
    }
  };
}

async function handleKey(key: string, experiment: Experiment, prepared: Scenario): Promise<void> {
  const { brokenHosts } = experiment.observer;
  const chosen = FAULT_KEYS[Number(key) - 1];
  if (chosen !== undefined) {
    const { fault, host } = chosen;
    await (brokenHosts.has(host) ? experiment.repair(host) : experiment.inject(fault, host));
    if (brokenHosts.size > 1)
      experiment.print("no quorum: tasks run on, but nothing is changed or replaced");
  } else if (key === "\r" && brokenHosts.size > 0) {
    experiment.print(`repair ${[...brokenHosts].join(" and ")} first`);
  } else if (key === "\r") {
    await experiment.waitUntilWhole();
    await prepared(experiment);
  }
}

function printChanges(experiment: Experiment): NodeJS.Timeout {
  let printed = "";
  return setInterval(() => {
    const { leader = "none", targets } = experiment.observer;
    const counts = HOSTS.map(
      (name) => `${name} ${targets.filter(({ host }) => host === name).length}`,
    );
    const state = `tasks: ${counts.join(", ")}; leader: ${leader}`;
    if (state !== printed) experiment.print(state);
    printed = state;
  }, STATE_EVERY_MS);
}
