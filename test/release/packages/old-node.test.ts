// What a user sees whose Node.js is older than `engines` of `package.json` allows.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { expect, test } from "vitest";

import { BUNDLE } from "../../../deploy/lab/built-programs.js";
import { ROOT } from "../../../deploy/package/package-error.js";
import { condaObstacle, nodeOfLine, provideConda } from "../../setup/conda.mjs";
import { describeIf } from "../../setup/requirements.js";

/** Release 0.5.0 ran on it. */
const OLD_NODE = nodeOfLine("20");

describeIf("on Node.js 20", condaObstacle(OLD_NODE), () => {
  test.each([
    ["skep", join(BUNDLE, "cli/main.js")],
    ["skepd", join(BUNDLE, "node/main.js")],
    ["skep-aws", join(BUNDLE, "aws/main.js")],
    ["npm run build", join(ROOT, "scripts/build.mjs")],
  ])("%s says which Node.js it needs", async (_name, program) => {
    const node = join(await provideConda(OLD_NODE), "bin", "node");
    const { status, stderr } = spawnSync(node, [program, "--version"], { encoding: "utf8" });
    expect(stderr).toMatch(/^Skep needs Node.js 26 or later, but \S+ is v20\.[\d.]+\n$/);
    expect(status).toBe(1);
  });

  test("the probe of ports runs, as it must on hosts that have an earlier release", async () => {
    const node = join(await provideConda(OLD_NODE), "bin", "node");
    const probe = join(BUNDLE, "cli/cluster/port-probe-main.js");
    const result = spawnSync(node, [probe], { input: "", encoding: "utf8" });
    expect(result).toMatchObject({ status: 0, stderr: "" });
  });
});
