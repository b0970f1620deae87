// The real recipe: its update from release 0.4.0, its list of changes, and what Git does to its files.
import { execFileSync } from "node:child_process";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { LAST_RELEASE, releaseMissing } from "../../test/e2e/release-package.js";
import { ProjectFolder } from "../../test/project-folder.js";
import {
  add,
  filesOf,
  POSTGRES,
  projectOfFirstRelease,
  RECIPES_FOLDER,
  update,
} from "../../test/recipe-project.js";
import { describeIf } from "../../test/setup/requirements.js";
import { withGitFiles } from "./git-files.js";
import { firstRecord, shippedRecord } from "./shipped-recipe.js";

const FIRST_RELEASE = "4c473b3a";

/** What common templates of `.gitignore` drop at any depth, and what people add to them. */
const USUAL_RULES =
  `[Bb]in/ [Oo]bj/ build/ dist/ out/ target/ lib/ lib64/ var/ tmp/ temp/ log/ logs/ data/ cache/ vendor/
  [Ss]cripts [Ii]nclude [Ll]ocal share/ pkg/ env/ backup*/ Backup*/ archive/ secrets/ config/ core tags *.log *.lock *.bak *.tmp
  *.old *.orig *.out *.pid *.env *.local *.json *.key *.pem *.db *.dump *.gz *.tar *.patch *.spec *.test *.pyc`.split(
    /\s+/,
  );
/** `setup.sql`, `postgresql.conf` and the files for Git have their names from elsewhere. */
const RULES_FOR_FIXED_NAMES = ["*.sql", "*.conf", ".*"];

const ENV = { PATH: process.env["PATH"], GIT_CONFIG_GLOBAL: "/dev/null" };

function git(folder: string, ...words: string[]): string {
  const identity = ["-c", "user.name=a", "-c", "user.email=a@example.test"];
  return execFileSync("git", ["-C", folder, ...identity, ...words], {
    encoding: "utf8",
    env: ENV,
    stdio: "pipe",
  });
}

function repository(rules: readonly string[]): ProjectFolder {
  const folder = new ProjectFolder({ ".gitignore": rules.join("\n") });
  git(folder.path, "init");
  return folder;
}

function commit({ path }: ProjectFolder): void {
  git(path, "add", "--all");
  git(path, "commit", "--message=database");
}

async function newCopy(): Promise<Record<string, string>> {
  using folder = new ProjectFolder({ "README.md": "" });
  await add(folder);
  return filesOf(folder);
}

test.each(["with", "without"])(
  "a project of 0.4.0 %s bin/ becomes equal to a new one",
  async (bin) => {
    using folder = projectOfFirstRelease();
    if (bin === "without") rmSync(join(folder.path, "postgres/bin"), { recursive: true });
    const output = await update(folder);
    for (const { summary } of POSTGRES.changes) expect(output).toContain(summary);
    expect(filesOf(folder)).toEqual({
      ...(await newCopy()),
      "skep-recipe.yaml": expect.any(String) as string,
    });
  },
);

test("an update that `git restore` has undone is made again", async () => {
  using folder = projectOfFirstRelease();
  folder.write("postgres/bin/mine", "mine\n");
  git(folder.path, "init");
  commit(folder);
  await update(folder);
  const updated = filesOf(folder);
  git(folder.path, "restore", ".");
  await update(folder);
  expect(filesOf(folder)).toEqual(updated);
});

test("a current copy gets back the record that it has lost", async () => {
  using folder = new ProjectFolder({ "compose.yaml": "include: [postgres/compose.yaml]" });
  cpSync(join(RECIPES_FOLDER, "postgres"), join(folder.path, "postgres"), { recursive: true });
  await update(folder);
  expect(filesOf(folder)).toEqual({
    ...(await newCopy()),
    "skep-recipe.yaml": expect.any(String) as string,
  });
});

test("no usual rule of a .gitignore matches a name in the recipe", async () => {
  using folder = repository(USUAL_RULES);
  await add(folder);
  rmSync(join(folder.path, "postgres/.gitignore"));
  folder.write("postgres/bin/probe", "");
  expect(git(folder.path, "ls-files", "--others", "--ignored", "--exclude-standard")).toBe(
    "postgres/bin/probe\n",
  );
});

test("a clone on Windows has the recipe's files unchanged, and none of the user's ignored ones", async () => {
  using folder = repository([...USUAL_RULES, ...RULES_FOR_FIXED_NAMES]);
  expect(await add(folder, { env: ENV })).not.toContain("Git ignores");
  const files = filesOf(folder);
  folder.write("postgres/dump.sql", "");
  commit(folder);
  git(folder.path, "clone", "--config=core.autocrlf=true", ".", "clone");
  expect(filesOf(folder, "clone/postgres")).toEqual(files);
});

test("both commands warn of what Git ignores all the same", async () => {
  using folder = repository(["postgres/"]);
  expect(await add(folder, { env: ENV })).toContain("Git ignores all of postgres, so a clone");
  folder.write(".gitignore", "*.sql");
  folder.write("postgres/.gitignore", "");
  expect(await update(folder, { env: ENV })).toContain(
    "Git ignores postgres/setup.sql, so a clone",
  );
});

describeIf(
  "against the releases",
  releaseMissing(FIRST_RELEASE) ?? releaseMissing(LAST_RELEASE),
  () => {
    function releasedFiles(release: string): Record<string, string> {
      const tree = `${release}:deploy/recipes/postgres`;
      const names = git(RECIPES_FOLDER, "ls-tree", "-r", "--full-tree", "--name-only", tree)
        .trim()
        .split("\n");
      return Object.fromEntries(
        names.map((name) => [name, git(RECIPES_FOLDER, "show", `${tree}/${name}`)]),
      );
    }

    test("the base of copies without a record is the recipe of 0.4.0", () => {
      expect(firstRecord(POSTGRES, RECIPES_FOLDER).files).toEqual(releasedFiles(FIRST_RELEASE));
    });

    test("postgres-changes.ts keeps the released ids, and has a new one if the recipe has changed", () => {
      const path = "cli/recipes/postgres-changes.ts";
      const list = git(RECIPES_FOLDER, "show", `${LAST_RELEASE}:${path}`);
      const releasedIds = [...list.matchAll(/\bid: "(.+?)"/g)].map(([, id]) => id);
      const { changes, files } = shippedRecord(POSTGRES, RECIPES_FOLDER);
      expect(changes).toEqual(expect.arrayContaining(releasedIds));
      expect(new Set(changes).size).toBe(changes.length);
      if (changes.length === releasedIds.length)
        expect(files).toEqual(withGitFiles(releasedFiles(LAST_RELEASE)));
    });
  },
);
