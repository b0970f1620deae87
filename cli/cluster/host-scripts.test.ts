import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir, totalmem } from "node:os";
import { dirname, join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { describeIf } from "../../test/setup/requirements.js";
import { waitFor } from "../../test/setup/wait-for.js";
import { parseFacts } from "./core/host-facts.js";
import { HOLD_FOLDER, INSPECT, receivePackage } from "./host-scripts.js";

const hasLocks = existsSync("/proc/locks") && spawnSync("flock", ["--version"]).status === 0;

describeIf("the temporary folder", hasLocks ? undefined : "it needs Linux and flock", () => {
  test("replaces the folder that a power failure has left, but not another command's", () => {
    const root = mkdtempSync(join(tmpdir(), "skep-scripts-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const stale = mkdtempSync(join(root, "skep-setup."));
    const current = mkdtempSync(join(root, "skep-setup."));
    utimesSync(stale, 0, 0);
    execFileSync("sh", ["-euc", HOLD_FOLDER.replaceAll(/\/var\/lib|\/run/g, root)], { input: "" });
    expect([existsSync(stale), existsSync(current)]).toEqual([false, true]);
  });

  test("is not removed while a package is unpacked into it", async () => {
    const root = mkdtempSync(join(tmpdir(), "skep-scripts-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    mkdirSync(join(root, "usr/lib/skep/dist/bundle/koffi"), { recursive: true });
    writeFileSync(join(root, "usr/lib/skep/node"), "#!/bin/sh\n", { mode: 0o755 });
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

describeIf("the inspection", process.platform === "linux" ? undefined : "it needs Linux", () => {
  const STOPPED = "echo; exit 1";

  test.each([
    [{ "bin/docker": "echo /var/snap/docker/common/var-lib-docker" }, true],
    [{ "snap/bin/docker": STOPPED }, true],
    [{ "snap/bin/docker": "echo /var/lib/docker" }, false],
    [{ "snap/bin/docker": STOPPED, "bin/dockerd": "" }, false],
    [{}, false],
  ])("with the programs %j finds a snap: %s", (programs, isSnap) => {
    const root = mkdtempSync(join(tmpdir(), "skep-scripts-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    for (const [name, script] of Object.entries<string>(programs)) {
      mkdirSync(dirname(join(root, name)), { recursive: true });
      writeFileSync(join(root, name), `#!/bin/sh\n${script}`, { mode: 0o755 });
    }
    // The machine's own Docker must not be on the path.
    symlinkSync("/usr/bin/timeout", join(root, "timeout"));
    const env = { PATH: `${root}:${root}/bin:${root}/snap/bin` };
    const { status, stdout } = spawnSync("/bin/sh", ["-euc", INSPECT], { env, encoding: "utf8" });
    expect([status, stdout.includes("snap=yes")]).toEqual([0, isSnap]);
  });

  test("finds the memory of the host", () => {
    const root = mkdtempSync(join(tmpdir(), "skep-scripts-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    symlinkSync("/bin/sed", join(root, "sed"));
    const options = { env: { PATH: root }, encoding: "utf8" } as const;
    const { stdout } = spawnSync("/bin/sh", ["-euc", INSPECT], options);
    expect(parseFacts("a", stdout, { fromMs: 0, untilMs: 0 }).memoryBytes).toBe(totalmem());
  });
});
