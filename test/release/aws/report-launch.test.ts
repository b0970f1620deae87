/** The user-data reports the result of an installation with the real command line of AWS. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";

import { AwsServices, REGION } from "../../aws/aws-services.js";
import { offlineEnvironment, provideTools, toolsObstacle } from "../../aws/aws-tools.js";
import { fillUserData, type UserData } from "../../aws/cloud-init.js";
import { type CommandLine, commandLine } from "../../setup/command-line.js";
import { describeIf } from "../../setup/requirements.js";

const { write_files: files } = parse(fillUserData({})) as UserData;

async function reportLaunch(aws: AwsServices): Promise<CommandLine> {
  const folder = mkdtempSync(join(tmpdir(), "skep-report-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const programs = {
    "report-launch": files.find(({ path }) => path.endsWith("/report-launch"))!.content,
    "cloud-init": `#!/bin/sh\nif [ "$2" = region ]; then echo ${REGION}; else echo i-1; fi\n`,
    aws: `#!/bin/sh\nexec ${await provideTools()} -m awscli "$@"\n`,
  };
  for (const [name, content] of Object.entries(programs))
    writeFileSync(join(folder, name), content, { mode: 0o755 });
  const env = { ...offlineEnvironment(aws.url), HOME: folder, PATH: `${folder}:/usr/bin:/bin` };
  return commandLine([join(folder, "report-launch")], env);
}

describeIf("report-launch", toolsObstacle, () => {
  test.each([
    ["true", "CREATE_IN_PROGRESS", "Pending:Wait", 0, "i-1 CONTINUE", "shop Managers i-1 SUCCESS"],
    ["false", "UPDATE_IN_PROGRESS", "Pending:Wait", 1, "i-1 ABANDON", "shop Managers i-1 FAILURE"],
    ["true", "CREATE_COMPLETE", "Pending:Wait", 0, "i-1 CONTINUE", ""],
    ["false", "UPDATE_COMPLETE", "Pending:Wait", 1, "i-1 ABANDON", ""],
    ["true", "UPDATE_IN_PROGRESS", "Terminating", 1, "", "shop Managers i-1 FAILURE"],
  ])("of %s in a stack that is %s, for %s", async (command, stack, state, code, hook, signal) => {
    await using aws = await AwsServices.start();
    aws.stackStatus = stack;
    aws.groups.set("managers", new Map([["i-1", state]]));
    const result = await (await reportLaunch(aws)).run(["managers", "shop", "Managers", command]);
    expect([result.code, aws.hookCalls.join(), aws.signals.join()]).toEqual([code, hook, signal]);
    expect(result.stderr).not.toContain("signaled");
  });

  test("calls nothing for a host without a group and a stack", async () => {
    await using aws = await AwsServices.start();
    expect(await (await reportLaunch(aws)).run(["", "", "", "true"])).toMatchObject({ code: 0 });
    expect(aws.signals).toEqual([]);
  });
});
