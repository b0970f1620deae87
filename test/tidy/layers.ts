/** The import rules: between top-level folders, and from the pure core. */
import type { Import } from "./imports.js";
import { areaOf, type Finding, isCore, isTest, type SourceFile, type Tree } from "./source-tree.js";

/**
 * Managers and workers run in different processes and only share `shared/`: a manager that imported
 * the worker would work in the simulator and on one host, but not on two. `node/` combines both.
 */
const MAY_IMPORT: Readonly<Record<string, readonly string[]>> = {
  shared: ["shared"],
  manager: ["shared", "manager"],
  worker: ["shared", "worker"],
  node: ["shared", "manager", "worker", "node"],
  cli: ["shared", "cli"],
  dashboard: ["shared", "dashboard"],
  deploy: ["shared", "cli", "deploy"],
  // Benchmarks use the images and the clients of tests.
  bench: ["shared", "manager", "worker", "node", "cli", "deploy", "bench", "test"],
  // The bundler includes the parsed protocol files.
  scripts: ["scripts", "shared"],
};

/** What core/ may import apart from core/ of its own area: with values, or types only. */
const CORE_IMPORTS = ["shared/model/", "shared/errors/"];
const CORE_TYPE_IMPORTS = [
  "shared/api-routes.ts",
  "shared/docker-api/",
  "shared/features/",
  "shared/ports/",
  "shared/records/",
];

/** Packages without IO, clock, randomness or state. croner has none if it is given the time. */
const PURE_PACKAGES = ["ipaddr.js", "croner"];

export function wrongImports(tree: Tree): Finding[] {
  return [...tree.values()].flatMap((file) =>
    file.imports.flatMap((imported) => {
      const message = violationOf(file, imported);
      return message === undefined ? [] : [{ path: file.path, line: imported.line, message }];
    }),
  );
}

function violationOf(file: SourceFile, imported: Import): string | undefined {
  return violationBetweenAreas(file, imported) ?? violationOfCore(file, imported);
}

function violationBetweenAreas({ path }: SourceFile, { target }: Import): string | undefined {
  if (target === undefined) return undefined;
  const allowed = MAY_IMPORT[areaOf(path)];
  if (allowed === undefined || allowed.includes(areaOf(target))) return undefined;
  // Files at the root (package.json) may be used by tests only.
  if (isTest(path) && ["test", ""].includes(areaOf(target))) return undefined;
  // The tests of a manager run it with the daemon's features.
  if (isTest(path) && target === "node/features.ts") return undefined;
  return `imports ${target}: ${areaOf(path)}/ may import only ${allowed.join(", ")}`;
}

function violationOfCore(
  { path }: SourceFile,
  { specifier, target, kind }: Import,
): string | undefined {
  if (!isCore(path)) return undefined;
  if (target === undefined)
    return PURE_PACKAGES.includes(specifier)
      ? undefined
      : `imports ${specifier}: of packages, core/ may import only ${PURE_PACKAGES.join(", ")}`;
  if (target.endsWith(".test.ts")) return `imports ${target}: a test`;
  if (isCore(target) || CORE_IMPORTS.some((folder) => target.startsWith(folder))) return undefined;
  if (!CORE_TYPE_IMPORTS.some((folder) => target.startsWith(folder)))
    return `imports ${target}: core/ imports only core/, ${[...CORE_IMPORTS, ...CORE_TYPE_IMPORTS].join(", ")}`;
  return kind === "type" ? undefined : `imports ${target}, of which core/ may import only types`;
}
