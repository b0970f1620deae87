/**
 * Builds `skep/busybox:1`, the only image that tests and the laboratory use: a static busybox with
 * its applets and no entry point. Built locally, so that tests need no registry.
 */
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { appletsOf, findStaticBusybox } from "./busybox.mjs";
import { callEngine } from "./engine-api.mjs";

export const IMAGE = "skep/busybox:1";

// Increment when the content of the image changes, so that engines get the new one.
const RECIPE = "1";
const RECIPE_LABEL = "skep.recipe";
const MAX_TAR_BYTES = 32 * 1024 * 1024; // Debian's static busybox has 2 MB.

/**
 * Imports the image unless the engine has it.
 * @param {string} socket
 * @returns {Promise<"made" | "present">}
 * @throws Error if there is no static busybox, or the engine refuses the import
 */
export async function ensureImage(socket) {
  if (await isPresent(socket)) return "present";
  await importImage(socket, await packImage());
  return "made";
}

/**
 * Creates the archive for `importImage`. It can be imported into several engines.
 * @param {string} folder parent of the temporary folder
 * @returns {Promise<Buffer>}
 * @throws Error if there is no static busybox
 */
export async function packImage(folder = tmpdir()) {
  const scratch = mkdtempSync(join(folder, "skep-image-"));
  try {
    return packRootFs(scratch, await findStaticBusybox());
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/**
 * @param {string} socket
 * @returns {Promise<boolean>}
 */
async function isPresent(socket) {
  const call = { method: "GET", path: `/images/${IMAGE}/json` };
  const { status, text } = await callEngine(socket, call);
  if (status !== 200) return false;
  /** @type {{ Config?: { Labels?: Record<string, string> | null } }} */
  const image = JSON.parse(text);
  return image.Config?.Labels?.[RECIPE_LABEL] === RECIPE;
}

/**
 * `docker import`, in one call.
 * @param {string} socket
 * @param {Buffer} tar from `packImage`
 * @throws Error if the engine refuses
 */
export async function importImage(socket, tar) {
  const [repo = "", tag = ""] = IMAGE.split(":");
  const query = new URLSearchParams([
    ["fromSrc", "-"],
    ["repo", repo],
    ["tag", tag],
    ["changes", 'CMD ["sh"]'],
    ["changes", "ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
    ["changes", `LABEL ${RECIPE_LABEL}=${RECIPE}`],
  ]);
  const { status, text } = await callEngine(socket, {
    method: "POST",
    path: `/images/create?${query.toString()}`,
    headers: { "content-type": "application/x-tar" },
    body: tar,
  });
  // A failed import still returns status 200, with the error in the progress stream.
  if (status !== 200 || text.includes('"error"')) {
    throw new Error(`the engine at ${socket} refused ${IMAGE}: ${String(status)} ${text.trim()}`);
  }
}

/**
 * The root file system as a tar archive.
 * @param {string} scratch
 * @param {string} busybox
 * @returns {Buffer}
 */
function packRootFs(scratch, busybox) {
  const root = join(scratch, "rootfs");
  for (const folder of ["bin", "dev", "etc", "home", "proc", "root", "run", "sys", "var", "www"]) {
    mkdirSync(join(root, folder), { recursive: true });
  }
  mkdirSync(join(root, "tmp"));
  chmodSync(join(root, "tmp"), 0o1777); // Containers may run as any user.
  copyFileSync(busybox, join(root, "bin/busybox"));
  for (const applet of appletsOf(busybox)) symlinkSync("busybox", join(root, "bin", applet));
  writeFileSync(
    join(root, "etc/passwd"),
    "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/home:/bin/false\n",
  );
  writeFileSync(join(root, "etc/group"), "root:x:0:\nnogroup:x:65534:\n");
  const owner = ["--owner=0", "--group=0", "--numeric-owner"];
  const { status, stdout, stderr } = spawnSync(
    "tar",
    ["--create", ...owner, "--directory", root, "."],
    { maxBuffer: MAX_TAR_BYTES },
  );
  if (status !== 0) throw new Error(`tar failed: ${String(stderr)}`);
  return stdout;
}
