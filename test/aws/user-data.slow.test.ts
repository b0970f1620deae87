// The user-data of EC2 instances: valid for cloud-init, the shell, and the programs that read its files.
import { createHash } from "node:crypto";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";
import { parse } from "yaml";

import { parseSettings } from "../../deploy/aws/host/settings.js";
import { hasApt } from "../../deploy/provision/apt.mjs";
import { readFlags } from "../../node/config/flags.js";
import { commandLine } from "../setup/command-line.js";
import { describeIf } from "../setup/requirements.js";
import { fillUserData, provideCloudInit, USER_DATA, type UserData } from "./cloud-init.js";

const VALUES: Readonly<Record<string, string>> = {
  Role: "manager",
  JoinParameters: "/skep/shop/1",
  BackupKey: "/skep/shop/backup-key",
  BackupBucket: "backups",
  RestoreBucket: "",
  AutoScalingGroups: "shop-managers, shop-workers",
  EcrRegistries: "1.dkr.ecr.eu-test-1.amazonaws.com",
  Package: "s3://packages/skep.deb",
};
const FILLED = fillUserData(VALUES);
const { runcmd, write_files: files } = parse(FILLED) as UserData;

const folder = mkdtempSync(join(tmpdir(), "skep-user-data-"));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

/** Writes a file of the user-data, or another program, and returns its path. */
function write(name: string, content = fileNamed(name)): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  chmodSync(path, 0o755);
  return path;
}

function fileNamed(name: string): string {
  return files.find(({ path }) => path.endsWith(`/${name}`))?.content ?? "";
}

test("skep-aws and skepd accept their settings", async () => {
  expect(parseSettings(Buffer.from(fileNamed("aws.yaml")), "aws.yaml")).toEqual({
    joinParameters: "/skep/shop/1",
    backupKey: "/skep/shop/backup-key",
    backupBucket: "backups",
    autoScalingGroups: ["shop-managers", "shop-workers"],
    ecrRegistries: ["1.dkr.ecr.eu-test-1.amazonaws.com"],
    metadataEndpoint: "http://169.254.169.254",
  });
  expect(await readFlags(["--config", write("skepd.yaml")])).toMatchObject({
    engine: "docker",
    joinFrom: "exec:/usr/bin/skep-aws join",
    joinRole: "manager",
  });
});

test("docs/reference/ec2-details.md explains every value", () => {
  const page = readFileSync(
    new URL("../../docs/reference/ec2-details.md", import.meta.url),
    "utf8",
  );
  const [, table = ""] = /^## Without the template$(.*)/ms.exec(page) ?? [];
  const names = [...USER_DATA.matchAll(/\$\{(\w+)\}/g)].map(([, name]) => name);
  const explained = [...table.matchAll(/`([A-Z]\w+)`(?=.*\|.*\|)/g)].map(([, name]) => name);
  expect(new Set(explained)).toEqual(new Set(names));
});

/** Runs `install-skep` with programs that only record their calls. The download is an empty file. */
async function installWith(checksum: string) {
  const log = join(folder, `calls-${checksum}`);
  for (const name of ["apt-get", "aws", "cloud-init", "skep-aws", "systemctl"])
    write(
      name,
      `#!/bin/sh\necho "${name} $*" >>"${log}"\nif [ ${name} = aws ]; then : >skep.deb; fi\n`,
    );
  const env = { ...process.env, PATH: `${folder}:${process.env["PATH"] ?? ""}` };
  const [role = "", source = ""] = runcmd[0]?.slice(-4) ?? [];
  const script = fileNamed("install-skep").replaceAll("/etc/skep", folder);
  const install = commandLine([write("install-skep", script)], env);
  const result = await install.run([role, source, checksum, ""]);
  return { ...result, calls: readFileSync(log, "utf8") };
}

test("apt installs the package, so that it brings the programs for networks and standbys", async () => {
  const { calls } = await installWith(createHash("sha256").digest("hex"));
  expect(calls).toMatch(/^apt-get install .* \.\/skep\.deb$/m);
});

test("a package with another checksum is not installed", async () => {
  const { calls, code, stderr } = await installWith("0".repeat(64));
  expect(code).not.toBe(0);
  expect(stderr).toContain("did NOT match");
  expect(calls).toContain("s3://packages/skep.deb skep.deb");
  expect(calls).not.toContain("apt-get");
});

const obstacle = hasApt() ? undefined : "there is no apt to provide cloud-init and shellcheck";
describeIf("Debian's checkers", obstacle, () => {
  let programs: Awaited<ReturnType<typeof provideCloudInit>>;

  beforeAll(async () => {
    programs = await provideCloudInit();
  });

  test("cloud-init accepts the user-data", async () => {
    const cloudInit = commandLine(programs.cloudInit, process.env);
    const check = (content: string): Promise<{ readonly code: number | null }> =>
      cloudInit.run(["schema", "--config-file", write("user-data.yaml", content)]);
    expect(await check(FILLED)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("Valid"),
    });
    const invalid = FILLED.replace(/^packages: .*$/m, "packages: 7");
    expect(await check(invalid)).toMatchObject({ code: 1 });
  });

  test("shellcheck accepts the scripts", async () => {
    const shellcheck = commandLine(programs.shellcheck, process.env);
    const scripts = [write("install-skep"), write("report-launch")];
    expect(await shellcheck.run(scripts)).toMatchObject({ code: 0, stdout: "" });
  });
});
