/**
 * Test suites with requirements that not every machine meets. Otherwise they are skipped with a
 * reason, which the summary of the run lists. In CI that is a failure, unless only data from outside
 * the repository is missing.
 */
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { describe, inject, type ProvidedContext, type TaskMeta, test } from "vitest";

import { labUnsupportedReason } from "../../deploy/lab/machine.js";
import type {} from "../matrix/host-sets.js";

declare module "vitest" {
  export interface TaskMeta {
    /** Why the test is skipped, for the summary. */
    skipReason?: string;
    /** The skip is no failure in CI. */
    isOptional?: boolean;
  }
}

/** Data that is not in the repository. CONTRIBUTING.md names the origin of each part. */
const SHARED_FOLDER =
  process.env["SKEP_SHARED_DIR"] ?? fileURLToPath(new URL("../../../shared", import.meta.url));

/** A `describe` for tests with a container engine; `body` gets its unix socket. */
export function describeWithEngine(name: string, body: (socket: string) => void): void {
  const engine = inject("engine");
  if (engine.kind === "ready") {
    describe(name, () => {
      body(engine.socket);
    });
  } else {
    skipAll(name, { skipReason: engine.reason });
  }
}

/** A `describe` for tests that start hosts in a laboratory. */
export function describeWithLab(name: string, body: () => void): void {
  const obstacle = labUnsupportedReason() ?? unavailableHosts();
  describeIf(name, obstacle && `no laboratory: ${obstacle}`, body);
}

/** The reason why the kind of hosts that a project of the matrix uses cannot be had. */
function unavailableHosts(): string | undefined {
  const hosts = inject("hosts") as ProvidedContext["hosts"] | undefined;
  return hosts?.kind === "unavailable" ? hosts.reason : undefined;
}

/** A `describe` for tests that read `path` in `SKEP_SHARED_DIR`, which a clone does not have. */
export function describeWithShared(
  name: string,
  path: string,
  body: (absolutePath: string) => void,
): void {
  const absolutePath = `${SHARED_FOLDER}/${path}`;
  if (existsSync(absolutePath)) {
    describe(name, () => {
      body(absolutePath);
    });
  } else {
    const skipReason = `${absolutePath} does not exist (see SKEP_SHARED_DIR in CONTRIBUTING.md)`;
    skipAll(name, { skipReason, isOptional: true });
  }
}

/** A `describe` with a requirement of its own: `obstacle` says why it is not met. */
export function describeIf(name: string, obstacle: string | undefined, body: () => void): void {
  if (obstacle === undefined) describe(name, body);
  else skipAll(name, { skipReason: obstacle });
}

function skipAll(name: string, meta: TaskMeta): void {
  describe(name, () => {
    // Skipped statically, so that the hooks of the file do not run either.
    test("all tests", { skip: true, meta }, () => undefined);
  });
}
