// Deploys stack files of public projects with both command lines, and compares the objects in the
// cluster with those that a Docker Swarm made of the same files.
import { expect, test } from "vitest";

import { SKEP } from "../../../deploy/lab/built-programs.js";
import { commandLine } from "../../setup/command-line.js";
import { describeWithEngine, describeWithShared } from "../../setup/requirements.js";
import { NEWER_FORMAT } from "../../setup/stack-cases.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";

/** Deploys 54 files, each of them up to two times. */
const TIMEOUT_MS = 600_000;

const CLIENTS = [
  { client: "docker stack", flags: [], different: [] },
  {
    client: "skep stack",
    flags: ["--cli", `${process.execPath} ${SKEP} stack`, "--no-text"],
    different: NEWER_FORMAT,
  },
];

describeWithEngine("stack files", (engineSocket) => {
  describeWithShared("are deployed", "stacks/run.mjs", (program) => {
    test.each(CLIENTS)(
      "by $client with the same result as on a Docker Swarm",
      async ({ flags, different }) => {
        await using skepd = await SkepdProcess.init({ engine: "docker", engineSocket });
        const host = ["--host", `unix://${skepd.socketPath}`];
        const run = commandLine([process.execPath, program], process.env).run([...host, ...flags]);
        const { stdout, stderr } = await run;
        const lines = stdout.trim().split("\n");
        expect(lines.at(-1), stderr).toMatch(/^\d+ of \d+ cases equal$/);
        const isExpected = (line: string): boolean =>
          different.some((name) => line.startsWith(`${name}: `));
        expect(lines.slice(0, -1).filter((line) => !isExpected(line))).toEqual([]);
      },
      TIMEOUT_MS,
    );
  });
});
