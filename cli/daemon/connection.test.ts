/** Connections to a daemon on another host: with certificates, and through SSH. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { dockerSwarm } from "../../test/samples/docker-swarm.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";
import { parseAddress } from "./endpoint.js";
import { sshArguments } from "./ssh-process.js";

const TLS = { DOCKER_TLS_VERIFY: "1" };

describe("an address", () => {
  test.each([
    ["tcp://10.0.0.1", {}, { kind: "tcp", host: "10.0.0.1", port: 2375 }],
    ["tcp://10.0.0.1", TLS, { kind: "tls", host: "10.0.0.1", port: 2376 }],
    ["tcp://10.0.0.1", { SKEP_CERT_PATH: "ci" }, { kind: "tls", host: "10.0.0.1", port: 2376 }],
    ["tcp://[::1]:9", TLS, { kind: "tls", host: "::1", port: 9 }],
    ["ssh://host1", {}, { kind: "ssh", host: "host1" }],
    [
      "ssh://a@host1:22/run/skep.sock",
      {},
      { kind: "ssh", host: "host1", port: 22, user: "a", socketPath: "/run/skep.sock" },
    ],
  ])("%s with %j", (address, env, target) => {
    expect(parseAddress(address, env)).toEqual({ address, target });
  });

  test.each(["ssh://", "ssh://a:b@host1", "ssh://host1/x;reboot", "ssh://host1/$(x)", "ssh://h?x"])(
    "%s is refused",
    (address) => {
      expect(() => parseAddress(address)).toThrow("invalid host address");
    },
  );
});

test("ssh runs skep on the other host, and takes no part of the address for an option", () => {
  const target = { kind: "ssh", host: "-oX", user: "a", socketPath: "/s" } as const;
  expect(sshArguments(target).join(" ")).toBe(
    "-l a -o ConnectTimeout=30 -T -- -oX skep --host unix:///s system dial-stdio",
  );
});

test("dial-stdio says that skepd does not run", async () => {
  const { stderr } = await runSkep(["system", "dial-stdio"], { socketPath: "/no/skep.sock" });
  expect(stderr).toMatch(/^Cannot connect to skepd at unix:\/\/\/no\/skep.sock/);
});

describe("through SSH", () => {
  let daemon: FakeDaemon;
  let folder: string;

  beforeAll(async () => {
    daemon = await FakeDaemon.start({ ...dockerSwarm(0) });
    folder = mkdtempSync(join(tmpdir(), "skep-ssh-"));
  });
  afterAll(async () => {
    rmSync(folder, { recursive: true, force: true });
    await daemon[Symbol.asyncDispose]();
  });

  /** In place of `ssh`. */
  function answerWith(script: string): Record<string, string> {
    writeFileSync(join(folder, "ssh"), `#!/bin/sh\n${script}\n`);
    chmodSync(join(folder, "ssh"), 0o755);
    return { SKEP_HOST: "ssh://host1", PATH: `${folder}:${process.env["PATH"] ?? ""}` };
  }

  test("requests and answers pass", async () => {
    const pipe = `const s = require("net").connect(${JSON.stringify(daemon.socketPath)}); process.stdin.pipe(s).pipe(process.stdout)`;
    const env = answerWith(`exec '${process.execPath}' -e '${pipe}'`);
    const run = await runSkep(["node", "ls", "--quiet"], { socketPath: "", env });
    expect([run.stderr, run.status]).toEqual(["", 0]);
    expect(run.stdout).not.toBe("");
  });

  test("a failure has the message of ssh", async () => {
    const env = answerWith("echo 'Permission denied (publickey).' >&2; exit 255");
    const run = await runSkep(["node", "ls"], { socketPath: "", env });
    expect([run.status, run.stderr]).toEqual([1, expect.stringContaining("Permission denied")]);
  });
});
