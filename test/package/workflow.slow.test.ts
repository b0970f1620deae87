// The workflow for GitHub Actions.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { condaObstacle, provideConda } from "../setup/conda.mjs";
import { describeIf } from "../setup/requirements.js";

const ACTIONLINT = { name: "actionlint", packages: ["actionlint"] };
const WORKFLOW = readFileSync(new URL("../../.github/workflows/ci.yml", import.meta.url), "utf8");

describeIf("actionlint", condaObstacle(ACTIONLINT), () => {
  test("accepts the workflow that runs the gate", async () => {
    const program = join(await provideConda(ACTIONLINT), "bin", "actionlint");
    const lint = (input: string) => spawnSync(program, ["-"], { input, encoding: "utf8" });
    expect(lint(WORKFLOW)).toMatchObject({ status: 0, stdout: "" });
    expect(lint(WORKFLOW.replace("run: .ci/run", "runs: .ci/run"))).toMatchObject({ status: 1 });
  });
});
