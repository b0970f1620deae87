/** The checkout that packages are built from, and the error for what it or this machine lacks. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const FOLDER = fileURLToPath(new URL("../..", import.meta.url));

/** This code runs from the sources or from `dist/`. */
export const ROOT = existsSync(join(FOLDER, "package.json")) ? FOLDER : join(FOLDER, "..");

/** A package cannot be built. The message says what the user should do. */
export class PackageError extends Error {}
