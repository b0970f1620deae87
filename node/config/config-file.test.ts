/** The configuration file: every flag, and the line of each mistake. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, test } from "vitest";

import { flagParser, type Flags, readFlags } from "./flags.js";

const folder = mkdtempSync(join(tmpdir(), "skep-config-"));
const path = join(folder, "skepd.yaml");
afterAll(() => {
  rmSync(folder, { recursive: true });
});

function flagsWith(content: string | Uint8Array, args: readonly string[] = []): Promise<Flags> {
  writeFileSync(path, content);
  return readFlags(["--config", path, ...args]);
}

test("sets what the command line leaves out", async () => {
  const content = `
    data-dir: /data
    listen-addr: 127.0.0.1:7
    manager-addr: [10.0.0.1, "10.0.0.2:99"]
    engine: process
    generic-resource: gpu=UUID1
    hostname: 0123
  `;
  expect(await flagsWith(content, ["--engine", "docker", "--manager-addr", "10.0.0.9"])).toEqual({
    ...flagParser().opts(),
    config: path,
    dataDir: "/data",
    listenAddr: { host: "127.0.0.1", port: 7 },
    managerAddr: ["10.0.0.9:2377"],
    engine: "docker",
    genericResource: ["gpu=UUID1"],
    hostname: "0123",
  });
});

const TEXT = "hostname: köln\nnetworks: off\n";
test.each<[name: string, bytes: Uint8Array]>([
  ["UTF-8 with a byte-order mark", Buffer.from(`\uFEFF${TEXT}`)],
  ["UTF-16 of Windows", Buffer.from(`\uFEFF${TEXT}`, "utf16le")],
  ["Windows line ends", Buffer.from(TEXT.replaceAll("\n", "\r\n"))],
  ["old Mac line ends", Buffer.from(TEXT.replaceAll("\n", "\r"))],
  ["JSON", Buffer.from('{"hostname": "köln", "networks": "off"}')],
])("reads %s", async (_name, bytes) => {
  expect(await flagsWith(bytes)).toMatchObject({ hostname: "köln", networks: "off" });
});

test.each<[content: string, message: string]>([
  ["engine: auto\ndat-dir: /x", '2: unknown key "dat-dir": did you mean data-dir?'],
  ["engine: auto\n\ndataDir: /x", '3: unknown key "dataDir": did you mean data-dir?'],
  ["--log_level: info", '1: unknown key "--log_level": did you mean log-level?'],
  ["cpu-shares: 3", '1: unknown key "cpu-shares": the keys are data-dir, socket, listen-addr, '],
  ["config: /x", '1: unknown key "config"'],
  ["engine: Docker", '1: engine: "Docker": Allowed choices are auto, docker, process.'],
  ["listen-addr: 10.0.0.1:99999", '1: listen-addr: invalid listen address "10.0.0.1:99999"'],
  ["manager-addr:\n  - 10.0.0.1\n  - host1", '1: manager-addr: invalid remote address "host1"'],
  ["generic-resource: [gpu=a, gpu=a]", "1: generic-resource: generic resource"],
  ["socket: [/a, /b]", "1: socket takes one value, not a list"],
  ["socket:\n  path: /a", "1: socket needs a value, or a list of values"],
  ["engine: auto\nsocket:\n", "2: socket needs a value"],
  ["socket: /a\nengine: auto\nsocket: /b", "3: socket is already set on line 1"],
  ["socket: *.sock", "1: a value that begins with * needs quotes"],
  ["socket: @skep", "1: a value that begins with @ needs quotes"],
  ["engine=auto", '1: expected lines such as "data-dir: value"'],
  ["engine: auto\nsocket=/a", "2: Implicit map keys need to be followed by map values"],
  [
    "engine:\u00a0auto\nsocket: /a",
    "1: Implicit keys need to be on a single line (replace the no-break",
  ],
  ["engine: auto\n---\nsocket: /a", "2: "],
])("refuses %j", async (content, message) => {
  await expect(flagsWith(content)).rejects.toThrow(`${path}:${message}`);
});

test("an empty file sets nothing, and a missing one is an error if it was named", async () => {
  expect(await flagsWith("# engine: process\n")).toMatchObject({ engine: "auto" });
  const missing = readFlags(["--config", join(folder, "none.yaml")]);
  await expect(missing).rejects.toThrow(/cannot read the configuration file: .*none\.yaml/);
});
