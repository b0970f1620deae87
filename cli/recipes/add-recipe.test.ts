import {
  lstatSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import { add, filesOf, projectOfFirstRelease, readText } from "../../test/recipe-project.js";
import { loadProject } from "../stacks/project.js";
import { recipeNamed } from "./recipes.js";

const WEB = "services:\n  web: { image: 'web:${TAG:?}', depends_on: [db] }\n";

function servicesOf({ path: folder }: ProjectFolder): string[] {
  const reading = { dialect: "compose", interpolation: "replace-variables" } as const;
  const source = { ...reading, folder, env: { TAG: "1" }, stackName: undefined, readText };
  const { serviceKeys, warnings } = loadProject(source, []);
  expect(warnings.filter((line) => !line.startsWith("Reading"))).toEqual([]);
  return serviceKeys.toSorted();
}

test("a project gets the recipe once, and a repetition completes it", async () => {
  using folder = new ProjectFolder({ "compose.yaml": WEB });
  await add(folder);
  expect(servicesOf(folder)).toEqual(["db", "db-etcd", "web"]);
  expect(await add(folder)).toContain("The project already has postgres.");
  rmSync(join(folder.path, "postgres/compose.yaml"));
  expect(await add(folder)).toMatch(/^Created .*postgres.compose.yaml\n\n/);
  expect(readText(folder.composeFile)).toBe(`include:\n  - postgres/compose.yaml\n\n${WEB}`);
});

test("a repetition keeps the user's changes", async () => {
  using folder = new ProjectFolder({ "compose.yaml": WEB });
  await add(folder);
  folder.write("postgres/setup.sql", "-- mine\n");
  expect(await add(folder)).toContain("The project already has postgres.");
  expect(readText(join(folder.path, "postgres/setup.sql"))).toBe("-- mine\n");
});

test("an earlier copy is left to an update", async () => {
  using folder = projectOfFirstRelease();
  const before = filesOf(folder);
  await expect(add(folder)).rejects.toThrow("run `skep add postgres --update");
  expect(filesOf(folder)).toEqual(before);
});

test("a folder without a project gets a Compose file", async () => {
  using folder = new ProjectFolder({ "README.md": "" });
  await add(folder);
  expect(servicesOf(folder)).toEqual(["db", "db-etcd"]);
});

test("the instructions suit drivers that require TLS by default, and ask for three managers", async () => {
  using folder = new ProjectFolder({ "compose.yaml": WEB });
  const output = await add(folder);
  expect(output).toContain("PGSSLMODE: disable");
  expect(output).toContain("three managers");
});

test("the Compose file keeps its encoding, its mode and its link", async () => {
  using folder = new ProjectFolder({ "README.md": "" });
  const real = join(folder.path, "real.yaml");
  const encoded = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16();
  writeFileSync(real, encoded(WEB), { mode: 0o600 });
  symlinkSync(real, folder.composeFile);
  await add(folder);
  expect(readFileSync(real)).toEqual(encoded(`include:\n  - postgres/compose.yaml\n\n${WEB}`));
  expect(statSync(real).mode & 0o777).toBe(0o600);
  expect(lstatSync(folder.composeFile).isSymbolicLink()).toBe(true);
});

test.each([
  [
    { "compose.yaml": "services: { db: { image: db, profiles: [dev] } }" },
    "already has service db",
  ],
  [
    { "compose.yaml": "include: [a.yaml]", "a.yaml": "services: { db: { image: db } }" },
    "already has service db",
  ],
  [{ "postgres/compose.yaml": "mine" }, "exists and differs"],
  [{ postgres: "a file" }, "cannot add postgres"],
  [{ "compose.yaml": "services: [" }, "compose.yaml"],
])("%j is refused, and nothing is written", async (files, cause) => {
  using folder = new ProjectFolder({ "compose.yaml": WEB, ...files });
  const before = readdirSync(folder.path, { recursive: true });
  await expect(add(folder)).rejects.toThrow(cause);
  expect(readdirSync(folder.path, { recursive: true })).toEqual(before);
  for (const [path, text] of Object.entries(folder.files)) expect(readText(path)).toBe(text);
});

test("an unknown recipe names the known ones", () => {
  expect(() => recipeNamed("../lab")).toThrow('there is no recipe "../lab": choose postgres');
});
