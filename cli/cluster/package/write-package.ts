/** `skep cluster package`: writes the Debian package that `skep cluster up` would install. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { SECOND_MS } from "../../../shared/core/time.js";
import type { CommandContext } from "../../context.js";
import { BadValueError } from "../../errors.js";
import type { Architecture } from "../core/host-facts.js";
import { buildPackage, type Bundle, contentVersion, debianFileName } from "./host-package.js";
import { provideRuntime, type RuntimeChoice, runtimeName } from "./node-runtime.js";

export interface PackageRequest {
  readonly bundle: Bundle;
  readonly architecture: Architecture;
  readonly node: RuntimeChoice;
  readonly directory: string;
}

/**
 * @returns the path of the package
 * @throws BadValueError if the package cannot be written, and the errors of `provideRuntime`
 */
export async function writePackage(
  { clock, interrupted }: CommandContext,
  { architecture, bundle, directory, node }: PackageRequest,
): Promise<string> {
  const version = contentVersion(bundle, runtimeName(node));
  const content = await buildPackage({
    architecture,
    bundle,
    version,
    runtime: await provideRuntime(architecture, node, interrupted),
    format: "deb",
    compression: "gzip",
    time: Math.floor(clock.wallMs() / SECOND_MS),
  });
  const path = join(directory, debianFileName(version, architecture));
  try {
    await mkdir(directory, { recursive: true });
    await writeFile(path, content);
  } catch (cause) {
    throw new BadValueError(`cannot write ${path}: ${(cause as Error).message}`, { cause });
  }
  return path;
}
