// Where hosts find their cluster: files, folders, addresses and programs.
import { chmod, mkdir, readdir, stat, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { temporaryFolder } from "../../../test/test-host.js";
import { formatJoinDocument, parseJoinDocument } from "./join-document.js";
import { openJoinSource } from "./open-join-source.js";
import { WebSource } from "./web-source.js";

const { signal } = new AbortController();
const TOKEN = `SWMTKN-1-${"a".repeat(50)}-${"b".repeat(25)}`;

test.each(["", "exec:", "http://example.com/x", "ftp:x", "https://"])("refuses %j", (text) => {
  expect(() => openJoinSource(text)).toThrow(/^invalid source "/);
});

test("a join document is read as it was written", () => {
  const cluster = { managers: ["[::1]:2377", "10.0.0.1:2377"], token: TOKEN };
  const text = formatJoinDocument({ ...cluster, clusterId: "c1" }, "worker");
  expect(parseJoinDocument(Buffer.from(text), "w.yaml", "worker")).toEqual({
    managers: ["10.0.0.1:2377", "[::1]:2377"],
    token: TOKEN,
  });
});

test.each<[text: string, message: string]>([
  [`worker-token: ${TOKEN}`, "j names no managers"],
  [`managers: host1\nmanager-token: ${TOKEN}`, "j has no worker-token"],
  ["managers: host1\nworker-token: SWMTKN", "invalid join token: it must start with"],
  [`managers: host1\nworkertoken: ${TOKEN}`, 'j:2: unknown key "workertoken": did you mean'],
])("refuses the join document %j", (text, message) => {
  expect(() => parseJoinDocument(Buffer.from(text), "j", "worker")).toThrow(message);
});

test("a file is only read, and may appear later", async () => {
  const path = join(await temporaryFolder(), "join.yaml");
  const source = openJoinSource(path);
  expect(await source.read("worker", signal)).toBeUndefined();
  await writeFile(path, "managers: []");
  expect(String(await source.read("worker", signal))).toBe("managers: []");
  expect(await source.isWritable()).toBe(false);
});

test("of many hosts a folder chooses one, and only with a permission", async () => {
  const folder = await temporaryFolder();
  const hosts = Array.from({ length: 20 }, (_, i) => `host${i}`);
  const claims = async (): Promise<(string | undefined)[]> => {
    const claimed = hosts.map((id) => openJoinSource(folder).claim(id, signal));
    return [...new Set(await Promise.all(claimed))];
  };
  expect(await claims()).toEqual([undefined]);
  await writeFile(join(folder, "new-cluster"), "");
  const [chosen, ...others] = (await claims()).filter((id) => id !== undefined);
  expect(others).toEqual([]);
  // A second permission changes nothing while the first is in use.
  await writeFile(join(folder, "new-cluster"), "");
  expect(await claims()).toEqual([chosen]);
  expect(await readdir(folder)).toEqual([`founder-${chosen ?? ""}`, "new-cluster"]);
});

test("join documents in a folder are for its owner only", async () => {
  const folder = await temporaryFolder();
  const source = openJoinSource(folder);
  await source.write("manager", "managers: []", signal);
  expect(String(await source.read("manager", signal))).toBe("managers: []");
  expect((await stat(join(folder, "manager.yaml"))).mode & 0o777).toBe(0o600);
});

test("a path that cannot be read is an error with a reason", async () => {
  const folder = await temporaryFolder();
  await mkdir(join(folder, "worker.yaml"));
  await expect(openJoinSource(folder).read("worker", signal)).rejects.toThrow(/^EISDIR/);
});

/** A parameter store in a folder; `ln` is atomic, as the stores of clouds are. */
const STORE = `#!/bin/sh
cd "$1"
case "$2" in
  read) cat "$3" 2>/dev/null || true ;;
  claim) echo "$3" > "new.$3"; ln "new.$3" founder 2>/dev/null; cat founder ;;
  write) cat > "$3" ;;
  *) echo "no such request" >&2; exit 3 ;;
esac
`;

test("a program reads, chooses and writes", async () => {
  const folder = await temporaryFolder();
  const program = join(folder, "store");
  await writeFile(program, STORE);
  await chmod(program, 0o755);
  const source = openJoinSource(`exec:${program} ${folder}`);
  expect(await source.read("worker", signal)).toBeUndefined();
  expect(await source.claim("host1", signal)).toBe("host1");
  expect(await source.claim("host2", signal)).toBe("host1");
  await source.write("worker", "managers: []", signal);
  expect(String(await source.read("worker", signal))).toBe("managers: []");
});

test("a program that fails is an error with the last line of its output", async () => {
  const source = openJoinSource("exec:/bin/sh -c exit");
  expect(await source.read("worker", signal)).toBeUndefined();
  const failing = openJoinSource("exec:/bin/cat");
  await expect(failing.read("worker", signal)).rejects.toThrow(
    /^"\/bin\/cat read worker" failed: .*worker/,
  );
  const missing = openJoinSource("exec:/nowhere/store");
  await expect(missing.read("worker", signal)).rejects.toThrow(/ENOENT/);
});

test("an address is read; its query stays out of messages", async () => {
  const server = createServer(({ url = "" }, response) => {
    if (url.startsWith("/denied")) response.statusCode = 403;
    if (url.startsWith("/none")) response.statusCode = 404;
    response.end(url);
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await new Promise((resolve) => server.once("listening", resolve));
  const origin = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
  const read = (path: string): Promise<Uint8Array | undefined> =>
    new WebSource(new URL(path, origin)).read("worker", signal);
  expect(String(await read("/join?signature=secret"))).toBe("/join?signature=secret");
  expect(await read("/none")).toBeUndefined();
  await expect(read("/denied?signature=secret")).rejects.toThrow(
    `${origin}/denied responds with status 403`,
  );
});
