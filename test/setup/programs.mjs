/**
 * Global setup of the unit tests: installs the docker CLI, the programs for networks, and the shells
 * for completion tests, where possible. Tests that need a missing program are skipped.
 */
import { hasApt } from "../../deploy/provision/apt.mjs";
import { ENGINE_PACKAGES, installMissing } from "../../deploy/provision/packages.mjs";
import { findDockerCli } from "./cli.mjs";

/** @typedef {import("../../deploy/provision/packages.mjs").Package} Package */

/** @type {readonly Package[]} */
const SHELLS = [
  { name: "zsh", files: ["/usr/bin/zsh", "/bin/zsh"] },
  { name: "fish", files: ["/usr/bin/fish"] },
];

export async function setup() {
  if (process.platform !== "linux" || process.getuid?.() !== 0 || !hasApt()) return;
  const missesCli = findDockerCli().kind === "unavailable";
  // A machine may have a docker CLI from elsewhere, and still lack nftables.
  const packages = ENGINE_PACKAGES.filter(({ name }) => missesCli || name !== "docker.io");
  try {
    await installMissing([...SHELLS, ...packages], log);
  } catch (error) {
    log(/** @type {Error} */ (error).message);
  }
}

/** @param {string} line */
function log(line) {
  console.log(`programs: ${line}`);
}
