/** `skep monitor`: the outside monitor, which raises an alarm when the cluster stops calling it. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { MonitorStatus } from "../../../shared/records/monitor.js";
import { type Command, defineCommand, NO_ARGUMENTS } from "../../command.js";
import { type CommandContext, printLine } from "../../context.js";
import { readSecretUrl, SECRET_URL_FLAGS } from "../../secret-url.js";
import { describeMonitor } from "./describe-monitor.js";

/** This is enough for a call of the former URL and a call of the new URL to time out. */
const FIRST_CALL_LIMIT_MS = 30 * SECOND_MS;
const POLL_MS = 200;

const setCommand = defineCommand({
  name: "set",
  summary: "Set the URL that the cluster calls every minute; asks for it",
  synopsis: "[OPTIONS]",
  arguments: NO_ARGUMENTS,
  flags: SECRET_URL_FLAGS,
  async run(context, { flags }) {
    const body = { URL: await readSecretUrl(context, flags) };
    await context.client.request("POST /skep/v1/monitor", { body });
    const status = await waitForFirstCall(context);
    if (status.State === "failed")
      throw new UnavailableError(`the URL is stored, but its first call failed: ${status.Message}`);
    printStatus(context, status);
  },
});

/** A mistyped URL must be noticed now, because a check that was never called may raise no alarm. */
async function waitForFirstCall({
  client,
  clock,
  interrupted,
}: CommandContext): Promise<MonitorStatus> {
  const deadlineMs = clock.nowMs() + FIRST_CALL_LIMIT_MS;
  while (clock.nowMs() < deadlineMs) {
    const status = await client.request("GET /skep/v1/monitor");
    if (status.State !== "pending") return status;
    await clock.sleep(POLL_MS, interrupted);
  }
  throw new UnavailableError("the URL is stored, but the leader has not called it yet");
}

function printStatus({ clock, stdout }: CommandContext, status: MonitorStatus): void {
  printLine(stdout, `Outside monitor: ${describeMonitor(status, clock.wallMs())}`);
}

const statusCommand = defineCommand({
  name: "status",
  aliases: ["show"],
  summary: "Show the result of the last call, or why calls are withheld",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run(context) {
    printStatus(context, await context.client.request("GET /skep/v1/monitor"));
  },
});

const testCommand = defineCommand({
  name: "test",
  summary: "Call the URL from the leader now, even if calls are withheld",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run({ client, stdout }) {
    const { Message, State } = await client.request("POST /skep/v1/monitor/test");
    if (State !== "delivered") throw new UnavailableError(`the call failed: ${Message}`);
    printLine(stdout, `Delivered: ${Message}`);
  },
});

const removeCommand = defineCommand({
  name: "rm",
  aliases: ["remove"],
  summary: "Remove the URL, and stop the calls",
  synopsis: "",
  arguments: NO_ARGUMENTS,
  flags: {},
  async run({ client, stdout }) {
    await client.request("DELETE /skep/v1/monitor");
    printLine(stdout, "The calls have stopped. Pause the monitor's check, or it raises an alarm.");
  },
});

export const MONITOR_COMMANDS: readonly Command[] = [
  removeCommand,
  setCommand,
  statusCommand,
  testCommand,
];
