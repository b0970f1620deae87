// What `skep deploy` says about a project's recipe. The daemon is no manager, which ends the command after that.
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import {
  add,
  filesOf,
  POSTGRES,
  projectOfFirstRelease,
  RECIPES_FOLDER,
  update,
} from "../../test/recipe-project.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";
import { formatRecord, parseRecord, type RecipeRecord, RECORD_NAME } from "./recipe-record.js";

const GOES_ON = "this node is not a swarm manager";
const ONLY_GOES_ON = new RegExp(`^${GOES_ON}.*\n$`);

async function deploy(folder: ProjectFolder): Promise<string> {
  const texts = Object.entries(filesOf(folder, "."));
  const files = Object.fromEntries(texts.map(([name, text]) => [join(folder.path, name), text]));
  await using daemon = await FakeDaemon.start({ "GET /info": () => ({}) });
  const { socketPath } = daemon;
  const { stderr } = await runSkep(["deploy", "-c", folder.composeFile], { socketPath, files });
  return stderr.replaceAll(`${folder.path}/`, "");
}

async function currentProject(fields: Partial<RecipeRecord> = {}): Promise<ProjectFolder> {
  const folder = new ProjectFolder({ "README.md": "" });
  await add(folder);
  const record = parseRecord(filesOf(folder)[RECORD_NAME] ?? "", RECORD_NAME);
  folder.write(`postgres/${RECORD_NAME}`, formatRecord({ ...record, ...fields }));
  return folder;
}

function idsWithoutOne(kind: string): string[] {
  const lacking = POSTGRES.changes.find((change) => change.kind === kind);
  return POSTGRES.changes.filter((change) => change !== lacking).map(({ id }) => id);
}

test("a project of 0.4.0 lacks fixes until it is updated, and is deployed all the same", async () => {
  using folder = projectOfFirstRelease();
  const output = await deploy(folder);
  expect(output).toMatch(
    /^The recipe in postgres lacks \d+ fixes. `skep add postgres --update -c 'compose.yaml'` shows/,
  );
  expect(output).toContain(GOES_ON);
  await update(folder);
  expect(await deploy(folder)).toMatch(ONLY_GOES_ON);
});

test("a project with a record lacks the fixes that the record does not name", async () => {
  using folder = await currentProject({ changes: idsWithoutOne("fix") });
  expect(await deploy(folder)).toContain("The recipe in postgres lacks a fix.");
});

test.each([
  ["is current", {}],
  ["lacks only a feature", { changes: idsWithoutOne("feature") }],
  ["is of a later release", { skep: "99.0.0", changes: [] }],
])("nothing is said of a customised recipe that %s", async (_name, fields) => {
  using folder = await currentProject(fields);
  folder.write("postgres/setup.sql", "select 'mine';\n");
  expect(await deploy(folder)).toMatch(ONLY_GOES_ON);
});

test("nothing is said of the recipe that the example includes, which has no record", async () => {
  using folder = new ProjectFolder({ "compose.yaml": "include: [postgres/compose.yaml]" });
  cpSync(join(RECIPES_FOLDER, "postgres"), join(folder.path, "postgres"), { recursive: true });
  expect(await deploy(folder)).toMatch(ONLY_GOES_ON);
});

test("a clone of a project of 0.4.0 without bin/ gets the notice", async () => {
  using folder = projectOfFirstRelease();
  rmSync(join(folder.path, "postgres/bin"), { recursive: true });
  expect(await deploy(folder)).toContain("The recipe in postgres lacks");
});

test.each(["setup.sql", "compose.yaml"])("markers in %s end the deployment", async (name) => {
  using folder = await currentProject();
  folder.write(`postgres/${name}`, "#\n<<<<<<< yours\na: 1\n=======\na: 2\n>>>>>>> recipe\n");
  const output = await deploy(folder);
  expect(output).toContain(`postgres/${name}:2: a conflict is not resolved`);
  expect(output).not.toContain(GOES_ON);
});

test("a damaged record ends no deployment", async () => {
  using folder = await currentProject();
  folder.write(`postgres/${RECORD_NAME}`, "[");
  const output = await deploy(folder);
  expect(output).toContain("postgres/skep-recipe.yaml is damaged");
  expect(output).toContain(GOES_ON);
});
