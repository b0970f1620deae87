/** cfn-lint judges the template. It has the schemas of AWS in its package, and calls nothing. */
import { readFileSync } from "node:fs";

import { beforeAll, expect, test } from "vitest";

import { offlineEnvironment, provideTools, toolsObstacle } from "../../aws/aws-tools.js";
import { type CommandLine, commandLine } from "../../setup/command-line.js";
import { describeIf } from "../../setup/requirements.js";

const TEMPLATE = readFileSync(
  new URL("../../../deploy/aws/skep.template.yaml", import.meta.url),
  "utf8",
);

/** This is the entry point that cfn-lint declares. The script of conda-forge names another module. */
const ENTRY_POINT = "from cfnlint.runner import main; main()";

describeIf("cfn-lint", toolsObstacle, () => {
  let cfnLint: CommandLine;

  beforeAll(async () => {
    const regions = ["--regions", "us-east-1", "us-west-1", "eu-central-1"];
    const program = [await provideTools(), "-c", ENTRY_POINT, "--format=parseable"] as const;
    // The type that this rule wants for `Image` would refuse a parameter with the newest image.
    cfnLint = commandLine([...program, "--ignore-checks=W2506", ...regions], offlineEnvironment());
  });

  test("accepts the template", async () => {
    expect(await cfnLint.run([], TEMPLATE)).toEqual({ code: 0, stdout: "", stderr: "" });
  });

  test("refuses it with a mistake", async () => {
    const wrong = TEMPLATE.replace("UnhealthyThresholdCount", "UnhealthyCount");
    expect((await cfnLint.run([], wrong)).stdout).toMatch(/E3002.*UnhealthyCount/);
  });
});
