// The copies that 0.4.0 and 0.5.0 wrote: what `skep deploy` says about them, and their conversion.
import { rmSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { LAST_RELEASE, releaseMissing } from "../../test/e2e/release-package.js";
import type { ProjectFolder } from "../../test/project-folder.js";
import {
  add,
  filesOf,
  projectOfFirstRelease,
  projectOfLastCopies,
  RELEASE_WITH_COPIES,
  releasedChanges,
  releasedRecipe,
  stackOf,
} from "../../test/recipe-project.js";
import { describeIf } from "../../test/setup/requirements.js";
import { CapturedStream } from "../../test/setup/run-skep.js";
import { POSTGRES_CHANGES } from "../stacks/postgres/changes.js";
import { recipePath } from "../stacks/postgres/recipe-folder.js";
import { checkRecipes } from "./check-recipes.js";
import { firstRecord } from "./recipe-copy.js";

const FIRST_RELEASE = "4c473b3a";
const missing = [FIRST_RELEASE, RELEASE_WITH_COPIES, LAST_RELEASE]
  .map(releaseMissing)
  .find(Boolean);

function edit(folder: ProjectFolder, name: string, from: string | RegExp, to: string): void {
  const before = filesOf(folder)[name]!;
  expect(before).toMatch(from);
  folder.write(
    `postgres/${name}`,
    before.replace(from, () => to),
  );
}

function noticeOf({ path }: ProjectFolder): string {
  const stderr = new CapturedStream();
  checkRecipes({ env: {}, stderr }, [join(path, "postgres/compose.yaml")], {});
  return stderr.text;
}

/** All that a deployment sends, but for the recipe's own labels. */
function deployed(folder: ProjectFolder): unknown {
  const { configs, generatedSecrets, networks, secrets, services } = stackOf(folder);
  const text = JSON.stringify({ configs, generatedSecrets, networks, secrets, services });
  return JSON.parse(text, (key, value: unknown) =>
    key === "at" || key.startsWith("skep.recipe") ? undefined : value,
  );
}

test("a copy of 0.4.0 is converted, also in a clone without bin/", async () => {
  using folder = projectOfFirstRelease();
  rmSync(join(folder.path, "postgres/bin"), { recursive: true });
  expect(noticeOf(folder)).toMatch(/lacks \d+ fixes. `skep add postgres --update` replaces/);
  const output = await add(folder, "--update");
  for (const { summary } of POSTGRES_CHANGES) expect(output).toContain(summary);
  expect(Object.keys(filesOf(folder))).toEqual(["compose.yaml"]);
  expect(noticeOf(folder)).toBe("");
  expect(await add(folder, "--update")).toMatch(/^The project has no copy to update/);
});

describeIf("with the releases", missing, () => {
  test("a converted project of 0.5.0 has the same services, volumes, networks and secrets", async () => {
    using folder = projectOfLastCopies();
    folder.write("postgres/.env", "DB_FAST_FAILOVER=false\n");
    folder.write(
      "compose.yaml",
      `include: [postgres/compose.yaml]
services:
  db: { volumes: ["db-reports:/backups/reports"], build: { cache_from: [mine] }, shm_size: 1g }
  db-etcd: { x-watch: 1m }
volumes:
  db-reports:
  db-member: { name: shop_db-member-2, x-backup: { schedule: !reset null } }
secrets: { db_password: { file: compose.yaml } }`,
    );
    const before = deployed(folder);
    expect(await add(folder, "--update")).not.toMatch(/^failed/);
    expect(filesOf(folder)["compose.yaml"]).toMatch(
      /\nservices:\n {2}db:\n {4}x-postgres: true\n$/,
    );
    expect(Object.keys(filesOf(folder))).toEqual([".env", "compose.yaml"]);
    expect(deployed(folder)).toEqual(before);
    expect(stackOf(folder).builds[0]?.request).toMatchObject({
      context: recipePath("postgres"),
      cacheFrom: ["mine"],
    });
  });

  test("the changes that the guide described are kept", async () => {
    using folder = projectOfLastCopies();
    const install = "RUN apt-get update && apt-get install --yes --no-install-recommends";
    edit(folder, "Dockerfile", "COPY patroni", `${install} postgresql-17-pgvector\nCOPY patroni`);
    edit(folder, "Dockerfile", "2026-12-31", "2027-02-01");
    edit(folder, "Dockerfile", '"en_US.UTF-8"', '"en_US.UTF-8 de_DE.UTF-8"');
    edit(folder, "postgresql.conf", "'UTC'", "'Europe/Oslo'\nsearch_path = '\"$user\", a' # mine");
    edit(folder, "patroni.yaml", "ttl: 20", "ttl: 30");
    edit(folder, "patroni.yaml", "log: { level: WARNING }", "");
    edit(folder, "setup.sql", /$/, "create extension if not exists vector;\n");
    folder.write("postgres/dump.sql", "mine");
    await add(folder, "--update");
    expect(stackOf(folder).args).toEqual({
      LOCALES: "de_DE.UTF-8",
      PACKAGES: "postgresql-17-pgvector",
      PATCHED: "2027-02-01",
      PATRONI: '{"log":null,"bootstrap":{"dcs":{"ttl":30}}}',
      SETTINGS: `search_path = '"$user", a'\ntimezone = 'Europe/Oslo'\n`,
      SETUP: "create extension if not exists vector;\n",
    });
    expect(filesOf(folder)).toMatchObject({ ".gitignore": "!/setup.sql\n", "dump.sql": "mine" });
  });

  test("an interrupted conversion is completed, with a setup.sql whose first part was edited", async () => {
    using folder = projectOfLastCopies();
    edit(folder, "setup.sql", "create role app login", "create role app login createdb");
    const before = filesOf(folder);
    await add(folder, "--update");
    const converted = filesOf(folder);
    expect(converted["setup.sql"]).toBe(`\\connect postgres\n${before["setup.sql"]!}`);
    for (const name of ["skep-recipe.yaml", "programs/db-load"])
      folder.write(`postgres/${name}`, before[name]!);
    await add(folder, "--update");
    expect(filesOf(folder)).toEqual(converted);
  });

  test.each([
    ["programs/db-ready", "--tries=1", "--tries=2"],
    ["compose.yaml", "shm_size: 256M", "shm_size: 1G"],
    ["Dockerfile", "postgresql-17 ", "postgresql-18 "],
    ["postgresql.conf", "wal_sender_timeout = 10s", ""],
    ["postgresql.conf", "jit = off", "jit = off\ninclude 'mine.conf'"],
    ["patroni.yaml", "scope: db", "scope: ["],
  ])("another change of %s is refused, and the copy keeps working", async (name, from, to) => {
    using folder = projectOfLastCopies();
    edit(folder, name, from, to);
    const before = filesOf(folder);
    expect(await add(folder, "--update")).toContain(`your changes of postgres/${name}, so nothing`);
    expect(filesOf(folder)).toEqual(before);
    expect(stackOf(folder).builds[0]?.request.context).toBe(join(folder.path, "postgres"));
  });

  test("a program of the user's is not dropped", async () => {
    using folder = projectOfLastCopies();
    folder.write("postgres/programs/mine", "#!/bin/sh\n");
    expect(await add(folder, "--update")).toContain("your changes of postgres/programs/mine");
  });

  test("what a merge of 0.5.0 has left ends a deployment, and a damaged record does not", () => {
    using interrupted = projectOfLastCopies({ unfinished: { moves: [], edits: [] } });
    expect(() => noticeOf(interrupted)).toThrow("was interrupted");
    using folder = projectOfLastCopies();
    folder.write("postgres/setup.sql", "#\n<<<<<<< yours\na\n=======\nb\n>>>>>>> recipe\n");
    expect(() => noticeOf(folder)).toThrow("setup.sql:2: a conflict is not resolved");
    folder.write("postgres/skep-recipe.yaml", "[");
    expect(noticeOf(folder)).toContain("skep-recipe.yaml is damaged");
  });

  test("the base of copies without a record is the recipe of 0.4.0", () => {
    expect(firstRecord().files).toEqual(releasedRecipe(FIRST_RELEASE));
  });

  test("changes.ts begins with the released entries, and has a new one if the recipe has changed", () => {
    const ids = POSTGRES_CHANGES.map(({ id }) => id);
    const released = releasedChanges(LAST_RELEASE);
    expect(ids.slice(0, released.length)).toEqual(released);
    if (ids.length === released.length)
      expect(filesOf({ path: recipePath("") })).toEqual(releasedRecipe(LAST_RELEASE));
  });
});
