import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { runProgram } from "./programs.js";

test("a program whose input cannot be read fails with that cause", async () => {
  const caller = { env: process.env, interrupted: new AbortController().signal };
  const input: Readable = new Readable({ read: () => void input.destroy(new Error("unreadable")) });
  await expect(runProgram(caller, ["cat"], { what: "it", input })).rejects.toThrow("unreadable");
});
