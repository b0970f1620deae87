// Text files as editors of all systems save them.
import { expect, test } from "vitest";

import { FakeDaemon } from "../test/setup/fake-daemon.js";
import { runSkep, type SkepRun } from "../test/setup/run-skep.js";
import { decodeText } from "./text-file.js";

const TEXT = "CITY=Köln\nSIGN=€\n";

function utf16be(text: string): Buffer {
  return Buffer.from(text, "utf16le").swap16();
}

const READABLE: readonly (readonly [name: string, bytes: Buffer])[] = [
  ["UTF-8", Buffer.from(TEXT)],
  ["UTF-8 with a byte-order mark", Buffer.from(`\uFEFF${TEXT}`)],
  ["UTF-16 of Windows", Buffer.from(`\uFEFF${TEXT}`, "utf16le")],
  ["big-endian UTF-16", utf16be(`\uFEFF${TEXT}`)],
  ["Windows line ends", Buffer.from(TEXT.replaceAll("\n", "\r\n"))],
  ["old Mac line ends", Buffer.from(TEXT.replaceAll("\n", "\r"))],
];

test.each(READABLE)("%s", (_name, bytes) => {
  expect(decodeText(bytes, "a.env")).toBe(TEXT);
});

test("a carriage return within a line stays", () => {
  expect(decodeText(Buffer.from("A=1\rB=2\n"), "a.env")).toBe("A=1\rB=2\n");
});

const REFUSED: readonly (readonly [name: string, bytes: Buffer, message: string])[] = [
  [
    "Windows-1252",
    Buffer.from("A=1\r\nCITY=Köln\r\n", "latin1"),
    "line 2 of a.env is not UTF-8: save the file as UTF-8",
  ],
  [
    "Windows-1252 with old Mac line ends",
    Buffer.from("A=1\rB=2\rCITY=Köln", "latin1"),
    "line 3 of a.env is not UTF-8",
  ],
  ["UTF-16 without a mark", Buffer.from("A=1\n", "utf16le"), "line 1 of a.env has a NUL character"],
  ["a binary file", Buffer.from("A=1\nB=\0\n"), "line 2 of a.env has a NUL character"],
];

test.each(REFUSED)("refuses %s", (_name, bytes, message) => {
  expect(() => decodeText(bytes, "a.env")).toThrow(message);
});

test.each(READABLE)("--env-file reads %s", async (_name, bytes) => {
  await using daemon = await FakeDaemon.start({ "POST /services/create": () => ({ ID: "s" }) });
  expect(await createWith(daemon, bytes)).toMatchObject({ status: 0, stderr: "" });
  expect(daemon.changes[0]?.body).toMatchObject({
    TaskTemplate: { ContainerSpec: { Env: ["CITY=Köln", "SIGN=€"] } },
  });
});

test("--env-file creates nothing from a file of another encoding", async () => {
  await using daemon = await FakeDaemon.start({});
  const { status, stderr } = await createWith(daemon, Buffer.from("CITY=Köln", "latin1"));
  expect([status, stderr]).toEqual([1, "line 1 of a.env is not UTF-8: save the file as UTF-8\n"]);
  expect(daemon.changes).toEqual([]);
});

test("--env-file keeps quotes as Docker does, and says so", async () => {
  await using daemon = await FakeDaemon.start({ "POST /services/create": () => ({ ID: "s" }) });
  const { stderr } = await createWith(daemon, Buffer.from('A="b"'));
  expect(stderr).toContain("a.env: the value of A keeps its quotes");
  expect(daemon.changes[0]?.body).toHaveProperty("TaskTemplate.ContainerSpec.Env", ['A="b"']);
});

function createWith(daemon: FakeDaemon, file: Uint8Array): Promise<SkepRun> {
  const line = "service create --detach --no-resolve-image --quiet --env-file a.env web";
  return runSkep(line.split(" "), {
    socketPath: daemon.socketPath,
    files: { "a.env": file },
    // Without the registry login of this machine.
    env: { DOCKER_CONFIG: "/nowhere" },
  });
}
