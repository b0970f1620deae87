// The npm package: installed in the documented ways, and used by an ordinary user.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { ROOT } from "../../../deploy/package/package-error.js";
import { SKEP_VERSION } from "../../../shared/skep-version.js";
import { checked, npm, NpmPackage, startSkepd } from "../../e2e/npm-package.js";
import { manifestIn } from "../../package/installed-packages.js";
import { ProjectFolder } from "../../project-folder.js";
import { projectOfFirstRelease } from "../../recipe-project.js";
import { pathWithNpm12 } from "../../setup/npm-12.js";

let npmPackage: NpmPackage;
/** The arguments of the guide's `npm pack`, with the URL of a local repository. */
let fromGit: string[];

beforeAll(() => {
  npmPackage = new NpmPackage();
  const guide = readFileSync(join(ROOT, "docs/guides/install.md"), "utf8");
  const words = /^npm pack (.*?) +#/m.exec(guide)![1]!.split(" ");
  const url = `git+file://${npmPackage.repository()}`;
  fromGit = words.map((word) => (word.startsWith("git+") ? url : word));
});

afterAll(() => {
  npmPackage[Symbol.dispose]();
});

test("the package holds the programs and nothing else", () => {
  const { archive } = npmPackage;
  const listed = spawnSync("tar", ["-tzf", archive], { encoding: "utf8" });
  const others = checked(listed, "tar")
    .trim()
    .split("\n")
    .filter((name) => !name.startsWith("package/dist/bundle/"));
  expect(others.sort()).toEqual(["package/LICENSE", "package/README.md", "package/package.json"]);
});

const INSTALLATIONS: readonly (readonly [name: string, install: () => string])[] = [
  ["npm install ./skep.tgz", () => npmPackage.installLocally("from-archive")],
  ["npm install --global ./skep.tgz", () => npmPackage.installGlobally()],
  ["npm install git+file:///skep", () => npmPackage.installLocally("from-git-url", fromGit)],
  [
    "npm pack git+file:///skep, and npm install --global",
    () => {
      const archive = npmPackage.packFrom(fromGit);
      return npmPackage.installGlobally("from-git", [archive]);
    },
  ],
];

/** From a git URL, npm first installs all tools that build the package. */
const INSTALLED_WITHIN = { timeout: 600_000 };

test("the owner can publish it from a fresh clone", INSTALLED_WITHIN, () => {
  const { stderr, stdout } = npm(["publish", "--dry-run"], npmPackage.repository());
  expect(stdout).toContain(`+ skep@${SKEP_VERSION}`);
  expect(stderr).toContain("dist/bundle/manual.json");
  expect(stderr).not.toContain("auto-corrected");
  // A dry run does not check this.
  expect(manifestIn(".")).not.toHaveProperty("private");
});

test("a global installation straight from git fails, and says what to do instead", () => {
  expect(() => npmPackage.installGlobally("refused", fromGit)).toThrow(
    "Run `npm pack --allow-git=all` with the same",
  );
});

test.each(INSTALLATIONS)(
  "a user runs a service and reads the manual after %s",
  INSTALLED_WITHIN,
  async (_, install) => {
    const programs = install();
    expect(spawnSync(join(programs, "skep-aws"), ["--help"]).status).toBe(0);
    using project = new ProjectFolder({ "compose.yaml": "services: {}" });
    const options = { cwd: project.path, encoding: "utf8" } as const;
    checked(spawnSync(join(programs, "skep"), ["add", "postgres"], options), "skep add");
    // The conversion of a copy without a record needs the first release from the package.
    using earlier = projectOfFirstRelease();
    const update = ["add", "postgres", "--update"];
    const inEarlier = { ...options, cwd: earlier.path };
    checked(spawnSync(join(programs, "skep"), update, inEarlier), "skep add --update");
    checked(
      spawnSync(join(programs, "skep"), ["docs", "--export", "manual"], options),
      "skep docs",
    );
    const examples = fileURLToPath(new URL("../../../deploy/examples", import.meta.url));
    const comparison = ["-r", "--exclude=.*", examples, "manual/deploy/examples"];
    checked(spawnSync("diff", comparison, options), "diff");
    await using skepd = await startSkepd(programs);
    expect(skepd.skep("docs")).toMatch(/^ {2}releases +Deploy from CI/m);
    expect(skepd.skep("docs", "password")).toMatch(/^skep docs secrets\n/);
    expect(skepd.skep("docs", "lost-host", "lost-quorum")).toContain("--force-new-cluster");
    skepd.skep("swarm", "init");
    skepd.skep(
      "service",
      "create",
      "--name",
      "sleeper",
      "--replicas",
      "3",
      "busybox",
      "sleep",
      "99",
    );
    expect(skepd.skep("service", "ls", "--format", "{{.Replicas}}")).toBe("3/3\n");
    skepd.skep("service", "rm", "sleeper");
  },
);

describe("npm 12", () => {
  test("builds the package from a git URL, and installs it", INSTALLED_WITHIN, async () => {
    const path = await pathWithNpm12();
    expect(npm(["--version"], ROOT, path).stdout).toMatch(/^12\./);
    const archive = npmPackage.packFrom(fromGit, path);
    await using skepd = await startSkepd(npmPackage.installGlobally("npm-12", [archive], path));
    expect(skepd.skep("--version")).toContain(SKEP_VERSION);
  });

  test("writes the package of `npm run package`", async () => {
    using folder = new ProjectFolder({});
    // `npm run` could build the programs again, which other tests run meanwhile.
    const args = [join(ROOT, "dist/deploy/package/main.js"), "--only=npm", "--dir", folder.path];
    const env = { ...process.env, PATH: await pathWithNpm12() };
    const result = spawnSync(process.execPath, args, { env, encoding: "utf8" });
    expect(existsSync(checked(result, "npm run package").trim())).toBe(true);
  });
});
