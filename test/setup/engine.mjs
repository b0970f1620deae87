/**
 * Provides a Docker engine for tests and the demo: an existing one, or, as root on Debian, a
 * private one with its own folder and socket, which is installed and started if necessary.
 *
 * An existing engine is never stopped. A private one is shared by all processes that request it,
 * and is stopped by the last call of `stop()`. `node test/setup/engine.mjs` starts one that keeps
 * running, `node test/setup/engine.mjs stop` stops it.
 *
 * Only uses Node's own modules, because it runs before `npm ci`.
 */
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { hasApt } from "../../deploy/provision/apt.mjs";
import { pingEngine } from "../../deploy/provision/engine-api.mjs";
import { ensureImage, IMAGE } from "../../deploy/provision/image.mjs";
import { withLock } from "../../deploy/provision/lock.mjs";
import { ENGINE_PACKAGES, installMissing } from "../../deploy/provision/packages.mjs";
import { enginePaths, isServing, startDockerd, stopDockerd } from "./dockerd.mjs";
import { dropLease, isInUse, isPinned, pin, takeLease, unpin } from "./leases.mjs";

const SYSTEM_SOCKET = "/var/run/docker.sock";
export const DEFAULT_FOLDER = "/var/lib/skep-test-engine";

// Bits of CapEff, see capabilities(7): dockerd needs both for mounts and bridges.
const CAP_NET_ADMIN = 12n;
const CAP_SYS_ADMIN = 21n;

/**
 * @typedef {(line: string) => void} Log
 * @typedef {{
 *   readonly kind: "ready",
 *   readonly socket: string,
 *   readonly started: boolean,
 *   stop(): Promise<void>,
 * }} ReadyEngine
 * @typedef {{ readonly kind: "unavailable", readonly reason: string }} UnavailableEngine
 */

/**
 * Returns a running engine with the image `skep/busybox:1`, or the reason why there is none.
 * `started` is true if this call started it. Call `stop()` once when done, even if it is false.
 * @param {{ log?: Log }} [options]
 * @returns {Promise<ReadyEngine | UnavailableEngine>}
 */
export async function ensureEngine({ log = () => {} } = {}) {
  try {
    return (await existingEngine(log)) ?? (await privateEngine(log));
  } catch (error) {
    return { kind: "unavailable", reason: error instanceof Error ? error.message : String(error) };
  }
}

/**
 * @param {Log} log
 * @returns {Promise<ReadyEngine | UnavailableEngine | undefined>}
 */
async function existingEngine(log) {
  const named = process.env["SKEP_TEST_ENGINE_SOCKET"];
  const socket = named ?? SYSTEM_SOCKET;
  if (!(await pingEngine(socket))) {
    if (named === undefined) return undefined;
    // The engine was selected explicitly: do not fall back to another one.
    return {
      kind: "unavailable",
      reason: `no engine responds at SKEP_TEST_ENGINE_SOCKET=${named}`,
    };
  }
  log(`using the engine at ${socket}`);
  await provideImage(socket, log);
  return { kind: "ready", socket, started: false, stop: () => Promise.resolve() };
}

/**
 * @param {Log} log
 * @returns {Promise<ReadyEngine | UnavailableEngine>}
 */
async function privateEngine(log) {
  const obstacle = obstacleToPrivateEngine();
  if (obstacle !== undefined) return { kind: "unavailable", reason: obstacle };
  const folder = privateEngineFolder();
  const { socket } = enginePaths(folder);
  return locked(folder, async () => {
    const present = await isServing(folder);
    if (present) {
      log(`using the private test engine at ${socket}`);
    } else {
      await installMissing(ENGINE_PACKAGES, log);
      unpin(folder); // A pin of an earlier engine does not apply to this one.
      await startDockerd(folder);
      log(`started an engine at ${socket}`);
    }
    const lease = takeLease(folder);
    try {
      await provideImage(socket, log);
    } catch (error) {
      await leave(folder, lease);
      throw error;
    }
    const stop = () => locked(folder, () => leave(folder, lease));
    return { kind: "ready", socket, started: !present, stop };
  });
}

/**
 * @param {string} folder
 * @param {string} lease
 */
async function leave(folder, lease) {
  dropLease(lease);
  if (!isPinned(folder) && !isInUse(folder)) await stopDockerd(folder);
}

/** @returns {string | undefined} why a private engine cannot run on this machine */
function obstacleToPrivateEngine() {
  const none = `no engine responds at ${SYSTEM_SOCKET} and`;
  if (process.platform !== "linux") return `${none} a private one needs Linux`;
  if (process.getuid?.() !== 0) return `${none} a private one needs root`;
  if (!existsSync("/usr/sbin/dockerd") && !hasApt()) return `${none} apt is missing to install one`;
  const capabilities = /^CapEff:\s*([0-9a-f]+)$/m.exec(readFileSync("/proc/self/status", "utf8"));
  const held = BigInt(`0x${capabilities?.[1] ?? "0"}`);
  const needed = (1n << CAP_NET_ADMIN) | (1n << CAP_SYS_ADMIN);
  return (held & needed) === needed
    ? undefined
    : `${none} root lacks CAP_NET_ADMIN or CAP_SYS_ADMIN`;
}

/**
 * @param {string} socket
 * @param {Log} log
 */
async function provideImage(socket, log) {
  if ((await ensureImage(socket)) === "made") log(`created the image ${IMAGE}`);
}

/**
 * @template T
 * @param {string} folder
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
function locked(folder, work) {
  mkdirSync(folder, { recursive: true });
  return withLock(join(folder, "lock"), work);
}

/** @returns {string} */
function privateEngineFolder() {
  return process.env["SKEP_TEST_ENGINE_FOLDER"] ?? DEFAULT_FOLDER;
}

/** Starts an engine that keeps running, or stops it. */
async function main() {
  /** @type {Log} */
  const log = (line) => {
    console.log(line);
  };
  const folder = privateEngineFolder();
  if (process.argv[2] === "stop") {
    await locked(folder, async () => {
      unpin(folder);
      await stopDockerd(folder);
    });
    log("stopped the private test engine");
    return;
  }
  const engine = await ensureEngine({ log });
  if (engine.kind === "unavailable") {
    console.error(`no engine: ${engine.reason}`);
    process.exitCode = 1;
    return;
  }
  if (engine.socket === enginePaths(folder).socket) pin(folder);
  await engine.stop();
  log(`ready: DOCKER_HOST=unix://${engine.socket}`);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await main();
