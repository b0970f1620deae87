import {
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { expect, test } from "vitest";

import { decodeText } from "../../shared/text-file.js";
import { ProjectFolder } from "../../test/project-folder.js";
import type { OutputStream } from "../context.js";
import { BadValueError } from "../errors.js";
import { loadProject } from "../stack/project.js";
import { addRecipe } from "./add-recipe.js";

const recipes = fileURLToPath(new URL("../../deploy/recipes", import.meta.url));
const WEB = "services:\n  web: { image: 'web:${TAG:?}', depends_on: [db] }\n";

function readText(path: string): string {
  if (!existsSync(path)) throw new BadValueError(`${path} is missing`);
  return decodeText(readFileSync(path), path);
}

function add({ path: folder }: ProjectFolder, name = "postgres"): string {
  let output = "";
  const stdout = { write: (text: string) => void (output += text) } as OutputStream;
  addRecipe({ readText, stdout }, { name, recipes, choice: { folder, env: {} } });
  return output;
}

function servicesOf({ path: folder }: ProjectFolder): string[] {
  const reading = { dialect: "compose", interpolation: "replace-variables" } as const;
  const source = { ...reading, folder, env: { TAG: "1" }, stackName: undefined, readText };
  const { serviceKeys, warnings } = loadProject(source, []);
  expect(warnings.filter((line) => !line.startsWith("Reading"))).toEqual([]);
  return serviceKeys.toSorted();
}

test("a project gets the recipe once, and a repetition completes it", () => {
  using folder = new ProjectFolder({ "compose.yaml": WEB });
  add(folder);
  expect(servicesOf(folder)).toEqual(["db", "db-etcd", "web"]);
  expect(add(folder)).toContain("The project already has postgres.");
  rmSync(join(folder.path, "postgres/compose.yaml"));
  expect(add(folder)).toMatch(/^Created .*postgres.compose.yaml\n\n/);
  expect(readText(folder.composeFile)).toBe(`include:\n  - postgres/compose.yaml\n\n${WEB}`);
});

test("a folder without a project gets a Compose file", () => {
  using folder = new ProjectFolder({ "README.md": "" });
  add(folder);
  expect(servicesOf(folder)).toEqual(["db", "db-etcd"]);
});

test("the instructions suit drivers that require TLS by default, and ask for three managers", () => {
  using folder = new ProjectFolder({ "compose.yaml": WEB });
  const output = add(folder);
  expect(output).toContain("PGSSLMODE: disable");
  expect(output).toContain("three managers");
});

test("the Compose file keeps its encoding, its mode and its link", () => {
  using folder = new ProjectFolder({ "README.md": "" });
  const real = join(folder.path, "real.yaml");
  const encoded = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16();
  writeFileSync(real, encoded(WEB), { mode: 0o600 });
  symlinkSync(real, folder.composeFile);
  add(folder);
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
])("%j is refused, and nothing is written", (files, cause) => {
  using folder = new ProjectFolder({ "compose.yaml": WEB, ...files });
  const before = readdirSync(folder.path, { recursive: true });
  expect(() => add(folder)).toThrow(cause);
  expect(readdirSync(folder.path, { recursive: true })).toEqual(before);
  for (const [path, text] of Object.entries(folder.files)) expect(readText(path)).toBe(text);
});

test("an unknown recipe names the known ones", () => {
  using folder = new ProjectFolder({ "compose.yaml": WEB });
  expect(() => add(folder, "../lab")).toThrow('there is no recipe "../lab": choose postgres');
});
