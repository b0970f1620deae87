import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { describeIf } from "../../test/setup/requirements.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { HOLD_FOLDER, receivePackage } from "./host-scripts.js";

const hasLocks = existsSync("/proc/locks") && spawnSync("flock", ["--version"]).status === 0;

describeIf("the temporary folder", hasLocks ? undefined : "it needs Linux and flock", () => {
  test("is not removed while a package is unpacked into it", async () => {
    const root = mkdtempSync(join(tmpdir(), "skep-scripts-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    mkdirSync(join(root, "usr/lib/skep"), { recursive: true });
    writeFileSync(join(root, "usr/lib/skep/node"), "#!/bin/sh\n");
    const content = execFileSync("tar", ["-czf", "-", "-C", root, "./usr"]);

    const holder = spawn("sh", ["-euc", HOLD_FOLDER.replaceAll(/\/var\/lib|\/run/g, root)]);
    const folder = String(await once(holder.stdout, "data")).trim();
    const waiter = new RegExp(`-> FLOCK .*:${statSync(folder).ino} `);
    const receiver = spawn("sh", ["-euc", receivePackage(folder, "files")]);
    const ended = Promise.all([once(holder, "exit"), once(receiver, "exit")]);
    await waitFor(() => expect(existsSync(join(folder, "package.files"))).toBe(true));
    holder.stdin.end();
    await waitFor(() =>
      expect(!existsSync(folder) || waiter.test(readFileSync("/proc/locks", "utf8"))).toBe(true),
    );
    receiver.stdin.end(content);
    await ended;
    expect([holder.exitCode, receiver.exitCode, existsSync(folder)]).toEqual([0, 0, false]);
  });
});
