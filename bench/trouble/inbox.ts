/** The notifications of problems that a receiver on the laboratory's switch has got. It ends with the laboratory. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { PREFIX_LENGTH, SWITCH } from "../../deploy/lab/layout.js";
import { runProgram } from "../../deploy/lab/run-program.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import type { Problem } from "../../shared/docker-api/problem.js";

const RECEIVER = fileURLToPath(new URL("./receiver-main.js", import.meta.url));
const ADDRESS = "192.168.77.100";

export interface Notification {
  readonly event: string;
  readonly problem: Problem;
  readonly receivedAtMs: number;
}

export interface Inbox {
  readonly url: string;
  /** The list grows, and keeps duplicates. */
  readonly notifications: readonly Notification[];
}

interface Body {
  readonly notifications: readonly { readonly event: string; readonly problem?: Problem }[];
}

export async function startInbox(lab: Laboratory): Promise<Inbox> {
  await runProgram(
    lab.commandFor(SWITCH, ["ip", "address", "add", `${ADDRESS}/${PREFIX_LENGTH}`, "dev", "br0"]),
  );
  const [program, ...args] = lab.commandFor(SWITCH, [process.execPath, RECEIVER, ADDRESS]);
  const lines = createInterface(
    spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] }).stdout,
  );
  const [url] = (await once(lines, "line", { signal: AbortSignal.timeout(MINUTE_MS) })) as [string];
  const notifications: Notification[] = [];
  lines.on("line", (line) => {
    for (const { event, problem } of (JSON.parse(line) as Body).notifications)
      if (problem !== undefined) notifications.push({ event, problem, receivedAtMs: Date.now() });
  });
  return { url, notifications };
}
