import { PassThrough } from "node:stream";

import { expect, test } from "vitest";

import { frameHeader } from "../../shared/docker-api/stream-frame.js";
import { CapturedStream } from "../../test/setup/run-skep.js";
import type { CommandContext } from "../context.js";
import { connectStreams } from "./attach.js";

test("output that ends within a frame is a failure", async () => {
  const stdout = new CapturedStream();
  const input = { onResize: () => () => undefined };
  const context = {
    input,
    stdout,
    interrupted: new AbortController().signal,
  } as unknown as CommandContext;
  const connection = Object.assign(new PassThrough(), { headers: {} });
  for (const part of [frameHeader("stdout", 5), "whole", frameHeader("stdout", 5), "cut"])
    connection.write(part);
  const streams = { interactive: false, tty: false, resize: () => Promise.resolve() };
  await expect(connectStreams(context, connection, streams)).rejects.toThrow("incomplete");
  expect(stdout.text).toBe("whole");
});
