import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { describeIf } from "../../../test/setup/requirements.js";
import { probeNetwork } from "./capability.js";
import { probeConfiguration } from "./core/probe-configuration.js";

const OBSTACLE = obstacle();

test("the probe matches this host's capabilities", async () => {
  const encryptionProblem = expect.stringContaining("its kernel lacks IPsec ESP") as string;
  expect(await probeNetwork(process.env["PATH"] ?? "")).toEqual(
    OBSTACLE === undefined
      ? { kind: "available", ...(!hasEsp() && { encryptionProblem }) }
      : { kind: "unavailable", reason: expect.stringMatching(OBSTACLE.inReason) as string },
  );
});

describeIf("on a host that supports networks", OBSTACLE?.text, () => {
  test("the probe leaves nothing behind", async () => {
    const devices = [...probeConfiguration().links.matchAll(/^link add (?:name )?(\S+)/gm)];
    expect(devices).not.toEqual([]);
    expect(await probeNetwork("")).toMatchObject({ kind: "available" });
    const links = execFileSync("ip", ["link"], { encoding: "utf8" });
    expect(links).toContain(": lo:");
    for (const [, name] of devices) expect(links).not.toMatch(new RegExp(`: ${name}[:@]`));
  });

  test("an nft that refuses the rules of published ports makes them unavailable", async () => {
    const folder = mkdtempSync(join(tmpdir(), "skep-nft-"));
    const script = `#!/bin/sh\nif grep -q "numgen"; then echo "Error: syntax error" >&2; exit 1; fi\n`;
    writeFileSync(join(folder, "nft"), script, { mode: 0o755 });
    const network = await probeNetwork(folder);
    rmSync(folder, { recursive: true });
    expect(network).toEqual({
      kind: "unavailable",
      reason: "this host refuses the configuration of networks: Error: syntax error",
    });
  });

  test("a probe that times out is repeated, and only an answer makes networks unavailable", async () => {
    const folder = mkdtempSync(join(tmpdir(), "skep-nft-"));
    const script = `#!/bin/sh\nsleep 0.5; echo "a late refusal" >&2; exit 1\n`;
    writeFileSync(join(folder, "nft"), script, { mode: 0o755 });
    const answered = await probeNetwork(folder, [1, 30_000]);
    const unanswered = await probeNetwork(folder, [1, 1]);
    rmSync(folder, { recursive: true });
    expect(answered).toEqual({
      kind: "unavailable",
      reason: "this host refuses the configuration of networks: a late refusal",
    });
    expect(unanswered).toMatchObject({ kind: "available" });
  });
});

/** Why this process cannot configure networks, and how the probe must explain that. */
function obstacle(): { readonly text: string; readonly inReason: RegExp } | undefined {
  if (process.platform !== "linux") return { text: "needs Linux", inReason: /not a Linux/ };
  // Root in a container may lack the capabilities, too.
  const status = readFileSync("/proc/self/status", "utf8");
  const capabilities = BigInt(`0x${/^CapEff:\s*(\S+)/m.exec(status)?.[1] ?? "0"}`);
  if ((capabilities & 0x201000n) !== 0x201000n)
    return { text: "needs CAP_NET_ADMIN and CAP_SYS_ADMIN", inReason: /without CAP_\w+_ADMIN/ };
  if (!succeeds("unshare --net sh -c 'bridge link && nsenter --version && nft list tables'"))
    return { text: "needs iproute2, nftables and util-linux", inReason: /not found|refuses/ };
  return undefined;
}

function hasEsp(): boolean {
  const association = "src 192.0.2.1 dst 192.0.2.2 proto esp spi 256 mode transport";
  const cipher = `aead "rfc4106(gcm(aes))" 0x${"00".repeat(20)} 128`;
  return succeeds(`unshare --net ip xfrm state add ${association} ${cipher}`);
}

function succeeds(script: string): boolean {
  try {
    execFileSync("sh", ["-c", script], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}
