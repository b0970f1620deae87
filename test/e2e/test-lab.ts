/**
 * A laboratory shared by the tests of one `describe`: created before the first test, removed after
 * the last.
 */
import { afterAll, beforeAll, inject, type ProvidedContext } from "vitest";

import { type LabOptions, Laboratory } from "../../deploy/lab/laboratory.js";
import type {} from "../matrix/host-sets.js";
import type { CommandLine } from "../setup/command-line.js";
import { dockerCommand } from "../setup/docker-command.js";
import { labFolder } from "./lab-traces.js";

export interface TestLab {
  /** Available once the tests run. */
  readonly lab: Laboratory;
  /** Data folder of the laboratory. */
  readonly dir: string;
  /** The official CLI on a host's skepd. */
  readonly docker: (host: string) => CommandLine;
  /** The official CLI on a host's own engine, which is not part of the cluster. */
  readonly engine: (host: string) => CommandLine;
}

/** The kind of hosts for which a project of the matrix runs the test. */
export function testHostSettings(): Partial<LabOptions> {
  const hosts = inject("hosts") as ProvidedContext["hosts"] | undefined;
  return hosts?.kind === "ready" ? hosts.settings : {};
}

export function upTestLab(options: LabOptions): Promise<Laboratory> {
  return Laboratory.up({ ...testHostSettings(), ...options });
}

export function createTestLab(size: {
  readonly hosts: number;
  readonly managers: number;
}): TestLab {
  const dir = labFolder();
  const raised: { lab?: Laboratory } = {};

  beforeAll(async () => {
    raised.lab = await upTestLab({ dir, ...size });
  });

  afterAll(async () => {
    await Laboratory.clear(dir);
  });

  const labOf = (): Laboratory => {
    if (raised.lab === undefined) throw new Error("the laboratory is not up yet");
    return raised.lab;
  };
  return {
    dir,
    get lab(): Laboratory {
      return labOf();
    },
    docker: (host) => dockerCommand(labOf().host(host).skepSocket)!,
    engine: (host) => dockerCommand(labOf().host(host).dockerSocket)!,
  };
}
