/** An engine in this machine's network, whose builds reach Debian's mirror, unlike those of a host. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { cachedFolder } from "../../provision/cache.mjs";
import { pingEngine } from "../../provision/engine-api.mjs";
import { withLock } from "../../provision/lock.mjs";
import { waitUntil } from "../../provision/processes.mjs";
import { LabError } from "../lab-error.js";
import { runProgram, SYSTEM_PATH } from "../run-program.js";

/**
 * Builds do not use this bridge, but `--bridge=none` would delete the `docker0` of another engine.
 */
const BRIDGE = "skep-build0";
/** This range is reserved for benchmarks (RFC 2544). */
const BRIDGE_ADDRESS = "198.18.1.1/30";
const START_TIMEOUT_MS = 60_000;

/** Runs the engine for the time of `work`. Its layers are kept for later builds. */
export function withBuildEngine(work: (socket: string) => Promise<void>): Promise<void> {
  const folder = cachedFolder("build-engine");
  mkdirSync(folder, { recursive: true });
  return withLock(`${folder}.lock`, async () => {
    await using _bridge = await addBridge();
    const socket = join(folder, "docker.sock");
    const config = join(folder, "daemon.json");
    writeFileSync(config, "{}\n");
    const flags = [
      `--host=unix://${socket}`,
      `--config-file=${config}`,
      `--pidfile=${folder}/docker.pid`,
      `--data-root=${folder}/data`,
      `--exec-root=${folder}/exec`,
      `--bridge=${BRIDGE}`,
      "--iptables=false",
      "--ip6tables=false",
      "--ip-forward=false",
      "--log-level=error",
    ];
    // The engine leaves a mount behind, which hosts that start later would inherit from this machine.
    const command = ["unshare", "--mount", "dockerd", ...flags];
    const engine = spawn("setpriv", ["--pdeathsig=TERM", ...command], {
      stdio: ["ignore", "ignore", "pipe"],
      env: { PATH: SYSTEM_PATH },
    });
    const ended = once(engine, "exit");
    const log = text(engine.stderr);
    try {
      await waitUntil(async () => engine.exitCode !== null || pingEngine(socket), START_TIMEOUT_MS);
      if (engine.exitCode !== null) throw new LabError(`dockerd did not start: ${await log}`);
      await work(socket);
    } finally {
      engine.kill();
      await ended;
    }
  });
}

async function addBridge(): Promise<AsyncDisposable> {
  if (!existsSync(`/sys/class/net/${BRIDGE}`))
    await runProgram(["ip", "link", "add", BRIDGE, "type", "bridge"]);
  await runProgram(["ip", "address", "replace", BRIDGE_ADDRESS, "dev", BRIDGE]);
  return {
    async [Symbol.asyncDispose](): Promise<void> {
      await runProgram(["ip", "link", "delete", BRIDGE]);
    },
  };
}
