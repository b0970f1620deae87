import { lstatSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import { add, filesOf, projectOfFirstRelease, stackOf } from "../../test/recipe-project.js";

const WEB = "services:\n  web: { image: web, depends_on: [db] }\n";
const WITH_DATABASE = WEB.replace("  web", "  db:\n    x-postgres: true\n  web");

function published(image: string): string {
  return `services:
  app: { image: "ghcr.io/maker/app:postgresql-latest" }
  rest: { image: postgrest/postgrest }
  sql: { image: "${image}", environment: { POSTGRES_PASSWORD: secret } }\n`;
}

test("a project gets two lines, once", async () => {
  using folder = new ProjectFolder({ "compose.yaml": WEB });
  const output = await add(folder);
  expect(output).toContain("sslmode=disable");
  expect(output).toContain("three managers");
  expect(await add(folder)).toBe("The service db already has x-postgres.\n");
  expect(filesOf(folder, ".")).toEqual({ "compose.yaml": WITH_DATABASE });
});

test("a folder without a project gets a Compose file, and the service the chosen name", async () => {
  using folder = new ProjectFolder({ "README.md": "" });
  expect(await add(folder, "--service=sql")).toContain(
    `{{secret "sql_password" | urlquery}}@sql:5432/app`,
  );
  expect(stackOf(folder).services.map(({ name }) => name)).toEqual(["sql", "sql-etcd"]);
});

test("a project whose variables are not set yet gets the recipe", async () => {
  using folder = new ProjectFolder({
    "compose.yaml": `${published("postgres:${TAG:?}")}  other: { image: a, platform: "\${CPU:-}" }`,
  });
  expect(await add(folder)).toContain("replaces sql with three members");
});

test("the PostgreSQL of a published file is replaced in a second file", async () => {
  using folder = new ProjectFolder({ "compose.yaml": published("postgres:16-alpine") });
  expect(await add(folder, "-c", "compose.yaml", "-c", "skep.yaml")).toMatch(
    /^Created skep.yaml.*`skep deploy -c \S+ -c '?skep.yaml.*`skep deploy --plan -c \S+ -c '?skep.yaml/s,
  );
  expect(filesOf(folder, ".")).toEqual({
    "compose.yaml": published("postgres:16-alpine"),
    "skep.yaml": "services:\n  sql:\n    x-postgres: true\n",
  });
});

test("the Compose file keeps its encoding, its mode and its link", async () => {
  using folder = new ProjectFolder({ "README.md": "" });
  const real = join(folder.path, "real.yaml");
  const encoded = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16();
  writeFileSync(real, encoded(WEB), { mode: 0o600 });
  symlinkSync(real, folder.composeFile);
  await add(folder);
  expect(readFileSync(real)).toEqual(encoded(WITH_DATABASE));
  expect(statSync(real).mode & 0o777).toBe(0o600);
  expect(lstatSync(folder.composeFile).isSymbolicLink()).toBe(true);
});

test("a copy is left to its conversion", async () => {
  using folder = projectOfFirstRelease();
  expect(await add(folder)).toMatch(/^failed: .*run `skep add postgres --update/);
});

test.each([
  ["services: { db: { image: mariadb } }", [], "already has a service db"],
  ["services: { db: { image: mariadb } }", ["--service=db"], "lacks what mariadb adds"],
  ["services: { a: { image: postgres }, b: { image: postgres } }", [], "a and b run PostgreSQL"],
  [published("postgres:18"), [], "cannot load the data of a later release"],
  [published("supabase/postgres:15.8"), [], "keep the service, and give its volume `x-standby"],
  [WEB, ["--service=a b"], "no name of a service"],
  [WEB, ["--update"], "leave out --update"],
  ["services: [", [], "compose.yaml"],
])("%j with %j is refused, and nothing is written", async (text, flags, cause) => {
  using folder = new ProjectFolder({ "compose.yaml": text });
  const output = await add(folder, ...flags);
  expect(output).toMatch(/^failed: /);
  expect(output).toContain(cause);
  expect(filesOf(folder, ".")).toEqual({ "compose.yaml": text });
});
