import { expect, test } from "vitest";

import { untypedMessage } from "./protos.js";

/** The first half of an emoji, as protobufjs writes a short text that was cut there. */
const HALF_CHARACTER = [0xed, 0xa0, 0xbd];

test("a text that is no valid UTF-8 does not make its message unreadable", () => {
  const update = untypedMessage("skep.dispatcher.v1.TaskStatusUpdate");
  const bytes = Buffer.from([0x0a, 4, ...Buffer.from("a"), ...HALF_CHARACTER]);
  expect(update.decode(bytes)).toMatchObject({ taskId: "a\uFFFD\uFFFD\uFFFD" });
});

test("a map with such a text can be read too", () => {
  const request = untypedMessage("skep.forward.v1.HttpRequest");
  const entry = [0x0a, 3, ...HALF_CHARACTER, 0x12, 3, ...HALF_CHARACTER];
  expect(request.decode(Buffer.from([0x1a, entry.length, ...entry]))).toMatchObject({
    headers: { "\uFFFD\uFFFD\uFFFD": "\uFFFD\uFFFD\uFFFD" },
  });
});
