import { Duplex, duplexPair } from "node:stream";
import { buffer } from "node:stream/consumers";

import { expect, test } from "vitest";

import { CommandRelay, type CommandState, READ_AHEAD_BYTES } from "./command-relay.js";
import { frameHeader } from "./docker-api/stream-frame.js";
import { ManualClock } from "./ports/manual-clock.js";

const CHUNK = Buffer.alloc(2 ** 20, "x");
const CHUNKS_MAX = READ_AHEAD_BYTES / CHUNK.length;

/** A running command with so many chunks of output, whose client has not read for a minute. */
async function stalled(chunks: number) {
  const clock = new ManualClock();
  const command = { left: chunks, state: Promise.resolve<CommandState>("running") };
  const engine: Duplex = new Duplex({ read: () => engine.push(command.left-- > 0 ? CHUNK : null) });
  const [client, reader] = duplexPair();
  void new CommandRelay({ client, clock, engine, readState: () => command.state }).run();
  await clock.advance(60_000);
  const enter = async (state: CommandState | "silent"): Promise<void> => {
    command.state = state === "silent" ? new Promise(() => undefined) : Promise.resolve(state);
    await clock.advance(1_000);
  };
  const isComplete = async (): Promise<boolean> => {
    command.state = Promise.resolve("ended");
    return (await buffer(reader)).subarray(-8).equals(frameHeader("stdout", 0));
  };
  return { engine, enter, isComplete };
}

test.each(["ended", "silent"] as const)(
  "it reads ahead only once the state is %s",
  async (state) => {
    const { engine, enter } = await stalled(CHUNKS_MAX / 2);
    expect(engine.readableEnded).toBe(false);
    await enter(state);
    expect(engine.readableEnded).toBe(true);
  },
);

test.each([
  ["ended", false],
  ["running", true],
] as const)(
  "beyond the limit, output of a command that is %s is complete: %s",
  async (state, is) => {
    const { engine, enter, isComplete } = await stalled(CHUNKS_MAX * 2);
    await enter("unknown");
    await enter(state);
    expect(engine.readableEnded).toBe(false);
    expect(await isComplete()).toBe(is);
  },
);
