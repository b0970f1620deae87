/** The time up to which a restore uses data. It is printed, so that a wrong zone or day is noticed. */
import { type CommandContext, printLine } from "../../context.js";

/** @returns the time in RFC 3339 @throws BadValueError */
export async function timeOfAtFlag(context: CommandContext, at: string): Promise<string> {
  const { typedTimeMs } = await import("../../flags/typed-time.js");
  return await announceTime(context, typedTimeMs("at", at, context.clock.wallMs()));
}

/** @returns the time in RFC 3339 */
export async function announceTime({ stderr }: CommandContext, atMs: number): Promise<string> {
  const { describeTime } = await import("../../flags/typed-time.js");
  printLine(stderr, `Using the data up to ${describeTime(atMs)}`);
  return new Date(atMs).toISOString();
}
