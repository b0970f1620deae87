import { expect, test } from "vitest";

import { readLines } from "./streams.js";

test("frames, lines and characters may be split anywhere", async () => {
  const bytes = ["größer\n", "😀\n"].flatMap((line) => {
    const text = new TextEncoder().encode(line);
    return [1, 0, 0, 0, 0, 0, 0, text.length, ...text];
  });
  for (let at = 0; at <= bytes.length; at++) {
    const body = new ReadableStream({
      start(controller) {
        for (const part of [bytes.slice(0, at), bytes.slice(at)])
          controller.enqueue(Uint8Array.from(part));
        controller.close();
      },
    });
    const headers = { "content-type": "application/vnd.docker.multiplexed-stream" };
    const lines = [];
    for await (const some of readLines(new Response(body, { headers }))) lines.push(...some);
    expect(lines).toEqual(["größer", "😀"]);
  }
});
