/**
 * Installs Debian packages for the tests and the laboratory, without starting any system service.
 * (With systemd, docker.io is still enabled for the next boot, and its engine is used from then
 * on.)
 */
import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";

import { runApt } from "./apt.mjs";

// invoke-rc.d asks this script before it starts a service; 101 means "forbidden by policy".
const POLICY_FILE = "/usr/sbin/policy-rc.d";
const POLICY =
  "#!/bin/sh\n# Written by Skep's set-up for the time of one installation.\nexit 101\n";

/** @typedef {(line: string) => void} Log */

/**
 * A package, and files of which at least one exists if it is installed.
 * @typedef {{ readonly name: string, readonly files: readonly string[] }} Package
 */

/**
 * The packages that Docker, cluster networks, copies of volumes and pools require.
 * @type {readonly Package[]}
 */
export const ENGINE_PACKAGES = [
  { name: "docker.io", files: ["/usr/sbin/dockerd", "/usr/bin/dockerd"] },
  { name: "iptables", files: ["/usr/sbin/iptables", "/sbin/iptables"] },
  { name: "nftables", files: ["/usr/sbin/nft"] },
  { name: "iproute2", files: ["/usr/sbin/ip", "/sbin/ip", "/usr/bin/ip"] },
  { name: "conntrack", files: ["/usr/sbin/conntrack"] },
  { name: "rsync", files: ["/usr/bin/rsync"] },
  { name: "btrfs-progs", files: ["/usr/bin/btrfs", "/bin/btrfs"] },
];

/**
 * Installs the packages that are missing.
 * @param {readonly Package[]} packages
 * @param {Log} log
 * @throws Error with the end of apt's output
 */
export async function installMissing(packages, log) {
  const missing = packages.filter(({ files }) => !files.some((file) => existsSync(file)));
  if (missing.length === 0) return;
  const names = missing.map(({ name }) => name);
  await runApt(["update"]);
  if (names.includes("docker.io")) names.push(...companions());
  log(`installing ${names.join(", ")}`);
  const forbiddenByUs = forbidServiceStarts();
  try {
    await runApt(["install", "--yes", "--no-install-recommends", ...names]);
  } finally {
    if (forbiddenByUs) rmSync(POLICY_FILE, { force: true });
  }
}

/**
 * Packages that docker.io only recommends but that some machines require.
 * @returns {string[]}
 */
function companions() {
  const wanted = [];
  // Since Debian 13, the command line is a separate package.
  if (isInArchive("docker-cli")) wanted.push("docker-cli");
  // With AppArmor enabled, the engine loads a profile for each container.
  const appArmor = "/sys/module/apparmor/parameters/enabled";
  if (existsSync(appArmor) && readFileSync(appArmor, "utf8").startsWith("Y")) {
    wanted.push("apparmor");
  }
  return wanted;
}

/**
 * @param {string} name
 * @returns {boolean}
 */
function isInArchive(name) {
  return spawnSync("apt-cache", ["show", "--no-all-versions", name]).status === 0;
}

/** @returns {boolean} whether the caller has to remove the policy */
function forbidServiceStarts() {
  const present = existsSync(POLICY_FILE);
  // A policy left by a killed run of this script is replaced, so that it gets removed now.
  if (present && readFileSync(POLICY_FILE, "utf8") !== POLICY) return false;
  writeFileSync(POLICY_FILE, POLICY);
  chmodSync(POLICY_FILE, 0o755);
  return true;
}
