// Updates between made-up versions of a recipe. `postgres.test.ts` updates the real one.
import {
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import { add, filesOf, POSTGRES, update } from "../../test/recipe-project.js";
import { CapturedStream } from "../../test/setup/run-skep.js";
import { checkRecipes } from "./check-recipes.js";
import type { RecipeChange } from "./postgres-changes.js";
import { formatRecord, parseRecord, RECORD_NAME } from "./recipe-record.js";

const START = "#!/bin/sh\nset -e\nprepare\nwait\nserve\n";
const FIRST = {
  "compose.yaml": "services:\n  db:\n    image: db:1\n",
  "settings.conf": "a = 1\nb = 1\nc = 1\n",
  "setup.sql": "select 1;\n",
  "unused.conf": "unused\n",
  "bin/start": START,
  "bin/ready": "#!/bin/sh\ntrue\n",
};
const SECOND = {
  "compose.yaml": "services:\n  db:\n    image: db:2\n",
  "settings.conf": "a = 1\nb = 1\nc = 2\n",
  "setup.sql": FIRST["setup.sql"],
  "programs/start": START.replace("serve", "exec serve"),
  "programs/ready": FIRST["bin/ready"],
  "programs/archive": "#!/bin/sh\narchive\n",
};
const EARLIER: RecipeChange = { id: "earlier", kind: "fix", summary: "It starts." };
const LATER: RecipeChange[] = [
  { id: "signals", kind: "fix", summary: "It stops." },
  { id: "archive", kind: "feature", summary: "It archives." },
];

function folderWith(files: Record<string, string>, below = "."): ProjectFolder {
  const folder = new ProjectFolder({});
  onTestFinished(() => {
    folder[Symbol.dispose]();
  });
  for (const [name, text] of Object.entries(files)) folder.write(join(below, name), text);
  return folder;
}

function version(files: Record<string, string>, changes: RecipeChange[]) {
  const recipe = { ...POSTGRES, changes, isOfFirstRelease: () => false };
  return { recipe, recipes: folderWith(files, "postgres").path };
}

const first = () => version(FIRST, [EARLIER]);
const second = () => version(SECOND, [EARLIER, ...LATER]);

/** A project with the first version, in which the user has then written these files. */
async function project(edits: Record<string, string> = {}): Promise<ProjectFolder> {
  const folder = folderWith({ "compose.yaml": "services: { web: { image: web } }\n" });
  await add(folder, first());
  for (const [name, text] of Object.entries(edits)) folder.write(`postgres/${name}`, text);
  return folder;
}

const pathIn = ({ path }: ProjectFolder, name: string) => join(path, "postgres", name);

/** Without the files that Skep generates. */
function recipeFiles(folder: ProjectFolder, below?: string): Record<string, string> {
  const files = Object.entries(filesOf(folder, below));
  return Object.fromEntries(
    files.filter(([name]) => !name.startsWith(".git") && name !== RECORD_NAME),
  );
}

function checkDeployment(folder: ProjectFolder): void {
  const flags = {} as Parameters<typeof checkRecipes>[2];
  checkRecipes({ env: {}, stderr: new CapturedStream() }, [pathIn(folder, "compose.yaml")], flags);
}

test("an update says what is new, merges both changes, and has nothing to do a second time", async () => {
  const folder = await project({
    "settings.conf": "a = 9\nb = 1\nc = 1\n",
    "bin/start": START.replace("set -e", "set -ex"),
  });
  expect(await update(folder, second())).toMatchInlineSnapshot(`
    "New:
      - It archives.

    Fixed:
      - It stops.

    Moved from postgres/bin to postgres/programs: ready, start
    Merged postgres/programs/start with your changes
    Changed postgres/compose.yaml
    Merged postgres/settings.conf with your changes
    Removed postgres/unused.conf
    Changed postgres/.gitignore
    Created postgres/programs/archive

    Review and commit the files, and run \`skep deploy\`.
    "
  `);
  expect(recipeFiles(folder)).toEqual({
    ...SECOND,
    "settings.conf": "a = 9\nb = 1\nc = 2\n",
    "programs/start": SECOND["programs/start"].replace("set -e", "set -ex"),
  });
  expect(() => statSync(pathIn(folder, "bin"))).toThrow("ENOENT");
  const updated = filesOf(folder);
  expect(await update(folder, second())).toBe("The recipe in postgres is up to date.\n");
  expect(filesOf(folder)).toEqual(updated);
});

test.each([
  [
    "settings.conf",
    "a = 1\nb = 1\nc = 9\n",
    3,
    "a = 1\nb = 1\n<<<<<<< yours\nc = 9\n=======\nc = 2\n>>>>>>> recipe\n",
  ],
  [
    "compose.yaml",
    "services:\n  db:\n    image: mine\n",
    3,
    "services:\n  db:\n<<<<<<< yours\n    image: mine\n=======\n    image: db:2\n>>>>>>> recipe\n",
  ],
  [
    "unused.conf",
    "mine\n",
    1,
    "<<<<<<< yours\nmine\n=======\n>>>>>>> the recipe has removed this file\n",
  ],
  [
    "programs/archive",
    "#!/bin/sh\nmine",
    2,
    "#!/bin/sh\n<<<<<<< yours\nmine\n=======\narchive\n>>>>>>> recipe\n",
  ],
])(
  "a conflict in %s stops updates and deployments until it is resolved",
  async (name, yours, line, marked) => {
    const folder = await project({ [name]: yours });
    const refusal = `postgres/${name}:${line}: a conflict is not resolved`;
    await expect(update(folder, second())).rejects.toThrow(refusal);
    expect(recipeFiles(folder)).toEqual({ ...SECOND, [name]: marked });

    const before = filesOf(folder);
    await expect(update(folder, second())).rejects.toThrow(refusal);
    expect(() => checkDeployment(folder)).toThrow(refusal);
    expect(filesOf(folder)).toEqual(before);

    folder.write(`postgres/${name}`, yours);
    checkDeployment(folder);
    expect(await update(folder, second())).toContain("is up to date");
    expect(filesOf(folder)[name]).toBe(yours);
  },
);

test("the user's own files follow their folder, with their bytes and modes", async () => {
  const folder = await project({ "bin/lib/mine": "mine\n", "notes.txt": "notes\n" });
  const binary = Buffer.from([0x7f, 0x00, 0xff, 0x0d, 0x0a]);
  writeFileSync(pathIn(folder, "bin/tool"), binary, { mode: 0o700 });
  await update(folder, second());
  expect(recipeFiles(folder)).toMatchObject({
    "programs/lib/mine": "mine\n",
    "notes.txt": "notes\n",
  });
  expect(readFileSync(pathIn(folder, "programs/tool"))).toEqual(binary);
  expect(statSync(pathIn(folder, "programs/tool")).mode & 0o777).toBe(0o700);
});

test("an own file that gets the name of a new one is a conflict", async () => {
  const folder = await project({ "bin/archive": "#!/bin/sh\nmine\n" });
  await expect(update(folder, second())).rejects.toThrow("programs/archive:2: a conflict");
  expect(filesOf(folder)["programs/archive"]).toContain("mine\n=======\narchive\n");
});

test("a clone without bin/ gets the scripts, and a removed file that has not changed stays away", async () => {
  const folder = await project();
  rmSync(pathIn(folder, "bin"), { recursive: true });
  rmSync(pathIn(folder, "setup.sql"));
  const output = await update(folder, second());
  expect(output).toContain("Restored postgres/programs/ready, which was missing");
  expect(output).toContain(
    "postgres/setup.sql is missing. If you have not removed it, `skep add postgres`",
  );
  expect(recipeFiles(folder)).toEqual({ ...SECOND, "setup.sql": undefined });
  await add(folder, second());
  expect(recipeFiles(folder)).toEqual(SECOND);
});

test("files that the user has renamed are merged, and so is a renamed copy", async () => {
  const folder = await project({
    "settings.conf": "a = 9\nb = 1\nc = 1\n",
    "bin/start": START.replace("set -e", "set -ex"),
  });
  renameSync(pathIn(folder, "settings.conf"), pathIn(folder, "mine.conf"));
  renameSync(pathIn(folder, "bin"), pathIn(folder, "scripts"));
  renameSync(pathIn(folder, "."), join(folder.path, "database"));
  folder.write("compose.yaml", "include: [database/compose.yaml]\n");
  await update(folder, second());
  expect(recipeFiles(folder, "database")).toEqual({
    ...SECOND,
    "settings.conf": undefined,
    "mine.conf": "a = 9\nb = 1\nc = 2\n",
    "programs/start": SECOND["programs/start"].replace("set -e", "set -ex"),
  });
});

test.each([
  ["CRLF", (text: string) => Buffer.from(text.replaceAll("\n", "\r\n"))],
  ["a byte-order mark", (text: string) => Buffer.from(`\uFEFF${text}`)],
  ["UTF-16", (text: string) => Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`, "utf16le")],
])("a checkout with %s keeps that form, except in scripts", async (_name, saved) => {
  const folder = await project({ "settings.conf": "a = 9\nb = 1\nc = 1" });
  for (const [name, text] of Object.entries(filesOf(folder)))
    writeFileSync(pathIn(folder, name), saved(text));
  await update(folder, second());
  expect(readFileSync(pathIn(folder, "settings.conf"))).toEqual(saved("a = 9\nb = 1\nc = 2\n"));
  expect(filesOf(folder, "postgres/programs")).toEqual({
    start: SECOND["programs/start"],
    ready: SECOND["programs/ready"],
    archive: SECOND["programs/archive"],
  });
  expect(filesOf(folder)).not.toHaveProperty(["unused.conf"]);
});

test.each(["compose.yaml", "settings.conf", "programs/start", "programs/archive"])(
  "an update that fails at %s is completed by the next, with what the user has written since",
  async (name) => {
    const folder = await project({
      "settings.conf": "a = 1\nb = 1\nc = 9\n",
      "bin/mine": "mine\n",
    });
    const blocker = pathIn(folder, `${name}.skep-new`);
    mkdirSync(blocker, { recursive: true });
    await expect(update(folder, second())).rejects.toThrow("cannot update");
    expect(() => checkDeployment(folder)).toThrow(
      "was interrupted: complete it with `skep add postgres --update`",
    );

    rmSync(blocker, { recursive: true });
    folder.write("postgres/settings.conf", `# since\n${filesOf(folder)["settings.conf"]}`);
    await expect(update(folder, second())).rejects.toThrow("settings.conf:4: a conflict");
    expect(recipeFiles(folder)).toEqual({
      ...SECOND,
      "settings.conf":
        "# since\na = 1\nb = 1\n<<<<<<< yours\nc = 9\n=======\nc = 2\n>>>>>>> recipe\n",
      "programs/mine": "mine\n",
    });
  },
);

function editRecord(folder: ProjectFolder, fields: object): void {
  const record = parseRecord(filesOf(folder)[RECORD_NAME] ?? "", RECORD_NAME);
  folder.write(`postgres/${RECORD_NAME}`, formatRecord({ ...record, ...fields }));
}

const REFUSALS: [string, (folder: ProjectFolder) => void, string][] = [
  ["of a later release", (folder) => editRecord(folder, { skep: "99.0.0" }), "has a newer recipe"],
  [
    "with an unknown change",
    (folder) => editRecord(folder, { changes: ["next"] }),
    "has a newer recipe",
  ],
  [
    "with a damaged record",
    (folder) => folder.write(`postgres/${RECORD_NAME}`, "skep: 1"),
    "is damaged",
  ],
  [
    "whose record names a file outside",
    (folder) => editRecord(folder, { files: { "../a": "" } }),
    "is damaged",
  ],
  [
    "with a file in the way",
    (folder) => folder.write("postgres/programs/start", "mine"),
    "which is another file",
  ],
  [
    "with a file named programs",
    (folder) => folder.write("postgres/programs", "mine"),
    "is a file or a link",
  ],
  [
    "whose bin/ is a link",
    (folder) => {
      renameSync(pathIn(folder, "bin"), join(folder.path, "shared"));
      symlinkSync("../shared", pathIn(folder, "bin"));
    },
    "is a file or a link",
  ],
  [
    "with a file in Latin-1",
    (folder) => writeFileSync(pathIn(folder, "settings.conf"), "# caf\xe9\n", "latin1"),
    "settings.conf is not UTF-8",
  ],
];

test.each(REFUSALS)("a copy %s stays as it is", async (_name, prepare, cause) => {
  const folder = await project();
  prepare(folder);
  const before = filesOf(folder);
  await expect(update(folder, second())).rejects.toThrow(cause);
  expect(filesOf(folder)).toEqual(before);
});

test("a project without the recipe cannot be updated", async () => {
  const folder = folderWith({
    "compose.yaml": "services: {}",
    "postgres/compose.yaml": "services: {}",
  });
  await expect(update(folder)).rejects.toThrow("has no copy of the recipe postgres");
});
