/** The Node.js runtime in the Debian package: that which builds it. */
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";

import { PackageError } from "./package-error.js";
import { runTool } from "./run-tool.js";

/** Where the licence is in Node's own archives, and in the packages of NodeSource and Debian. */
const LICENSES = [
  join(dirname(process.execPath), "..", "LICENSE"),
  "/usr/share/doc/nodejs/LICENSE",
  "/usr/share/doc/nodejs/copyright",
];

export interface NodeRuntime {
  readonly version: string;
  /** Where its source is. */
  readonly sourceUrl: string;
  readonly license: string;
}

/** @throws PackageError this Node needs libraries of its own, or has no licence */
export function describeRuntime(): NodeRuntime {
  const { node_shared: isShared } = process.config.variables as { readonly node_shared?: boolean };
  if (isShared === true)
    throw new PackageError(
      `${process.execPath} does not run without its own libraries: build with Node from nodejs.org or NodeSource`,
    );
  const license = LICENSES.find((path) => existsSync(path));
  if (license === undefined)
    throw new PackageError(`the licence of Node is in none of ${LICENSES.join(", ")}`);
  return {
    version: process.version,
    sourceUrl: process.release.sourceUrl ?? "https://nodejs.org/download/release/",
    license: readFileSync(license, "utf8").trim(),
  };
}

/** Copies Node without its symbols for debuggers, which saves a tenth of its size. */
export function copyRuntime(target: string): void {
  copyFileSync(process.execPath, target);
  chmodSync(target, 0o755);
  runTool(["strip", "--strip-unneeded", "--remove-section=.comment", target]);
}

/**
 * The packages with the libraries that a program needs, in the form of `Depends`.
 * @param scratch an empty folder
 */
export function libraryPackages(program: string, scratch: string): string {
  mkdirSync(join(scratch, "debian"), { recursive: true });
  // dpkg-shlibdeps reads it, and needs no more.
  writeFileSync(
    join(scratch, "debian", "control"),
    "Source: skep\n\nPackage: skep\nArchitecture: any\n",
  );
  const found = runTool(["dpkg-shlibdeps", "-O", `-e${program}`], { cwd: scratch });
  return found.replace("shlibs:Depends=", "").trim();
}
