/** Reads the log of a container through the engine's API. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import type { LogLines, LogOptions } from "../../../shared/model/task-log.js";
import type { Clock } from "../../../shared/ports/clock.js";
import { groupLines } from "../log-groups.js";
import { advance, formatCursor, parseCursor, type Position, unreadAfter } from "../log-position.js";
import type { ContainerInspect } from "./container-state.js";
import { FrameParser, TerminalParser } from "./log-entries.js";

/** The pause before the log of a running container is requested again. */
const REOPEN_DELAY_MS = 500;

export async function* readContainerLog(
  { client, clock }: { readonly client: EngineClient; readonly clock: Clock },
  containerId: string,
  options: LogOptions,
  signal: AbortSignal,
): AsyncIterable<LogLines> {
  // dockerode would read a log that is not followed into memory as a whole.
  const path = `/containers/${containerId}/logs`;
  const inspect = (): Promise<ContainerInspect> =>
    dockerodeOf(client, signal).getContainer(containerId).inspect();
  const isTerminal = (await inspect()).Config?.Tty === true;
  let position = options.cursor === undefined ? undefined : parseCursor(options.cursor);
  for (;;) {
    const query = queryOf(options, position);
    const requestedMs = clock.wallMs();
    const chunks = await client.bytes({ method: "GET", path, query }, signal);
    const parser = isTerminal ? new TerminalParser() : new FrameParser();
    const isNew = unreadAfter(position);
    for await (const chunk of chunks) {
      for (const lines of groupLines(parser.push(chunk).filter(isNew))) {
        position = advance(position, lines);
        yield { lines, cursor: formatCursor(position) };
      }
    }
    // A log also ends before the container starts, and when the engine stops and leaves it running.
    if (!options.follow || !mayWrite(await inspect())) return;
    // Another `tail` would leave out lines that were written meanwhile.
    position ??= { time: new Date(requestedMs).toISOString().replace("Z", "000000Z"), count: 0 };
    await clock.sleep(REOPEN_DELAY_MS, signal);
  }
}

function mayWrite({ State: { Running, Status, ExitCode } }: ContainerInspect): boolean {
  // A container that could not be started stays `created`, with an exit code.
  return Running || (Status === "created" && ExitCode === 0);
}

function queryOf(
  { follow, since, streams, tail }: LogOptions,
  position: Position | undefined,
): Readonly<Record<string, string | number | boolean>> {
  const begin =
    position === undefined
      ? { ...(tail !== undefined && { tail }), ...(since !== undefined && { since }) }
      : { since: unixSeconds(position.time) };
  const stdout = streams.includes("stdout");
  const stderr = streams.includes("stderr");
  return { stdout, stderr, follow, timestamps: true, details: true, ...begin };
}

/** @param time RFC 3339 with nine decimals, which a `Date` would cut to three */
function unixSeconds(time: string): string {
  const [second = "", decimals = ""] = time.replace("Z", "").split(".");
  return `${Date.parse(`${second}Z`) / SECOND_MS}.${decimals}`;
}
