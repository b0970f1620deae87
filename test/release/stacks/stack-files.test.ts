// Deploys the stack cases with both command lines, and compares the objects in the cluster with those
// that a Docker Swarm made of the same files.
import { isDeepStrictEqual } from "node:util";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { SKEP } from "../../../deploy/lab/built-programs.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { describeWithEngine } from "../../setup/requirements.js";
import {
  type CaseResult,
  comparable,
  deployCase,
  dockerPath,
  expectedResult,
  prepareCluster,
  saveResult,
} from "../../stacks/deploy-case.js";
import {
  describeStackCases,
  NEWER_FORMAT,
  ownStackCases,
  RUNS_ONCE,
} from "../../stacks/stack-cases.js";

/** The socket of an empty Docker Swarm, from which the results of new cases are recorded. */
const SWARM_SOCKET = process.env["SKEP_RECORD_STACKS"];

/** Changes the file of a config, which `docker stack` refuses. */
const ROTATED = "39-changed-config";
/** `docker stack` drops the address of its port. Unit tests compare the rest. */
const BOUND_PORT = "48-ports";

if (SWARM_SOCKET !== undefined) {
  describe("recording", () => {
    beforeAll(() => prepareCluster(SWARM_SOCKET));

    test.each(ownStackCases())("$name", async (one) => {
      saveResult(one, await deployCase({ socket: SWARM_SOCKET, program: [dockerPath()] }, one));
    });
  });
}

describeWithEngine("stack files", (engineSocket) => {
  let skepd: SkepdProcess;

  beforeAll(async () => {
    skepd = await SkepdProcess.init({ engine: "docker", engineSocket });
    await prepareCluster(skepd.socketPath);
  });

  afterAll(() => skepd[Symbol.asyncDispose]());

  describeStackCases("have the same result as on a Docker Swarm", (cases) => {
    test.each(cases)("docker stack: $name", async (one) => {
      const result = await deployCase({ socket: skepd.socketPath, program: [dockerPath()] }, one);
      expect(comparable(result, "compared")).toEqual(comparable(expectedResult(one), "compared"));
    });
  });

  // `cli/stacks/specs/stack-spec.test.ts` compares what `skep stack` makes of the files of other projects.
  describe("have that result with Skep's command line too", () => {
    const different = [...NEWER_FORMAT, RUNS_ONCE, ROTATED, BOUND_PORT];
    const sameFormat = ownStackCases().filter(({ name }) => !different.includes(name));
    test.each(sameFormat)("skep stack: $name", async (one) => {
      const program = [process.execPath, SKEP];
      const result = await deployCase({ socket: skepd.socketPath, program }, one);
      const due = withOwnDeployment(expectedResult(one));
      expect(comparable(result, "ignored")).toEqual(comparable(due, "ignored"));
    });
  });
});

/** With `skep stack`, a refused deployment leaves nothing, and an unchanged service is not updated. */
function withOwnDeployment(recorded: CaseResult): CaseResult {
  type State = { services: Record<string, { Spec: unknown; PreviousSpec?: unknown }> };
  const { changed, state } = recorded as { changed?: State; state?: State };
  for (const [name, service] of Object.entries(changed?.services ?? {}))
    if (isDeepStrictEqual(service.Spec, state?.services[name]?.Spec)) delete service.PreviousSpec;
  return { ...recorded, left: [] };
}
